import CLinuxNetwork
package import NetworkAddresses

/// A buffer for a batch of datagrams received in a single system call.
package struct ReceivedDatagrams: ~Copyable {
  /// The maximum datagram length in bytes. Longer datagrams are truncated.
  private static let maximumDatagramLength = 256
  private static let capacity = CLN_BATCH_LIMIT

  private var payloadStorage = [UInt8](repeating: 0, count: capacity * maximumDatagramLength)
  private var datagramInfos = [cln_datagram](repeating: cln_datagram(), count: capacity)
  package private(set) var count = 0

  /// A datagram's source, destination, ingress interface and TTL.
  package struct Metadata: Hashable, Sendable {
    package var source: TransportAddress
    package var destination: IPAddress
    /// The index of the interface on which the datagram arrived.
    package var interfaceIndex: Int32
    /// The TTL or hop limit, or -1 if it is unknown.
    package var timeToLive: Int32
  }

  package init() {}

  /// Whether the batch is full, in which case more datagrams may be pending.
  package var isFull: Bool { count == Self.capacity }

  /// Returns a datagram's metadata, or nil if the kernel supplied no addresses.
  package func metadata(at index: Int) -> Metadata? {
    let datagram = datagramInfos[index]
    guard let source = TransportAddress(datagram.source),
      let destination = TransportAddress(datagram.destination)
    else { return nil }
    return Metadata(
      source: source, destination: destination.address, interfaceIndex: datagram.interface_index,
      timeToLive: datagram.time_to_live)
  }

  /// Returns the bytes of one datagram, truncated to 256 bytes.
  @_lifetime(borrow self)
  package func bytes(at index: Int) -> RawSpan {
    let start = index * Self.maximumDatagramLength
    return payloadStorage.span.bytes.extracting(
      start..<start + min(Int(datagramInfos[index].length), Self.maximumDatagramLength))
  }

  /// Reads as many pending datagrams as fit. The batch is empty if none are pending.
  mutating func fill(from socket: Int32) throws(LinuxError) {
    count = 0
    let received = cln_receive_datagrams(
      socket, &payloadStorage, UInt32(Self.maximumDatagramLength), &datagramInfos,
      UInt32(Self.capacity))
    if received == -EAGAIN { return }
    count = Int(try LinuxError.check(received, "receive datagrams"))
  }
}
