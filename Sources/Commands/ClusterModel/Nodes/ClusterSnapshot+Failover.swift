import ClusterConfiguration
package import FailoverForecasting
import KubernetesAPI
import MetalLBAPI

extension ClusterSnapshot {
  /// The model that forecasts the cost of a crash, or nil if the speakers' reports or the controller cannot be read.
  package var failoverModel: FailoverModel? {
    guard !configurationStates.isUnreadable, let components, components.isComplete else {
      return nil
    }
    var model = FailoverModel(
      states: configurationStates.items, nodes: Set((speakers ?? []).compactMap(\.daemonNode)))
    (model.marking, model.markingObstacle) = (components.podMarking, components.podMarkingObstacle)
    model.hasSecondController = components[.controller]?.readyCount ?? 0 > 1
    return model
  }

  /// The forecasts for the protocols that the pools use.
  package var failoverSummary: [(traffic: FailoverModel.Traffic, forecast: FailoverForecast)] {
    failoverModel?.summary(
      hasLayer2: configuration.pools.contains { !$0.l2Advertisements.isEmpty },
      hasBGP: configuration.pools.contains { !$0.bgpAdvertisements.isEmpty }) ?? []
  }

  /// The nodes that more than half of the other speakers report as dead. Kubernetes may not have noticed that yet.
  package var failedNodes: Set<String> {
    let unready = Set(knownNodes.filter { !$0.isReady }.map(\.metadata.name))
    // A speaker that has died cannot retract its report.
    let voters = configurationStates.items.filter { $0.speakerNode.map(unready.contains) == false }
    let votes = voters.flatMap { Set($0.status?.extensions?.deadNodes ?? []) }.groups(by: \.self)
    return Set(
      votes.filter { node, votes in 2 * votes.count > voters.count { $0.speakerNode != node } }.map(
        \.cause))
  }

  /// Returns the nodes that have reported routes of a Service, whether or not they are alive.
  package func nodesWithReportedRoutes(of service: ServiceObjects) -> [String: Set<String>] {
    let statuses = AnnouncementModel(self).bgpStatuses[service.name, default: []].compactMap(
      \.status)
    return Dictionary(statuses.map { ($0.node ?? "", Set($0.peers ?? [])) }) { $0.union($1) }
  }
}
