import KubernetesAPI

extension Probe {
  /// The purpose of a probe. The raw value is how many seconds the probe must keep failing before the kubelet acts.
  enum Purpose: Int {
    case liveness = 60
    case readiness = 30
    case startup = 150
  }

  /// Returns an HTTP probe with timeouts that distinguish a busy process from a dead one.
  ///
  /// On a node under CPU pressure, a response can take seconds. A short timeout would then restart healthy processes
  /// or mark their Pods as unready. A rolling update deletes all unready Pods simultaneously, regardless of
  /// `maxUnavailable`. Long timeouts do not delay crash detection, because the kubelet detects an exit directly.
  static func http(
    _ get: HTTPGet, _ purpose: Purpose, initialDelay: Int? = nil, period: Int
  ) -> Probe {
    var probe = Probe()
    probe.httpGet = get
    return probe.scheduled(purpose, initialDelay: initialDelay, period: period)
  }

  /// Returns the same check with the timing that ``http(_:_:initialDelay:period:)`` describes.
  func scheduled(_ purpose: Purpose, initialDelay: Int? = nil, period: Int) -> Probe {
    var probe = self
    probe.initialDelaySeconds = initialDelay
    probe.periodSeconds = period
    probe.timeoutSeconds = 10
    probe.successThreshold = 1
    probe.failureThreshold = purpose.rawValue / period
    return probe
  }
}
