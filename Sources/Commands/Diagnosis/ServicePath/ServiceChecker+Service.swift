import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import ServiceAssignment

/// Checks the Service itself and its Pods.
extension ServiceChecker {
  func classCheck() -> Finding {
    let type = service.service.effectiveType
    guard type == .loadBalancer else {
      return Finding(
        at: .serviceClass, .failed, .notLoadBalancer, "spec.type is \(type)",
        advice: [serviceTypeAdvice],
        headline: "its type is not LoadBalancer")
    }
    let serviceClass = service.service.className
    guard let handledClass = cluster.loadBalancerClass else {
      // If a controller were deployed, its class would appear in a Deployment or in the MetalLB resource.
      guard !cluster.canRead(Deployment.resource, MetalLB.resource) else {
        if serviceClass.isEmpty { return Finding(at: .serviceClass, .ok, "not set") }
        return Finding(at: .serviceClass, .ok, "\(serviceClass); no MetalLB controller is deployed")
      }
      return Finding(
        at: .serviceClass, .unknown, .unreadable,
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
    if serviceClass.isEmpty {
      return Finding(at: .serviceClass, .ok, "not set; MetalLB handles Services without a class")
    }
    return Finding(at: .serviceClass, .ok, "\(serviceClass); MetalLB handles this class")
  }

  /// Reports that MetalLB does not handle a class. An empty name stands for Services without a class.
  static func classMismatchCheck(_ serviceClass: String, handledClass: String) -> Finding {
    var handled = "without a class"
    var requiredClass = "without spec.loadBalancerClass"
    if !handledClass.isEmpty {
      handled = "of class \(handledClass)"
      requiredClass = "with spec.loadBalancerClass: \(handledClass)"
    }
    return Finding(
      at: .serviceClass, .failed, .otherClass,
      "spec.loadBalancerClass is \(serviceClass.isEmpty ? "not set" : serviceClass), but MetalLB handles only Services \(handled)",
      advice: [.nextStep("the class is immutable, so recreate the Service \(requiredClass)")],
      headline: "its load balancer class is not handled by MetalLB")
  }

  /// Checks a Service whose address was assigned by another controller. Returns nil if the Service has no address.
  private func otherClassCheck(serviceClass name: String, servedClass: String) -> Finding? {
    let info = ServiceInfo(service.service)
    guard !name.isEmpty, let first = info.addresses.first, cluster.canReadPools else { return nil }
    func failure(_ reason: FindingReason, _ message: String, _ advice: Advice) -> Finding {
      let headline = "another controller assigned its address, and MetalLB does not announce it"
      return Finding(
        at: .serviceClass, .failed, reason, message, advice: [advice], headline: headline)
    }
    if cluster.announcesDespiteOtherClass(service.service) {
      let otherServices = service.knownOtherServices.map { ServiceInfo($0) }
      let eligible = try? EligibleService(
        info, loadBalancerClass: servedClass.isEmpty ? nil : servedClass,
        configuration: cluster.configuration,
        servicesWithAddress: { address in otherServices.filter { $0.addresses.contains(address) } })
      guard eligible == nil else {
        return Finding(
          at: .serviceClass, .ok, "\(name); the pool lists this class in announceForClasses")
      }
      let holders = otherServices.filter {
        $0.key != info.key && $0.addresses.contains(where: info.addresses.contains)
      }
      let advice = Advice.nextStep("give the Service a different address")
      guard !holders.isEmpty else {
        return failure(.addressHeld, "the Service's addresses belong to different pools", advice)
      }
      return failure(
        .addressHeld, "\(holders.map { "\($0.key)" }.formattedList()) already has this address",
        advice)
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
  func unmanagedAddressCheck() -> Finding? {
    let contested = cluster.contestedServices
      .filter { $0.service == "\(service.name)" }
    guard contested.isEmpty else {
      return Finding(
        at: .status, .failed, .statusOverwritten,
        ConfigurationState.ContestedService.message(for: contested),
        headline: "another controller keeps overwriting its status")
    }
    let entries = addressChecker.statusView.unmanagedAddresses
    guard cluster.canReadPools, !entries.isEmpty else { return nil }
    var message =
      "the Service status lists \(entries.formattedList()), which MetalLB did not assign"
    if let platform = cluster.metalLB?.condition(.platformSupported),
      platform.metalLBReason == .serviceLBPresent
    {
      message += ": \(platform.message)"
    }
    return Finding(at: .status, .warning, .foreignAddress, message)
  }

  func endpointsCheck() -> Finding {
    guard let slices = service.endpointSlices else {
      return readFailureCheck(.endpoints, "EndpointSlices", EndpointSlice.resource)
    }
    let (ready, all) = service.endpointCounts
    guard ready == 0 else {
      let nodes = Set(
        slices.flatMap(\.allEndpoints).filter(\.isUsable).compactMap(\.nodeName))
      if let check = missingNodeNameCheck(in: slices, affectsAll: nodes.isEmpty) { return check }
      var message = "\(ready) ready"
      if !nodes.isEmpty { message += " on \(nodes.sorted().nodeSummary)" }
      return Finding(at: .endpoints, .ok, message)
    }
    let headline = "it has no ready endpoints"
    guard all == 0 && service.pods?.isEmpty == true else {
      var check = Finding(
        at: .endpoints, .failed, .noReadyEndpoints,
        "0 of \(max(all, service.knownPods.count)) ready", headline: headline)
      if let pod = service.knownPods.first(where: { !$0.isReady }) {
        check.message += " (Pod \(pod.metadata.name): \(pod.notReadyReason))"
        check.advice = [commands.inspectAdvice(for: pod)]
      }
      return check
    }
    let selector = service.selector
    let edit = commands.edit(service: service.name)
    guard !selector.isEmpty else {
      return Finding(
        at: .endpoints, .failed, .noPodSelected,
        "the Service has no selector and no manually managed endpoints",
        advice: [.nextStep("create an EndpointSlice, or set spec.selector", command: edit)],
        headline: headline)
    }
    var check = Finding(
      at: .endpoints, .failed, .noPodSelected,
      "no Pod matches the selector \(selector.selectorText)",
      advice: [.nextStep("start Pods with these labels, or change spec.selector", command: edit)],
      headline: headline)
    if let (pod, labels) = likelyIntendedSelector(for: selector) {
      let patch = commands.patch(service: service.name, ["spec": ["selector": .strings(labels)]])
      check.message += "; Pod \(pod.metadata.name) has \(labels.selectorText)"
      // A similar label may belong to another application, while the Service's own Pods are not running.
      var step = "if the Service is meant for that Pod, select it"
      if !pod.isReady { step += ", and find out why it is not ready" }
      check.advice = [.nextStep(step, command: patch)]
    }
    return check
  }

  /// Reports endpoints without a `nodeName`, which receive no external traffic if the traffic policy is `Local`.
  ///
  /// - Parameter affectsAll: Whether all usable endpoints lack a `nodeName`.
  private func missingNodeNameCheck(in slices: [EndpointSlice], affectsAll: Bool) -> Finding? {
    let affected = slices.filter { slice in
      slice.allEndpoints.contains { $0.isUsable && $0.nodeName == nil }
    }.map(\.metadata.name).sorted()
    guard service.service.spec?.externalTrafficPolicy == .local, let first = affected.first
    else { return nil }
    var check = Finding(
      at: .endpoints, .warning, .endpointWithoutNode,
      "externalTrafficPolicy is Local, so the endpoints without a nodeName in EndpointSlice \(affected.formattedList()) receive no external traffic",
      advice: [
        clusterPolicyFix,
        .nextStep(
          "to keep the policy Local, set nodeName on endpoints that run on a node",
          command: commands.kubectl("edit endpointslice \(first)", in: namespace)),
      ])
    if affectsAll {
      check.state = .failed
      check.headline = ServiceInventory.missingNodeNameMessage
    }
    return check
  }

  /// Suggests a correction for a mistyped selector. Looks for a Pod with the same label keys and nearly identical
  /// values.
  private func likelyIntendedSelector(
    for selector: [String: String]
  ) -> (pod: Pod, labels: [String: String])? {
    guard let pods = service.namespacePods else { return nil }
    for pod in pods.filter(\.isReady) + pods.filter({ !$0.isReady }) {
      let labels = pod.metadata.labels.filter { selector[$0.key] != nil }
      let isSimilar = selector.allSatisfy { key, value in
        guard let label = labels[key] else { return false }
        return label == value || !value.closestMatches(among: [label]).isEmpty
      }
      if isSimilar { return (pod, labels) }
    }
    return nil
  }
}
