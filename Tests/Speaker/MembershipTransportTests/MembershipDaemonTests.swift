import Membership
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import MembershipTransport

/// Tests clusters of `MembershipDaemon` instances over real sockets on the loopback interface.
@Suite(.timeLimit(.minutes(2)))
struct MembershipDaemonTests {
  private let addressBlock = LoopbackBlock()

  private func configuration(
    _ number: UInt8, _ change: (inout MembershipConfiguration) -> Void = { _ in }
  ) throws -> MembershipConfiguration {
    var configuration = MembershipConfiguration(
      name: "node\(number)", bindAddress: try addressBlock.host(number))
    configuration.parameters = .fast
    change(&configuration)
    return configuration
  }

  @Test func `A member without peers completes its initial join and lists itself`() async throws {
    try await ObservedMember.run(configuration(1)) { member in
      #expect(member.memberNames == ["node1"])
      #expect(member.view.isInitialJoinComplete)
      #expect(member.metricValue("metallb_memberlist_members") == 1)
    }
  }

  @Test func `Members discover each other, share metadata and observe a leave`() async throws {
    let addresses = Set(try (1...3).map { try addressBlock.memberAddress($0) })
    // A member that stalls and is declared dead just before it leaves is never listed as left.
    func tolerateStalls(_ configuration: inout MembershipConfiguration) {
      configuration.parameters.suspicionMultiplier = 200
    }
    let second = try configuration(2) {
      tolerateStalls(&$0)
      $0.metadata = Array("two".utf8)
    }
    let third = try configuration(3, tolerateStalls)
    try await ObservedMember.run(configuration(1, tolerateStalls), peers: addresses) { first in
      try await ObservedMember.run(second, peers: addresses) { second in
        try await ObservedMember.run(third, peers: addresses) { third in
          for member in [first, second, third] {
            try await member.waitForView {
              $0.presentMembers.map(\.name) == ["node1", "node2", "node3"]
            }
          }
          #expect(
            third.view.members.first { $0.name == "node2" }?.metadata == Array("two".utf8))
          second.daemon.setMetadata([1, 2, 3])
          try await first.waitForView { $0.members.contains { $0.metadata == [1, 2, 3] } }

          await third.daemon.leave()
          for member in [first, second] {
            try await member.waitForView { $0.members.contains { $0.state == .left } }
          }
        }
        // node3 stopped after sending its leave message, so it is listed as left rather than dead.
        #expect(first.view.members.first { $0.name == "node3" }?.state == .left)
      }
    }
  }

  /// No join request is sent to existing members, so the initial join must not wait for their responses.
  @Test func `The initial join completes immediately if all peers are already members`()
    async throws
  {
    let addresses = Set(try (1...2).map { try addressBlock.memberAddress($0) })
    let second = try configuration(2)
    try await ObservedMember.run(configuration(1)) { first in
      try await ObservedMember.run(second, peers: nil) { second in
        first.daemon.setPeers(addresses)
        try await second.waitForView { $0.presentMembers.count == 2 }
        #expect(!second.view.isInitialJoinComplete)
        second.daemon.setPeers(addresses)
        // Wait for two metadata changes. By the time the second is visible, the new peers have been applied.
        for value in [7, 8] as [UInt8] {
          second.daemon.setMetadata([value])
          try await second.waitForView { $0.members.contains { $0.metadata == [value] } }
        }
        #expect(second.view.isInitialJoinComplete)
      }
    }
  }

  @Test func `A member's own metadata appears in its view`() async throws {
    try await ObservedMember.run(configuration(1)) { member in
      member.daemon.setMetadata([1, 2, 3])
      try await member.waitForView { $0.presentMembers.map(\.metadata) == [[1, 2, 3]] }
      member.daemon.setMetadata([])
      try await member.waitForView { $0.presentMembers.map(\.metadata) == [[]] }
    }
  }

  @Test func `A death and a rejoin are detected`() async throws {
    let addresses = Set(try (1...2).map { try addressBlock.memberAddress($0) })
    let second = try configuration(2)
    try await ObservedMember.run(configuration(1), peers: addresses) { first in
      for _ in 0..<2 {
        try await ObservedMember.run(second, peers: addresses) { _ in
          try await first.waitForView { $0.presentMembers.count == 2 }
        }
        try await first.waitForView { $0.members.contains { $0.state == .dead } }
      }
    }
  }

  @Test func `Keys are rotated in three steps without losing a member`() async throws {
    let (old, new) = (GossipKey(secret: Array("old".utf8)), GossipKey(secret: Array("new".utf8)))
    let addresses = Set(try (1...2).map { try addressBlock.memberAddress($0) })
    let second = try configuration(2) { $0.keys = [old, new] }
    try await ObservedMember.run(configuration(1) { $0.keys = [old, new] }, peers: addresses) {
      first in
      try await ObservedMember.run(second, peers: addresses) { second in
        try await first.waitForView { $0.presentMembers.count == 2 }
        first.daemon.setKeys([new, old])
        second.daemon.setMetadata([1])
        first.daemon.setMetadata([2])
        try await first.waitForView { $0.members.contains { $0.metadata == [1] } }
        try await second.waitForView { $0.members.contains { $0.metadata == [2] } }
        second.daemon.setKeys([new])
        first.daemon.setKeys([new])
        second.daemon.setMetadata([3])
        try await first.waitForView { $0.members.contains { $0.metadata == [3] } }
        #expect(!first.events.contains { if case .left = $0 { true } else { false } })
      }
    }
  }

  @Test func `Members with a different key or label cannot join`() async throws {
    let key = GossipKey(secret: Array("right".utf8))
    let addresses = Set(try (1...3).map { try addressBlock.memberAddress($0) })
    let wrongKey = try configuration(2) { $0.keys = [GossipKey(secret: Array("wrong".utf8))] }
    let wrongLabel = try configuration(3) {
      $0.keys = [key]
      $0.label = "other"
    }
    try await ObservedMember.run(configuration(1) { $0.keys = [key] }, peers: addresses) { first in
      try await ObservedMember.run(wrongKey, peers: addresses) { second in
        try await ObservedMember.run(wrongLabel, peers: addresses) { third in
          try await TestProcess.waitUntil("both join requests to be rejected") {
            first.metricValue("metallb_memberlist_ignored_total", label: "notDecryptable") > 0
              && first.metricValue("metallb_memberlist_ignored_total", label: "labelMismatch") > 0
          }
          #expect(first.memberNames == ["node1"])
          #expect(second.memberNames == ["node2"])
          #expect(third.memberNames == ["node3"])
        }
      }
    }
  }

  @Test func `Members discover each other over IPv6`() async throws {
    let loopback = try #require(IPAddress("::1"))
    var first = MembershipConfiguration(name: "one", bindAddress: loopback, port: 0)
    first.parameters = .fast
    let second = first
    try await ObservedMember.run(first) { first in
      let address = try #require(first.view.members.first?.address)
      #expect(address.port != 0)
      var other = second
      other.name = "two"
      try await ObservedMember.run(other, peers: [address]) { _ in
        try await first.waitForView { $0.presentMembers.count == 2 }
      }
    }
  }

  @Test func `A member bound to the wildcard address advertises a reachable address`() throws {
    let addresses = try [
      "127.0.0.1", "::1", "172.17.0.1", "192.168.1.5", "203.0.113.9", "fe80::1", "2001:db8::7",
    ].map { try #require(IPAddress($0)) }
    let (bridge, routed, global) = (addresses[2], addresses[3], addresses[6])
    #expect(
      IPAddress.advertisedAddress(boundTo: .ipv4, among: addresses, defaultSources: [.ipv4: routed])
        == routed)
    // Without a route, the first private address is chosen.
    #expect(
      IPAddress.advertisedAddress(boundTo: .ipv4, among: addresses, defaultSources: [:]) == bridge)
    // IPv6 is preferred if both families are usable, regardless of scope.
    #expect(
      IPAddress.advertisedAddress(boundTo: .ipv6, among: addresses, defaultSources: [.ipv4: routed])
        == global)
    #expect(
      IPAddress.advertisedAddress(
        boundTo: .ipv6, among: addresses.filter { $0 != global }, defaultSources: [.ipv4: routed])
        == routed)
    #expect(
      IPAddress.advertisedAddress(
        boundTo: .ipv4, among: Array(addresses.prefix(2)), defaultSources: [:])
        == nil)
  }

  @Test(arguments: ["0.0.0.0", "::"])
  func `A wildcard-bound member is reachable on loopback`(text: String) async throws {
    var first = MembershipConfiguration(
      name: "one", bindAddress: try #require(IPAddress(text)), port: 0)
    first.parameters = .fast
    // Loopback is the only network available to tests.
    first.advertisedAddress = IPAddress(text == "::" ? "::1" : "127.0.0.1")
    let second = first
    try await ObservedMember.run(first) { first in
      let address = try #require(first.view.members.first?.address)
      var other = second
      other.name = "two"
      try await ObservedMember.run(other, peers: [address]) { _ in
        try await first.waitForView { $0.presentMembers.count == 2 }
      }
    }
  }

  @Test func `The error for a port in use names the port`() async throws {
    try await ObservedMember.run(configuration(1)) { _ in
      let second = ObservedMember(try configuration(1) { $0.name = "second" })
      let error = await #expect(throws: MembershipError.self) { try await second.daemon.run() }
      #expect("\(try #require(error))".contains("port 7946"))
    }
  }

  @Test func `Metadata of the maximum size reaches other members with encryption`() async throws {
    let metadata = (0..<Limits.maximumMetadataSize).map { UInt8(truncatingIfNeeded: $0 &* 151) }
    let addresses = Set(try (1...2).map { try addressBlock.memberAddress($0) })
    let second = try configuration(2) {
      $0.metadata = metadata
      $0.keys = [GossipKey(secret: [1])]
    }
    try await ObservedMember.run(
      configuration(1) {
        $0.metadata = metadata
        $0.keys = [GossipKey(secret: [1])]
      }, peers: addresses
    ) { first in
      try await ObservedMember.run(second, peers: addresses) { second in
        try await first.waitForView { $0.presentMembers.count == 2 }
        #expect(second.view.members.allSatisfy { $0.metadata == metadata })
      }
    }
  }
}
