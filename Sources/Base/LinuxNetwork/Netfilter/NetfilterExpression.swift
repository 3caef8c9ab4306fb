import CLinuxNetwork
package import NetworkAddresses

/// One expression in a rule. If an expression does not match, the rest of the rule is skipped for that packet.
///
/// Expressions pass values to each other in a 64-byte register area. Each expression reads only the bytes it needs.
package enum NetfilterExpression: Hashable, Sendable {
  /// Loads a packet property into the registers. The offset must be a multiple of 4.
  case load(Property, at: Int = 0)
  /// Matches if the registers begin with these bytes. If `isEqual` is false, the match is inverted.
  case compare([UInt8], isEqual: Bool = true)
  /// Matches if the first byte of the registers is in a range. If `isContained` is false, the match is inverted.
  case range(ClosedRange<UInt8>, isContained: Bool = true)
  /// Matches if the registers begin with an address in the range.
  case addressRange(AddressRange)
  /// Applies a bitwise AND with the mask to the first register.
  case mask([UInt8])
  /// Matches if a set contains the key at the start of the registers. If `isContained` is false, the match is inverted.
  case lookup(set: String, isContained: Bool = true)
  /// Looks up the key at the start of the registers in a verdict map and applies the verdict (`vmap`).
  case dispatch(map: String)
  case verdict(Verdict)
  /// Sets the IPv4 TTL or the IPv6 hop limit.
  case setHopLimit(UInt8, AddressFamily)
  /// Replaces the bits of a mark that are set in `mask`, and keeps the others.
  case setMark(Mark, UInt32, mask: UInt32)
  /// Increments a named counter.
  case incrementCounter(String)
  /// Sends an untracked copy of the packet to a neighbor (`dup`). In prerouting, this decrements the copy's TTL. Valid
  /// only in `ip` and `ip6` tables.
  case duplicate(to: IPAddress)
  /// Looks up the key at the start of the registers in a map, and rewrites the destination to the address and port that
  /// it finds (`dnat`). Does not match if the key is missing. Valid only in `nat` chains.
  case translateDestination(map: String, AddressFamily)
  /// Rewrites the destination to this host. Valid only in `nat` chains.
  case redirect
  /// Rewrites the source to an address of the outgoing interface, and a random port. Valid only in `nat` chains.
  case masquerade
  /// Drops the packet and notifies the sender.
  case reject(Rejection)

  package enum Property: Hashable, Sendable {
    /// The address family as one byte: 2 for IPv4 or 10 for IPv6.
    case networkProtocol
    /// The 1-byte IP protocol number, such as 6 for TCP or 17 for UDP.
    case transportProtocol
    /// The name of the interface on which the packet arrived, padded with zeros to 16 bytes.
    case inputInterfaceName
    /// The 6-byte destination MAC address of the Ethernet frame.
    case destinationMACAddress
    /// The 6-byte source MAC address of the Ethernet frame.
    case sourceMACAddress
    /// Bytes of the IPv4 or IPv6 header.
    case networkHeader(offset: UInt32, length: UInt32)
    /// Bytes of the transport header.
    case transportHeader(offset: UInt32, length: UInt32)
    /// The conntrack state: 4 bytes in host order.
    case connectionState
    /// The status bits of the conntrack entry, such as IPS_DST_NAT: 4 bytes in host order.
    case connectionStatus
    /// The direction of the packet in its connection as one byte: 0 for the initiator's packets or 1 for replies.
    case connectionDirection
    /// A mark: 4 bytes in host order.
    case mark(Mark)
    /// The route type of the destination address, such as RTN_LOCAL: 4 bytes in host order.
    case destinationAddressType
    /// A random number below the limit: 4 bytes in host order.
    case random(below: UInt32)
  }

  package enum Mark: Hashable, Sendable {
    /// The mark of the packet, which routing rules can match (`meta mark`).
    case packet
    /// The mark of the packet's conntrack entry (`ct mark`).
    case connection
  }

  package enum Verdict: Hashable, Sendable {
    /// Skips the remaining rules of the base chain. Other base chains still run.
    case accept
    case drop
    /// Returns to the calling chain (`return`). In a base chain, the packet is accepted.
    case `return`
    case jump(chain: String)
    /// Like ``jump(chain:)``, but does not return to this chain (`goto`).
    case goto(chain: String)
  }

  package enum Rejection: Hashable, Sendable {
    case tcpReset
    case portUnreachable
  }
}

extension NetfilterExpression {
  /// Returns expressions that match packets of the given IP family.
  package static func matchFamily(_ family: AddressFamily) -> [NetfilterExpression] {
    [.load(.networkProtocol), .compare([NetfilterFamily(family).rawValue])]
  }

  /// Returns expressions that load the destination address, the transport protocol and the destination port as one key.
  package static func loadDestinationAndPort(_ family: AddressFamily) -> [NetfilterExpression] {
    let width = family.bitWidth / 8
    return [
      .load(.destination(family)), .load(.transportProtocol, at: width),
      .load(.transportHeader(offset: 2, length: 2), at: width + 4),
    ]
  }

  /// Returns expressions that match packets that arrived on an interface.
  ///
  /// They compare the name. With an index, `nft` would reject a whole saved ruleset while the interface does not exist.
  package static func matchInputInterface(_ name: String) -> [NetfilterExpression] {
    let padded = Array(name.utf8) + [UInt8](repeating: 0, count: 16)
    return [.load(.inputInterfaceName), .compare(Array(padded.prefix(16)))]
  }
}

extension NetfilterExpression.Property {
  package static func source(_ family: AddressFamily) -> Self {
    family == .ipv4 ? .networkHeader(offset: 12, length: 4) : .networkHeader(offset: 8, length: 16)
  }

  package static func hopLimit(_ family: AddressFamily) -> Self {
    .networkHeader(offset: family == .ipv4 ? 8 : 7, length: 1)
  }

  package static func destination(_ family: AddressFamily) -> Self {
    family == .ipv4 ? .networkHeader(offset: 16, length: 4) : .networkHeader(offset: 24, length: 16)
  }
}

extension [[NetfilterExpression]] {
  /// The bytes that the kernel receives for these rules. They are the same in every process.
  package var encoded: [UInt8] {
    var writer = NetfilterWriter()
    for rule in self {
      writer.writeNested(NFTA_RULE_EXPRESSIONS) {
        for expression in rule { $0.writeExpression(expression) }
      }
    }
    return writer.bytes
  }
}

extension NetfilterWriter {
  mutating func writeExpression(_ expression: NetfilterExpression) {
    switch expression {
    case .load(let property, let offset): writeLoad(property, at: offset)
    case .compare(let bytes, let isEqual):
      writeNamedExpression("cmp") {
        $0.writeInteger(NFTA_CMP_SREG, Self.register(at: 0))
        $0.writeInteger(NFTA_CMP_OP, isEqual ? NFT_CMP_EQ.rawValue : NFT_CMP_NEQ.rawValue)
        $0.writeData(NFTA_CMP_DATA, bytes)
      }
    case .range(let range, let isContained):
      writeRange([range.lowerBound], [range.upperBound], isContained: isContained)
    case .addressRange(let range):
      writeRange(range.first.bytes, range.last.bytes, isContained: true)
    case .setMark(let mark, let value, let mask): writeMarkUpdate(mark, value, mask: mask)
    case .dispatch(let map): writeLookup(inMap: map, into: NFT_REG_VERDICT.rawValue)
    case .setHopLimit(let value, let family): writeHopLimitUpdate(value, family: family)
    case .incrementCounter(let counter):
      writeNamedExpression("objref") {
        $0.writeInteger(NFTA_OBJREF_IMM_TYPE, NFT_OBJECT_COUNTER)
        $0.writeString(NFTA_OBJREF_IMM_NAME, counter)
      }
    case .duplicate(let address):
      writeImmediate(address.bytes)
      writeNamedExpression("dup") { $0.writeInteger(NFTA_DUP_SREG_ADDR, Self.register(at: 0)) }
    case .mask(let bits): writeBitwise(mask: bits, xor: Array(repeating: 0, count: bits.count))
    case .lookup(let set, let isContained):
      writeNamedExpression("lookup") {
        $0.writeString(NFTA_LOOKUP_SET, set)
        $0.writeInteger(NFTA_LOOKUP_SREG, Self.register(at: 0))
        if !isContained { $0.writeInteger(NFTA_LOOKUP_FLAGS, NFT_LOOKUP_F_INV.rawValue) }
      }
    case .verdict(let verdict):
      writeNamedExpression("immediate") {
        $0.writeInteger(NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT.rawValue)
        $0.writeNested(NFTA_IMMEDIATE_DATA) {
          $0.writeNested(NFTA_DATA_VERDICT) { $0.writeVerdict(verdict) }
        }
      }
    case .translateDestination(let map, let family): writeTranslation(map: map, family: family)
    case .redirect: writeNamedExpression("redir") { _ in }
    case .masquerade:
      // NF_NAT_RANGE_PROTO_RANDOM_FULLY
      writeNamedExpression("masq") { $0.writeInteger(NFTA_MASQ_FLAGS, UInt32(1 << 4)) }
    case .reject(.tcpReset): writeReject(NFT_REJECT_TCP_RST, code: 0)
    case .reject(.portUnreachable):
      // The kernel sends ICMP or ICMPv6, depending on the packet's family.
      writeReject(
        NFT_REJECT_ICMPX_UNREACH,
        code: UInt8(truncatingIfNeeded: NFT_REJECT_ICMPX_PORT_UNREACH.rawValue))
    }
  }

  private mutating func writeLoad(_ property: NetfilterExpression.Property, at offset: Int) {
    let register = Self.register(at: offset)
    func meta(_ key: nft_meta_keys) {
      writeNamedExpression("meta") {
        $0.writeInteger(NFTA_META_KEY, key.rawValue)
        $0.writeInteger(NFTA_META_DREG, register)
      }
    }
    func payload(_ base: nft_payload_bases, _ offset: UInt32, _ length: UInt32) {
      writeNamedExpression("payload") {
        $0.writeInteger(NFTA_PAYLOAD_DREG, register)
        $0.writeInteger(NFTA_PAYLOAD_BASE, base.rawValue)
        $0.writeInteger(NFTA_PAYLOAD_OFFSET, offset)
        $0.writeInteger(NFTA_PAYLOAD_LEN, length)
      }
    }
    func connection(_ key: nft_ct_keys) {
      writeNamedExpression("ct") {
        $0.writeInteger(NFTA_CT_KEY, key.rawValue)
        $0.writeInteger(NFTA_CT_DREG, register)
      }
    }
    switch property {
    case .networkProtocol: meta(NFT_META_NFPROTO)
    case .transportProtocol: meta(NFT_META_L4PROTO)
    case .inputInterfaceName: meta(NFT_META_IIFNAME)
    case .destinationMACAddress: payload(NFT_PAYLOAD_LL_HEADER, 0, 6)
    case .sourceMACAddress: payload(NFT_PAYLOAD_LL_HEADER, 6, 6)
    case .networkHeader(let offset, let length): payload(NFT_PAYLOAD_NETWORK_HEADER, offset, length)
    case .transportHeader(let offset, let length):
      payload(NFT_PAYLOAD_TRANSPORT_HEADER, offset, length)
    case .connectionState: connection(NFT_CT_STATE)
    case .connectionStatus: connection(NFT_CT_STATUS)
    case .connectionDirection: connection(NFT_CT_DIRECTION)
    case .mark(.connection): connection(NFT_CT_MARK)
    case .mark(.packet): meta(NFT_META_MARK)
    case .random(let limit):
      writeNamedExpression("numgen") {
        $0.writeInteger(NFTA_NG_DREG, register)
        $0.writeInteger(NFTA_NG_MODULUS, limit)
        $0.writeInteger(NFTA_NG_TYPE, NFT_NG_RANDOM.rawValue)
      }
    case .destinationAddressType:
      writeNamedExpression("fib") {
        $0.writeInteger(NFTA_FIB_DREG, register)
        $0.writeInteger(NFTA_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE.rawValue)
        $0.writeInteger(NFTA_FIB_FLAGS, NFTA_FIB_F_DADDR.rawValue)
      }
    }
  }

  private mutating func writeLookup(inMap map: String, into register: UInt32) {
    writeNamedExpression("lookup") {
      $0.writeString(NFTA_LOOKUP_SET, map)
      $0.writeInteger(NFTA_LOOKUP_SREG, Self.register(at: 0))
      $0.writeInteger(NFTA_LOOKUP_DREG, register)
    }
  }

  private mutating func writeTranslation(map: String, family: AddressFamily) {
    writeLookup(inMap: map, into: Self.register(at: 0))
    writeNamedExpression("nat") {
      $0.writeInteger(NFTA_NAT_TYPE, NFT_NAT_DNAT.rawValue)
      $0.writeInteger(NFTA_NAT_FAMILY, UInt32(NetfilterFamily(family).rawValue))
      $0.writeInteger(NFTA_NAT_REG_ADDR_MIN, Self.register(at: 0))
      $0.writeInteger(NFTA_NAT_REG_PROTO_MIN, Self.register(at: family.bitWidth / 8))
    }
  }

  private mutating func writeRange(_ first: [UInt8], _ last: [UInt8], isContained: Bool) {
    writeNamedExpression("range") {
      $0.writeInteger(NFTA_RANGE_SREG, Self.register(at: 0))
      $0.writeInteger(NFTA_RANGE_OP, isContained ? NFT_RANGE_EQ.rawValue : NFT_RANGE_NEQ.rawValue)
      $0.writeData(NFTA_RANGE_FROM_DATA, first)
      $0.writeData(NFTA_RANGE_TO_DATA, last)
    }
  }

  private mutating func writeMarkUpdate(
    _ mark: NetfilterExpression.Mark, _ value: UInt32, mask: UInt32
  ) {
    writeLoad(.mark(mark), at: 0)
    writeBitwise(mask: [UInt8](hostOrder: ~mask), xor: [UInt8](hostOrder: value))
    switch mark {
    case .packet:
      writeNamedExpression("meta") {
        $0.writeInteger(NFTA_META_KEY, NFT_META_MARK.rawValue)
        $0.writeInteger(NFTA_META_SREG, Self.register(at: 0))
      }
    case .connection:
      writeNamedExpression("ct") {
        $0.writeInteger(NFTA_CT_KEY, NFT_CT_MARK.rawValue)
        $0.writeInteger(NFTA_CT_SREG, Self.register(at: 0))
      }
    }
  }

  private mutating func writeImmediate(_ bytes: [UInt8]) {
    writeNamedExpression("immediate") {
      $0.writeInteger(NFTA_IMMEDIATE_DREG, Self.register(at: 0))
      $0.writeData(NFTA_IMMEDIATE_DATA, bytes)
    }
  }

  private mutating func writeHopLimitUpdate(_ value: UInt8, family: AddressFamily) {
    let isIPv4 = family == .ipv4
    if isIPv4 {
      // The kernel updates the checksum in 16-bit words, so the protocol number is rewritten along with the TTL.
      writeLoad(.networkHeader(offset: 8, length: 2), at: 0)
      writeBitwise(mask: [0, 0xff], xor: [value, 0])
    } else {
      writeImmediate([value])
    }
    writeNamedExpression("payload") {
      $0.writeInteger(NFTA_PAYLOAD_SREG, Self.register(at: 0))
      $0.writeInteger(NFTA_PAYLOAD_BASE, NFT_PAYLOAD_NETWORK_HEADER.rawValue)
      $0.writeInteger(NFTA_PAYLOAD_OFFSET, UInt32(isIPv4 ? 8 : 7))
      $0.writeInteger(NFTA_PAYLOAD_LEN, UInt32(isIPv4 ? 2 : 1))
      guard isIPv4 else { return }
      $0.writeInteger(NFTA_PAYLOAD_CSUM_TYPE, NFT_PAYLOAD_CSUM_INET.rawValue)
      $0.writeInteger(NFTA_PAYLOAD_CSUM_OFFSET, UInt32(10))
    }
  }

  private mutating func writeBitwise(mask: [UInt8], xor: [UInt8]) {
    writeNamedExpression("bitwise") {
      $0.writeInteger(NFTA_BITWISE_SREG, Self.register(at: 0))
      $0.writeInteger(NFTA_BITWISE_DREG, Self.register(at: 0))
      $0.writeInteger(NFTA_BITWISE_LEN, UInt32(truncatingIfNeeded: mask.count))
      $0.writeData(NFTA_BITWISE_MASK, mask)
      $0.writeData(NFTA_BITWISE_XOR, xor)
    }
  }

  private mutating func writeReject(_ type: nft_reject_types, code: UInt8) {
    writeNamedExpression("reject") {
      $0.writeInteger(NFTA_REJECT_TYPE, type.rawValue)
      $0.writeInteger(NFTA_REJECT_ICMP_CODE, code)
    }
  }

  mutating func writeVerdict(_ verdict: NetfilterExpression.Verdict) {
    let (code, chain): (Int32, String?) =
      switch verdict {
      // NF_DROP and NF_ACCEPT
      case .drop: (0, nil)
      case .accept: (1, nil)
      case .return: (NFT_RETURN.rawValue, nil)
      case .jump(let chain): (NFT_JUMP.rawValue, chain)
      case .goto(let chain): (NFT_GOTO.rawValue, chain)
      }
    writeInteger(NFTA_VERDICT_CODE, code)
    if let chain { writeString(NFTA_VERDICT_CHAIN, chain) }
  }

  private mutating func writeNamedExpression(_ name: String, _ data: (inout Self) -> Void) {
    writeNested(NFTA_LIST_ELEM) {
      $0.writeString(NFTA_EXPR_NAME, name)
      $0.writeNested(NFTA_EXPR_DATA, data)
    }
  }

  /// Returns the register number for a byte offset. Offsets that are multiples of 16 map to the 16-byte registers
  /// (1 to 4). Other offsets map to the sixteen 4-byte registers.
  private static func register(at offset: Int) -> UInt32 {
    let offset = UInt32(truncatingIfNeeded: offset)
    return offset % 16 == 0 ? NFT_REG_1.rawValue + offset / 16 : NFT_REG32_00.rawValue + offset / 4
  }
}
