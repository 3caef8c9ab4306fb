package import KubernetesAPI

/// Tracks the nodes whose Pods a ``Bypass`` may avoid, and the endpoints of those Pods.
///
/// kube-proxy can use a failed node's Pods long after the node has rebooted, has become `NotReady` or has been deleted.
/// The node therefore counts as failed until one of its Pods responds, for at most ``holdTime``.
package struct FailedNodes: Sendable {
  /// Kubernetes takes up to a minute to remove the Pods of a deleted Node, and ``proxyDelay`` follows.
  package static let holdTime = Duration.seconds(120)
  /// The time for which kube-proxy may use a removed endpoint. It needs a second, and much longer with many Services.
  package static let proxyDelay = Duration.seconds(30)

  private var lastMissing: [String: ContinuousClock.Instant] = [:]
  /// The part of each slice that is on failed nodes, and when the Service last had it.
  private var lastListed: [NamespacedName: [BackendSlice: ContinuousClock.Instant]] = [:]

  package init() {}

  package var names: Set<String> { Set(lastMissing.keys) }

  /// - Parameter missing: The nodes that no longer respond, although Kubernetes considers them ready.
  package mutating func update(missing: [String], now: ContinuousClock.Instant) {
    for name in missing { lastMissing[name] = now }
    lastMissing = lastMissing.filter { now - $0.value < Self.holdTime }
    lastListed = lastListed.filter { $0.value.values.contains { now - $0 < Self.proxyDelay } }
  }

  /// Records that a Pod of the node has responded. The next update adds the node again if it is still missing.
  package mutating func recordResponse(from name: String) { lastMissing[name] = nil }

  /// Records a Service's current slices, and returns the endpoints on failed nodes that left them within ``proxyDelay``.
  package mutating func removedEndpoints(
    of service: NamespacedName, slices: [BackendSlice], now: ContinuousClock.Instant
  ) -> [BackendSlice] {
    var removed = lastListed[service, default: [:]].filter { now - $0.value < Self.proxyDelay }
    var times = removed
    for var slice in slices {
      slice.endpoints.removeAll { $0.node.flatMap { lastMissing[$0] } == nil }
      if !slice.endpoints.isEmpty { (times[slice], removed[slice]) = (now, nil) }
    }
    lastListed[service] = times.isEmpty ? nil : times
    return Array(removed.keys)
  }
}
