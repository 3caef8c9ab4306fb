import Announcement
import ClusterModel
import KubernetesAPI

/// Checks which Pods receive external traffic. Traffic enters through the announcing nodes, where the Service proxy
/// may prefer Pods in the same zone or on the same node.
extension ServiceChecker {
  private static let topologyAnnotations = [
    "service.kubernetes.io/topology-mode", "service.kubernetes.io/topology-aware-hints",
  ]

  /// Reports Pods that receive no external traffic. Returns nil if traffic reaches all Pods.
  ///
  /// - Parameter nodes: The nodes on which the packets arrive.
  func trafficCheck(ingressNodes nodes: some Collection<String>) -> Finding? {
    let spec = service.service.spec
    guard let firstNode = nodes.first, spec?.externalTrafficPolicy != .local else { return nil }
    let endpoints = service.readyEndpoints
    let zones = cluster.view.nodes.compactMapValues { $0.labels["topology.kubernetes.io/zone"] }
    let reached = Set(nodes.flatMap { endpoints.preferredAddresses(on: $0, zone: zones[$0]) })
    guard reached.count < endpoints.count else { return nil }
    let entry = nodes.count == 1 ? firstNode : "the announcing nodes"
    let annotations = Self.topologyAnnotations.filter {
      service.service.metadata.annotations[$0] != nil
    }
    // Remove both the annotations and `trafficDistribution`. The field would take effect once the annotations are gone.
    var causes = annotations.map { "annotation \($0)" }
    var patch = JSONObject()
    if !annotations.isEmpty {
      patch["metadata"] = [
        "annotations": .object(JSONObject(annotations.map { ($0, JSONValue.null) }))
      ]
    }
    if let distribution = spec?.trafficDistribution {
      causes.append("trafficDistribution: \(distribution)")
      patch["spec"] = ["trafficDistribution": .null]
    }
    var advice = Advice.fix(commands.patch(service: service.name, .object(patch)))
    if causes.isEmpty {
      causes = ["topology hints in the EndpointSlices"]
      advice = .nextStep(
        "remove the hints",
        command: commands.kubectl(
          "edit endpointslices -l \(EndpointSlice.serviceNameLabel)=\(service.name.name)",
          in: namespace))
    }
    return Finding(
      at: .traffic, .warning, .unevenTraffic,
      "external traffic reaches only \(reached.count) of \(endpoints.count.counted("Pod")) because the service proxy prefers endpoints close to \(entry) (\(causes.formattedList()))",
      advice: [advice])
  }
}
