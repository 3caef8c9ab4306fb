package import Announcement
package import MetalLBAPI
package import NetworkAddresses

/// Decides, for one node, where to forward packets that have no conntrack entry, and which Services connection handover
/// covers.
///
/// ```
/// announcements, conntrack ─▶ HeldAddresses ─▶ HandoverStatus ─▶ gossip
/// gossip ─▶ HandoverPeers ─▶ HandoverChain ─▶ HandoverPolicy ─▶ nftables
/// ```
///
/// A node has a policy for every address that another node holds, whether or not it announces the address itself. The
/// rules are therefore in place before an address moves or a router rehashes. They disappear once the node is the only
/// one that holds the address.
///
/// Where a ``HandoverProbe`` fails, neither its sender nor its receiver takes part, because the cause can be at either
/// end. Their connections are then reset by a move, instead of stalling.
package struct HandoverPlanner: Sendable, Hashable {
  private struct Candidate {
    var member: HandoverChain.Member
    var peer: HandoverPeers.Peer
    var link: LinkAddress

    var hasFailed: Bool { peer.failedLinks.contains(link) }
  }

  private let localNode: String
  private let localLinks: [LinkAddress]
  /// The nodes that take part in connection handover, including the local node, keyed by name.
  private let participants: [String: HandoverPeers.Peer]
  /// The addresses whose chain includes every node. After an outage in a small cluster, these are the addresses
  /// that the local node holds, because other nodes may have taken them over. Otherwise, this is nil.
  private let contestedAddresses: AddressBitmap?

  /// - Parameters:
  ///   - failedLinks: Those of `localLinks` on which forwarded packets do not arrive.
  ///   - held: The addresses that the local node has published.
  package init(
    localNode: String, localLinks: [LinkAddress], failedLinks: Set<LinkAddress> = [],
    held: AddressBitmap, peers: HandoverPeers
  ) {
    self.localNode = localNode
    self.localLinks = localLinks
    participants = peers.all.merging([
      localNode: HandoverPeers.Peer(links: localLinks, addresses: held, failedLinks: failedLinks)
    ]) { $1 }
    let isSmall = participants.count <= SpeakerResponse.Handover.recommendedChainLength
    contestedAddresses = peers.mayBeOutdated && isSmall ? held : nil
  }

  /// The links on which the local node takes no part, because its own probes or those that it expects have failed.
  package var unusableLinks: Set<LinkAddress> {
    Set(localLinks.filter { link in !candidates(in: link.subnet).contains { $0.link == link } })
  }

  /// Returns the bits of the addresses whose holders differ in an earlier plan, or nil if anything else differs.
  func changedBits(since old: Self) -> Set<Int>? {
    guard localLinks == old.localLinks, participants.count == old.participants.count,
      (contestedAddresses == nil) == (old.contestedAddresses == nil)
    else { return nil }
    var bits: Set<Int> = []
    for (name, peer) in participants {
      guard var before = old.participants[name] else { return nil }
      bits.formUnion(peer.addresses.bits(differingFrom: before.addresses))
      before.addresses = peer.addresses
      guard before == peer else { return nil }
    }
    return bits
  }

  /// Returns the nodes that hold an address and are on the local node's subnet.
  package func chain(for address: IPAddress) -> HandoverChain {
    guard let subnet = localLinks.link(for: address)?.subnet else { return HandoverChain([]) }
    let bit = AddressBitmap.bit(of: address)
    return Self.chain(of: candidates(in: subnet).filter { isInChain($0, bit: bit) })
  }

  /// Returns the local node's policy for each address whose packets it may have to forward.
  package func policies(for addresses: some Sequence<IPAddress>) -> [IPAddress: HandoverPolicy] {
    var policies: [IPAddress: HandoverPolicy] = [:]
    for (link, addresses) in Dictionary(grouping: addresses, by: { localLinks.link(for: $0) }) {
      guard let link else { continue }
      let candidates = self.candidates(in: link.subnet)
      guard let local = candidates.first(where: { $0.member.node == localNode })?.member else {
        continue
      }
      // Cache the policies, because they are expensive to compute for a long chain and most addresses have the same
      // chain.
      var cache: [[Int]: HandoverPolicy?] = [:]
      for (bit, addresses) in Dictionary(grouping: addresses, by: AddressBitmap.bit(of:)) {
        let indices = candidates.indices.filter { isInChain(candidates[$0], bit: bit) }
        let policy: HandoverPolicy? =
          cache[indices] ?? Self.chain(of: indices.map { candidates[$0] }).policy(of: local)
        cache.updateValue(policy, forKey: indices)
        for address in addresses { policies[address] = policy }
      }
    }
    return policies
  }

  /// Makes earlier policies equal to ``policies(for:)``. It computes only those of the `changed` addresses and of the
  /// addresses with one of the `bits`.
  func update(
    _ policies: inout [IPAddress: HandoverPolicy], for addresses: Set<IPAddress>,
    changed: Set<IPAddress>, bits: Set<Int>
  ) {
    var outdated = changed
    if !bits.isEmpty {
      outdated.formUnion(addresses.lazy.filter { bits.contains(AddressBitmap.bit(of: $0)) })
    }
    let new = self.policies(for: outdated.filter(addresses.contains))
    for address in outdated where policies[address] != new[address] {
      policies[address] = new[address]
    }
    assert(policies == self.policies(for: addresses))
  }

  /// Returns the probes that the local node sends and receives.
  ///
  /// On each subnet, a node probes the next node in name order that has a running speaker. The destination is the
  /// lowest Service address whose packets the receiver expects on that subnet.
  ///
  /// - Parameter ports: A TCP port of each Service address.
  package func probes(for ports: [IPAddress: UInt16]) -> HandoverProbes {
    func destination(in subnet: CIDRBlock, of links: [LinkAddress]) -> (
      key: IPAddress, value: UInt16
    )? {
      ports.lazy.filter { links.link(for: $0.key)?.subnet == subnet }.min {
        $0.key.number < $1.key.number
      }
    }
    var probes = HandoverProbes()
    for link in localLinks {
      probes.destinations[link] = destination(in: link.subnet, of: localLinks)?.key
      for (sender, receiver) in Self.probePaths(among: participants(in: link.subnet)) {
        if receiver.member.node == localNode { probes.senders[link] = sender.member.node }
        guard sender.member.node == localNode,
          let (service, port) = destination(in: link.subnet, of: receiver.peer.links)
        else { continue }
        let probe = HandoverProbe(via: receiver.member.address, to: service, port: port)
        probes.sent.append(probe)
        if receiver.peer.unverifiedLinks.contains(receiver.link) { probes.awaited.insert(probe) }
      }
    }
    return probes
  }

  private func participants(in subnet: CIDRBlock) -> [Candidate] {
    participants.compactMap { name, peer -> Candidate? in
      guard let link = peer.links.first(where: { $0.subnet == subnet }) else { return nil }
      let member = HandoverChain.Member(node: name, address: link.address, isSilent: peer.isSilent)
      return Candidate(member: member, peer: peer, link: link)
    }
  }

  private static func probePaths(among nodes: [Candidate])
    -> [(sender: Candidate, receiver: Candidate)]
  {
    let ring = nodes.filter(\.peer.hasSpeaker).sorted { $0.member.node < $1.member.node }
    guard ring.count > 1 else { return [] }
    return ring.indices.map { (ring[$0], ring[($0 + 1) % ring.count]) }
  }

  /// Returns the participants on a subnet, except for those at either end of a failed probe.
  private func candidates(in subnet: CIDRBlock) -> [Candidate] {
    let all = participants(in: subnet)
    guard all.contains(where: \.hasFailed) else { return all }
    let senders = Set(
      Self.probePaths(among: all).filter { $0.receiver.hasFailed }.map { $0.sender.member.node })
    return all.filter { !$0.hasFailed && !senders.contains($0.member.node) }
  }

  private func isInChain(_ candidate: Candidate, bit: Int) -> Bool {
    candidate.peer.addresses.contains(bit: bit)
      || candidate.peer.fallbackSince == nil && contestedAddresses?.contains(bit: bit) == true
  }

  private static func chain(of candidates: [Candidate]) -> HandoverChain {
    // Prefer a node that packets reach in no other way, and then the node whose connections are the most recent.
    let fallback = candidates.compactMap { node in
      node.peer.fallbackSince.map {
        (rank: (node.peer.forwardsPackets ? 0 : 1, $0, node.member.node), member: node.member)
      }
    }.max { $0.rank < $1.rank }
    return HandoverChain(
      candidates.filter(\.peer.forwardsPackets).map(\.member), fallback: fallback?.member)
  }

  /// Returns whether the connections of a Service survive a move between any two nodes that may announce it.
  package func coverage(of service: EligibleService, cluster: ClusterView)
    -> SpeakerResponse.Coverage
  {
    if let reason = cluster.handoverLimitation(of: service) { return .notCovered(reason: reason) }
    guard service.info.hasOnlyTCPPorts else { return .notCovered(reason: .unsupportedProtocol) }
    let chains = service.addresses.map(chain)
    guard chains.allSatisfy({ $0.members.count <= HandoverStatus.chainLimit }) else {
      return .notCovered(reason: .tooManyNodes)
    }
    return .covered(chain: chains.map(\.nodes).max { $0.count < $1.count } ?? [])
  }
}
