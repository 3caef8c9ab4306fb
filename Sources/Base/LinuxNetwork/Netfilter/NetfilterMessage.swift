import CLinuxNetwork
import NetworkAddresses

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
    /// A rule. The chain is nil if the rule does not drop packets.
    case rule(DroppingChain?, reversePathFamilies: Set<AddressFamily>)
    case chain(DroppingChain?)
    /// The keys of a set's elements.
    case elements([[UInt8]])
    case restartableConnection(RestartableConnection)
    case translatedConnection(TranslatedConnection)
    /// The packet count of a named counter.
    case counter(packets: UInt64)
    case other(type: UInt16)
  }

  /// Decodes the messages in a datagram, stopping at the first message with an invalid length.
  static func decode(_ datagram: RawSpan, readsRules: Bool = true) -> [NetfilterMessage] {
    NetlinkHeader.decodeAll(in: datagram).map {
      NetfilterMessage(
        sequence: $0.sequence,
        body: Body(type: $0.type, datagram.extracting($0.payloadRange), readsRules: readsRules))
    }
  }
}

extension NetfilterMessage.Body {
  private static func messageType(_ type: nf_tables_msg_types) -> Int {
    Int(NFNL_SUBSYS_NFTABLES) << 8 | Int(type.rawValue)
  }

  fileprivate init(type: UInt16, _ payload: RawSpan, readsRules: Bool) {
    switch Int(type) {
    case Int(NLMSG_DONE): self = .done
    case Int(NLMSG_ERROR):
      // struct nlmsgerr: a negative errno or 0, then the header of the request.
      let code = Int32(truncatingIfNeeded: payload.hostUInt32(at: 0) ?? 0)
      self = .acknowledgment(code: 0 &- code)
    case Self.messageType(NFT_MSG_NEWGEN):
      // A 4-byte struct nfgenmsg precedes the attributes.
      self = payload.uint32(NFTA_GEN_ID, from: 4).map(Self.generation) ?? .other(type: type)
    case Self.messageType(NFT_MSG_NEWRULE) where !readsRules:
      self = .rule(nil, reversePathFamilies: [])
    case Self.messageType(NFT_MSG_NEWRULE):
      self = .rule(
        DroppingChain(rule: payload), reversePathFamilies: Self.reversePathFamilies(ofRule: payload)
      )
    case Self.messageType(NFT_MSG_NEWCHAIN): self = .chain(DroppingChain(chain: payload))
    case Self.messageType(NFT_MSG_NEWSETELEM): self = .elements(Self.keys(in: payload))
    case Self.messageType(NFT_MSG_NEWOBJ):
      let packets = payload.attribute(NFTA_OBJ_DATA, NFTA_COUNTER_PACKETS, from: 4)
        .map { payload.extracting($0).byteArray.reduce(UInt64(0)) { $0 << 8 | UInt64($1) } }
      self = packets.map { .counter(packets: $0) } ?? .other(type: type)
    case Int(NFNL_SUBSYS_CTNETLINK) << 8 | Int(IPCTNL_MSG_CT_NEW.rawValue):
      self =
        TranslatedConnection(payload).map(Self.translatedConnection)
        ?? RestartableConnection(payload).map(Self.restartableConnection) ?? .other(type: type)
    default: self = .other(type: type)
    }
  }

  /// Returns the families for which a rule checks that the route to a packet's source uses the input interface.
  /// Rules for marked packets are ignored, because network plugins use them to check the traffic of Pods.
  private static func reversePathFamilies(ofRule payload: RawSpan) -> Set<AddressFamily> {
    guard let range = payload.attribute(NFTA_RULE_EXPRESSIONS, from: 4) else { return [] }
    let list = payload.extracting(range)
    var family = payload.byte(at: 0)
    var hasLoadedFamily = false
    var isStrict = false
    for range in NetlinkAttributes(list, from: 0).valueRanges(ofType: Int(NFTA_LIST_ELEM.rawValue))
    {
      let expression = list.extracting(range)
      let followsFamily = exchange(&hasLoadedFamily, with: false)
      switch expression.string(NFTA_EXPR_NAME) {
      case "meta":
        let key = expression.uint32(NFTA_EXPR_DATA, NFTA_META_KEY)
        if key == NFT_META_MARK.rawValue { return [] }
        hasLoadedFamily = key == NFT_META_NFPROTO.rawValue
      case "cmp" where followsFamily:
        guard expression.uint32(NFTA_EXPR_DATA, NFTA_CMP_OP) == NFT_CMP_EQ.rawValue else {
          continue
        }
        family = expression.value(NFTA_EXPR_DATA, NFTA_CMP_DATA, NFTA_DATA_VALUE)?.first
      case "fib":
        let required = NFTA_FIB_F_SADDR.rawValue | NFTA_FIB_F_IIF.rawValue
        let flags = expression.uint32(NFTA_EXPR_DATA, NFTA_FIB_FLAGS) ?? 0
        let result = expression.uint32(NFTA_EXPR_DATA, NFTA_FIB_RESULT)
        if flags & required == required, result != NFT_FIB_RESULT_ADDRTYPE.rawValue {
          isStrict = true
        }
      case "match":
        let name = expression.string(NFTA_EXPR_DATA, NFTA_MATCH_NAME)
        if name == "mark" { return [] }
        guard name == "rpfilter" else { continue }
        // struct xt_rpfilter_info, whose lowest bit is XT_RPFILTER_LOOSE
        let info = expression.value(NFTA_EXPR_DATA, NFTA_MATCH_INFO)
        if let flags = info?.first, flags & 1 == 0 { isStrict = true }
      default: continue
      }
    }
    guard isStrict, let family else { return [] }
    // enum nfproto
    let families: [UInt8: Set<AddressFamily>] = [2: [.ipv4], 10: [.ipv6]]
    return families[family] ?? [.ipv4, .ipv6]
  }

  /// Returns the keys in an element list. The attributes are nested as list, element, key and value.
  private static func keys(in payload: RawSpan) -> [[UInt8]] {
    guard let range = payload.attribute(NFTA_SET_ELEM_LIST_ELEMENTS, from: 4) else { return [] }
    let list = payload.extracting(range)
    return NetlinkAttributes(list, from: 0).valueRanges(ofType: Int(NFTA_LIST_ELEM.rawValue))
      .compactMap { list.extracting($0).value(NFTA_SET_ELEM_KEY, NFTA_DATA_VALUE) }
  }
}
