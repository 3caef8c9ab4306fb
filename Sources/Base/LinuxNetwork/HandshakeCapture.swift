import CLinuxNetwork
import Glibc

/// Captures the packets that start or reject TCP connections, on all interfaces and in both directions: segments with
/// the SYN or RST flag, and ICMP messages.
///
/// A packet is captured once for each interface that it passes, such as a bridge and its port. Incoming packets are
/// captured before netfilter and tc process them. Requires NET_RAW.
package struct HandshakeCapture: ~Copyable, Sendable {
  package enum Direction: Sendable, Hashable {
    case incoming, outgoing
    /// The frame is addressed to another MAC address. A bridge port also reports frames for the bridge this way.
    case otherHost
  }

  package struct Packet: Sendable, Hashable {
    /// The start of the packet, beginning with the IP header.
    package var bytes: [UInt8]
    package var interface: Int32
    package var direction: Direction
  }

  /// The length of an ICMP error up to the quoted sequence number, if both IPv4 headers have the maximum length.
  private static let captureLength: UInt32 = 136
  private static let allProtocols = Int32(UInt16(3).bigEndian)
  /// SOL_PACKET and PACKET_STATISTICS (packet(7)).
  private static let statisticsOption: (level: Int32, name: Int32) = (263, 6)

  private let socket: OwnedDescriptor

  package init() throws(LinuxError) {
    let type = Int32(SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    let descriptor = Glibc.socket(AF_PACKET, type, Self.allProtocols)
    let owned = try OwnedDescriptor(descriptor < 0 ? -errno : descriptor, "open capture socket")
    let filter = Self.filter
    try LinuxError.check(
      cln_attach_filter(descriptor, filter, UInt16(filter.count)), "attach capture filter")
    var bufferSize = Int32(1 << 22)
    setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &bufferSize, socklen_t(MemoryLayout<Int32>.size))
    socket = owned
    // Discard what arrived before the filter was attached.
    for _ in 0..<1024 { guard receive() != nil else { break } }
    _ = takeDropCount()
  }

  /// The file descriptor, which is readable when packets are pending.
  package var descriptor: Int32 { socket.rawValue }

  /// Returns the next packet, or nil if none is pending.
  package func receive() -> Packet? {
    var bytes = [UInt8](repeating: 0, count: Int(Self.captureLength))
    // struct sockaddr_ll has the interface index at offset 4 and the packet type at offset 10.
    var (storage, size) = (sockaddr_storage(), socklen_t(MemoryLayout<sockaddr_storage>.size))
    return withUnsafeMutableBytes(of: &storage) { link in
      let sender = link.baseAddress?.assumingMemoryBound(to: sockaddr.self)
      let count = recvfrom(descriptor, &bytes, Int(Self.captureLength), 0, sender, &size)
      guard count >= 0 else { return nil }
      return Packet(
        bytes: Array(bytes.prefix(count)), interface: link.load(fromByteOffset: 4, as: Int32.self),
        direction: link[10] == 4 ? .outgoing : link[10] == 3 ? .otherHost : .incoming)
    }
  }

  /// Returns the number of packets that were lost since the last call because the receive buffer was full.
  package func takeDropCount() -> Int {
    var (statistics, size): ([UInt32], socklen_t) = ([0, 0], 8)
    let (level, name) = Self.statisticsOption
    getsockopt(descriptor, level, name, &statistics, &size)
    return Int(statistics[1])
  }

  /// The filter program. Offsets are relative to the IP header, and a jump skips the given number of instructions.
  private static var filter: [sock_filter] {
    func instruction(_ code: Int32, _ value: UInt32, _ yes: UInt8 = 0, _ no: UInt8 = 0)
      -> sock_filter
    {
      sock_filter(code: UInt16(code), jt: yes, jf: no, k: value)
    }
    let (loadByte, ifEqual) = (BPF_LD | BPF_B | BPF_ABS, BPF_JMP | BPF_JEQ | BPF_K)
    return [
      instruction(BPF_LD | BPF_W | BPF_ABS, UInt32(bitPattern: SKF_AD_OFF + SKF_AD_PROTOCOL)),
      // IPv4: load the header length and the protocol.
      instruction(ifEqual, 0x0800, 0, 3),
      instruction(BPF_LDX | BPF_B | BPF_MSH, 0),
      instruction(loadByte, 9),
      instruction(ifEqual, 1, 7, 4),
      // IPv6: the same, without extension headers.
      instruction(ifEqual, 0x86dd, 0, 7),
      instruction(BPF_LDX | BPF_W | BPF_IMM, 40),
      instruction(loadByte, 6),
      instruction(ifEqual, 58, 3, 0),
      // TCP with SYN or RST.
      instruction(ifEqual, 6, 0, 3),
      instruction(BPF_LD | BPF_B | BPF_IND, 13),
      instruction(BPF_JMP | BPF_JSET | BPF_K, 0x06, 0, 1),
      instruction(BPF_RET | BPF_K, captureLength),
      instruction(BPF_RET | BPF_K, 0),
    ]
  }
}
