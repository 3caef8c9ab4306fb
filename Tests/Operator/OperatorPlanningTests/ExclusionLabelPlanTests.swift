import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

@testable import OperatorPlanning

/// Tests when control plane nodes announce despite the exclusion label.
@Suite struct ExclusionLabelPlanTests {
  private static let controlPlane = [NodeLabel.controlPlane: "", NodeLabel.exclusion: ""]
  private let fixture = PlanFixture()

  init() { fixture.nodes = [Self.controlPlane] }

  private var isExempt: Bool? { fixture.speakers?.exemptsControlPlane }
  private var ignoresLabel: Bool? {
    fixture.speakerPod?.containers?.first?.args?.contains("--ignore-exclude-lb")
  }

  @Test func `The exemption outlasts new workers, restarts and other changes`() async throws {
    try await fixture.install()
    #expect(isExempt == true && ignoresLabel == false)
    fixture.nodes.append([:])
    fixture.restart()
    try await fixture.install(["logLevel": "debug"])
    #expect(isExempt == true)
    try await fixture.install(["extensions": ["exclusionLabelPolicy": "Honor"]])
    #expect(isExempt == false)
  }

  @Test(
    arguments: [[:], [NodeLabel.exclusion: ""], [NodeLabel.controlPlane: ""]] as [[String: String]])
  func `Any other node prevents the exemption, also after that node has left`(
    labels: [String: String]
  ) async throws {
    fixture.nodes.append(labels)
    try await fixture.install()
    #expect(isExempt == false)
    fixture.nodes.removeLast()
    fixture.restart()
    try await fixture.reconcile()
    #expect(isExempt == false && !fixture.reads.contains(.nodeLabels))
  }

  @Test(arguments: ["Honor", "Ignore", nil] as [String?])
  func `A policy in the resource or in the environment takes precedence`(policy: String?)
    async throws
  {
    if let policy {
      try await fixture.install(["extensions": ["exclusionLabelPolicy": .string(policy)]])
    } else {
      fixture.restart(["IGNORE_EXCLUDE_LB": "true"])
      try await fixture.install()
    }
    #expect(isExempt == false && ignoresLabel == (policy != "Honor"))
  }

  @Test(arguments: [false, true])
  func `A takeover keeps honoring the label`(isFromChart: Bool) async throws {
    if isFromChart {
      fixture.platformInfo.otherSpeakerDaemonSet = NamespacedName(
        namespace: PlanFixture.namespace, name: "metallb-speaker")
    } else {
      try fixture.addUnmanagedSpeakers()
      fixture.metalLB?.metadata.annotations[WorkloadTakeover.forceAnnotation] = "true"
    }
    try await fixture.reconcile()
    for _ in 0..<2 { try await fixture.reportReady() }
    #expect(fixture.speakers?.metadata.labels[Inventory.label] != nil)
    #expect(isExempt == false)
  }

  @Test func `Unreadable nodes postpone the decision, but not the speakers`() async throws {
    fixture.readError = { $0 == .nodeLabels ? KubernetesError(.forbidden) : nil }
    try await fixture.install()
    #expect(isExempt == false)
    fixture.readError = { _ in nil }
    fixture.restart()
    try await fixture.reconcile()
    #expect(isExempt == true)
    #expect(fixture.speakers?.metadata.annotations[DaemonSet.pendingExemptionAnnotation] == nil)
  }

  @Test func `Upstream's speakers get the flag that they support`() async throws {
    fixture.restart(["UPSTREAM_IMAGES": "true"])
    try await fixture.install()
    #expect(ignoresLabel == true)
  }
}
