import Announcement
import KubernetesAPI
import MetalLBAPI
import Testing

@Suite struct KubeProxyHealthTests {
  private static let service = NamespacedName(namespace: "default", name: "web")

  /// A node that runs its checks on a virtual clock.
  private struct HealthCheckHarness {
    var health = KubeProxyHealth()
    var now = ContinuousClock.now

    /// Runs the checks for `seconds` with fixed probe results, and returns the resulting kube-proxy failure, if any.
    @discardableResult
    mutating func run(
      for seconds: Int, clusterIP: ProbeResult = .success, direct: [ProbeResult] = [.success],
      liveness: ProbeResult = .success, service: ProbeResult = .success
    ) -> KubeProxyFailure? {
      let end = now + .seconds(seconds)
      while now < end {
        health.recordClusterIPProbe(clusterIP, directResults: direct, now: now)
        health.recordLivenessProbe(liveness, now: now)
        if let name = health.servicesToProbe.first { health.recordProbe(service, of: name) }
        now += health.nextProbeDelay
      }
      return health.failure
    }
  }

  private func healthyNode() -> HealthCheckHarness {
    var node = HealthCheckHarness()
    node.run(for: 1)
    return node
  }

  @Test func `The rules are missing if only direct connections reach the API server`() {
    var node = healthyNode()
    #expect(node.run(for: 3, clusterIP: .timedOut) == nil)
    #expect(node.run(for: 3, clusterIP: .timedOut) == .rulesMissing)
    // An outage of the API server does not count as a recovery.
    #expect(node.run(for: 60, clusterIP: .timedOut, direct: [.refused]) == .rulesMissing)
    #expect(node.run(for: 1) == .rulesMissing)
    #expect(node.run(for: 3) == nil)
  }

  @Test func `Checks that have never succeeded are ignored`() {
    var node = HealthCheckHarness()
    #expect(node.run(for: 600, clusterIP: .timedOut, liveness: .refused) == nil)
  }

  @Test(arguments: [[], [.refused], [.success, .timedOut]] as [[ProbeResult]])
  func `An unreachable API server is not attributed to the node`(direct: [ProbeResult]) {
    var node = healthyNode()
    #expect(node.run(for: 600, clusterIP: .timedOut, direct: direct) == nil)
    // kube-proxy needs time to learn that the API server is back.
    #expect(node.run(for: 60, clusterIP: .timedOut) == nil)
    #expect(node.run(for: 60, clusterIP: .timedOut) == .rulesMissing)
  }

  @Test func `A refused connection counts only after kube-proxy has had time to catch up`() {
    var node = healthyNode()
    #expect(node.run(for: 60, clusterIP: .refused) == nil)
    #expect(node.run(for: 60, clusterIP: .refused) == .rulesMissing)
  }

  @Test func `A missing route to the cluster IP is not a failure of kube-proxy`() {
    var node = healthyNode()
    #expect(node.run(for: 600, clusterIP: .notSent) == nil)
  }

  @Test func `A restart of kube-proxy is not a failure, even if a Service changes`() {
    var node = healthyNode()
    node.health.recordChange(of: Self.service)
    #expect(node.run(for: 25, liveness: .refused, service: .timedOut) == nil)
    #expect(node.run(for: 60, service: .timedOut) == nil)
  }

  @Test(arguments: [ProbeResult.refused, .stalled])
  func `If kube-proxy is dead, addresses move only after a changed Service fails`(
    liveness: ProbeResult
  ) {
    var node = healthyNode()
    #expect(node.run(for: 60, liveness: liveness, service: .timedOut) == .notResponding)
    // Another implementation may have replaced kube-proxy.
    node.health.recordChange(of: Self.service)
    #expect(node.run(for: 60, liveness: liveness) == .notResponding)
    #expect(node.health.servicesToProbe == [])
    node.health.recordChange(of: Self.service)
    #expect(node.run(for: 5, liveness: liveness, service: .timedOut) == .rulesOutdated)
    #expect(node.run(for: 5) == nil)
  }
}
