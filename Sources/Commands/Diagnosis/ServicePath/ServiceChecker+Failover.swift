import Announcement
import ClusterModel
import FailoverForecasting
import KubernetesAPI
import MetalLBAPI
import NodeRules

/// Reports what the crash of a node would cost the Service, and what a current one does.
extension ServiceChecker {
  private var hasLocalPolicy: Bool { service.service.spec?.externalTrafficPolicy == .local }
  private var endpointNodes: Set<String> { Set(service.readyEndpoints.compactMap(\.nodeName)) }

  /// The nodes that announce the Service, or would after a failover.
  private var ingressNodes: Set<String> {
    cluster.candidates(
      for: service.service, endpoints: service.usableEndpoints, in: cluster.viewWithAllSpeakers
    )
    .subtracting(failedNodes)
  }

  /// The nodes that the speakers have lost, unless they have responded to a query.
  private var failedNodes: Set<String> {
    cluster.failedNodes.subtracting(probeReport.responses.keys)
  }

  // MARK: The next crash

  /// Returns the time for which new connections would fail after the crash of the worst node.
  func forecastFailover() -> FailoverForecast {
    let nodes = ingressNodes
    guard let model = cluster.failoverModel, service.endpointSlices != nil, let node = nodes.min()
    else {
      return FailoverForecast(
        seconds: nil, .unknown, because: "the speakers' reports or the endpoints could not be read")
    }
    if endpointNodes.count == 1, service.readyEndpoints.allSatisfy({ $0.nodeName != nil }) {
      return FailoverForecast(
        seconds: nil, .singleNode,
        because: "all ready Pods run on \(endpointNodes.sorted().formattedList())",
        remedy: "run a replica on another node")
    }
    guard nodes.count > 1 else {
      return FailoverForecast(
        seconds: nil, .singleNode, because: "only \(node) can announce the Service",
        remedy: "make another node eligible")
    }
    let peers = BGPEligibility(of: service, in: cluster).peersByNode
    let layer2 = l2Advertisements.isEmpty && !peers.isEmpty ? nil : model.layer2(on: nodes)
    let floating =
      l2Advertisements.areFloating
      ? FailoverForecast(
        seconds: nil, .unknown, because: "the network's API has to move the floating IP") : nil
    let pods = hasLocalPolicy || endpointNodes.isEmpty ? nil : model.backends(backends, on: nodes)
    return [pods, layer2, floating, peers.isEmpty ? nil : model.bgp(peers)].slowest
      ?? model.layer2(on: nodes)
  }

  private var backends: FailoverModel.Backends {
    var backends = FailoverModel.Backends()
    backends.allowsBypass = !service.service.bypassablePorts.isEmpty
    backends.hasDatagramPort = service.hasPodBehindDatagramPort
    backends.pods = service.knownPods.filter(\.isReady)
    let controlPlane = cluster.knownNodes.filter {
      $0.metadata.labels[NodeLabel.controlPlane] != nil
    }.map(\.metadata.name)
    if controlPlane.count == 1 {
      backends.onlyControlPlaneNode = controlPlane.first(where: endpointNodes.contains)
    }
    return backends
  }

  // MARK: A current crash

  /// Reports the endpoints on failed nodes, and whether connections avoid them.
  func failedEndpointsCheck() -> Finding? {
    let endpoints = service.endpointSlices?.flatMap(\.allEndpoints) ?? []
    let nodes = failedNodes.intersection(endpoints.compactMap(\.nodeName))
    guard !nodes.isEmpty else { return nil }
    let failure =
      "\(nodes.count == 1 ? "node" : "nodes") \(nodes.sorted().formattedList()) \(nodes.count == 1 ? "has" : "have") failed"
    let others = endpointNodes.subtracting(nodes).sorted()
    let advice = [commands.inspectAdvice(node: nodes.min() ?? "")]
    guard !others.isEmpty else {
      return Finding(
        at: .endpoints, .failed, .nodeFailed, "\(failure), and no other node has a ready Pod",
        advice: advice, headline: failure)
    }
    let isBypassed =
      backends.allowsBypass && cluster.failoverModel?.isBypassActive(on: ingressNodes) == true
    guard hasLocalPolicy || isBypassed || nodes.isDisjoint(with: endpointNodes) else {
      return Finding(
        at: .endpoints, .failed, .nodeFailed,
        "\(failure), and some connections go to its Pods until Kubernetes removes them, up to \(FailoverReport.kubernetesDetectionSeconds) s after the crash",
        advice: advice, headline: failure)
    }
    return Finding(
      at: .endpoints, .warning, .nodeFailed,
      "\(failure); new connections avoid its Pods, and go to those on \(others.nodeSummary)",
      advice: advice)
  }

  /// Reports a failed node whose route the routers may not have removed yet.
  func staleRouteCheck() -> Finding? {
    let failed = failedNodes
    guard !failed.isEmpty, let model = cluster.failoverModel else { return nil }
    for (node, peers) in cluster.nodesWithReportedRoutes(of: service).sorted(by: { $0.key < $1.key }
    ) where failed.contains(node) {
      let forecast = model.bgp([node: peers])
      let ready = cluster.knownNodes.first { $0.metadata.name == node }?.status?.conditions?.first {
        $0.type == "Ready"
      }
      let unreadyTime =
        ready?.status == .true ? nil : ready?.lastTransitionTime.map(cluster.now.duration(since:))
      guard forecast.limit == .holdTime, unreadyTime ?? .zero < .seconds(forecast.seconds ?? .max)
      else { continue }
      let hasFailures = probeReport.connectionAttempts.contains { !$0.isOpen }
      return Finding(
        at: .router, .warning, .nodeFailed,
        "node \(node) has failed, and its route outlives the crash by \(forecast.text)",
        headline: hasFailures
          ? "node \(node) has failed, and a router may still send traffic to it" : nil)
    }
    return nil
  }
}
