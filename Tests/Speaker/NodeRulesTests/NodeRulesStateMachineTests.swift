import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import NodeRules

/// Tests the lifecycle that all features share. The simulator tests what handover and the bypass do for clients.
@Suite struct NodeRulesStateMachineTests {
  /// A node without Services, whose kernel replies at once.
  private struct Harness {
    var machine: NodeRulesStateMachine
    var now = ContinuousClock.now
    var proxyMode: String? = "nftables"
    var proxyConfiguration: String? =
      #"{"kubeproxy.config.k8s.io":{"NFTables":{"MasqueradeBit":14},"IPTables":{"MasqueradeBit":14}}}"#
    var failure: InactiveReason?
    var canReject = true
    var statuses: [NodeFeature: FeatureStatus] = [:]
    var warnings: [String] = []
    var hasCiliumInterface = false
    var reports: [FailoverReport] = []
    var writes: [(feature: NodeFeature, time: ContinuousClock.Instant)] = []
    var passCount = 0

    init(
      _ features: Set<NodeFeature> = Set(NodeFeature.allCases), isPermitted: Bool = true,
      hasReturnPaths: Bool = false
    ) {
      var inheritance = NodeRulesStateMachine.Inheritance()
      (inheritance.isPermitted, inheritance.hasReturnPaths) = (isPermitted, hasReturnPaths)
      machine = NodeRulesStateMachine(.init(node: "a", features: features), inheriting: inheritance)
    }

    mutating func start() {
      var settings = SpeakerStateMachine.Settings(policy: Layer2Policy(node: "a"))
      settings.usesGracefulRestart = true
      var speaker = SpeakerStateMachine(settings)
      for input: SpeakerStateMachine.Input in [
        .nodes([Node(metadata: ObjectMeta(name: "a"))]), .members([:]), .start,
      ] {
        _ = speaker.handle(input, now: now)
      }
      handle([.overview(ClusterOverview(speaker, node: "a"))])
    }

    mutating func run(seconds: Int) {
      let end = now + .seconds(seconds)
      while let deadline = machine.nextDeadline, deadline <= end {
        (now, passCount) = (deadline, passCount + 1)
        handle([])
      }
      now = end
    }

    mutating func handle(_ inputs: [NodeRulesStateMachine.Input]) {
      var replies: [NodeRulesStateMachine.Input] = []
      for effect in machine.handle(inputs, now: now) {
        switch effect {
        case .setRules(_, .ping(_, rejectsClosedPorts: true)?) where !canReject:
          replies.append(.rulesWritten(.ping, failure: .kernel("no", isUnsupported: true)))
        case .setRules(let feature, _):
          writes.append((feature, now))
          replies.append(.rulesWritten(feature, failure: failure))
        case .readDataPlane:
          var evidence = DataPlaneEvidence()
          (evidence.kubeProxyMode, evidence.kubeProxyConfiguration) = (
            proxyMode, proxyConfiguration
          )
          evidence.hasCiliumInterface = hasCiliumInterface
          replies.append(.dataPlane(evidence))
        case .readInterfaces: replies.append(.interfaces([]))
        case .checkPaths: replies.append(.pathProbeCounts([:]))
        case .scanConnections: replies.append(.connections(.init(counts: [:])))
        case .statusChanged(let feature, let status): statuses[feature] = status
        case .failoverChanged(let report): reports.append(report)
        case .warningsChanged(let new): warnings = new.map(\.message)
        default: break
        }
      }
      if !replies.isEmpty { handle(replies) }
    }

    var reasons: [InactiveReason?] {
      NodeFeature.allCases.map { statuses[$0].map(\.reason) ?? .starting }
    }
  }

  @Test(
    arguments: [
      ("nftables", [nil, nil, nil, nil]), ("ipvs", [nil, .ipvs, .ipvs, .ipvs]),
      (nil, [.noKubeProxy, .unsupportedDataPlane, nil, .unsupportedDataPlane]),
    ] as [(String?, [InactiveReason?])])
  func `Every feature has a status at rest`(mode: String?, reasons: [InactiveReason?]) {
    var node = Harness()
    node.proxyMode = mode
    node.start()
    node.run(seconds: 31)
    #expect(node.reasons == reasons)
    #expect(node.warnings.count == (mode == "ipvs" ? 1 : 0))
  }

  @Test(arguments: [true, false], [[], [NodeFeature.bypass]])
  func `Cilium is reported only if kube-proxy has never responded`(
    isPermitted: Bool, features: Set<NodeFeature>
  ) {
    var node = Harness(features, isPermitted: isPermitted)
    (node.proxyMode, node.hasCiliumInterface) = (nil, true)
    node.start()
    node.run(seconds: 29)
    #expect(node.reports.allSatisfy { $0.dataPlane == nil })
    node.run(seconds: 2)
    let bypass: FailoverReport.BypassState =
      features.isEmpty ? .disabled : isPermitted ? .noKubeProxy : .permissionDenied
    #expect(node.reports.last == FailoverReport(dataPlane: .cilium, bypass: bypass))
    for mode in ["ipvs", nil] {
      node.proxyMode = mode
      node.run(seconds: 600)
      #expect(node.reports.last?.dataPlane == .kubeProxyIPVS)
    }
  }

  @Test func `Without permission, nothing is written`() {
    var node = Harness(isPermitted: false)
    node.start()
    node.run(seconds: 60)
    #expect(node.reasons.allSatisfy { $0 == .permissionDenied } && node.writes.isEmpty)
    #expect(node.warnings.map { $0.contains("NET_ADMIN") } == [true])
  }

  @Test func `A configuration that kube-proxy has not served is requested again soon`() {
    var node = Harness([.bypass])
    let page = exchange(&node.proxyConfiguration, with: nil)
    node.start()
    node.run(seconds: 1000)
    #expect(node.statuses[.bypass] == .inactive(.unknownMasqueradeMark))
    node.proxyConfiguration = page
    node.run(seconds: 10)
    #expect(node.statuses[.bypass] == .active)
  }

  @Test func `The bypass outlives kube-proxy, but not its mark`() {
    var node = Harness()
    node.start()
    (node.proxyMode, node.proxyConfiguration) = (nil, nil)
    node.run(seconds: 60)
    #expect(node.statuses[.bypass] == .active)
    (node.proxyMode, node.proxyConfiguration) = ("nftables", #"{"kubeproxy.config.k8s.io":{}}"#)
    node.run(seconds: 10)
    #expect(node.statuses[.bypass] == .inactive(.unknownMasqueradeMark))
  }

  @Test(arguments: [
    (NodeFeature.bypass, [0, 1, 3, 7, 15, 31]), (.handover, [0, 1, 3, 7, 15, 31]),
    (.ping, [0, 1, 3, 7, 15, 25]),
    (.returnPaths, Array(0...31)),
  ])
  func `Rejected rules are tried again`(feature: NodeFeature, seconds: [Int]) {
    var node = Harness([feature])
    let start = node.now
    node.failure = .kernel("no")
    node.start()
    node.run(seconds: 31)
    #expect(node.writes.map { $0.time - start } == seconds.map { .seconds($0) })
    #expect(node.statuses[feature] == .inactive(.kernel("no")))
    node.failure = nil
    node.run(seconds: 32)
    #expect(node.statuses[feature] == .active)
  }

  @Test func `A kernel that cannot reject connections replies to ping without delay`() {
    var node = Harness([.ping])
    node.canReject = false
    node.start()
    #expect(node.writes.count == 1 && node.statuses[.ping] == .inactive(.pingOnly))
  }

  @Test(arguments: [false, true])
  func `Inherited return paths stay until the configuration is complete`(hasReturnPaths: Bool) {
    var node = Harness([.returnPaths], hasReturnPaths: hasReturnPaths)
    node.start()
    node.run(seconds: 60)
    #expect(node.writes.isEmpty == hasReturnPaths)
  }

  @Test func `A removal that fails is tried again`() {
    var node = Harness([.returnPaths])
    (node.proxyMode, node.failure) = ("ipvs", .kernel("no"))
    node.start()
    node.run(seconds: 2)
    #expect(node.machine.leftovers.unlessInherited == [.returnPaths])
    node.failure = nil
    node.run(seconds: 60)
    #expect(node.writes.count == 4 && node.machine.leftovers.unlessInherited.isEmpty)
  }

  @Test func `With the default features, an idle node wakes up about twice a minute`() {
    var node = Harness([.bypass, .handover])
    node.start()
    node.run(seconds: 600)
    node.passCount = 0
    node.run(seconds: 600)
    #expect(20...24 ~= node.passCount)
  }

  @Test(
    arguments: [
      (.restart, [.bypass], [.handover, .ping, .returnPaths]),
      (.uninstall, NodeFeature.allCases, []),
      (.containerStop, [.bypass], [.ping, .returnPaths]), (.nodeDrain, [.bypass, .ping], []),
    ] as [(SpeakerShutdownReason, [NodeFeature], [NodeFeature])])
  func `Rules stay after the exit only while something needs them`(
    reason: SpeakerShutdownReason, unused: [NodeFeature], unlessInherited: [NodeFeature]
  ) {
    var node = Harness()
    node.start()
    node.handle([.shutdown(reason)])
    #expect(node.machine.leftovers == (unused, unlessInherited))
  }
}
