import KubernetesAPI

/// A speaker's report of how its node would deal with the crash of another node.
package struct FailoverReport: Codable, Sendable, Hashable {
  /// The state of the bypass: one of these values, or another reason of the metric `metallb_node_rules_active`.
  package struct BypassState: OpenEnum {
    package static let active: Self = "Active"
    package static let disabled: Self = "Disabled"
    package static let permissionDenied: Self = "PermissionDenied"
    package static let noKubeProxy: Self = "NoKubeProxy"
    package static let noKernelProbes: Self = "NoKernelProbes"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }

  /// The timer with which a BGP peer would detect the crash of the speaker's own node.
  package struct Router: Codable, Sendable, Hashable {
    /// The state of BFD on a session that has a BFDProfile.
    package typealias BFDStatus = BGPSessionState.BFDStatus

    /// The name of the BGPPeer.
    package var peer: String
    /// Absent if the session has neither BFD nor a hold timer.
    private var detectionTime: String?
    package var bfd: BFDStatus?

    /// The detection time, rounded up.
    package var detectionSeconds: Int? {
      detectionTime.flatMap { Duration(goDuration: $0) }?.secondsRoundedUp
    }

    package init(peer: String, detectionSeconds: Int?, bfd: BFDStatus? = nil) {
      (self.peer, detectionTime, self.bfd) = (peer, detectionSeconds.map { "\($0)s" }, bfd)
    }
  }

  /// The time for which the sessions of a failed node wait for its return, after the failure was detected.
  ///
  /// Linux retransmits a segment about 3, 7, 13 and 27 s after the first loss. Detection takes up to 4 s, so the wait
  /// ends just before the third of these.
  package static let patience = Duration.seconds(8)
  /// The longest time that Kubernetes needs to detect a crash with its default timers, and to update the endpoints.
  package static let kubernetesDetectionSeconds = 60

  /// The software that handles the node's Service traffic. A new speaker keeps its predecessor's value until it has
  /// evidence of its own.
  package var dataPlane: DataPlane?
  package var bypass: BypassState?
  private var detectionTime: String?
  /// The peers with which a session is or was established, sorted by name.
  package var routers: [Router]?

  /// The longest time that the speaker needs to detect a crash, rounded up.
  package var detectionSeconds: Int? {
    get { detectionTime.flatMap { Duration(goDuration: $0) }?.secondsRoundedUp }
    set { detectionTime = newValue.map { "\($0)s" } }
  }

  package init(
    dataPlane: DataPlane? = nil, bypass: BypassState? = nil, detectionSeconds: Int? = nil
  ) {
    (self.dataPlane, self.bypass) = (dataPlane, bypass)
    self.detectionSeconds = detectionSeconds
  }
}

extension Duration {
  /// The number of seconds, rounded up.
  package var secondsRoundedUp: Int {
    Int(clamping: components.seconds) + (components.attoseconds > 0 ? 1 : 0)
  }
}
