import Foundation
import Membership
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import MembershipTransport

/// Tests interoperability with Debian's HashiCorp Serf, which uses memberlist with encryption, metadata and user
/// messages.
@Suite(
  .enabled(if: TestProcess.isInstalled("serf"), "needs serf, which hack/test installs"),
  .timeLimit(.minutes(3)))
struct SerfTests {
  private let addressBlock = LoopbackBlock()
  private static let firstKey = Array("serf-key-1-of-thirty-two-bytes-x".utf8)
  private static let secondKey = Array("serf-key-2-of-thirty-two-bytes-y".utf8)

  private func agentCommand(host number: UInt8, join: UInt8? = nil, key: [UInt8]? = nil) throws
    -> [String]
  {
    let host = try addressBlock.host(number)
    var command = [
      "serf", "agent", "-node=serf\(number)", "-bind=\(host):7946", "-rpc-addr=\(host):7373",
      "-profile=local",
    ]
    if let join { command.append("-retry-join=\(try addressBlock.host(join)):7946") }
    if let key { command.append("-encrypt=\(Data(key).base64EncodedString())") }
    return command
  }

  /// Returns a configuration that includes Serf's delegate versions, because Serf rejects members without them.
  private func memberConfiguration(_ number: UInt8, keys: [[UInt8]] = []) throws
    -> MembershipConfiguration
  {
    var configuration = MembershipConfiguration(
      name: "ours", bindAddress: try addressBlock.host(number))
    configuration.versions.delegateMin = 2
    configuration.versions.delegateMax = 5
    configuration.versions.delegateCurrent = 5
    configuration.keys = try keys.map { try #require(GossipKey(bytes: $0)) }
    // Serf's "local" profile has a probe interval of one second and a suspicion timeout of three seconds.
    configuration.parameters.suspicionMultiplier = 3
    configuration.parameters.probeTimeout = .milliseconds(200)
    return configuration
  }

  /// Returns a member's status at a Serf agent (`alive`, `left` or `failed`), or nil if the agent does not list it.
  private func status(of name: String, at number: UInt8) async throws -> String? {
    let output = try await TestProcess.run(
      "serf", "members", "-rpc-addr=\(try addressBlock.host(number)):7373")
    let line = output.split(separator: "\n").first { $0.hasPrefix("\(name) ") }
    return line?.split(separator: " ").dropFirst(2).first.map(String.init)
  }

  private func waitForAgent(_ number: UInt8) async throws {
    try await TestProcess.waitUntil("serf\(number) responds") {
      try await status(of: "serf\(number)", at: number) == "alive"
    }
  }

  @Test(arguments: [true, false])
  func `Both sides observe joins, deaths, leaves and rejoins`(isEncrypted: Bool) async throws {
    let keys = isEncrypted ? [Self.firstKey] : []
    try await TestProcess.run(agentCommand(host: 1, key: keys.first)) {
      try await waitForAgent(1)
      let peers: Set<MemberAddress> = [try addressBlock.memberAddress(1)]
      try await ObservedMember.run(memberConfiguration(3, keys: keys), peers: peers) { member in
        try await member.waitForView { $0.presentMembers.map(\.name) == ["ours", "serf1"] }
        try await TestProcess.waitUntil("serf sees us") {
          try await status(of: "ours", at: 1) == "alive"
        }

        try await TestProcess.run(agentCommand(host: 2, join: 1, key: keys.first)) {
          try await member.waitForView { $0.presentMembers.count == 3 }
          // Serf events arrive as user messages.
          try await TestProcess.run(
            "serf", "event", "-rpc-addr=\(try addressBlock.host(2)):7373", "deploy", "now")
          try await TestProcess.waitUntil("a user message") {
            member.metricValue("metallb_memberlist_ignored_total", label: "userMessage") > 0
          }
        }
        // The second agent has been killed.
        try await member.waitForView {
          $0.members.contains { $0.name == "serf2" && $0.state == .dead }
        }
        try await TestProcess.run(agentCommand(host: 2, join: 1, key: keys.first)) {
          try await member.waitForView { $0.presentMembers.count == 3 }
          try await waitForAgent(2)
          try await TestProcess.run("serf", "leave", "-rpc-addr=\(try addressBlock.host(2)):7373")
          try await member.waitForView {
            $0.members.contains { $0.name == "serf2" && $0.state == .left }
          }
        }
        await member.daemon.leave()
        // Serf reports a member as failed if it leaves without first sending Serf's own leave message.
        try await TestProcess.waitUntil("serf sees us leave") {
          try await status(of: "ours", at: 1) == "failed"
        }
      }
      // Rejoin, and then stop without leaving.
      try await ObservedMember.run(memberConfiguration(3, keys: keys), peers: peers) { member in
        try await member.waitForView { $0.presentMembers.count == 2 }
        try await TestProcess.waitUntil("serf sees us again") {
          try await status(of: "ours", at: 1) == "alive"
        }
      }
      try await TestProcess.waitUntil("serf sees us dead") {
        try await status(of: "ours", at: 1) == "failed"
      }
    }
  }

  @Test func `Joining succeeds only if the member has Serf's key`() async throws {
    try await TestProcess.run(agentCommand(host: 1, key: Self.secondKey)) {
      try await waitForAgent(1)
      let peers: Set<MemberAddress> = [try addressBlock.memberAddress(1)]
      var configuration = try memberConfiguration(3, keys: [Self.firstKey])
      configuration.parameters.rejoinInterval = .milliseconds(200)
      try await ObservedMember.run(configuration, peers: peers) { member in
        try await TestProcess.waitUntil("the join to fail") {
          member.metricValue("metallb_memberlist_join_failures_total") > 0
        }
        #expect(member.memberNames == ["ours"])
        #expect(try await status(of: "ours", at: 1) == nil)
        #expect(member.view.peersWithOtherKey == peers)
        // Serf's key does not have to be the primary key.
        let keys = try [Self.firstKey, Self.secondKey].map { try #require(GossipKey(bytes: $0)) }
        member.daemon.setKeys(keys)
        try await member.waitForView { $0.presentMembers.count == 2 }
        #expect(member.view.peersWithOtherKey == [])
        try await TestProcess.waitUntil("serf sees us") {
          try await status(of: "ours", at: 1) == "alive"
        }
      }
    }
  }

  @Test(arguments: [false, true])
  func `Gossip works with agents that use another form of the secret`(hasMetadata: Bool)
    async throws
  {
    // The key that upstream 0.16.2 derives from the secret `abc`.
    let form = "ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0="
    // Like an upstream speaker, an agent with protocol 2 has no metadata.
    let options = hasMetadata ? [] : ["-protocol=2"]
    let key = Array(try #require(Data(base64Encoded: form)))
    var configuration = try memberConfiguration(3)
    configuration.keys = [GossipKey(secret: Array("abc".utf8))]
    try await TestProcess.run(agentCommand(host: 1, key: key) + options) { [configuration] in
      try await waitForAgent(1)
      try await ObservedMember.run(configuration, peers: [try addressBlock.memberAddress(1)]) {
        member in
        try await member.waitForView { $0.presentMembers.count == 2 }
        // The second agent opens the connection to our member, and the first learns of it through gossip.
        try await TestProcess.run(agentCommand(host: 2, join: 3, key: key) + options) {
          try await member.waitForView { $0.presentMembers.count == 3 }
          #expect(member.view.members.contains { !$0.metadata.isEmpty } == hasMetadata)
          try await TestProcess.waitUntil("the agents see each other") {
            try await status(of: "serf2", at: 1) == "alive"
          }
          #expect(member.metricValue("metallb_memberlist_join_failures_total") == 0)
          #expect(
            member.metricValue("metallb_memberlist_ignored_total", label: "notDecryptable") == 0)
          // Our member keeps responding to probes, so only a datagram with its leave message can cause this status.
          await member.daemon.leave()
          for agent: UInt8 in [1, 2] {
            try await TestProcess.waitUntil("serf\(agent) sees us leave") {
              try await status(of: "ours", at: agent) == "failed"
            }
          }
        }
      }
    }
  }

  @Test func `Serf can rotate its key while our member has both keys`() async throws {
    try await TestProcess.run(agentCommand(host: 1, key: Self.firstKey)) {
      try await waitForAgent(1)
      let peers: Set<MemberAddress> = [try addressBlock.memberAddress(1)]
      let rpc = "-rpc-addr=\(try addressBlock.host(1)):7373"
      let newKey = Data(Self.secondKey).base64EncodedString()
      try await ObservedMember.run(
        memberConfiguration(3, keys: [Self.firstKey, Self.secondKey]), peers: peers
      ) {
        ours in
        try await ours.waitForView { $0.presentMembers.count == 2 }
        // Each command fails because our member does not respond to Serf queries, but Serf still updates its own
        // keyring.
        for step in ["-install", "-use"] {
          _ = try? await TestProcess.run("serf", "keys", rpc, step, newKey)
        }
        ours.clearEvents()
        // From now on, Serf encrypts with the new key.
        try await TestProcess.run("serf", "tags", rpc, "-set", "colour=blue")
        try await ours.waitForEvent { event in
          if case .updated(let member) = event { member.name == "serf1" } else { false }
        }
        #expect(ours.metricValue("metallb_memberlist_ignored_total", label: "notDecryptable") == 0)
      }
    }
  }
}
