import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// Replaces another installation's workloads, and deletes the objects that only that installation needs.
///
/// These objects have no inventory label, so they are looked up by name. The cleanup runs once each time the operator starts. It
/// checks that each object belongs to MetalLB, because users may have objects with the same names.
extension Reconciliation {
  /// Returns the reason to leave another installation's workloads unchanged, or `nil` if the operator may proceed.
  func takeoverProblem(for metalLB: MetalLB, backend: BGPBackend) async throws -> MetalLBConditions
    .Problem?
  {
    guard metalLB.metadata.annotations[WorkloadTakeover.forceAnnotation] != "true" else {
      return nil
    }
    let speaker = try await unmanagedWorkload(DaemonSet.resource, ComponentName.speaker)
    let controller = try await unmanagedWorkload(Deployment.resource, ComponentName.controller)
    guard speaker != nil || controller != nil else { return nil }
    var configMap: LiveObject?
    if let name = speaker?.excludedInterfacesConfigMap {
      configMap = try await storedObject(snapshot.key(ConfigMap.resource, name))
    }
    var takeover = try WorkloadTakeover(
      of: [speaker, controller].compactMap(\.self),
      excludedInterfaces: configMap?.value.decode(ConfigMap.self),
      by: RenderingInput(
        metalLB: metalLB, environment: environment, platform: snapshot.cluster.platform,
        backend: backend))
    if speaker != nil {
      takeover.recordImageDowngrades(in: try await cluster.daemonSets())
    }
    guard !takeover.lostSettings.isEmpty else { return nil }
    let settings = takeover.lostSettings.map(\.description).joined(separator: "; ")
    return .init(
      reason: .takeoverBlocked,
      message: """
        the existing workloads keep running, because replacing them would lose settings: \
        \(settings); run "metallb plan --migrate" to print a MetalLB resource that keeps the settings, or \
        annotate this resource with \(WorkloadTakeover.forceAnnotation)=true to proceed without them
        """)
  }

  /// Returns whether the controller belongs to another installation, or the rollout that replaces its Pods is incomplete.
  func isTakingOverController() async throws -> Bool {
    let name = ComponentName.controller
    if try await unmanagedObject(Deployment.resource, name) != nil { return true }
    let controller = try await metalLBObject(Deployment.resource, name)?.value.decode(
      Deployment.self)
    guard let controller else { return false }
    let stopsOldPodsFirst =
      controller.spec?.strategy?[path: ["rollingUpdate", "maxUnavailable"]] == "100%"
    return stopsOldPodsFirst && !LiveWorkload(controller).isRolledOut
  }

  /// Returns the reason not to create the controller yet: a controller from another Helm chart still assigns addresses.
  /// Its Deployment has a different name, so no rollout orders the two.
  func controllerHold() async throws -> String? {
    let name = ComponentName.controller
    guard snapshot.deployments[name] == nil, try await !isTakingOverController() else { return nil }
    let pods: [Pod]
    do {
      pods = try await cluster.pods(matching: "app.kubernetes.io/component=\(name)")
    } catch let error as KubernetesError where error.isForbidden {
      return nil
    }
    return pods.first(where: \.isActiveChartController).map {
      """
      Deployment \(name): waiting for the previous controller to stop; delete or prune the Deployment of Pod \
      \($0.metadata.name)
      """
    }
  }

  private func unmanagedWorkload(_ kind: ResourceKind, _ name: String) async throws
    -> ExistingWorkload?
  {
    guard let object = try await unmanagedObject(kind, name) else { return nil }
    // A template that cannot be decoded may have settings that a takeover would lose.
    _ = try object.value[path: ["spec", "template"]]?.decode(PodTemplateSpec.self)
    return ExistingWorkload(name, object.value)
  }

  /// Creates the gossip Secret before the speaker DaemonSet, so that the first Pods can mount it. If the Secret is
  /// deleted later, the controller recreates it.
  ///
  /// The key of a previous installation is copied, because upstream's manifests use a Secret with another name. With
  /// different keys, the old and the new speakers would form separate groups during the rollout, and each group would
  /// announce every address.
  func createGossipSecret(for metalLB: MetalLB) async throws {
    let key = snapshot.key(Secret.resource, ObjectName.memberlistSecret)
    let isFirstRollout = metalLB.runsSpeakers && snapshot.daemonSets[ComponentName.speaker] == nil
    guard isFirstRollout else { return }
    let owner = metalLB.ownerReference(controller: false, blockOwnerDeletion: false)
    if let existing = try await storedObject(key) {
      // The garbage collector would delete the Secret while the new speakers are starting, and they would get different
      // keys.
      let hasPreviousOwner = existing.metadata.ownerReferences.contains {
        let isChartController =
          $0.kind == Deployment.resource.kind && $0.name != ComponentName.controller
        let isDeletedMetalLB = $0.kind == owner.kind && $0.uid != owner.uid
        return isChartController || isDeletedMetalLB
      }
      if hasPreviousOwner { try await write(.adoptGossipSecret(owner: owner), to: key) }
      return
    }
    var copiedKey: String?
    if let source = try await unmanagedWorkload(DaemonSet.resource, ComponentName.speaker)?
      .gossipKeySource
    {
      let secret = try await storedObject(snapshot.key(Secret.resource, source.secret))
      copiedKey = secret?.value[path: ["data", source.key]]?.stringValue
    }
    try await write(.createGossipSecret(owner: owner, copiedKey: copiedKey), to: key)
  }

  /// Deletes the objects that only upstream's operator creates.
  func removeUpstreamObjects(keeping kept: Set<ObjectKey>) async throws {
    guard !history.hasRemovedUpstreamObjects else { return }
    let keys = Self.upstreamObjectNames(on: snapshot.cluster.platform).flatMap { kind, names in
      names.map { snapshot.key(kind, $0) }
    }
    // Upstream's operator sets no owner on its SecurityContextConstraints.
    try await removeLeftovers(keys.filter { !kept.contains($0) }) { _, object in
      object.isOwnedByMetalLB || object.isSpeakerSCC
    }
    history.hasRemovedUpstreamObjects = true
  }

  /// Revokes the permissions that a previous installation granted to the controller and the speakers. Call this only
  /// after its Pods have been replaced.
  func removeSupersededBindings() async throws {
    guard !history.hasRemovedSupersededBindings else { return }
    let namespace = environment.namespace
    let keys =
      SupersededBindings.roleBindings.map {
        ObjectKey(RoleBinding.resource, $0, namespace: namespace)
      }
      + SupersededBindings.clusterRoleBindings.map { ObjectKey(ClusterRoleBinding.resource, $0) }
    try await removeLeftovers(keys) { key, binding in
      let subjects = try binding.value["subjects"]?.decode([Subject].self) ?? []
      let isForComponents = subjects.allSatisfy {
        $0.kind == "ServiceAccount" && ($0.namespace ?? key.name.namespace) == namespace
          && [ComponentName.controller, ComponentName.speaker].contains($0.name)
      }
      guard isForComponents else { return false }
      guard key.resource.isNamespaced else {
        let role = binding.value[path: ["roleRef", "name"]]?.stringValue
        return role?.hasPrefix("metallb-system:") == true
      }
      if binding.isMarkedAsMetalLB
        || subjects.contains(where: { $0.name == ComponentName.speaker })
      {
        return true
      }
      // Another application may share the ServiceAccount `controller`, so check what the role is for.
      let role = try await storedObject(snapshot.key(Role.resource, ComponentName.controller))?
        .value.decode(Role.self)
      return role?.rules?.contains { $0.apiGroups?.contains(metalLBGroup) == true } ?? false
    }
    history.hasRemovedSupersededBindings = true
  }

  private func removeLeftovers(
    _ keys: [ObjectKey], where isLeftover: (ObjectKey, LiveObject) async throws -> Bool
  ) async throws {
    for key in keys {
      do {
        guard let object = try await storedObject(key), object.metadata.deletionTimestamp == nil,
          try await isLeftover(key, object)
        else { continue }
        try await write(.delete(uid: object.metadata.uid, .previousInstallation), to: key)
      } catch let error as KubernetesError where error.isForbidden {
        skippedWrites[key] = error.description
      }
    }
  }

  private static func upstreamObjectNames(on platform: Platform) -> [(ResourceKind, [String])] {
    var names: [(ResourceKind, [String])] = [
      // Delete the webhook configuration first. If it outlived the webhook server, the API server would reject every
      // FRRConfiguration.
      (FRRK8sWebhook.resource, [ObjectName.frrK8sWebhookConfiguration]),
      (Monitors.serviceMonitor, ["controller-monitor", "speaker-monitor", "frr-k8s-monitor"]),
      (Monitors.podMonitor, ["controller", "speaker"]),
      (Deployment.resource, ["statuscleaner"]),
      (DaemonSet.resource, ["frr-k8s"]),
      (
        Service.resource,
        [
          "controller-monitor-service", "speaker-monitor-service", "frr-k8s-webhook-service",
          "frr-k8s-monitor-service",
        ]
      ),
      (ConfigMap.resource, ["frr-startup"]),
      (Secret.resource, ["metrics-token", "frr-k8s-webhook-server-cert"]),
      (ServiceAccount.resource, ["metrics-reader"]),
      (NetworkPolicy.resource, ["controller"]),
    ]
    if platform == .openshift {
      let constraints = ObjectName.speakerSecurityContextConstraints
      names.append((SecurityContextConstraints.resource, [constraints]))
    }
    return names
  }
}

extension Pod {
  /// Whether a Pod with the component label `controller` belongs to a MetalLB chart and has not exited.
  fileprivate var isActiveChartController: Bool {
    let isFromOperator = metadata.labels["component"] == ComponentName.controller
    return component == .controller && !isFromOperator && !hasExited
  }
}
