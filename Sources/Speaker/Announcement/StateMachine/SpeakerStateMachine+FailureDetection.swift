import KubernetesAPI

/// How gossip detects failed nodes.
package struct FailureDetection: Sendable, Hashable {
  /// Whether the kernels of silent nodes are probed. All members must support this.
  package var usesKernelProbes = false
  /// Whether a silent node is declared dead within a second. A wrong guess is harmless if connection handover covers
  /// every layer 2 Service.
  package var failsOverFast = false
  /// Whether a node that was declared dead rejoins within about a second after its outage. It must rejoin before it is
  /// removed from the handover chains, or its connections are reset.
  package var rejoinsFast = false
}

extension SpeakerStateMachine {
  /// The delay that lets one check of all Services cover several changes.
  private static let coverageCheckDelay = Duration.milliseconds(200)

  /// The longest outage of a node that moves no address.
  var toleratedOutage: Duration {
    failureDetection.failsOverFast ? .zero : settings.toleratedOutage
  }

  private var isHandoverActive: Bool {
    localNode.metadata.handover?.addresses != nil && cluster.extensions.contains(.ranking)
  }

  /// Schedules a check of whether connection handover covers all Services. Call this when Services or nodes change.
  mutating func scheduleCoverageCheck(now: ContinuousClock.Instant) {
    guard isHandoverActive || failureDetection.rejoinsFast else { return }
    setTimer(.handoverCoverage, at: now + Self.coverageCheckDelay)
  }

  mutating func checkHandoverCoverage() {
    let eligible = services.keys.compactMap { try? snapshot(of: $0).eligibility.get() }
    failureDetection.rejoinsFast = isHandoverActive
    failureDetection.failsOverFast = isHandoverActive && cluster.handoverCoversLayer2(eligible)
    effects.append(.setFailureDetection(failureDetection))
  }
}
