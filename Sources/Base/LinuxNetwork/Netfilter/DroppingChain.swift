import CLinuxNetwork
import NetworkAddresses

/// An nftables chain that can drop forwarded packets.
package struct DroppingChain: Hashable, Sendable {
  /// The family, table and name, as `nft` prints them: `ip filter FORWARD`.
  package var description: String
  package var table: String
  package var name: String
  /// The values, such as addresses, that a drop or reject rule matches against, in network byte order. Nil if packets
  /// are dropped by the chain's policy instead of a rule.
  package var matchedValues: [[UInt8]]?

  /// Decodes the table and chain names. Returns nil unless the table's family is `inet`, `ip` or `ip6`.
  private init?(
    _ payload: RawSpan, table: any RawRepresentable<UInt32>, chain: any RawRepresentable<UInt32>
  ) {
    // enum nfproto
    let families: [UInt8: String] = [1: "inet", 2: "ip", 10: "ip6"]
    guard let family = payload.byte(at: 0).flatMap({ families[$0] }),
      let table = payload.string(table, from: 4),
      let chain = payload.string(chain, from: 4)
    else { return nil }
    self.table = table
    name = chain
    description = "\(family) \(table) \(name)"
  }

  /// Decodes a chain. Returns nil unless it hooks into prerouting or forward and its policy is drop.
  init?(chain payload: RawSpan) {
    guard let policy = payload.uint32(NFTA_CHAIN_POLICY, from: 4), policy == 0,
      let hook = payload.uint32(NFTA_CHAIN_HOOK, NFTA_HOOK_HOOKNUM, from: 4), hook == 0 || hook == 2
    else { return nil }
    self.init(payload, table: NFTA_CHAIN_TABLE, chain: NFTA_CHAIN_NAME)
  }

  /// Decodes a rule. Returns nil unless it drops or rejects packets.
  init?(rule payload: RawSpan) {
    guard let range = payload.attribute(NFTA_RULE_EXPRESSIONS, from: 4) else { return nil }
    let list = payload.extracting(range)
    var matchedValues: [[UInt8]] = []
    var drops = false
    for range in NetlinkAttributes(list, from: 0).valueRanges(ofType: Int(NFTA_LIST_ELEM.rawValue))
    {
      let expression = list.extracting(range)
      switch expression.string(NFTA_EXPR_NAME) {
      case "cmp":
        if let value = expression.value(NFTA_EXPR_DATA, NFTA_CMP_DATA, NFTA_DATA_VALUE) {
          matchedValues.append(value)
        }
      case "immediate":
        let verdict = expression.uint32(
          NFTA_EXPR_DATA, NFTA_IMMEDIATE_DATA, NFTA_DATA_VERDICT, NFTA_VERDICT_CODE)
        if verdict == 0 { drops = true }
      case "reject": drops = true
      case "target":
        // An iptables target.
        if expression.string(NFTA_EXPR_DATA, NFTA_TARGET_NAME) == "REJECT" { drops = true }
      default: continue
      }
    }
    guard drops else { return nil }
    self.init(payload, table: NFTA_RULE_TABLE, chain: NFTA_RULE_CHAIN)
    self.matchedValues = matchedValues
  }
}
