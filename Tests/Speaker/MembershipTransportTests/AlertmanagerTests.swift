import Foundation
import Membership
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import MembershipTransport

/// Tests interoperability with Debian's Prometheus Alertmanager, which uses unencrypted memberlist with its own user
/// messages and user state.
@Suite(
  .enabled(
    if: TestProcess.isInstalled("prometheus-alertmanager"),
    "needs prometheus-alertmanager, which hack/test installs"), .timeLimit(.minutes(3)))
struct AlertmanagerTests {
  private let addressBlock = LoopbackBlock()
  /// A temporary directory that is removed when the test ends.
  private let directory = FileManager.default.temporaryDirectory.appending(
    path: "alertmanager-\(UUID().uuidString)")

  private func writeConfiguration() throws {
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    try Data("route: {receiver: none}\nreceivers: [{name: none}]\n".utf8)
      .write(to: directory.appending(path: "config.yml"))
  }

  private func alertmanagerCommand(host number: UInt8, join: UInt8? = nil) throws -> [String] {
    let host = try addressBlock.host(number)
    var command = [
      "prometheus-alertmanager", "--config.file=\(directory.path)/config.yml",
      "--storage.path=\(directory.path)/\(number)", "--web.listen-address=\(host):9093",
      "--cluster.listen-address=\(host):9094", "--cluster.pushpull-interval=5s",
      "--cluster.settle-timeout=1s",
    ]
    if let join { command.append("--cluster.peer=\(try addressBlock.host(join)):9094") }
    return command
  }

  private func apiURL(host number: UInt8, path: String) throws -> String {
    "http://\(try addressBlock.host(number)):9093/api/v2/\(path)"
  }

  private func fetchStatus(host number: UInt8) async throws -> String {
    let url = try apiURL(host: number, path: "status")
    return try await TestProcess.run("curl", "-sf", "-m", "5", url)
  }

  private func createSilence(_ number: UInt8, comment: String) async throws {
    let url = try apiURL(host: number, path: "silences")
    let body = """
      {"matchers": [{"name": "a", "value": "b", "isRegex": false, "isEqual": true}],
       "startsAt": "2026-01-01T00:00:00Z", "endsAt": "2099-01-01T00:00:00Z",
       "createdBy": "test", "comment": "\(comment)"}
      """
    try await TestProcess.run(
      "curl", "-sf", "-m", "5", "-H", "Content-Type: application/json", "-d", body, url)
  }

  private func waitForStatus(host number: UInt8, contains text: String, isPresent isWanted: Bool)
    async throws
  {
    try await TestProcess.waitUntil("\(text) in the status: \(isWanted)") {
      try await fetchStatus(host: number).contains(text) == isWanted
    }
  }

  /// Waits until an Alertmanager does or does not list our member as a peer.
  private func waitForPeerListing(host number: UInt8, isListed isKnown: Bool) async throws {
    try await waitForStatus(host: number, contains: "\"name\":\"ours\"", isPresent: isKnown)
  }

  private func waitForUserMessages(_ member: ObservedMember, moreThan count: Double) async throws {
    try await TestProcess.waitUntil("more than \(count) user messages") {
      member.metricValue("metallb_memberlist_ignored_total", label: "userMessage") > count
    }
  }

  private func memberConfiguration() throws -> MembershipConfiguration {
    var configuration = MembershipConfiguration(
      name: "ours", bindAddress: try addressBlock.host(3), port: 9094)
    configuration.parameters.probeTimeout = .milliseconds(500)
    return configuration
  }

  @Test func `Membership changes and user messages work with Alertmanager`() async throws {
    try writeConfiguration()
    defer { try? FileManager.default.removeItem(at: directory) }
    try await TestProcess.run(alertmanagerCommand(host: 1)) { try await verifyJoin() }
  }

  private func verifyJoin() async throws {
    try await waitForStatus(host: 1, contains: "\"cluster\"", isPresent: true)
    let configuration = try memberConfiguration()
    let peers: Set<MemberAddress> = [try addressBlock.memberAddress(1, port: 9094)]
    try await ObservedMember.run(configuration, peers: peers) { member in
      try await member.waitForView { $0.presentMembers.count == 2 }
      try await waitForPeerListing(host: 1, isListed: true)
      try await verifySecondAlertmanager(member)
      await member.daemon.leave()
      try await waitForPeerListing(host: 1, isListed: false)
    }
    try await ObservedMember.run(configuration, peers: peers) { _ in
      try await waitForPeerListing(host: 1, isListed: true)
    }
    // The second run stopped without a leave message, so Alertmanager has to detect the failure itself.
    try await waitForPeerListing(host: 1, isListed: false)
  }

  /// Starts a second Alertmanager, exchanges user messages, and checks that it can die and rejoin under a new name.
  private func verifySecondAlertmanager(_ member: ObservedMember) async throws {
    let address = try addressBlock.memberAddress(2, port: 9094)
    try await TestProcess.run(alertmanagerCommand(host: 2, join: 1)) {
      try await member.waitForView { $0.presentMembers.count == 3 }
      // Small messages arrive through gossip, and large ones over TCP.
      try await createSilence(1, comment: "short")
      try await waitForUserMessages(member, moreThan: 0)
      let before = member.metricValue("metallb_memberlist_ignored_total", label: "userMessage")
      try await createSilence(1, comment: String(repeating: "long ", count: 2000))
      try await waitForUserMessages(member, moreThan: before)
    }
    try await member.waitForView {
      $0.members.contains { $0.address == address && $0.state == .dead }
    }
    try await TestProcess.run(alertmanagerCommand(host: 2, join: 1)) {
      try await member.waitForView { $0.presentMembers.contains { $0.address == address } }
    }
  }
}
