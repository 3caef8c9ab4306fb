import Announcement
import ClusterConfiguration
package import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment

/// Checks the Service itself and its Pods.
extension ServiceChecker {
  func classCheck() -> Check {
    let type = service.service.spec?.type ?? .clusterIP
    guard type == .loadBalancer else {
      return Check(
        .serviceClass, .failed, .notLoadBalancer, "spec.type is \(type)",
        advice: [serviceTypeAdvice],
        headline: "its type is not LoadBalancer")
    }
    let serviceClass = service.service.spec?.loadBalancerClass ?? ""
    guard let handledClass = cluster.loadBalancerClass else {
      // If a controller were deployed, its class would appear in a Deployment or in the MetalLB resource.
      guard !cluster.canRead(Deployment.resource, MetalLB.resource) else {
        return Check(
          .serviceClass, .ok,
          serviceClass.isEmpty ? "not set" : "\(serviceClass); no MetalLB controller is deployed")
      }
      return Check(
        .serviceClass, .unknown, .unreadable,
        "\(serviceClass.isEmpty ? "not set" : serviceClass); "
          + cluster.readFailureMessage(
            "the load balancer class of this installation", Deployment.resource, MetalLB.resource))
    }
    guard serviceClass == handledClass else {
      if let check = otherClassCheck(serviceClass: serviceClass, servedClass: handledClass) {
        return check
      }
      return Self.classMismatchCheck(serviceClass, handledClass: handledClass)
    }
    return Check(
      .serviceClass, .ok,
      serviceClass.isEmpty
        ? "not set; MetalLB handles Services without a class"
        : "\(serviceClass); MetalLB handles this class")
  }

  /// Reports that MetalLB does not handle a class. An empty name stands for Services without a class.
  static func classMismatchCheck(_ serviceClass: String, handledClass: String) -> Check {
    let requiredClass =
      handledClass.isEmpty
      ? "without spec.loadBalancerClass" : "with spec.loadBalancerClass: \(handledClass)"
    return Check(
      .serviceClass, .failed, .otherClass,
      "spec.loadBalancerClass is \(serviceClass.isEmpty ? "not set" : serviceClass), but MetalLB handles only Services \(handledClass.isEmpty ? "without a class" : "of class \(handledClass)")",
      advice: [.nextStep("the class is immutable, so recreate the Service \(requiredClass)")],
      headline: "its load balancer class is not handled by MetalLB")
  }

  /// Checks a Service whose address was assigned by another controller. Returns nil if the Service has no address.
  private func otherClassCheck(serviceClass name: String, servedClass: String) -> Check? {
    let info = ServiceInfo(service.service)
    guard !name.isEmpty, let first = info.addresses.first, cluster.canReadPools else { return nil }
    func failure(_ reason: FindingReason, _ message: String, _ advice: Advice) -> Check {
      let headline = "another controller assigned its address, and MetalLB does not announce it"
      return Check(.serviceClass, .failed, reason, message, advice: [advice], headline: headline)
    }
    if cluster.announcesDespiteOtherClass(service.service) {
      let otherServices = (service.otherServices ?? []).map { ServiceInfo($0) }
      let eligible = try? EligibleService(
        info, loadBalancerClass: servedClass.isEmpty ? nil : servedClass,
        configuration: cluster.configuration,
        servicesWithAddress: { address in otherServices.filter { $0.addresses.contains(address) } })
      guard eligible == nil else {
        return Check(.serviceClass, .ok, "\(name); the pool lists this class in announceForClasses")
      }
      let holders = otherServices.filter {
        $0.key != info.key && $0.addresses.contains(where: info.addresses.contains)
      }
      return failure(
        .addressHeld,
        holders.isEmpty
          ? "the Service's addresses belong to different pools"
          : "\(holders.map { "\($0.key)" }.formattedList()) already has this address",
        .nextStep("give the Service a different address"))
    }
    guard
      let pool = info.addresses.compactMap({ cluster.configuration.pool(containing: $0) }).first
    else {
      return failure(
        .otherClass, "the controller for class \(name) assigned \(first), which is not in any pool",
        .nextStep(
          "for MetalLB to announce the address, add it to a pool that lists the class in spec.extensions.announceForClasses"
        ))
    }
    let classes = pool.extensions.announceForClasses.union([name]).sorted()
    let patch = commands.patchExtensionsCommand(
      for: pool, ["announceForClasses": .strings(classes)])
    guard pool.isAvailable(to: service.service.metadata), let patch else {
      return failure(
        .otherClass, "pool \(pool.name) is not available to this Service of class \(name)",
        .nextStep(
          "use an IPAddressPool that admits the Service and lists the class in spec.extensions.announceForClasses"
        ))
    }
    return failure(
      .otherClass,
      "pool \(pool.name) does not list class \(name) in spec.extensions.announceForClasses",
      .fix(patch, caveat: "this applies to all Services of that class with an address of the pool"))
  }

  private var serviceTypeAdvice: Advice {
    let spec = service.service.spec
    guard spec?.type != .externalName, spec?.clusterIP != "None" else {
      return .nextStep("create a Service of type LoadBalancer that has a cluster IP")
    }
    var change: JSONObject = ["type": "LoadBalancer"]
    // Kubernetes allows `loadBalancerClass` to be set only in the update that changes the type to LoadBalancer.
    if let name = cluster.loadBalancerClass, !name.isEmpty {
      change["loadBalancerClass"] = .string(name)
    }
    return .fix(
      commands.patch(service: service.name, ["spec": .object(change)]),
      caveat: "this exposes the Service to clients outside the cluster")
  }

  /// Reports status entries that MetalLB did not write, or a controller that overwrites MetalLB's entries.
  func unmanagedAddressCheck() -> Check? {
    let contested = cluster.configurationStates.items.flatMap(\.contestedServices)
      .filter { $0.service == "\(service.name)" }
    guard contested.isEmpty else {
      return Check(
        .status, .failed, .statusOverwritten,
        ConfigurationState.ContestedService.message(for: contested),
        headline: "another controller keeps overwriting its status")
    }
    let entries = addressChecker.statusView.unmanagedAddresses
    guard cluster.canReadPools, !entries.isEmpty else { return nil }
    let competingController = cluster.metalLB?.condition(.platformSupported)
      .flatMap { $0.metalLBReason == .serviceLBPresent ? $0 : nil }
    return Check(
      .status, .warning, .foreignAddress,
      "the Service status lists \(entries.formattedList()), which MetalLB did not assign"
        + (competingController.map { ": \($0.message)" } ?? ""))
  }

  func endpointsCheck() -> Check {
    guard let slices = service.endpointSlices else {
      return readFailureCheck(.endpoints, "EndpointSlices", EndpointSlice.resource)
    }
    // Count each IP family separately, because a dual-stack Pod has one endpoint per family.
    let counts = Dictionary(grouping: slices, by: \.addressType).values.map { slices in
      let endpoints = slices.flatMap { $0.endpoints ?? [] }
      return (ready: endpoints.count { $0.isUsable }, all: endpoints.count)
    }
    let (ready, all) = counts.max { ($0.ready, $0.all) < ($1.ready, $1.all) } ?? (0, 0)
    guard ready == 0 else {
      let nodes = Set(
        slices.flatMap { $0.endpoints ?? [] }.filter(\.isUsable).compactMap(\.nodeName))
      if let check = missingNodeNameCheck(in: slices, affectsAll: nodes.isEmpty) { return check }
      return Check(
        .endpoints, .ok,
        "\(ready) ready" + (nodes.isEmpty ? "" : " on \(nodes.sorted().nodeSummary)"))
    }
    let headline = "it has no ready endpoints"
    guard all == 0 && service.pods?.isEmpty == true else {
      let pod = service.pods?.first { !$0.isReady }
      let count = max(all, service.pods?.count ?? 0)
      return Check(
        .endpoints, .failed, .noReadyEndpoints,
        "0 of \(count) ready"
          + (pod.map { " (Pod \($0.metadata.name): \($0.notReadyReason))" } ?? ""),
        advice: pod.map { [commands.inspectAdvice(for: $0)] } ?? [],
        headline: headline)
    }
    let selector = service.service.spec?.selector ?? [:]
    let edit = commands.edit(service: service.name)
    guard !selector.isEmpty else {
      return Check(
        .endpoints, .failed, .noPodSelected,
        "the Service has no selector and no manually managed endpoints",
        advice: [.nextStep("create an EndpointSlice, or set spec.selector", command: edit)],
        headline: headline)
    }
    let suggestion = likelyIntendedSelector(for: selector)
    let change = suggestion.map { pod, labels in
      Advice.command(
        commands.patch(service: service.name, ["spec": ["selector": .strings(labels)]]),
        fixesProblem: pod.isReady, otherwise: "select that Pod, and find out why it is not ready")
    }
    return Check(
      .endpoints, .failed, .noPodSelected,
      "no Pod matches the selector \(selector.selectorText)"
        + (suggestion.map { "; Pod \($0.pod.metadata.name) has \($0.labels.selectorText)" } ?? ""),
      advice: [
        change ?? .nextStep("start Pods with these labels, or change spec.selector", command: edit)
      ],
      headline: headline)
  }

  /// Reports endpoints without a `nodeName`, which receive no external traffic if the traffic policy is `Local`.
  ///
  /// - Parameter affectsAll: Whether all usable endpoints lack a `nodeName`.
  private func missingNodeNameCheck(in slices: [EndpointSlice], affectsAll: Bool) -> Check? {
    let affected = slices.filter { slice in
      (slice.endpoints ?? []).contains { $0.isUsable && $0.nodeName == nil }
    }.map(\.metadata.name).sorted()
    guard service.service.spec?.externalTrafficPolicy == .local, let first = affected.first
    else { return nil }
    return Check(
      .endpoints, affectsAll ? .failed : .warning, .endpointWithoutNode,
      "externalTrafficPolicy is Local, so the endpoints without a nodeName in EndpointSlice \(affected.formattedList()) receive no external traffic",
      advice: [
        clusterPolicyFix,
        .nextStep(
          "to keep the policy Local, set nodeName on endpoints that run on a node",
          command: commands.kubectl("edit endpointslice \(first)", in: namespace)),
      ], headline: affectsAll ? Self.missingNodeNameMessage : nil)
  }

  static let missingNodeNameMessage =
    "externalTrafficPolicy is Local, but no ready endpoint has a nodeName"

  /// Suggests a correction for a mistyped selector. Looks for a Pod with the same label keys and nearly identical
  /// values.
  private func likelyIntendedSelector(
    for selector: [String: String]
  ) -> (pod: Pod, labels: [String: String])? {
    let pods = service.namespacePods ?? []
    for pod in pods.filter(\.isReady) + pods.filter({ !$0.isReady }) {
      let labels = pod.metadata.labels.filter { selector[$0.key] != nil }
      let isSimilar = selector.allSatisfy { key, value in
        labels[key].map { $0 == value || !value.closestMatches(among: [$0]).isEmpty } ?? false
      }
      if isSimilar { return (pod, labels) }
    }
    return nil
  }
}

extension [String: String] {
  /// The labels in selector syntax, for example `app=web,tier=front`.
  var selectorText: String {
    sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: ",")
  }
}

extension Pod {
  /// The reason why a container is not running, such as `CrashLoopBackOff`. Nil during a normal start or exit.
  var containerError: String? {
    for status in (status?.initContainerStatuses ?? []) + (status?.containerStatuses ?? [])
    where !status.ready {
      for state in ["waiting", "terminated"] {
        guard let reason = status.state?[state]?["reason"]?.stringValue,
          !["PodInitializing", "ContainerCreating", "Completed"].contains(reason)
        else { continue }
        return reason
      }
    }
    return nil
  }

  /// The reason the Pod is not ready, taken from a container's state. Falls back to the scheduling condition.
  package var notReadyReason: String {
    if let containerError { return containerError }
    if metadata.deletionTimestamp != nil { return "terminating" }
    let scheduled = status?.conditions?.first { $0.type == "PodScheduled" && $0.status == .false }
    if let scheduled { return scheduled.message ?? scheduled.reason ?? "not scheduled" }
    return status?.phase == .running
      ? "not ready" : (status?.phase?.rawValue ?? "not started").lowercased()
  }

  /// The text that follows "is not ready" in a message. Empty if the Pod's status gives no reason.
  var notReadyReasonSuffix: String { notReadyReason == "not ready" ? "" : ": \(notReadyReason)" }

  /// The last line of an unready container's termination message, with control characters removed.
  var terminationMessage: String? {
    for status in status?.containerStatuses ?? [] where !status.ready {
      guard
        let line = status.lastExit?["message"]?.stringValue?.split(whereSeparator: \.isNewline).last
      else { continue }
      let printable = line.unicodeScalars.filter { $0.properties.generalCategory != .control }
      return String(String(String.UnicodeScalarView(printable)).prefix(300))
    }
    return nil
  }
}
