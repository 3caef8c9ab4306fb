import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

@testable import OperatorPlanning

/// Tests the speakers' optional capabilities in clusters that admit them and in clusters that do not.
@Suite struct CapabilityPlanTests {
  enum Target: CaseIterable { case daemonSet, pods }

  private let fixture = PlanFixture()
  private var hasNetAdmin: Bool {
    fixture.speakerPod?.addedCapabilities.contains("NET_ADMIN") == true
  }
  private var capabilities: Set<String>? { fixture.speakerPod?.addedCapabilities }
  private var platform: Condition? { fixture.active(.platformSupported) }

  private static func connections(_ policy: JSONValue) -> JSONObject {
    ["extensions": ["failover": ["connections": policy]]]
  }

  /// Rejects the capability with a message that differs for each request.
  private func rejectNetAdmin(in target: Target = .pods) {
    var count = 0
    func message(_ isRejected: Bool) -> String? {
      count += 1
      return isRejected ? "no capabilities in request \(count)" : nil
    }
    switch target {
    case .daemonSet:
      fixture.objectRejection = {
        message($0.value["spec"]?.jsonText.contains("NET_ADMIN") == true)
      }
    case .pods:
      fixture.podRejection = { message($0.spec?.addedCapabilities.contains("NET_ADMIN") == true) }
    }
  }

  private func allowOnly(_ allowed: Set<String>) {
    fixture.podRejection = {
      let refused = ($0.spec?.addedCapabilities ?? []).subtracting(allowed)
      return refused.isEmpty ? nil : "may not add \(refused.sorted())"
    }
  }

  @Test(
    arguments: [[], ["NET_ADMIN"], ["NET_BIND_SERVICE"]] as [Set<String>], ["Handover", "Reset"])
  func `A policy that admits upstream's speaker admits ours with all that it allows`(
    alsoAllowed: Set<String>, connections: String
  ) async throws {
    let allowed = alsoAllowed.union(["NET_RAW"])
    let wanted = Set(
      ["NET_RAW", "NET_BIND_SERVICE"] + (connections == "Reset" ? [] : ["NET_ADMIN"]))
    allowOnly(allowed)
    try await fixture.install(connections == "Reset" ? Self.connections("Reset") : [:])
    #expect(capabilities == wanted.intersection(allowed))
    #expect(fixture.active(.degraded) == nil && fixture.events == ["Available"])
    let message = fixture.message(.platformSupported)
    let refused = wanted.subtracting(allowed).sorted()
    #expect(refused.allSatisfy { message.contains(#"may not add ["\#($0)"]"#) })
    if !refused.isEmpty {
      #expect(message.hasPrefix("admission rejects \(refused.joined(separator: " and "))"))
    }

    fixture.restart()
    try await fixture.reconcile()
    #expect(fixture.writes.isEmpty)
  }

  @Test func `Each capability is withheld and restored on its own`() async throws {
    allowOnly(["NET_RAW", "NET_BIND_SERVICE"])
    try await fixture.install()
    allowOnly(["NET_RAW"])
    try await fixture.reconcile(after: .seconds(60))
    #expect(capabilities == ["NET_RAW"])

    allowOnly(["NET_RAW", "NET_ADMIN"])
    try await fixture.reconcile(after: .seconds(60))
    #expect(capabilities == ["NET_RAW"])
    try await fixture.reconcile(after: .seconds(300))
    #expect(capabilities == ["NET_RAW", "NET_ADMIN"])
    #expect(platform?.reason == "NetBindServiceRejected")
  }

  @Test func `A required capability that an SCC lacks is named first`() async throws {
    func refusal(_ scc: String, _ capability: String) -> String {
      #"provider \#(scc): .containers[0].capabilities.add: Invalid value: "\#(capability)": capability may not be added"#
    }
    let errors = [
      #"provider "anyuid": Forbidden: not usable by user or serviceaccount"#,
      "provider restricted-v2: .spec.securityContext.hostNetwork: Invalid value: true: Host network is not allowed to be used",
      refusal("restricted-v2", "NET_RAW"), refusal("hostnetwork", "NET_ADMIN"),
      refusal("hostnetwork", "NET_RAW"), refusal("site", "NET_ADMIN"),
    ]
    fixture.podRejection = {
      guard $0.spec?.addedCapabilities.contains("NET_ADMIN") == true else { return nil }
      return
        "unable to validate against any security context constraint: [\(errors.joined(separator: ", "))]"
    }
    try await fixture.install(["extensions": ["icmpReplies": "Enabled"]])
    try fixture.setStatus(of: "speaker", ["currentNumberScheduled": 1, "numberReady": 1])
    try await fixture.reconcile()
    try await fixture.reconcile(after: .seconds(20))
    #expect(
      fixture.message(.degraded).hasPrefix(
        "the API server rejects Pods; add NET_ADMIN to allowedCapabilities of SCC site;"))
  }

  @Test(arguments: Target.allCases, [Platform.kubernetes, .openshift])
  func `Speakers run without a rejected capability until it is admitted`(
    target: Target, platform: Platform
  ) async throws {
    fixture.platform = platform
    rejectNetAdmin(in: target)
    try await fixture.install()
    #expect(!hasNetAdmin && fixture.active(.degraded) == nil && fixture.events == ["Available"])
    #expect(self.platform?.metalLBReason == .netAdminRejected)
    #expect(fixture.message(.platformSupported).contains("no capabilities"))

    fixture.restart()
    let delay = try #require(try await fixture.reconcile().requeueDelay)
    #expect(fixture.writes.isEmpty)

    (fixture.podRejection, fixture.objectRejection) = ({ _ in nil }, { _ in nil })
    try await fixture.reconcile(after: delay)
    try await fixture.reconcile(after: .seconds(300))
    #expect(hasNetAdmin && self.platform?.metalLBReason == .supported)
    try await fixture.reportReady()
    #expect(try await fixture.reconcile().requeueDelay == nil && fixture.reads.isEmpty)
  }

  @Test(arguments: Target.allCases)
  func `Running speakers never get a template that is rejected`(target: Target) async throws {
    try await fixture.install(Self.connections("Reset"))
    rejectNetAdmin(in: target)
    try await fixture.update(Self.connections("Handover"))
    #expect(!hasNetAdmin && fixture.active(.degraded) == nil)
    #expect(platform?.metalLBReason == .hostRulesOff && fixture.events.contains("HostRulesOff"))
  }

  @Test(arguments: Target.allCases)
  func `A later policy removes the capability only with the next change`(target: Target)
    async throws
  {
    try await fixture.install()
    rejectNetAdmin(in: target)
    try await fixture.reconcile()
    #expect(hasNetAdmin)
    try await fixture.update(["logLevel": "debug"])
    #expect(!hasNetAdmin)
  }

  @Test func `A Pod that a later policy blocks is recreated without the capability`() async throws {
    try await fixture.install()
    rejectNetAdmin()
    try fixture.setStatus(of: "speaker", ["currentNumberScheduled": 1])
    try await fixture.reconcile()
    #expect(!hasNetAdmin)
  }

  @Test(arguments: [KubernetesError.Failure.forbidden, .serverError], [true, false])
  func `An unrelated failure of the dry run leaves the capability as it is`(
    failure: KubernetesError.Failure, hadNetAdmin: Bool
  ) async throws {
    try await fixture.install(hadNetAdmin ? [:] : Self.connections("Reset"))
    fixture.readError = {
      guard case .admission = $0 else { return nil }
      return KubernetesError(failure, detail: "unrelated")
    }
    try await fixture.update(["logLevel": "debug", "extensions": [:]])
    #expect(hasNetAdmin == hadNetAdmin)
  }

  @Test func `Short outages of a policy webhook that fails open start no rollout`() async throws {
    rejectNetAdmin()
    try await fixture.install()
    for _ in 1...3 {
      fixture.podRejection = { _ in nil }
      for _ in 1...4 {
        try await fixture.reconcile(after: .seconds(60))
        #expect(!hasNetAdmin)
      }
      rejectNetAdmin()
      try await fixture.reconcile(after: .seconds(60))
    }
  }

  @Test func `Speakers that never start lose the capability even if no dry run succeeds`()
    async throws
  {
    fixture.podRejection = { _ in "only controllers may create Pods" }
    try await fixture.update([:])
    try fixture.setStatus(
      of: "speaker", ["currentNumberScheduled": 0, "numberReady": 0, "updatedNumberScheduled": 0])
    let key = try #require(fixture.workloads.first { $0.name.name == "speaker" })
    try fixture.set(
      ["metadata", "creationTimestamp"], of: key, to: JSONValue(encoding: Timestamp(seconds: 1000)))
    try await fixture.reconcile(after: .seconds(10))
    #expect(hasNetAdmin)
    try await fixture.reconcile(after: .seconds(20))
    #expect(!hasNetAdmin)
  }

  @Test func `A full quota does not withhold the capability`() async throws {
    try await fixture.install(Self.connections("Reset"))
    fixture.podRejection = { _ in "exceeded quota: pods" }
    try await fixture.update(["extensions": [:]])
    #expect(hasNetAdmin)
  }

  @Test func `On OpenShift, the SCC allows the capability before the dry run`() async throws {
    fixture.platform = .openshift
    try await fixture.install(Self.connections("Reset"))
    fixture.podRejection = { [unowned fixture] pod in
      let scc = fixture[SecurityContextConstraints.resource, "metallb-speaker"]
      let allowed = scc?.value["allowedCapabilities"]?.arrayValue?.compactMap(\.stringValue)
      return pod.spec?.addedCapabilities.isSubset(of: allowed ?? []) == true ? nil : "no SCC"
    }
    try await fixture.update(["extensions": [:]])
    #expect(hasNetAdmin)
  }

  @Test func `A feature that requires the capability keeps it`() async throws {
    rejectNetAdmin()
    try await fixture.update(["extensions": ["icmpReplies": "Enabled"]])
    #expect(hasNetAdmin)
  }
}
