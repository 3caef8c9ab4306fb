import ClusterConfiguration
import FRRTesting
import Foundation
import KubernetesAPI
import MetalLBAPI
import Subprocess
import GoldenFiles
import Testing

@testable import FRR

@Suite(.timeLimit(.minutes(3))) struct IntegratedConfigurationTests {
  @Test(arguments: Feature.all) func `The configuration matches the golden file`(feature: Feature)
    throws
  {
    let configuration = try feature.configuration()
    #expect(configuration.problems.isEmpty)
    try expectGolden(configuration.text, "\(feature.name).conf")
  }

  static let isVTYShellInstalled = ["/usr/bin/vtysh", "/usr/local/bin/vtysh"].contains {
    FileManager.default.isExecutableFile(atPath: $0)
  }

  @Test(
    .enabled(if: isVTYShellInstalled, "needs frr, which hack/test installs"), arguments: Feature.all
  )
  func `vtysh accepts the configuration`(feature: Feature) async throws {
    let file = FileManager.default.temporaryDirectory.appending(path: "\(UUID().uuidString).conf")
    try Data(feature.configuration().text.utf8).write(to: file)
    defer { try? FileManager.default.removeItem(at: file) }
    let result = try await Subprocess.run(
      .name("vtysh"), arguments: ["-C", "-f", file.path], output: .string(limit: 1 << 16),
      error: .string(limit: 1 << 16))
    #expect(
      result.terminationStatus.isSuccess, "\(result.standardOutput)\(result.standardError)")
  }

  @Test func `The order of objects does not matter`() throws {
    for feature in Feature.all {
      var other = feature
      other.peers.reverse()
      other.profiles.reverse()
      other.routes.reverse()
      #expect(try other.configuration().text == feature.configuration().text)
    }
  }

  struct Rejection: Sendable, CustomTestStringConvertible {
    var field: String
    var expectedMessage: String
    var peer: BGPPeer
    var profiles: [BFDProfile] = []
    var testDescription: String { "\(field) \(expectedMessage)" }
  }

  static let rejections = [
    Rejection(
      field: "spec.localASN", expectedMessage: "eBGP",
      peer: peer("bad") {
        $0.peerASN = $0.myASN
        $0.localASN = 5
      }),
    Rejection(
      field: "spec.localASN", expectedMessage: "peer's ASN",
      peer: peer("bad") { $0.localASN = $0.peerASN }),
    Rejection(
      field: "spec.bfdProfile", expectedMessage: "63",
      peer: peer("bad") { $0.bfdProfile = String(repeating: "a", count: 64) },
      profiles: [profile(String(repeating: "a", count: 64))]),
  ]

  @Test(arguments: rejections)
  func `A peer that FRR does not support is excluded and reported, and other peers are kept`(
    rejection: Rejection
  ) throws {
    let good = peer("good", "192.0.2.77")
    let configuration = IntegratedConfiguration(
      hostname: "worker-1", peers: try configuredPeers([rejection.peer, good], rejection.profiles),
      announcements: [route("198.51.100.1")])
    let problem = try #require(configuration.problems.first)
    #expect(configuration.problems.count == 1)
    #expect(problem.object.reference.name == "bad")
    #expect(problem.error.field == rejection.field)
    #expect(problem.error.message.contains(rejection.expectedMessage), "\(problem)")
    let alone = IntegratedConfiguration(
      hostname: "worker-1", peers: try configuredPeers([good]),
      announcements: [route("198.51.100.1")])
    #expect(configuration.text == alone.text)
  }

  @Test func `The first of several conflicting peers is kept`() throws {
    let others = [
      peer("b", "192.0.2.2") { $0.myASN = 64_999 },
      peer("c", "192.0.2.1"),
      peer("d", "192.0.2.3") { $0.routerID = "192.0.2.250" },
    ]
    let first = peer("a", "192.0.2.1") { $0.routerID = "192.0.2.251" }
    let configuration = IntegratedConfiguration(
      hostname: "worker-1", peers: try ([first] + others).flatMap { try configuredPeers([$0]) },
      announcements: [])
    #expect(configuration.problems.map(\.object.reference.name) == ["b", "c", "d"])
    #expect(configuration.problems.allSatisfy { $0.error.reason == .conflictingPeers })
    #expect(
      configuration.problems.map(\.error.field) == [
        "spec.myASN", "spec.peerAddress", "spec.routerID",
      ])
  }

  @Test func `A trailing newline in a password is ignored`() throws {
    let text = { (password: String) in
      IntegratedConfiguration(
        hostname: "worker-1", peers: try configuredPeers([peer("a") { $0.password = password }]),
        announcements: []
      ).text
    }
    #expect(try text("secret\n") == text("secret"))
    #expect(try text("secret").contains(" neighbor 192.0.2.1 password secret\n"))
  }
}
