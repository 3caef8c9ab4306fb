import KubernetesAPI

/// The objects that the operator applies for a MetalLB resource.
///
/// Rendering is a pure function of the MetalLB resource, the operator's environment and the cluster's properties.
/// The objects are returned as JSON and must be applied in order:
///
/// 1. Security constraints and network policies.
/// 2. Secrets, ConfigMaps and Services.
/// 3. Workloads.
/// 4. Monitors and the webhook configuration. The webhook blocks changes until its server is running.
///
/// The MetalLB resource owns all namespaced objects. Cluster-scoped objects are owned by an object that was
/// installed with the operator. All rendered objects have the inventory label.
///
/// Roles and service accounts are not included, because they are part of the installation. Neither is the gossip
/// Secret, whose content is random. The ConfigMap `config` depends on pools and has its own renderer.
package enum Workloads {
  package static func render(_ input: RenderingInput) throws -> [RenderedObject] {
    var objects: [RenderedObject] = []
    if input.platform == .openshift, input.runsSpeakers, input.managesSCC {
      objects.append(SecurityContextConstraints.speaker(input))
    }
    if input.environment.createsNetworkPolicies {
      objects.append(try RenderedObject(NetworkPolicies.controllerPolicy(input)))
    }
    objects += try NodeFailure.render(input) + WriteRestrictions.render(input)
    if let token = Monitors.metricsTokenSecret(input) { objects.append(try RenderedObject(token)) }
    if input.backend == .frrK8s, let secret = StatusCleaner.secret(input) {
      objects.append(try RenderedObject(secret))
    }
    if input.runsSpeakers {
      objects.append(try RenderedObject(ExcludedInterfaces.configMap(input)))
    }
    if input.runsFRRInSpeaker || input.backend == .frrK8s {
      objects.append(try RenderedObject(FRRStartup.configMap(input)))
    }
    if input.backend == .frrK8s { objects.append(try RenderedObject(StatusCleaner.service(input))) }
    objects += try MetricsServices.render(input).map { try RenderedObject($0) }
    if input.backend == .frrK8s {
      objects.append(try paced(FRRK8sDaemonSet.render(input), input))
      objects.append(try RenderedObject(StatusCleaner.deployment(input)))
    }
    if input.prepullsSpeakerImage {
      objects.append(try RenderedObject(SpeakerImagePull.render(input)))
    }
    if input.runsSpeakers { objects.append(try paced(SpeakerDaemonSet.render(input), input)) }
    objects.append(try RenderedObject(ControllerDeployment.render(input)))
    objects += Monitors.render(input)
    if input.backend == .frrK8s { objects.append(FRRK8sWebhook.render(input)) }

    let metalLB = input.metalLB.ownerReference(controller: true, blockOwnerDeletion: true)
    return try objects.map { object in
      var object = object
      object.setLabel(Inventory.label, input.namespace)
      let owner = object.resource.isNamespaced ? metalLB : input.clusterScopedOwner
      if let owner { try object.setOwner(owner) }
      return object
    }
  }

  /// Makes a rollout pause after each node if the backend uses frr-k8s. Pods are ready several seconds before frr-k8s
  /// has configured FRR, so the next node would otherwise lose its routes before the previous node has them again.
  private static func paced(_ daemonSet: DaemonSet, _ input: RenderingInput) throws
    -> RenderedObject
  {
    var value = try RenderedObject(daemonSet).value
    if input.backend.usesFRRConfigurations { value[path: ["spec", "minReadySeconds"]] = 15 }
    return RenderedObject(resource: DaemonSet.resource, value: value)
  }
}
