package import KubernetesAPI
package import MetalLBAPI

/// Forecasts what the crash of one node would cost clients, from the speakers' reports.
///
/// Two steps run at the same time, and clients are served again when the slower one has ended:
///
/// 1. Traffic has to arrive at another node. See ``layer2(on:)`` and ``bgp(_:)``.
/// 2. With the policy `Cluster`, that node has to avoid the Pods of the crashed node. See ``backends(_:on:)``.
package struct FailoverModel: Sendable {
  /// A kind of traffic in the `summary`. The raw values appear in JSON output and in metrics.
  package enum Traffic: String, Sendable, Hashable, CaseIterable {
    case layer2, bgp
    /// Connections to cluster IPs, such as those of an ingress controller.
    case `internal`
  }

  /// The properties of a Service with the policy `Cluster` that decide how its failed Pods are avoided.
  package struct Backends: Sendable {
    /// False if the Service has session affinity, for example.
    package var allowsBypass = true
    package var hasDatagramPort = false
    package var pods: [Pod] = []
    /// The node of one of the Pods, if it is the cluster's only control plane node.
    package var onlyControlPlaneNode: String?

    package init() {}
  }

  /// The time that a gratuitous announcement, the bypass or a router's withdrawal takes after the detection.
  private static let reactionSeconds = 1
  /// The time that the vote, the update of a Pod and that of the service proxy take after the detection.
  private static let markingSeconds = 3
  /// The detection time with `detection: Standard`.
  private static let standardSeconds = 4
  private static let markPods = "set spec.extensions.failover.failedNodePods to MarkNotReady"

  /// The form that the controller runs.
  package var marking: PodMarking?
  package var markingObstacle: PodMarking.Obstacle?
  /// False if a crash could leave no controller to mark Pods.
  package var hasSecondController = true
  private var reports: [String: FailoverReport] = [:]

  /// - Parameter nodes: The nodes that run a speaker, also if it has no `ConfigurationState`.
  package init(states: [ConfigurationState], nodes: Set<String> = []) {
    for node in nodes { reports[node] = FailoverReport() }
    for state in states {
      if let node = state.speakerNode { reports[node] = state.failover ?? FailoverReport() }
    }
  }

  /// Returns the forecasts for typical Services: with the policy `Cluster`, TCP ports, and replicas on several nodes.
  package func summary(hasLayer2: Bool, hasBGP: Bool) -> [(
    traffic: Traffic, forecast: FailoverForecast
  )] {
    guard !reports.isEmpty, hasLayer2 || hasBGP else { return [] }
    let nodes = Set(reports.keys)
    guard nodes.count > 1 else {
      let forecast = FailoverForecast(
        seconds: nil, .singleNode, because: "only one node runs a speaker", remedy: "add a node")
      return (hasLayer2 ? [(.layer2, forecast)] : []) + (hasBGP ? [(.bgp, forecast)] : [])
    }
    let pods = backends(Backends(), on: nodes)
    let peers = reports.mapValues { Set(($0.routers ?? []).map(\.peer)) }
    let forecasts: [(Traffic, FailoverForecast?)] = [
      (.layer2, hasLayer2 ? [pods, layer2(on: nodes)].slowest : nil),
      (.bgp, hasBGP ? [pods, bgp(peers)].slowest : nil),
      (.internal, unknown(on: nodes) == nil ? clusterIPs : nil),
    ]
    return forecasts.compactMap { traffic, forecast in forecast.map { (traffic, $0) } }
  }

  /// Returns whether the speakers of these nodes would keep new connections away from the Pods of a failed node.
  package func isBypassActive(on nodes: Set<String>) -> Bool {
    !nodes.isEmpty && nodes.allSatisfy { reports[$0]?.bypass == .active }
  }

  // MARK: The way to a node

  /// Returns the time until another one of these nodes announces an address.
  package func layer2(on nodes: Set<String>) -> FailoverForecast {
    unknown(on: nodes) ?? afterDetection(adding: Self.reactionSeconds)
  }

  /// Returns the time until all routers have removed the routes of a crashed node.
  ///
  /// - Parameter peersByNode: The names of the peers that receive each node's routes.
  package func bgp(_ peersByNode: [String: Set<String>]) -> FailoverForecast {
    let routers = peersByNode.sorted { $0.key < $1.key }.flatMap { node, peers in
      (reports[node]?.routers ?? []).filter { peers.contains($0.peer) }
    }
    return unknown(on: Set(peersByNode.keys)) ?? routers.map(Self.withdrawal).slowest
      ?? FailoverForecast(seconds: nil, .unknown, because: "no BGP session has been established")
  }

  private static func withdrawal(by router: FailoverReport.Router) -> FailoverForecast? {
    let seconds = router.detectionSeconds.map { bounded($0) + reactionSeconds }
    let peer = "peer \(router.peer)"
    return switch router.bfd {
    case .up?: FailoverForecast(seconds: seconds, .bfd, because: "\(peer) detects a crash with BFD")
    case nil:
      FailoverForecast(
        seconds: seconds, .holdTime,
        because: "\(peer) has no BFD\(seconds == nil ? " and no hold timer" : "")",
        remedy: "set spec.bfdProfile in the BGPPeer")
    default:
      FailoverForecast(
        seconds: seconds, .holdTime, because: "BFD is down for \(peer)",
        remedy: "enable BFD on the router")
    }
  }

  // MARK: The way to a Pod

  /// Returns the time until these nodes no longer send connections to the Pods of a crashed node.
  package func backends(_ service: Backends, on nodes: Set<String>) -> FailoverForecast {
    if let unknown = unknown(on: nodes) { return unknown }
    if service.allowsBypass, isBypassActive(on: nodes) {
      return afterDetection(adding: Self.reactionSeconds)
    }
    if let node = service.onlyControlPlaneNode {
      return FailoverForecast(
        seconds: nil, .singleNode, because: "a Pod runs on \(node), the only control plane node",
        remedy: "run the Pods on other nodes")
    }
    if let inactive = inactiveMarking { return inactive }
    guard let marking else { return withoutBypass(service, on: nodes) }
    if let pod = service.pods.first(where: { !marking.covers($0) }) {
      let isCoveredOnRequest = service.pods.allSatisfy(PodMarking.allServices.covers)
      return kubernetes(
        because: "MetalLB does not mark Pod \(pod.metadata.name) as not ready",
        remedy: isCoveredOnRequest ? Self.markPods : "set externalTrafficPolicy to Local")
    }
    guard marking == .automatic, service.hasDatagramPort else {
      return afterDetection(adding: Self.markingSeconds)
    }
    let patience = FailoverReport.patience.secondsRoundedUp
    return FailoverForecast(
      seconds: detectionSeconds + patience + Self.markingSeconds, .patience,
      because: "Pods with a UDP or SCTP port wait \(patience) s for their node to return",
      remedy: Self.markPods)
  }

  private var clusterIPs: FailoverForecast {
    if let inactiveMarking { return inactiveMarking }
    return marking == .allServices
      ? afterDetection(adding: Self.markingSeconds + 1)
      : kubernetes(
        because: "cluster IPs keep a failed Pod until Kubernetes notices", remedy: markingRemedy)
  }

  /// The forecast if Pods should be marked, but cannot be.
  private var inactiveMarking: FailoverForecast? {
    if let markingObstacle {
      return kubernetes(because: markingObstacle.cause, remedy: markingObstacle.remedy)
    }
    guard marking != nil, !hasSecondController else { return nil }
    return kubernetes(
      because: "only one controller is ready to mark failed Pods",
      remedy: "start the second controller Pod")
  }

  private func withoutBypass(_ service: Backends, on nodes: Set<String>) -> FailoverForecast {
    guard let node = nodes.filter({ reports[$0]?.bypass != .active }).min(),
      let report = reports[node]
    else {
      return kubernetes(
        because: "the bypass of failed nodes skips this Service", remedy: markingRemedy)
    }
    if report.dataPlane?.needsPodMarking == true || report.bypass == .noKubeProxy {
      return kubernetes(
        because: "the service proxy uses a failed Pod until Kubernetes notices",
        remedy: markingRemedy)
    }
    let remedy =
      switch report.bypass {
      case .disabled? where report.dataPlane?.isKubeProxy == true:
        "remove spec.extensions.failover.connections"
      case .permissionDenied? where report.dataPlane?.isKubeProxy == true:
        "permit the speakers to have NET_ADMIN"
      default: markingRemedy
      }
    return kubernetes(
      because:
        "the bypass of failed nodes is inactive on \(node) (\(report.bypass?.rawValue ?? ""))",
      remedy: remedy)
  }

  /// The next step toward marking Pods.
  private var markingRemedy: String {
    if detectionSeconds > Self.standardSeconds { return detectionRemedy ?? Self.markPods }
    return reports.count < PodMarking.minimumSpeakerCount
      ? "\(PodMarking.Obstacle.tooFewSpeakers.remedy), and \(Self.markPods)" : Self.markPods
  }

  private func kubernetes(because cause: String, remedy: String) -> FailoverForecast {
    FailoverForecast(
      seconds: FailoverReport.kubernetesDetectionSeconds, .endpoints, because: cause, remedy: remedy
    )
  }

  // MARK: Detection

  private var detectionSeconds: Int {
    Self.bounded(reports.values.compactMap(\.detectionSeconds).max() ?? 0)
  }

  private var detectionRemedy: String? {
    switch detectionSeconds {
    case ..<Self.standardSeconds: nil
    case Self.standardSeconds: "set spec.extensions.failover.detection to Fast"
    default: "use the default failure detection and gossip settings"
    }
  }

  private func afterDetection(adding seconds: Int) -> FailoverForecast {
    FailoverForecast(
      seconds: detectionSeconds + seconds, .detection,
      because: "the speakers need \(detectionSeconds) s to detect a crash", remedy: detectionRemedy)
  }

  private func unknown(on nodes: Set<String>) -> FailoverForecast? {
    nodes.filter { reports[$0]?.bypass == nil }.min().map {
      FailoverForecast(
        seconds: nil, .unknown, because: "the speaker on \($0) has not reported its state")
    }
  }

  /// Limits a reported number to a day, so that no sum can overflow.
  private static func bounded(_ seconds: Int) -> Int { min(max(seconds, 0), 86_400) }
}
