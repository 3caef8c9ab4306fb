package import KubernetesAPI
package import MetalLBAPI

/// The objects that must accompany an installed operator, whichever tool has installed it.
///
/// This does not include the objects that restore themselves: the webhooks' Secrets, and whatever the operator creates.
package struct ExpectedInstallation: Sendable {
  /// An object that is missing, or that has lost something that MetalLB needs. Additions are not differences.
  package struct Difference: Sendable, Hashable {
    package var kind: ResourceKind
    package var name: String
    /// What an existing object lacks, such as `the permission to list nodes`, or `nil` if the object is missing.
    package var lack: String?
    /// Whether the object is missing, and the operator, the webhook server, the controller or the speakers need it.
    package var isFailure: Bool
  }

  private static let essentialAccounts = [
    ServiceAccountName.operator, ServiceAccountName.webhookServer, ComponentName.controller,
    ComponentName.speaker,
  ]

  private let namespace: String
  private let affixes: NameAffixes
  private let isFromBundle: Bool
  private let platform: Platform
  private let variables: [EnvVar]
  private let objects: [RenderedObject]

  /// Returns `nil` if the Deployment does not run this project's operator.
  package init?(operator deployment: Deployment) throws {
    guard let template = deployment.spec?.template, let namespace = deployment.metadata.namespace,
      OperatorDeployment.podLabels.allSatisfy({ template.metadata.labels[$0] == $1 }),
      let account = template.spec.serviceAccountName
    else { return nil }
    variables = (template.spec.containers ?? []).flatMap { $0.env ?? [] }
    isFromBundle = deployment.metadata.name == OperatorDeployment.bundleDeploymentName

    var omitted = [Namespace.resource, Secret.resource]
    if variables.contains(EnvVar(name: "DISABLE_NETWORK_POLICIES", value: "true")) {
      omitted.append(NetworkPolicy.resource)
    }
    if isFromBundle {
      // The Operator Lifecycle Manager generates the names of these objects, and checks them itself.
      omitted += [
        ClusterRole.resource, Service.resource, Deployment.resource,
        WebhookRegistrations.configurationResource,
      ]
    }
    platform = Platform(ofManifestWith: template)
    let installation = OperatorManifest(
      platform: platform, namespace: namespace,
      image: try ImageReference(OperatorManifest.defaultImage))
    let definitions = InstalledCRD.names.map {
      RenderedObject(InstalledCRD.resource, ["metadata": ["name": .string($0)]])
    }
    objects = try definitions + installation.objects().filter { !omitted.contains($0.resource) }
    affixes = NameAffixes(account: account, original: ServiceAccountName.operator)
    self.namespace = namespace
  }

  package var kinds: Set<ResourceKind> { Set(objects.map(\.resource)) }

  /// Returns the differences in the order of the manifest, except for what nothing in the cluster uses.
  ///
  /// - Parameters:
  ///   - live: All objects of each kind that are cluster-scoped or in the operator's namespace. Kinds without an
  ///     entry are not compared. CRDs need only their metadata; ``InstalledCRD`` compares their schemas.
  ///   - spec: The spec of the MetalLB resource.
  ///   - runsFRRK8s: Whether the namespace has a DaemonSet of frr-k8s.
  package func differences(
    from live: [ResourceKind: [JSONValue]], spec: MetalLB.Spec? = nil, runsFRRK8s: Bool = false
  ) throws -> [Difference] {
    let usage = InstallationUsage(
      live: live, platform: platform, variables: variables,
      usesFRRK8s: runsFRRK8s || spec?.bgpBackend == BGPBackend.frrK8s.rawValue,
      marksPodsNotReady: spec?.extensions?.failover?.failedNodePods == .markNotReady)
    return try objects.compactMap { object in
      guard let candidates = live[object.resource], try isUsed(object, usage) else { return nil }
      let names = possibleNames(of: object)
      let isGenerated = isFromBundle && object.resource == ClusterRoleBinding.resource
      if isGenerated, missingAccount(of: object, in: candidates) == nil { return nil }
      guard let stored = candidates.first(where: { names.contains($0.namespacedName.name) }) else {
        return Difference(kind: object.resource, name: names[0], isFailure: isEssential(object))
      }
      return try lack(of: stored, comparedWith: object, usage).map {
        Difference(
          kind: object.resource, name: stored.namespacedName.name, lack: $0, isFailure: false)
      }
    }
  }

  private func possibleNames(of object: RenderedObject) -> [String] {
    let name = object.name.name
    guard object.resource != InstalledCRD.resource else { return [name] }
    // When kustomize moves the manifest to another namespace, it does not rename the cluster-scoped objects.
    let original = name.replacing("\(namespace):", with: "\(OperatorManifest.defaultNamespace):")
    return [affixes(name), affixes(original)]
  }

  private func lack(
    of stored: JSONValue, comparedWith object: RenderedObject, _ usage: InstallationUsage
  ) throws -> String? {
    if let account = missingAccount(of: object, in: [stored]) {
      return "the subject \(account)"
    }
    if let webhooks = object.value["webhooks"]?.arrayValue {
      let service = ["clientConfig", "service", "name"]
      let expected = affixes(webhooks.first?[path: service]?.stringValue ?? "")
      // Upstream 0.13 registers the same names for another Service.
      let registered = (stored["webhooks"]?.arrayValue ?? [])
        .filter { [nil, expected].contains($0[path: service]?.stringValue) }.map { $0["name"] }
      return webhooks.first { !registered.contains($0["name"]) }
        .map { "the webhook \($0["name"]?.stringValue ?? "")" }
    }
    let selector = ["spec", "selector"]
    if object.resource == Service.resource {
      let labels = object.value[path: selector]?.objectValue ?? [:]
      return labels.first { stored[path: selector + [$0.key]] != $0.value }
        .map { "the selector \($0.key)=\($0.value.stringValue ?? "")" }
    }
    guard let rules = object.value["rules"], rules != stored["rules"] else { return nil }
    let granted = try (stored["rules"]?.arrayValue ?? []).map { try $0.decode(PolicyRule.self) }
    return try rules.decode([PolicyRule].self).filter { usage.uses($0) }
      .compactMap { $0.firstAction(missingFrom: granted) }
      .first.map { "the permission to \($0)" }
  }

  /// Returns a ServiceAccount that is a subject of `binding`, but of none of the stored bindings.
  private func missingAccount(of binding: RenderedObject, in stored: [JSONValue]) -> String? {
    let bound = stored.flatMap(accounts)
    return accounts(of: binding.value).map { affixes($0) }.first { !bound.contains($0) }
  }

  /// Returns the ServiceAccounts of the installation's namespace that are subjects of a binding.
  private func accounts(of binding: JSONValue) -> [String] {
    (binding["subjects"]?.arrayValue ?? []).filter {
      $0["kind"] == "ServiceAccount" && ($0["namespace"]?.stringValue ?? namespace) == namespace
    }.compactMap { $0["name"]?.stringValue }
  }

  private func isEssential(_ object: RenderedObject) -> Bool {
    guard let users = users(of: object) else { return object.resource != NetworkPolicy.resource }
    return users.contains { Self.essentialAccounts.contains($0) }
  }

  private func isUsed(_ object: RenderedObject, _ usage: InstallationUsage) throws -> Bool {
    if let labels = object.value[path: ["spec", "podSelector", "matchLabels"]] {
      return try usage.isolatesPods(labeled: labels.decode([String: String].self))
    }
    guard let users = users(of: object) else { return true }
    guard users.isEmpty else { return users.contains { usage.uses(account: $0) } }
    return object.name.name == NodeFailure.name && usage.marksPodsNotReady
      || usage.bindsClusterRole(named: possibleNames(of: object))
  }

  /// Returns the accounts for which the manifest has a ServiceAccount, a role or a binding. Returns `nil` for other kinds.
  private func users(of object: RenderedObject) -> [String]? {
    switch object.resource {
    case ServiceAccount.resource: return [object.name.name]
    case RoleBinding.resource, ClusterRoleBinding.resource:
      return (object.value["subjects"]?.arrayValue ?? []).compactMap { $0["name"]?.stringValue }
    case Role.resource, ClusterRole.resource:
      return objects.filter {
        $0.value[path: ["roleRef", "name"]]?.stringValue == object.name.name
      }
      .flatMap { users(of: $0) ?? [] }
    default: return nil
    }
  }
}

extension Platform {
  /// Returns the platform for which the operator's or the webhook server's Pods were rendered. On OpenShift, users can also
  /// install the manifest for Kubernetes.
  package init(ofManifestWith template: PodTemplateSpec) {
    let scc = template.metadata.annotations[SecurityContextConstraints.requiredAnnotation]
    self = scc == nil ? .kubernetes : .openshift
  }
}

extension PolicyRule {
  /// Returns a verb and a resource that only this rule allows. Names of objects are ignored, because kustomize changes them.
  fileprivate func firstAction(missingFrom rules: [PolicyRule]) -> String? {
    func matches(_ values: [String]?, _ value: String) -> Bool {
      values?.contains { $0 == value || $0 == "*" } ?? false
    }
    for resource in resources ?? [] {
      let granted = rules.filter {
        matches($0.apiGroups, apiGroups?.first ?? "") && matches($0.resources, resource)
      }.flatMap(\.verbs)
      if let verb = verbs.first(where: { !matches(granted, $0) }) { return "\(verb) \(resource)" }
    }
    return nil
  }
}
