import CLinuxNetwork
package import NetworkAddresses

/// A route, a policy routing rule or a permanent neighbor entry (rtnetlink(7)). Only the fields that the speaker sets
/// are represented.
package enum RoutingEntry: Hashable, Sendable {
  /// A unicast route. Its gateway is assumed to be on the link, even if the interface has no address in its subnet.
  case route(CIDRBlock, gateway: IPAddress?, interface: Int32, table: UInt32)
  case rule(Rule)
  case neighbor(IPAddress, MACAddress, interface: Int32)

  /// A rule that looks up marked packets in a table.
  package struct Rule: Hashable, Sendable {
    package var family: AddressFamily
    package var priority: UInt32
    package var mark: UInt32
    package var mask: UInt32
    /// The name of the interface on which packets must have arrived, or nil for all packets.
    package var inputInterface: String?
    package var table: UInt32

    package init(
      _ family: AddressFamily, priority: UInt32, mark: UInt32, mask: UInt32,
      inputInterface: String? = nil, table: UInt32
    ) {
      (self.family, self.priority, self.mark, self.mask) = (family, priority, mark, mask)
      (self.inputInterface, self.table) = (inputInterface, table)
    }
  }

  /// The number of the main routing table (RT_TABLE_MAIN).
  package static let mainTable: UInt32 = 254

  /// The attributes of rules, from linux/fib_rules.h.
  private enum RuleAttribute: UInt32 {
    case inputInterface = 3
    case priority = 6
    case mark = 10
    case table = 15
    case mask = 16
    case owner = 21
  }

  /// NUD_PERMANENT
  private static let permanentState: UInt16 = 0x80

  /// Encodes the request that adds or deletes the entry.
  ///
  /// - Parameter owner: The routing protocol number that identifies the entry's creator.
  func encodeRequest(isAdding: Bool, owner: UInt8) -> [UInt8] {
    var attributes = NetfilterWriter()
    let (type, header): (Int, [UInt8])
    var flags = NLM_F_CREATE | NLM_F_REPLACE
    switch self {
    case .route(let destination, let gateway, let interface, let table):
      // struct rtmsg: family, destination length, source length, TOS, table, protocol, scope, type and 4 bytes of flags.
      let scope = gateway == nil ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE
      type = isAdding ? RTM_NEWROUTE : RTM_DELROUTE
      header =
        [
          destination.family.socketFamilyByte, UInt8(destination.prefixLength), 0, 0, 0, owner,
          UInt8(scope.rawValue), UInt8(RTN_UNICAST),
        ] + [UInt8](hostOrder: UInt32(gateway == nil ? 0 : RTNH_F_ONLINK))
      attributes.writeAttribute(RTA_DST, destination.address.bytes)
      if let gateway { attributes.writeAttribute(RTA_GATEWAY, gateway.bytes) }
      attributes.writeAttribute(RTA_OIF, [UInt8](hostOrder: interface))
      attributes.writeAttribute(RTA_TABLE, [UInt8](hostOrder: table))
    case .rule(let rule):
      // struct fib_rule_hdr has the layout of struct rtmsg. Its eighth byte is the action, FR_ACT_TO_TBL.
      (type, flags) = (isAdding ? RTM_NEWRULE : RTM_DELRULE, NLM_F_CREATE)
      header = [rule.family.socketFamilyByte, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0]
      let numbers: [(RuleAttribute, UInt32)] = [
        (.priority, rule.priority), (.mark, rule.mark), (.mask, rule.mask), (.table, rule.table),
      ]
      for (type, number) in numbers { attributes.writeAttribute(type, [UInt8](hostOrder: number)) }
      if let name = rule.inputInterface {
        attributes.writeString(RuleAttribute.inputInterface, name)
      }
      attributes.writeAttribute(RuleAttribute.owner, [owner])
    case .neighbor(let address, let macAddress, let interface):
      // struct ndmsg: family, 3 bytes of padding, interface index (4), state (2), flags and type.
      type = isAdding ? RTM_NEWNEIGH : RTM_DELNEIGH
      header =
        [address.family.socketFamilyByte, 0, 0, 0] + [UInt8](hostOrder: interface)
        + [UInt8](hostOrder: Self.permanentState) + [0, 0]
      attributes.writeAttribute(NeighborAttribute.address, address.bytes)
      attributes.writeAttribute(NeighborAttribute.macAddress, macAddress.bytes)
      attributes.writeAttribute(NeighborAttribute.owner, [owner])
    }
    return NetlinkHeader.encodeRequest(
      type: type, flags: NLM_F_ACK | (isAdding ? flags : 0), sequence: 1,
      payload: header + attributes.bytes)
  }

  /// The attributes of neighbors, from linux/neighbour.h.
  private enum NeighborAttribute: UInt32 {
    case address = 1
    case macAddress = 2
    case owner = 12
  }

  /// Decodes a message of a dump. Returns nil for other messages, other families and dynamic neighbor entries.
  static func decode(type: UInt16, _ payload: RawSpan) -> (entry: RoutingEntry, owner: UInt8)? {
    guard payload.byteCount >= 12, let byte = payload.byte(at: 0),
      let family = AddressFamily.allCases.first(where: { $0.socketFamilyByte == byte })
    else { return nil }
    switch Int(type) {
    case RTM_NEWROUTE:
      let address =
        payload.value(RTA_DST, from: 12) ?? [UInt8](repeating: 0, count: family.bitWidth / 8)
      guard let address = IPAddress(bytes: address), let length = payload.byte(at: 1),
        let destination = CIDRBlock(address, prefixLength: Int(length))
      else { return nil }
      let gateway = payload.value(RTA_GATEWAY, from: 12).flatMap { IPAddress(bytes: $0) }
      let entry = route(
        destination, gateway: gateway,
        interface: Int32(truncatingIfNeeded: payload.number(RTA_OIF)),
        table: payload.number(RTA_TABLE))
      return (entry, payload.byte(at: 5) ?? 0)
    case RTM_NEWRULE:
      let rule = Rule(
        family, priority: payload.number(RuleAttribute.priority),
        mark: payload.number(RuleAttribute.mark), mask: payload.number(RuleAttribute.mask),
        inputInterface: payload.string(RuleAttribute.inputInterface, from: 12),
        table: payload.number(RuleAttribute.table))
      return (.rule(rule), payload.uint8(RuleAttribute.owner, from: 12) ?? 0)
    case RTM_NEWNEIGH:
      guard payload.hostUInt16(at: 8) == permanentState, let interface = payload.hostUInt32(at: 4),
        let address = IPAddress(bytes: payload.value(NeighborAttribute.address, from: 12) ?? []),
        let macAddress = MACAddress(
          bytes: payload.value(NeighborAttribute.macAddress, from: 12) ?? [])
      else { return nil }
      return (
        neighbor(address, macAddress, interface: Int32(truncatingIfNeeded: interface)),
        payload.uint8(NeighborAttribute.owner, from: 12) ?? 0
      )
    default: return nil
    }
  }
}

extension RawSpan {
  /// Returns a 32-bit attribute that follows a 12-byte header. The kernel omits most attributes whose value is 0.
  fileprivate func number(_ type: some RawRepresentable<UInt32>) -> UInt32 {
    attribute(type, from: 12).flatMap { extracting($0).hostUInt32(at: 0) } ?? 0
  }
}

extension AddressFamily {
  /// AF_INET or AF_INET6.
  var socketFamilyByte: UInt8 { self == .ipv4 ? 2 : 10 }
}
