import ClusterConfiguration
import FRRTesting
import Foundation
import KubernetesAPI
import Subprocess
import GoldenFiles
import Testing

@testable import FRR
@testable import MetalLBAPI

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

  /// FRR rejects the whole file if such a neighbor has `ebgp-multihop` or more than one hop.
  @Test(arguments: [nil, 2] as [Int?])
  func `An unnumbered neighbor is always one hop away`(ttlSecurityHops: Int?) throws {
    let unnumbered = peer("a") {
      ($0.peerAddress, $0.interface, $0.ebgpMultiHop) = (nil, "eth0", true)
      $0.extensions = BGPPeer.Extensions()
      $0.extensions?.ttlSecurityHops = ttlSecurityHops
    }
    let text = try Feature(name: "", peers: [unnumbered]).configuration().text
    #expect(!text.contains("ebgp-multihop"))
    #expect(text.contains("ttl-security hops 1\n") == (ttlSecurityHops != nil))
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
