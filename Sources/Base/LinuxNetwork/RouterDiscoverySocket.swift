import CLinuxNetwork
import NetworkAddresses

/// Sends and receives router solicitations and advertisements on one interface. Needs NET_RAW.
struct RouterDiscoverySocket: ~Copyable {
  private let socket: OwnedDescriptor
  private let interface: NetworkInterface

  init(_ interface: NetworkInterface) throws(LinuxError) {
    let socket = try OwnedDescriptor(cln_icmpv6_socket(), "open ICMPv6 socket")
    try LinuxError.check(
      cln_bind_to_device(socket.rawValue, interface.name), "bind to interface \(interface.name)")
    try LinuxError.check(cln_receive_details(socket.rawValue), "enable TTL and interface reporting")
    try LinuxError.check(
      cln_use_router_discovery(socket.rawValue, interface.index),
      "join all-routers group on \(interface.name)")
    self.socket = socket
    self.interface = interface
  }

  var descriptor: Int32 { socket.rawValue }

  /// Sends an advertisement to the all-nodes group, or a solicitation to the all-routers group.
  func send(_ message: RouterDiscoveryMessage) throws(LinuxError) {
    let group: UInt128 = message == .advertisement ? 1 : 2
    var destination = TransportAddress(
      .v6(IPv6Address(rawValue: 0xff02 << 112 | group)), port: 0, scopeID: interface.index
    ).cAddress
    let bytes = message.encode(macAddress: interface.macAddress)
    try LinuxError.check(
      cln_send_datagram(descriptor, &destination, bytes, UInt32(bytes.count)),
      "send router \(message) on \(interface.name)")
  }

  /// Calls `body` with each pending message.
  func receive(
    _ body: (RouterDiscoveryMessage, IPAddress) -> Void
  ) throws(LinuxError) {
    var datagrams = ReceivedDatagrams()
    repeat {
      try datagrams.fill(from: descriptor)
      for index in 0..<datagrams.count {
        guard let metadata = datagrams.metadata(at: index),
          let message = RouterDiscoveryMessage(
            decoding: datagrams.bytes(at: index), source: metadata.source.address,
            hopLimit: metadata.timeToLive)
        else { continue }
        body(message, metadata.source.address)
      }
    } while datagrams.isFull
  }
}
