import Announcement
import NetworkAddresses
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

  /// Traces a packet from node to node, applying each node's policy as the nftables rules would.
  ///
  /// - Parameter tag: A tag that the client has chosen as its TTL.
  private func tracePacket(from origin: Int, tag: UInt8? = nil, policy: (Int) -> HandoverPolicy?)
    -> PacketPath
  {
    var (nodes, tag) = ([origin], tag)
    while nodes.count < 100, let policy = policy(nodes[nodes.count - 1]) {
      let action =
        tag.map { policy.actionsByTag[$0] ?? policy.taggedAction } ?? policy.untaggedAction
      guard case .forward(let address) = action else {
        return PacketPath(nodes: nodes, finalAction: action)
      }
      nodes.append(Int(address.number & 0xffff))
      tag = tag ?? policy.tag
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

  @Test(arguments: 1...5)
  func `A packet visits its origin and then every other member in order`(origin: Int) {
    let members = [1, 2, 4, 5]
    #expect(
      tracePacket(from: origin, in: chain(members.reversed()))
        == PacketPath(nodes: [origin] + members.filter { $0 != origin }, finalAction: .accept))
  }

  @Test func `Nodes whose addresses yield the same tag are all visited`() {
    let count = HandoverPolicy.tags.count
    let members = [count - 1, count, 2 * count - 1, 2 * count, 3 * count - 1]
    for origin in members + [4 * count - 1] {
      #expect(
        tracePacket(from: origin, in: chain(members)).nodes == [origin]
          + members.filter { $0 != origin })
    }
  }

  @Test func `The longest chain works and a longer one is not used`() {
    let members = Array(1...HandoverChain.memberLimit)
    #expect(tracePacket(from: 100, in: chain(members)).nodes == [100] + members)
    #expect(chain(members + [99]).policy(of: member(1)) == nil)
  }

  @Test func `A silent node comes last, and skipping it never resets the connection`() {
    #expect(tracePacket(from: 2, in: chain([2], silent: [1])).nodes == [2, 1])
    #expect(tracePacket(from: 2, in: chain([1, 2, 3], silent: [4])).nodes == [2, 1, 3, 4])
    #expect(
      tracePacket(from: 1, in: chain([1, 4], silent: [2, 3]))
        == PacketPath(nodes: [1, 4], finalAction: .drop))
    #expect(chain([1, 4], silent: [2]).nodes == ["node1001", "node1004", "node1002"])
  }

  @Test func `A packet whose client sets a tag as its TTL visits no node twice`() {
    let chain = chain([1, 2, 3, 4])
    for tag in HandoverPolicy.tags {
      for origin in 1...4 {
        let nodes = tracePacket(from: origin, tag: tag, in: chain).nodes
        #expect(nodes == Set(nodes).sorted())
      }
    }
  }

  /// A node may consider any node to be alive, silent or not in the chain. The test tries every such view at each hop.
  @Test(arguments: 1...4)
  func `No node is visited twice even if the nodes disagree`(origin: Int) {
    let hosts = Array(1...4)
    let views = (0..<81).map { code in
      let states = [1, 3, 9, 27].map { code / $0 % 3 }
      return chain(
        hosts.filter { states[$0 - 1] == 1 }, silent: hosts.filter { states[$0 - 1] == 2 })
    }
    let policies = hosts.map { host in Set(views.compactMap { $0.policy(of: member(host)) }) }
    let tags = Set(policies[origin - 1].map(\.tag))
    func follow(_ path: [Int], _ actions: Set<HandoverPolicy.Action>) {
      for case .forward(let address) in actions {
        let next = Int(address.number & 0xff)
        guard !path.contains(next) else {
          Issue.record("\(path) returns to \(next)")
          continue
        }
        let onward = policies[next - 1].flatMap { policy in
          tags.map { policy.actionsByTag[$0] ?? policy.taggedAction }
        }
        follow(path + [next], Set(onward))
      }
    }
    #expect(tags.count == 1)
    follow([origin], Set(policies[origin - 1].map(\.untaggedAction)))
  }
}
