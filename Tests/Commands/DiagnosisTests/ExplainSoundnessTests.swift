import Foundation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import SeededRandomness
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests that `explain` approves a Service only if `status` has no failure about it, its address or its pool.
@Suite struct ExplainSoundnessTests {
  private typealias Fault = FaultyCluster.Fault

  /// The reasons whose names appear in the rules, although no rule fails with them.
  private static let harmlessReasons: Set<FindingReason> = [
    .addressHeld, .componentRestarted, .componentUpdating, .documentationAddress, .inactiveOption,
    .likelyMistake,
    .metricsUnavailable, .noPeer, .nodesWithoutSpeaker, .otherClass, .otherProxy, .outsideSubnet,
    .poolNearlyFull, .sessionImpaired, .sessionUnknown, .strictARPMissing,
  ]

  private static func words(in text: String) -> Set<String> {
    Set(
      text.split { " ,;()".contains($0) }.map { $0.hasSuffix(":") ? "\($0.dropLast())" : "\($0)" })
  }

  /// Returns the failures that a reader of `status` would relate to the Service, judging only by their text.
  private func failures(of status: StatusReport, about service: Service) -> [Finding] {
    let pools = FaultyCluster.prefixes.filter { _, prefix in
      service.ingressIPs.contains { $0.hasPrefix(prefix) }
    }
    let names = ["\(service.namespacedName)"] + service.ingressIPs + pools.keys
    // A Service that has an address does not depend on the free addresses of its pool.
    let harmless: [FindingReason?] = service.ingressIPs.isEmpty ? [] : [.poolsFull, .quarantined]
    return status.problems.filter {
      $0.state == .failed && !harmless.contains($0.reason)
        && !Self.words(in: "\($0.subject) \($0.message)").isDisjoint(with: names)
    }
  }

  /// Checks the property, and returns the reasons of the failures of `status`.
  private func check(
    _ faults: [Fault], in cluster: FaultyCluster, using generator: inout SeededGenerator
  ) -> [FindingReason] {
    var cluster = cluster
    for fault in faults { cluster.inject(fault, using: &generator) }
    let (status, explanations) = cluster.run()
    for (tenant, explanation) in zip(cluster.tenants, explanations) {
      let failures = failures(of: status, about: tenant.service).map(\.message)
      let isApproved = explanation.result.exitStatus == .success
      #expect(failures.isEmpty || !isApproved, "\(faults): \(failures)\n\(explanation.text())")
      let lines = explanation.checks.filter { $0.state != .skipped }.map { [$0.peer, $0.message] }
      #expect(Set(lines).count == lines.count, "\(faults):\n\(explanation.text())")
    }
    return status.problems.filter { $0.state == .failed }.compactMap(\.reason)
  }

  @Test func `The property holds for each fault, and the faults make every rule fail`() throws {
    var generator = SeededGenerator(seed: 1)
    var covered: Set<FindingReason> = []
    for fault in Fault.allCases {
      for protocols in FaultyCluster.protocolChoices {
        let cluster = FaultyCluster([protocols, protocols])
        covered.formUnion(check([fault], in: cluster, using: &generator))
      }
    }
    let directory = URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "../../../Sources/Commands/Diagnosis/ClusterRules").standardized
    let source = try FileManager.default.contentsOfDirectory(atPath: directory.path).map {
      try String(contentsOf: directory.appending(path: $0), encoding: .utf8)
    }.joined()
    let identifiers = Set(source.split { !$0.isLetter && $0 != "." })
    let mentioned = FindingReason.allCases.filter { identifiers.contains(".\($0)") }
    #expect(Set(mentioned).subtracting(Self.harmlessReasons).subtracting(covered) == [])
    #expect(covered.isDisjoint(with: Self.harmlessReasons))
  }

  @Test func `The property holds for combinations of faults`() {
    for seed in 0..<sampleSize(of: UInt64(400)) {
      var generator = SeededGenerator(seed: seed)
      let cluster = FaultyCluster(using: &generator)
      let count = Int.random(in: 1...4, using: &generator)
      let faults = Fault.allCases.shuffled(using: &generator).prefix(count)
      _ = check(Array(faults), in: cluster, using: &generator)
    }
  }

  @Test func `Both commands stay quiet for healthy clusters`() {
    for seed in 0..<sampleSize(of: UInt64(100)) {
      var generator = SeededGenerator(seed: seed)
      let (status, explanations) = FaultyCluster(using: &generator).run()
      #expect(status.problems == [])
      #expect(status.result.exitStatus == .success)
      for explanation in explanations {
        #expect(explanation.result.exitStatus == .success, "\(explanation.text())")
        #expect(problems(in: explanation) == [])
      }
    }
  }

  private func problems(in explanation: ServiceExplanation) -> [Finding] {
    explanation.checks.filter { [.failed, .warning].contains($0.state) }
  }

  @Test(
    arguments: [
      (.sessionDown, .bgp), (.rejectedSecret, .bgp), (.crashedSpeaker, .bgp), (.deadNode, .bgp),
      (.crashedSpeaker, .layer2), (.deadNode, .layer2), (.missingImage, .layer2),
    ] as [(FaultyCluster.Fault, AnnouncementProtocol)])
  func `A lost redundancy is a warning`(
    fault: FaultyCluster.Fault, announcementProtocol: AnnouncementProtocol
  ) {
    var cluster = FaultyCluster([[announcementProtocol], [.layer2]])
    cluster.target.node = 2
    fault.inject(into: &cluster)
    let (status, explanations) = cluster.run()
    #expect(status.result == .broken)
    #expect(explanations[0].result == .looksHealthy)
    #expect(problems(in: explanations[0]).map(\.message) == status.problems.map(\.message))
    // The sessions do not concern a Service of the layer 2 pool.
    let concernsSessions = [.sessionDown, .rejectedSecret].contains(fault)
    #expect(problems(in: explanations[2]).isEmpty == concernsSessions)
  }

  @Test(arguments: [FaultyCluster.Fault.fullPool, .quarantine])
  func `A full pool is a warning for a Service that has an address`(fault: FaultyCluster.Fault) {
    var cluster = FaultyCluster([[.layer2], [.layer2]])
    fault.inject(into: &cluster)
    let (status, explanations) = cluster.run()
    #expect(explanations.map(\.result) == [.looksHealthy, .looksHealthy, .looksHealthy, .broken])
    #expect(problems(in: explanations[0]).map(\.message) == status.problems.map(\.message))
  }

  @Test(arguments: ["worker-1", "worker-2"])
  func `Services that share an address need the same owner`(owner: String) {
    var cluster = FaultyCluster([[.layer2], [.layer2]])
    cluster.tenant.service.metadata.annotations["metallb.io/allow-shared-ip"] = "key"
    var second = cluster.tenant
    second.service.metadata.name = "second"
    second.service.spec?.ports = [Service.Port(port: 8443)]
    second.layer2Owners = [owner]
    cluster.tenants.append(second)
    cluster.snapshotChanges.append {
      $0.now = Timestamp(seconds: $0.now.microseconds / 1_000_000 + 60)
    }
    let (status, explanations) = cluster.run()
    #expect(status.problems.map(\.reason) == (owner == "worker-1" ? [] : [.multipleOwners]))
    #expect(explanations[0].result == (owner == "worker-1" ? .looksHealthy : .broken))
  }

  @Test func `An address of two Services fails both, and their pool`() throws {
    var cluster = FaultyCluster([[.layer2], [.layer2]])
    Fault.duplicateAddress.inject(into: &cluster)
    let (status, explanations) = cluster.run()
    #expect(explanations.map(\.result) == [.broken, .looksHealthy, .looksHealthy, .broken])
    #expect(problems(in: explanations[0]).map(\.reason) == [.duplicateAddress])
    let pools = try ["gold", "silver"].map {
      try status.explanation(ofPool: $0, commands: CommandBuilder()).result
    }
    #expect(pools == [.broken, .looksHealthy])
  }

  @Test func `A route that no node reports is inconclusive in both commands`() throws {
    var cluster = FaultyCluster([[.bgp], [.layer2]])
    Fault.lostReports.inject(into: &cluster)
    let (status, explanations) = cluster.run()
    #expect(status.result == .unclear)
    #expect(status.problems.map(\.reason) == [.sessionUnknown])
    #expect(try status.explanation(ofPool: "gold", commands: CommandBuilder()).result == .unclear)
    #expect(explanations.map(\.result) == [.unclear, .looksHealthy, .looksHealthy])
    #expect(explanations[0].checks.count { $0.reason == .sessionUnknown } == 1)
  }

  @Test(arguments: [[], ["192.0.2.8"]])
  func `Both commands name a typo in the only pool, and advise only correcting it`(
    addresses: [String]
  ) throws {
    let shop = ShopCluster {
      $0.pools = [ShopCluster.pool("gold", ["192.0.2.0/288"])]
      $0.service = ShopCluster.service("web", addresses)
      $0.layer2Owners = []
    }
    let status = StatusReport(
      shop.snapshot, inventory: ServiceInventory([shop.service], in: shop.snapshot))
    #expect(status.problems.map(\.reason) == [.objectRejected])
    let explanation = shop.explain()
    #expect(explanation.result == .broken)
    #expect(explanation.cause?.message.contains("192.0.2.0/288") == true, "\(explanation.text())")
    #expect(explanation.checks.flatMap(\.advice) == status.problems.flatMap(\.advice))
    let address = try #require(IPAddress("192.0.2.9"))
    let unused = status.explanation(ofUnusedAddress: address, commands: CommandBuilder())
    #expect(unused.result == .broken)
    #expect(unused.text.description.contains("192.0.2.0/288"))
  }
}
