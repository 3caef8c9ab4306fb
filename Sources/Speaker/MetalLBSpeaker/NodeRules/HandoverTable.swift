import LinuxNetwork
import NetworkAddresses
import NodeRules

/// The nftables table `metallb-handover` of one address family.
///
/// ```
/// prerouting  -200  connection tracking
///             -150  prerouting  sends packets without a conntrack entry to the chain of their address
///                   policy-N    forwards them to the next node, as a `HandoverPolicy` specifies
///                   screen      exempts those of the node's own Pods, and drops flooded frames
///             -100  kube-proxy translates connections to Services
/// forward        0  forward     drops those that were neither forwarded nor translated
/// ```
///
/// Forwarding sends a copy and drops the original. The copy is not tracked and causes no ICMP redirect, and the drop
/// discards the unconfirmed conntrack entry. `dup` does not exist in the `inet` family, so ``PingTable`` cannot be used.
///
/// The rules apply only to the addresses in the sets. Set elements expire unless a speaker renews them.
struct HandoverTable: Sendable {
  static let name = "metallb-handover"
  /// At rest, every second check of the `PathVerifier` renews the elements.
  static let renewalInterval = Duration.seconds(55)
  /// The rules outlast `OwnershipTiming.restartTimeout`, even if the speaker stops just before a renewal.
  static let elementLifetime = Duration.seconds(120)
  /// The next speaker recognizes the table by this counter and this set, also after an upgrade or a rollback.
  static let (counterName, addressSetName) = ("forwarded", "addresses")
  private static let policyMapName = "policies"
  private static let keepTagChain = "keep-tag"
  private static let screenChain = "screen"
  private static let (fin, syn, rst): (UInt8, UInt8, UInt8) = (0x01, 0x02, 0x04)

  private typealias Rule = TableLayout.Rule

  /// The handover tag is stored in the TTL, but `dup` decrements the TTL. To compensate, these rules add 1 beforehand. That
  /// takes one rule per tag, because nftables cannot increment a field.
  private static let keepTagRules: [AddressFamily: [Rule]] = AddressFamily.allCases.reduce(into: [:]
  ) { rules, family in
    rules[family] = HandoverPolicy.tags.map {
      [.load(.hopLimit(family)), .compare([$0]), .setHopLimit($0 + 1, family), .verdict(.return)]
    }
  }

  let family: AddressFamily
  /// The time for which the rules apply after their last renewal.
  let elementLifetime: Duration

  /// A layout that forwards packets, which some kernels cannot do.
  var sample: TableLayout {
    var layout = layout(for: HandoverRules())
    let action = HandoverPolicy.Action.forward(to: HandoverProbe.source(in: family))
    _ = layout.addBranch("policy", [rule(for: action, tag: HandoverPolicy.noResetTag)])
    return layout
  }

  static func probeCounterName(_ destination: IPAddress) -> String {
    "probes-\(String(destination.number, radix: 16))"
  }

  /// Returns the table, which exists only while it forwards packets or counts probes.
  func table(for contents: HandoverRules) -> RuleTable<IPAddress, HandoverPolicy> {
    let isSingleStack = contents.policies.keys.allSatisfy { $0.family == family }
    let policies =
      isSingleStack ? contents.policies : contents.policies.filter { $0.key.family == family }
    var layout = layout(for: contents)
    if policies.isEmpty, layout.counters == [Self.counterName] { layout.chains = [] }
    var chains: [HandoverPolicy: String] = [:]
    for policy in Set(policies.values) {
      chains[policy] = layout.addBranch("policy", rules(of: policy))
    }
    return RuleTable(layout: layout, entries: policies, renewalInterval: Self.renewalInterval) {
      [chains] address, policy in
      let verdict = chains[policy].map { NetfilterExpression.Verdict.goto(chain: $0) }
      return [
        TableElement(NetfilterElement(address.bytes), in: Self.addressSetName),
        TableElement(NetfilterElement(address.bytes, verdict: verdict), in: Self.policyMapName),
      ]
    }
  }

  private func layout(for contents: HandoverRules) -> TableLayout {
    let probeDestinations = contents.probeDestinations.filter { $0.family == family }.sorted()
    var layout = TableLayout(name: Self.name, family: NetfilterFamily(family))
    layout.counters = [Self.counterName] + probeDestinations.map(Self.probeCounterName)
    let key: [NetfilterSet.KeyField] = [.address(family)]
    layout.sets = [
      NetfilterSet(name: Self.addressSetName, keyFields: key, timeout: elementLifetime),
      NetfilterSet(
        name: Self.policyMapName, keyFields: key, timeout: elementLifetime, isVerdictMap: true),
    ]
    let (matches, destination) = (
      unknownConnectionMatches, NetfilterExpression.load(.destination(family))
    )
    var countProbes: [Rule] = []
    for address in probeDestinations {
      countProbes.append(
        NetfilterExpression.isInvalidConnection + matchClearTCPFlags(Self.syn) + [
          destination, .compare(address.bytes), .load(.transportHeader(offset: 0, length: 2)),
          .compare(HandoverProbe.sourcePort.bigEndianBytes),
          .incrementCounter(Self.probeCounterName(address)), .verdict(.drop),
        ])
    }
    let prerouting = matches.map { $0 + [destination, .dispatch(map: Self.policyMapName)] }
    // Drop packets that were neither forwarded nor translated. If they were routed, the router would send them
    // back. That loop would last longer than usual, because the tag has raised their TTL.
    let forward = matches.map {
      $0 + [destination, .lookup(set: Self.addressSetName), .verdict(.drop)]
    }
    layout.chains = [
      .init(Self.keepTagChain, Self.keepTagRules[family] ?? []),
      .init(Self.screenChain, screenRules(for: contents)),
      .init(
        "prerouting", hook: .init(.filter, .prerouting, priority: -150), countProbes + prerouting),
      .init("forward", hook: .init(.filter, .forward, priority: 0), forward),
    ]
    return layout
  }

  /// The rules that return only the packets that another host has sent to this node.
  private func screenRules(for contents: HandoverRules) -> [Rule] {
    var rules: [Rule] = []
    for (name, subnets) in contents.podSubnets.sorted(by: { $0.key < $1.key }) {
      for subnet in subnets.sorted() where subnet.family == family {
        rules.append(
          NetfilterExpression.matchInputInterface(name) + [
            .load(.source(family)), .addressRange(AddressRange(subnet)), .verdict(.accept),
          ])
      }
    }
    // When the next node is down, the switch floods the frames addressed to it. With br_netfilter, these frames
    // reach the prerouting hook, and forwarding them again would create a loop.
    for (name, address) in contents.bridges.sorted(by: { $0.key < $1.key }) {
      rules.append(
        NetfilterExpression.matchInputInterface(name) + [
          .load(.destinationMACAddress), .compare(address.bytes, isEqual: false), .verdict(.drop),
        ])
    }
    for name in contents.uplinks.sorted() {
      rules.append(NetfilterExpression.matchInputInterface(name) + [.verdict(.return)])
    }
    return rules + [[.verdict(.accept)]]
  }

  // MARK: Rules

  private func matchClearTCPFlags(_ mask: UInt8) -> Rule {
    [
      .load(.transportProtocol), .compare([6]), .load(.transportHeader(offset: 13, length: 1)),
      .mask([mask]), .compare([0]),
    ]
  }

  /// The expressions that match packets whose connection may have no conntrack entry on this node.
  ///
  /// Conntrack picks up a plain ACK as a new connection, and classifies FIN, RST and ICMP errors as invalid.
  private var unknownConnectionMatches: [Rule] {
    // "Fragmentation needed" (RFC 1191) or "packet too big" (RFC 4443 section 3.2).
    let (icmp, type): (UInt8, [UInt8]) = family == .ipv4 ? (1, [3, 4]) : (58, [2])
    return [
      NetfilterExpression.isNewConnection + matchClearTCPFlags(Self.syn),
      NetfilterExpression.isInvalidConnection + matchClearTCPFlags(Self.syn),
      NetfilterExpression.isInvalidConnection + [
        .load(.transportProtocol), .compare([icmp]),
        .load(.transportHeader(offset: 0, length: UInt32(type.count))), .compare(type),
      ],
    ]
  }

  private func rules(of policy: HandoverPolicy) -> [Rule] {
    let hopLimit = NetfilterExpression.load(.hopLimit(family))
    let tagged = HandoverPolicy.expiredTags.lowerBound...HandoverPolicy.noResetTag
    let isUntagged = [hopLimit, .range(tagged, isContained: false)]
    // An invalid ACK does not fit this node's conntrack entry. Either the entry is left over from a closed connection
    // with the same ports, or the segment is a stray one of an open connection, which other nodes must not reset.
    let isOutOfWindow =
      NetfilterExpression.isInvalidConnection + matchClearTCPFlags(Self.fin | Self.rst)
    var rules: [Rule] = [
      [.verdict(.jump(chain: Self.screenChain))],
      isUntagged + isOutOfWindow + rule(for: policy.outOfWindowAction, tag: nil),
      isUntagged + rule(for: policy.untaggedAction, tag: policy.tag),
      [hopLimit, .range(HandoverPolicy.expiredTags), .verdict(.return)],
      isOutOfWindow + rule(for: policy.noResetAction, tag: nil),
      matchTag(HandoverPolicy.noResetTag) + rule(for: policy.noResetAction, tag: nil),
    ]
    for (tag, action) in policy.actionsByTag.sorted(by: { $0.key < $1.key }) {
      rules.append(matchTag(tag) + rule(for: action, tag: tag))
    }
    if case .forward(_, nil) = policy.taggedAction {
      rules.append([.verdict(.jump(chain: Self.keepTagChain))])
    }
    return rules + [rule(for: policy.taggedAction, tag: nil)]
  }

  private func matchTag(_ tag: UInt8) -> Rule { [.load(.hopLimit(family)), .compare([tag])] }

  /// - Parameter tag: The outgoing TTL of a forwarded packet, or nil if the action or an earlier rule sets the TTL.
  private func rule(for action: HandoverPolicy.Action, tag: UInt8?) -> Rule {
    switch action {
    case .accept: return [.verdict(.return)]
    case .drop: return [.verdict(.drop)]
    case .forward(let address, let newTag):
      let setTag: Rule = (newTag ?? tag).map { [.setHopLimit($0 + 1, family)] } ?? []
      return setTag + [
        .incrementCounter(Self.counterName), .duplicate(to: address), .verdict(.drop),
      ]
    }
  }
}
