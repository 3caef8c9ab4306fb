import Announcement
import NetworkAddresses
import NodeRules
import Testing

@Suite struct HandoverChainTests {
  /// The nodes that a packet visits if none has a conntrack entry for it, and the action of the last node.
  private struct PacketPath: Equatable {
    var nodes: [Int]
    var finalAction: HandoverPolicy.Action
  }

  private func member(_ host: Int, isSilent: Bool = false) -> HandoverChain.Member {
    HandoverChain.Member(
      node: "node\(1000 + host)", address: .v4(IPv4Address(rawValue: 0x0a00_0000 + UInt32(host))),
      isSilent: isSilent)
  }

  private func chain(_ hosts: [Int], silent: [Int] = []) -> HandoverChain {
    HandoverChain(hosts.map { member($0) } + silent.map { member($0, isSilent: true) })
  }

  private func action(of policy: HandoverPolicy, for tag: UInt8?) -> HandoverPolicy.Action {
    guard let tag else { return policy.untaggedAction }
    if HandoverPolicy.expiredTags.contains(tag) { return .accept }
    return tag == HandoverPolicy.noResetTag
      ? policy.noResetAction : policy.actionsByTag[tag] ?? policy.taggedAction
  }

  /// Traces a packet from node to node, applying each node's policy as the nftables rules would.
  ///
  /// - Parameter tag: A tag that the client has chosen as its TTL.
  private func tracePacket(from origin: Int, tag: UInt8? = nil, policy: (Int) -> HandoverPolicy?)
    -> PacketPath
  {
    var (nodes, tag) = ([origin], tag)
    while nodes.count < 100, let policy = policy(nodes[nodes.count - 1]) {
      let action = action(of: policy, for: tag)
      guard case .forward(let address, let newTag) = action else {
        return PacketPath(nodes: nodes, finalAction: action)
      }
      nodes.append(Int(address.number & 0xffff))
      tag = newTag ?? tag ?? policy.tag
    }
    return PacketPath(nodes: nodes, finalAction: .accept)
  }

  private func tracePacket(from origin: Int, tag: UInt8? = nil, in chain: HandoverChain)
    -> PacketPath
  {
    tracePacket(from: origin, tag: tag) { chain.policy(of: member($0)) }
  }

  @Test func `A node that is alone in the chain forwards nothing`() {
    #expect(chain([1]).policy(of: member(1)) == nil)
    #expect(chain([]).policy(of: member(1)) == nil)
  }

  @Test func `Chains with the same rules share one policy`() throws {
    let policy = try #require(chain([1, 2, 3]).policy(of: member(2)))
    #expect(policy === chain([3, 2, 1]).policy(of: member(2)))
    let others = [
      chain([1, 2]), chain([2, 3]), chain([2, 3], silent: [1]), chain([1, 2, 3, 4]),
    ]
    #expect(Set(others.map { $0.policy(of: member(2)) } + [policy]).count == 5)
  }

  @Test(arguments: 1...5)
  func `A packet visits every other member in order, and returns to an origin that is a member`(
    origin: Int
  ) {
    let members = [1, 2, 4, 5]
    let nodes = [origin] + members.filter { $0 != origin } + members.filter { $0 == origin }
    #expect(
      tracePacket(from: origin, in: chain(members.reversed()))
        == PacketPath(nodes: nodes, finalAction: .accept))
  }

  @Test func `Nodes whose addresses yield the same tag are all visited`() {
    let count = HandoverPolicy.tags.count
    let members = [count - 1, count, 2 * count - 1, 2 * count, 3 * count - 1]
    for origin in members + [4 * count - 1] {
      #expect(
        tracePacket(from: origin, in: chain(members)).nodes == [origin]
          + members.filter { $0 != origin } + members.filter { $0 == origin })
    }
  }

  @Test func `The longest chain works and a longer one is not used`() {
    let members = Array(1...HandoverStatus.chainLimit)
    #expect(tracePacket(from: 100, in: chain(members)).nodes == [100] + members)
    #expect(chain(members + [99]).policy(of: member(1)) == nil)
  }

  @Test func `A silent node comes last, and skipping it never resets the connection`() {
    #expect(tracePacket(from: 2, in: chain([2], silent: [1])).nodes == [2, 1, 2])
    #expect(tracePacket(from: 2, in: chain([1, 2, 3], silent: [4])).nodes == [2, 1, 3, 4, 2])
    #expect(
      tracePacket(from: 1, in: chain([1, 4], silent: [2, 3]))
        == PacketPath(nodes: [1, 4], finalAction: .drop))
    #expect(chain([1, 4], silent: [2]).nodes == ["node1001", "node1004", "node1002"])
  }

  @Test func `The last node does not reset a packet that skipped a node which it considers alive`()
  {
    let path = tracePacket(from: 2) { host in
      (host == 2 ? chain([2, 3], silent: [1]) : chain([1, 2, 3])).policy(of: member(host))
    }
    #expect(path == PacketPath(nodes: [2, 3], finalAction: .drop))
  }

  @Test func `A node without a speaker receives a packet after all members`() {
    let chain = HandoverChain([member(2), member(3)], fallback: member(1))
    #expect(chain.nodes == ["node1002", "node1003", "node1001"])
    // The node still has the rules from before its speaker stopped.
    let path = tracePacket(from: 3) {
      ($0 == 1 ? self.chain([1, 2, 3]) : chain).policy(of: member($0))
    }
    #expect(path == PacketPath(nodes: [3, 2, 1], finalAction: .accept))
    #expect(
      tracePacket(from: 2, in: HandoverChain([member(2)], fallback: member(1))).nodes == [2, 1])
    #expect(tracePacket(from: 3, tag: HandoverPolicy.noResetTag, in: chain).finalAction == .drop)
  }

  @Test func `A packet whose client sets a tag as its TTL is forwarded by no node twice`() {
    let chain = chain([1, 2, 3, 4])
    for tag in Array(HandoverPolicy.tags) + [HandoverPolicy.noResetTag] {
      for origin in 1...4 {
        let nodes = Array(tracePacket(from: origin, tag: tag, in: chain).nodes.dropLast())
        #expect(nodes == Set(nodes).sorted())
      }
    }
  }

  /// A node may consider any node to be alive, silent or not in the chain. The test tries every such view at each hop.
  @Test(arguments: 1...4)
  func `If the nodes disagree, only the origin of a packet that skipped a node forwards it twice`(
    origin: Int
  ) {
    let hosts = Array(1...4)
    let views = (0..<81).map { code in
      let states = [1, 3, 9, 27].map { code / $0 % 3 }
      return chain(
        hosts.filter { states[$0 - 1] == 1 }, silent: hosts.filter { states[$0 - 1] == 2 })
    }
    let policies = hosts.map { host in Set(views.compactMap { $0.policy(of: member(host)) }) }
    let tags = Set(policies[origin - 1].map(\.tag))
    func follow(_ path: [Int], tag: UInt8?) {
      for action in Set(policies[path[path.count - 1] - 1].map { self.action(of: $0, for: tag) }) {
        guard case .forward(let address, let newTag) = action else { continue }
        let (next, tag) = (Int(address.number & 0xff), newTag ?? tag ?? tags.first)
        // The packet has been through the chain, and the next node does not forward it.
        if tag == HandoverPolicy.expiredTags.upperBound { continue }
        guard !path.dropFirst(tag == HandoverPolicy.noResetTag ? 1 : 0).contains(next) else {
          Issue.record("\(path) returns to \(next)")
          continue
        }
        follow(path + [next], tag: tag)
      }
    }
    #expect(tags.count == 1)
    follow([origin], tag: nil)
  }
}
