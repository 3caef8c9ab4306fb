import Announcement
import Glibc
import LinuxNetwork
import NetworkAddresses

/// Manages the nftables table `metallb-handover` for one address family, and tracks what this process has written
/// to it.
///
/// ```
/// prerouting  -200  connection tracking
///             -150  prerouting  sends packets without a conntrack entry to the chain of their address
///                   policy-N    forwards them to the next node, as a `HandoverPolicy` specifies
///             -100  kube-proxy translates connections to Services
/// forward        0  forward     drops those that were neither forwarded nor translated
/// ```
///
/// Forwarding sends a copy and drops the original. The copy is not tracked and causes no ICMP redirect, and the drop
/// discards the unconfirmed conntrack entry. `dup` does not exist in the `inet` family, so ``HostTable`` cannot be used.
///
/// The rules apply only to the addresses in the sets. Set elements expire unless a speaker renews them.
struct HandoverTable: Sendable {
  static let name = "metallb-handover"
  /// Renewals are rare, because each transaction makes a running `iptables-save` start over. At rest, every second
  /// check of the `PathVerifier` renews the elements.
  static let renewalInterval = Duration.seconds(55)
  /// The rules outlast `OwnershipTiming.restartTimeout`, even if the speaker stops just before a renewal.
  static let defaultElementLifetime = Duration.seconds(120)
  private static let counterName = "forwarded"
  private static let addressSetName = "addresses"
  private static let policyMapName = "policies"
  private static let keepTagChain = "keep-tag"
  private static let dropFloodedChain = "drop-flooded"
  private static let (fin, syn, rst): (UInt8, UInt8, UInt8) = (0x01, 0x02, 0x04)

  private typealias Rule = [NetfilterExpression]

  /// The expected contents of the kernel's table.
  private struct Contents {
    var policies: [IPAddress: HandoverPolicy] = [:]
    var chainNamesByPolicy: [HandoverPolicy: String] = [:]
    var ruleCount = 0
    var lastChainNumber = 0
    var lastRenewalTime: ContinuousClock.Instant
    /// The nftables ruleset generation at which the table was last known to be intact.
    var generation: UInt32?
  }

  /// The packet count and repair status that ``update(_:through:now:)`` reports.
  struct UpdateResult {
    /// The number of packets that were forwarded since the last update.
    var forwardedPackets: UInt64 = 0
    /// Whether the update restored rules that another process had removed.
    var wasRestored = false
  }

  let family: AddressFamily
  /// The MAC address of each Linux bridge on this node, keyed by interface name.
  var bridges: [String: MACAddress] = [:] {
    didSet { if bridges != oldValue { contents = nil } }
  }
  /// The destination of the probes that arrive on each link of this family. See `HandoverProbe`.
  var probeDestinations: [LinkAddress: IPAddress] = [:] {
    didSet { if probeDestinations != oldValue { contents = nil } }
  }
  private let elementLifetime: Duration
  /// The table's contents, or nil if the table has to be written from scratch.
  private var contents: Contents?
  /// The last value of the forwarded packet counter, or nil before the first update.
  private var lastPacketCount: UInt64?

  /// - Parameter elementLifetime: How long the rules apply after their last renewal.
  init(family: AddressFamily, elementLifetime: Duration = Self.defaultElementLifetime) {
    self.family = family
    self.elementLifetime = elementLifetime
  }

  var netfilterFamily: NetfilterFamily { NetfilterFamily(family) }

  /// Returns whether the kernel has the table.
  func exists(_ socket: borrowing NetfilterSocket) throws(LinuxError) -> Bool {
    try socket.packetCount(of: Self.counterName, in: Self.name, family: netfilterFamily) != nil
  }

  /// Returns whether the kernel still has the previous speaker's table with unexpired elements.
  func hasInheritedRules(_ socket: borrowing NetfilterSocket) -> Bool {
    guard lastPacketCount == nil else { return false }
    let keys = try? socket.keys(of: Self.addressSetName, in: Self.name, family: netfilterFamily)
    return keys?.isEmpty == false
  }

  /// Updates the kernel's table to match the policies, and renews the set elements when they are due. The table is
  /// created lazily.
  ///
  /// - Parameter policies: The policies of this table's family, keyed by Service address.
  mutating func update(
    _ policies: [IPAddress: HandoverPolicy], through socket: borrowing NetfilterSocket,
    now: ContinuousClock.Instant
  ) throws(LinuxError) -> UpdateResult {
    var result = UpdateResult()
    let generation = try socket.generation()
    let count = try socket.packetCount(of: Self.counterName, in: Self.name, family: netfilterFamily)
    if let count, let lastPacketCount, count > lastPacketCount {
      result.forwardedPackets = count - lastPacketCount
    }
    lastPacketCount = count ?? 0
    if let contents, contents.generation != generation,
      try socket.ruleCount(in: Self.name, family: netfilterFamily) != contents.ruleCount
    {
      (self.contents, result.wasRestored) = (nil, true)
    }
    contents?.generation = generation
    if contents == nil, count == nil, policies.isEmpty, probeDestinations.isEmpty { return result }
    let isNew = contents == nil
    do {
      try socket.commit(makeTransaction(for: policies, now: now))
    } catch {
      // Removing an element that has already expired fails the transaction, so rewrite the table from scratch.
      contents = nil
      guard !isNew else { throw error }
      _ = try update(policies, through: socket, now: now)
    }
    if isNew { lastPacketCount = 0 }
    return result
  }

  /// Returns the number of probes that the kernel's table has counted on each link.
  func probeCounts(_ socket: borrowing NetfilterSocket) throws(LinuxError) -> [LinkAddress: UInt64]
  {
    var counts: [LinkAddress: UInt64] = [:]
    for (link, address) in probeDestinations {
      counts[link] = try socket.packetCount(
        of: Self.probeCounterName(address), in: Self.name, family: netfilterFamily)
    }
    return counts
  }

  private static func probeCounterName(_ destination: IPAddress) -> String {
    "probes-\(String(destination.number, radix: 16))"
  }

  // MARK: Transactions

  /// Builds the transaction that applies the policies, and updates `contents` as if it had already been committed.
  private mutating func makeTransaction(
    for policies: [IPAddress: HandoverPolicy], now: ContinuousClock.Instant
  ) -> NetfilterTransaction {
    var transaction = NetfilterTransaction(table: Self.name, family: netfilterFamily)
    var contents =
      contents ?? Contents(ruleCount: createTable(in: &transaction), lastRenewalTime: now)
    let isRenewal = !policies.isEmpty && now - contents.lastRenewalTime >= Self.renewalInterval
    guard isRenewal || policies != contents.policies || !transaction.isEmpty else {
      return transaction
    }
    let used = Set(policies.values)
    for policy in used where contents.chainNamesByPolicy[policy] == nil {
      contents.lastChainNumber += 1
      let name = "policy-\(contents.lastChainNumber)"
      contents.chainNamesByPolicy[policy] = name
      contents.ruleCount += transaction.add(NetfilterChain(name: name), rules: rules(of: policy))
    }
    if isRenewal {
      for set in [Self.addressSetName, Self.policyMapName] { transaction.flush(set: set) }
      (contents.policies, contents.lastRenewalTime) = ([:], now)
    }
    let removed = contents.policies.filter { policies[$0.key] != $0.value }.keys
    let added = policies.filter { contents.policies[$0.key] != $0.value }
    for set in [Self.addressSetName, Self.policyMapName] {
      transaction.remove(removed.map { NetfilterElement($0.bytes) }, from: set)
    }
    transaction.add(added.keys.map { NetfilterElement($0.bytes) }, to: Self.addressSetName)
    transaction.add(
      added.map { address, policy in
        NetfilterElement(
          address.bytes, verdict: contents.chainNamesByPolicy[policy].map { .goto(chain: $0) })
      }, to: Self.policyMapName)
    for (policy, name) in contents.chainNamesByPolicy where !used.contains(policy) {
      transaction.deleteChain(name)
      contents.chainNamesByPolicy[policy] = nil
      contents.ruleCount -= rules(of: policy).count
    }
    contents.policies = policies
    self.contents = contents
    return transaction
  }

  /// Replaces any existing table with one that has no addresses. Returns the number of rules in the new table.
  private func createTable(in transaction: inout NetfilterTransaction) -> Int {
    transaction = .removing(table: Self.name, family: netfilterFamily)
    transaction.addTable()
    transaction.addCounter(Self.counterName)
    let key: [NetfilterSet.KeyField] = [.address(family)]
    transaction.add(
      NetfilterSet(name: Self.addressSetName, keyFields: key, timeout: elementLifetime))
    transaction.add(
      NetfilterSet(
        name: Self.policyMapName, keyFields: key, timeout: elementLifetime, isVerdictMap: true))
    let (matches, destination) = (
      unknownConnectionMatches, NetfilterExpression.load(.destination(family))
    )
    // The handover tag is stored in the TTL, but `dup` decrements the TTL. To compensate, add 1 beforehand. This
    // takes one rule per tag, because nftables cannot increment a field.
    let keepTag = HandoverPolicy.tags.map {
      matchTag($0) + [.setHopLimit($0 + 1, family), .verdict(.return)]
    }
    var countProbes: [Rule] = []
    for address in probeDestinations.values {
      transaction.addCounter(Self.probeCounterName(address))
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
    // When the next node is down, the switch floods the frames addressed to it. With br_netfilter, these frames
    // reach the prerouting hook, and forwarding them again would create a loop.
    let dropFlooded = bridges.map { name, address -> Rule in
      NetfilterExpression.matchInputInterface(name) + [
        .load(.destinationMACAddress), .compare(address.bytes, isEqual: false), .verdict(.drop),
      ]
    }
    return transaction.add(NetfilterChain(name: Self.keepTagChain), rules: keepTag)
      + transaction.add(NetfilterChain(name: Self.dropFloodedChain), rules: dropFlooded)
      + transaction.add(
        NetfilterChain(name: "prerouting", hook: .init(.filter, .prerouting, priority: -150)),
        rules: countProbes + prerouting)
      + transaction.add(
        NetfilterChain(name: "forward", hook: .init(.filter, .forward, priority: 0)), rules: forward
      )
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
      [.verdict(.jump(chain: Self.dropFloodedChain))],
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

extension HandoverProbe {
  /// Sends the probe. Like `dup`, a raw socket looks up the route to the next hop instead of the packet's destination.
  /// Errors are ignored, because the receiver reports that no probe arrives.
  func send() {
    let type = CInt(SOCK_RAW.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    let descriptor = socket(nextHop.family == .ipv4 ? AF_INET : AF_INET6, type, CInt(IPPROTO_RAW))
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    try? DatagramSocket.send(packet, to: TransportAddress(nextHop, port: 0), from: descriptor)
  }
}

extension [NetworkInterface] {
  /// The MAC address of each Linux bridge, keyed by interface name. See ``HandoverTable/bridges``.
  var bridgeMACAddresses: [String: MACAddress] {
    filter { $0.kind == "bridge" }.reduce(into: [:]) { $0[$1.name] = $1.macAddress }
  }
}
