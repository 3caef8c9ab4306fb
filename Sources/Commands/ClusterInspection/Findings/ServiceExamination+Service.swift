import Announcement
package import KubernetesAPI
import MetalLBAPI
import ServiceAssignment

/// The checks of the Service itself and its Pods.
extension ServiceExamination {
  func classCheck() -> Check {
    let type = service.service.spec?.type ?? "ClusterIP"
    let name = service.name.name
    guard type == "LoadBalancer" else {
      return Check(
        .serviceClass, .failed, .notLoadBalancer, "spec.type is \(type)",
        fix: [
          commands.kubectl(
            "patch service \(name) -p '{\"spec\":{\"type\":\"LoadBalancer\"}}'", in: namespace)
        ], headline: "its type is not LoadBalancer")
    }
    let own = service.service.spec?.loadBalancerClass ?? ""
    guard let served = cluster.loadBalancerClass else {
      // If a controller existed, one of these kinds would name its class.
      guard !cluster.knows(Deployment.resource, MetalLB.resource) else {
        return Check(
          .serviceClass, .ok, own.isEmpty ? "not set" : "\(own); no MetalLB controller is deployed")
      }
      return Check(
        .serviceClass, .unknown, .unreadable,
        "\(own.isEmpty ? "not set" : own); "
          + cluster.gap(
            "the load balancer class of this installation", Deployment.resource, MetalLB.resource))
    }
    guard own == served else {
      let wish =
        served.isEmpty ? "without spec.loadBalancerClass" : "with spec.loadBalancerClass: \(served)"
      return Check(
        .serviceClass, .failed, .otherClass,
        "spec.loadBalancerClass is \(own.isEmpty ? "not set" : own), but MetalLB handles only Services \(served.isEmpty ? "without a class" : "of class \(served)")",
        fix: ["the class is immutable, so recreate the Service \(wish)"],
        headline: "its load balancer class is not handled by MetalLB")
    }
    return Check(
      .serviceClass, .ok,
      own.isEmpty
        ? "not set; MetalLB handles Services without a class"
        : "\(own); MetalLB handles this class")
  }

  /// Reports status entries that MetalLB did not write.
  func foreignAddresses() -> Check? {
    let entries = address.view.foreignEntries
    guard cluster.knowsPools, !entries.isEmpty else { return nil }
    let rival = cluster.metalLB?.status?.conditions?.first {
      $0.type == "PlatformSupported" && $0.reason == "ServiceLBPresent"
    }
    return Check(
      .status, .warning, .foreignAddress,
      "the Service status lists \(entries.inWords()), which MetalLB did not assign"
        + (rival.map { ": \($0.message)" } ?? ""))
  }

  func endpointsCheck() -> Check {
    guard let slices = service.endpoints else {
      return Check(
        .endpoints, .unknown, .unreadable, cluster.gap("EndpointSlices", EndpointSlice.resource))
    }
    // Every Pod has an endpoint in the slices of each IP family.
    let counts = Dictionary(grouping: slices, by: \.addressType).values.map { slices in
      let endpoints = slices.flatMap { $0.endpoints ?? [] }
      return (ready: endpoints.count { $0.isUsable }, all: endpoints.count)
    }
    let (ready, all) = counts.max { ($0.ready, $0.all) < ($1.ready, $1.all) } ?? (0, 0)
    guard ready == 0 else {
      let nodes = Set(
        slices.flatMap { $0.endpoints ?? [] }.filter(\.isUsable).compactMap(\.nodeName))
      return Check(
        .endpoints, .ok,
        "\(ready) ready" + (nodes.isEmpty ? "" : " on \(nodes.sorted().asNodes)"))
    }
    let headline = "it has no ready endpoints"
    guard all == 0 && service.pods?.isEmpty == true else {
      let pod = service.pods?.first { !$0.isReady }
      let count = max(all, service.pods?.count ?? 0)
      return Check(
        .endpoints, .failed, .noneReady,
        "0 of \(count) ready" + (pod.map { " (Pod \($0.metadata.name): \($0.trouble))" } ?? ""),
        fix: pod.map { [commands.kubectl("describe pod \($0.metadata.name)", in: namespace)] }
          ?? [],
        headline: headline)
    }
    let selector = service.service.spec?.selector ?? [:]
    guard !selector.isEmpty else {
      return Check(
        .endpoints, .failed, .noPodSelected,
        "the Service has no selector and no manually managed endpoints",
        fix: [commands.kubectl("edit service \(service.name.name)", in: namespace)],
        headline: headline)
    }
    let meant = likelySelector(selector)
    return Check(
      .endpoints, .failed, .noPodSelected,
      "no Pod matches the selector \(selector.inWords)"
        + (meant.map { "; Pod \($0.pod) has \($0.labels.inWords)" } ?? ""),
      fix: (meant == nil ? ["start Pods with these labels, or change spec.selector:"] : []) + [
        commands.kubectl(
          meant.map {
            "patch service \(service.name.name) -p '{\"spec\":{\"selector\":\(JSONValue.strings($0.labels).jsonText)}}'"
          } ?? "edit service \(service.name.name)", in: namespace)
      ],
      headline: headline)
  }

  /// Returns the selector that was most likely intended: the labels of a Pod that has the same keys and whose values
  /// differ only by a typo.
  private func likelySelector(
    _ selector: [String: String]
  ) -> (pod: String, labels: [String: String])? {
    for pod in service.neighbors ?? [] {
      let labels = pod.metadata.labels.filter { selector[$0.key] != nil }
      let isNear = selector.allSatisfy { key, value in
        labels[key].map { $0 == value || !value.nearestNames(among: [$0]).isEmpty } ?? false
      }
      if isNear { return (pod.metadata.name, labels) }
    }
    return nil
  }
}

extension [String: String] {
  /// The labels in selector syntax, for example `app=web,tier=front`.
  fileprivate var inWords: String {
    sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: ",")
  }
}

extension Pod {
  /// Why the Pod is not ready: the container's reason, or else the scheduler's.
  package var trouble: String {
    for status in (status?.initContainerStatuses ?? []) + (status?.containerStatuses ?? [])
    where !status.ready {
      for state in ["waiting", "terminated"] {
        guard let reason = status.state?[state]?["reason"]?.stringValue,
          !["PodInitializing", "ContainerCreating", "Completed"].contains(reason)
        else { continue }
        return reason
      }
    }
    if metadata.deletionTimestamp != nil { return "terminating" }
    let scheduled = status?.conditions?.first { $0.type == "PodScheduled" && $0.status == "False" }
    if let scheduled { return scheduled.message ?? scheduled.reason ?? "not scheduled" }
    return status?.phase == "Running" ? "not ready" : (status?.phase ?? "not started").lowercased()
  }
}
