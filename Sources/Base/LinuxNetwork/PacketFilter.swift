package import CLinuxNetwork
package import NetworkAddresses

/// A classic BPF filter for a packet socket. Filtering in the kernel avoids waking the receiving thread for
/// frames that need no reply. Offsets are relative to the start of the Ethernet header.
///
/// A reply must leave on the network that the request came from, so the filters drop frames of other VLANs:
/// - A frame for a configured VLAN reaches the sockets of the VLAN interface and also those of its parent, without
///   the tag. Only its interface index identifies the network; see ``instructions(onInterface:)``.
/// - A frame for any other VLAN has a nonzero VLAN ID (0 is a priority tag, IEEE 802.1Q §9.6), or is marked as
///   addressed to another host.
///
/// The filters also drop frames addressed to another host (PACKET_OTHERHOST). Such frames arrive when the
/// interface is in promiscuous mode.
package struct PacketFilter: Sendable {
  /// The EtherType that the socket is bound to, in host byte order.
  package let etherType: UInt16
  package let instructions: [sock_filter]

  /// A filter that matches ARP requests and replies (RFC 826).
  package static let arp = PacketFilter(
    etherType: 0x0806,
    checks: [
      // The ARP opcode (ar$op), which follows the 14-byte Ethernet header and 6 bytes of the ARP header.
      FieldMatch(load: .halfWord(20), allowedValues: [1, 2])
    ])

  /// A filter that matches neighbor solicitations and advertisements (RFC 4861 §4.3, §4.4).
  ///
  /// Messages that follow an extension header are not matched. RFC 6980 §5 forbids fragmenting them, and other
  /// extension headers are not used in practice.
  package static let neighborDiscovery = PacketFilter(
    etherType: 0x86dd,
    checks: [
      // Next header: ICMPv6.
      FieldMatch(load: .byte(20), allowedValues: [58]),
      // The ICMPv6 type, which follows the 14-byte Ethernet header and the 40-byte IPv6 header.
      FieldMatch(load: .byte(54), allowedValues: [135, 136]),
    ])

  /// Returns a filter that matches single-hop BFD control and echo packets (RFC 5881) whose IP header has no options.
  package static func bfd(isIPv6: Bool) -> PacketFilter {
    isIPv6
      ? PacketFilter(
        etherType: 0x86dd,
        checks: [
          FieldMatch(load: .byte(20), allowedValues: [17]),
          FieldMatch(load: .halfWord(56), allowedValues: [3784, 3785]),
        ])
      : PacketFilter(
        etherType: 0x0800,
        checks: [
          FieldMatch(load: .byte(14), allowedValues: [0x45]),
          FieldMatch(load: .byte(23), allowedValues: [17]),
          FieldMatch(load: .halfWord(36), allowedValues: [3784, 3785]),
        ])
  }

  /// Returns a filter that matches TCP segments sent to the given port on this host. IPv6 packets with extension
  /// headers are not matched.
  package static func tcp(_ family: AddressFamily, toPort port: UInt16) -> PacketFilter {
    switch family {
    case .ipv4:
      PacketFilter(
        etherType: 0x0800,
        checks: [
          FieldMatch(load: .byte(23), allowedValues: [6]),
          FieldMatch(load: .halfWordAfterIPv4Header(2), allowedValues: [UInt32(port)]),
        ])
    case .ipv6:
      PacketFilter(
        etherType: 0x86dd,
        checks: [
          FieldMatch(load: .byte(20), allowedValues: [6]),
          FieldMatch(load: .halfWord(56), allowedValues: [UInt32(port)]),
        ])
    }
  }

  /// Returns a filter that matches every frame of an EtherType, regardless of VLAN tag and destination. 0x0003
  /// (ETH_P_ALL) matches all EtherTypes and includes outgoing frames.
  package static func allFrames(etherType: UInt16) -> PacketFilter {
    PacketFilter(
      etherType: etherType, instructions: [statement(BPF_RET | BPF_K, 0xffff_ffff)])
  }

  /// Returns the program for a socket that is bound to an interface. It also drops the frames that the kernel has
  /// passed on to an upper interface, such as a VLAN or a macvlan.
  func instructions(onInterface index: Int32) -> [sock_filter] {
    [
      Self.loadAncillary(SKF_AD_IFINDEX),
      Self.jump(UInt32(bitPattern: index), ifEqual: 1, otherwise: 0),
      Self.statement(BPF_RET | BPF_K, 0),
    ] + instructions
  }

  /// Returns the program for a route socket that receives the link and address notifications of the given interfaces.
  /// If there are more interfaces than a jump can skip, it receives all notifications.
  static func routeNotifications(about indexes: Set<Int32>) -> [sock_filter] {
    let accept = statement(BPF_RET | BPF_K, 0xffff_ffff)
    guard indexes.count <= UInt8.max else { return [accept] }
    // In both ifinfomsg and ifaddrmsg, the index is 4 bytes after the 16-byte header. BPF loads it as big-endian.
    let load = statement(BPF_LD | BPF_W | BPF_ABS, 20)
    let comparisons = indexes.enumerated().map { position, index in
      jump(UInt32(bitPattern: index).bigEndian, ifEqual: indexes.count - position, otherwise: 0)
    }
    return [load] + comparisons + [statement(BPF_RET | BPF_K, 0), accept]
  }

  private init(etherType: UInt16, instructions: [sock_filter]) {
    self.etherType = etherType
    self.instructions = instructions
  }

  private enum Load {
    case byte(UInt32)
    case halfWord(UInt32)
    /// The offset is relative to the end of the IPv4 header, whose length is encoded in its first byte.
    case halfWordAfterIPv4Header(UInt32)

    var instructions: [sock_filter] {
      switch self {
      case .byte(let offset): [PacketFilter.statement(BPF_LD | BPF_B | BPF_ABS, offset)]
      case .halfWord(let offset): [PacketFilter.statement(BPF_LD | BPF_H | BPF_ABS, offset)]
      case .halfWordAfterIPv4Header(let offset):
        [
          PacketFilter.statement(BPF_LDX | BPF_B | BPF_MSH, 14),
          PacketFilter.statement(BPF_LD | BPF_H | BPF_IND, 14 + offset),
        ]
      }
    }
  }

  private struct FieldMatch {
    var load: Load
    var allowedValues: [UInt32]
  }

  /// Creates a filter for frames that are addressed to this host, have no VLAN ID, and pass every check. A load past
  /// the end of a frame drops the frame.
  private init(etherType: UInt16, checks: [FieldMatch]) {
    self.etherType = etherType
    let accept = Self.statement(BPF_RET | BPF_K, 0xffff_ffff)
    let drop = Self.statement(BPF_RET | BPF_K, 0)
    // The program is built backward from `drop`, its last instruction. A jump offset is the number of instructions to
    // skip.
    var program = [accept, drop]
    for check in checks.reversed() {
      for (remainingValues, value) in check.allowedValues.reversed().enumerated() {
        // On a match, skip the remaining comparisons. If the last comparison does not match, jump to `drop`: with n
        // instructions following, the offset is n - 1.
        program.insert(
          Self.jump(
            value, ifEqual: remainingValues, otherwise: remainingValues == 0 ? program.count - 1 : 0
          ), at: 0)
      }
      program.insert(contentsOf: check.load.instructions, at: 0)
    }
    // The VLAN ID is the lower 12 bits of the tag. Linux 5.10 and 6.1 still return a tag that has been removed, so it
    // counts only if it is marked as present.
    program.insert(
      contentsOf: [
        Self.loadAncillary(SKF_AD_VLAN_TAG_PRESENT),
        Self.jump(0, ifEqual: 3, otherwise: 0),
        Self.loadAncillary(SKF_AD_VLAN_TAG),
        Self.statement(BPF_ALU | BPF_AND | BPF_K, 0xfff),
        Self.jump(0, ifEqual: 0, otherwise: program.count - 1),
      ], at: 0)
    // PACKET_OTHERHOST is 3 (linux/if_packet.h).
    program.insert(Self.jump(3, ifEqual: program.count - 1, otherwise: 0), at: 0)
    program.insert(Self.loadAncillary(SKF_AD_PKTTYPE), at: 0)
    instructions = program
  }

  /// Returns the instruction that loads one of the kernel's `SKF_AD_*` attributes of a frame.
  private static func loadAncillary(_ field: Int32) -> sock_filter {
    statement(BPF_LD | BPF_W | BPF_ABS, UInt32(bitPattern: SKF_AD_OFF + field))
  }

  private static func statement(_ code: Int32, _ value: UInt32) -> sock_filter {
    sock_filter(code: UInt16(truncatingIfNeeded: code), jt: 0, jf: 0, k: value)
  }

  private static func jump(_ value: UInt32, ifEqual: Int, otherwise: Int) -> sock_filter {
    sock_filter(
      code: UInt16(truncatingIfNeeded: BPF_JMP | BPF_JEQ | BPF_K),
      jt: UInt8(truncatingIfNeeded: ifEqual), jf: UInt8(truncatingIfNeeded: otherwise), k: value)
  }
}
