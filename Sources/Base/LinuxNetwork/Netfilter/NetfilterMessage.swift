import CLinuxNetwork

/// A message from a NETLINK_NETFILTER socket. Decoding never fails, even on malformed input.
struct NetfilterMessage: Hashable, Sendable {
  /// The sequence number of the request that this message responds to.
  var sequence: UInt32
  var body: Body

  enum Body: Hashable, Sendable {
    /// The response to a request: an errno, or 0 for an acknowledgment.
    case acknowledgment(code: Int32)
    /// The end of a dump.
    case done
    /// The generation of the ruleset, which is incremented by every transaction.
    case generation(UInt32)
    /// A rule. The value is nil if the rule does not drop packets.
    case rule(DroppingChain?)
    case chain(DroppingChain?)
    /// The keys of a set's elements.
    case elements([[UInt8]])
    case unrepliedConnection(UnrepliedConnection)
    case translatedConnection(TranslatedConnection)
    /// The packet count of a named counter.
    case counter(packets: UInt64)
    case other(type: UInt16)
  }

  /// Decodes the messages in a datagram, stopping at the first message with an invalid length.
  static func decode(_ datagram: RawSpan) -> [NetfilterMessage] {
    NetlinkHeader.decodeAll(in: datagram).map {
      NetfilterMessage(
        sequence: $0.sequence, body: Body(type: $0.type, datagram.extracting($0.payloadRange)))
    }
  }
}

extension NetfilterMessage.Body {
  private static func messageType(_ type: nf_tables_msg_types) -> Int {
    Int(NFNL_SUBSYS_NFTABLES) << 8 | Int(type.rawValue)
  }

  fileprivate init(type: UInt16, _ payload: RawSpan) {
    switch Int(type) {
    case Int(NLMSG_DONE): self = .done
    case Int(NLMSG_ERROR):
      // struct nlmsgerr: a negative errno or 0, then the header of the request.
      let code = Int32(truncatingIfNeeded: payload.hostUInt32(at: 0) ?? 0)
      self = .acknowledgment(code: 0 &- code)
    case Self.messageType(NFT_MSG_NEWGEN):
      // A 4-byte struct nfgenmsg precedes the attributes.
      self = payload.uint32(NFTA_GEN_ID, from: 4).map(Self.generation) ?? .other(type: type)
    case Self.messageType(NFT_MSG_NEWRULE): self = .rule(DroppingChain(rule: payload))
    case Self.messageType(NFT_MSG_NEWCHAIN): self = .chain(DroppingChain(chain: payload))
    case Self.messageType(NFT_MSG_NEWSETELEM): self = .elements(Self.keys(in: payload))
    case Self.messageType(NFT_MSG_NEWOBJ):
      let packets = payload.attribute(NFTA_OBJ_DATA, NFTA_COUNTER_PACKETS, from: 4)
        .map { payload.extracting($0).byteArray.reduce(UInt64(0)) { $0 << 8 | UInt64($1) } }
      self = packets.map { .counter(packets: $0) } ?? .other(type: type)
    case Int(NFNL_SUBSYS_CTNETLINK) << 8 | Int(IPCTNL_MSG_CT_NEW.rawValue):
      self =
        UnrepliedConnection(payload).map(Self.unrepliedConnection)
        ?? TranslatedConnection(payload).map(Self.translatedConnection) ?? .other(type: type)
    default: self = .other(type: type)
    }
  }

  /// Returns the keys in an element list. The attributes are nested as list, element, key and value.
  private static func keys(in payload: RawSpan) -> [[UInt8]] {
    guard let range = payload.attribute(NFTA_SET_ELEM_LIST_ELEMENTS, from: 4) else { return [] }
    let list = payload.extracting(range)
    return NetlinkAttributes(list, from: 0).valueRanges(ofType: Int(NFTA_LIST_ELEM.rawValue))
      .compactMap { list.extracting($0).value(NFTA_SET_ELEM_KEY, NFTA_DATA_VALUE) }
  }
}
