import ClusterConfiguration
package import ClusterModel
import CompactCollections
package import Diagnosis
package import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// The state of a cluster before `install` or `uninstall` changes it.
struct InstallTarget: Sendable {
  var platform: Platform
  var location: MetalLBLocation
  /// The Deployments and DaemonSets of all namespaces, and the StatefulSets and CronJobs of ``namespace``.
  var workloads: [LiveObject] = []
  var platformInfo = PlatformInfo()
  var nodes: [Node] = []
  /// The Namespace, or nil if it does not exist.
  var namespaceObject: Namespace?
  @Indirect var metalLB: MetalLB?
  /// The pools from all sources of configuration.
  var pools: [ConfiguredPool] = []
  var l2Advertisements: [L2Advertisement] = []
  /// The Services of type LoadBalancer in all namespaces.
  var loadBalancers: [Service] = []
  var drift: InstallationDrift?
  /// The names of the installed CRDs that lack fields of this version.
  var outdatedCRDs: [String] = []

  /// The namespace to install in or to uninstall from.
  var namespace: String { location.namespace }

  /// The namespaces whose workloads can belong to an installation. Any other namespace may belong to a tenant.
  private var trustedNamespaces: Set<String> { location.registeredNamespaces.union([namespace]) }

  var operatorDeployment: LiveObject? {
    components.first {
      MetalLBComponent($0.metadata) == .operator && $0.metadata.namespace == namespace
    }
  }

  /// The operators, controllers and speakers of all installations.
  private var components: [LiveObject] { workloads.filter(isComponent) }

  /// A warning about workloads that have MetalLB's labels without belonging to an installation, or nil if there are none.
  var lookalikeWarning: Finding? {
    let lookalikes = workloads.filter { $0.claimsToBeMetalLB && !isComponent($0) }
    guard let name = lookalikes.map(\.metadata.namespacedName).min() else { return nil }
    return Finding(
      .warning,
      "\(name) looks like a part of MetalLB, but is ignored because no ClusterRoleBinding gives it MetalLB's permissions"
    )
  }

  /// Records a Deployment or a DaemonSet.
  mutating func add(_ workload: LiveObject, _ kind: ResourceKind) {
    workloads.append(workload)
    platformInfo.add(
      workload: workload.value, kind, ownNamespace: namespace,
      registeredNamespaces: location.registeredNamespaces)
  }

  private func isComponent(_ workload: LiveObject) -> Bool {
    guard let namespace = workload.metadata.namespace, trustedNamespaces.contains(namespace)
    else { return false }
    let name = workload.podSpec?["serviceAccountName"]?.stringValue ?? "default"
    let isBound = location.boundAccounts.contains(NamespacedName(namespace: namespace, name: name))
    return workload.claimsToBeMetalLB || isBound && workload.hasComponentLabel
  }

  /// Whether the installation may be serving traffic, even if it is degraded or its workloads were orphaned.
  var isRunning: Bool {
    let hasReadyPods = workloads.filter(\.isInInventory).contains { workload in
      guard workload.metadata.namespace == namespace else { return false }
      let status = workload.value["status"]
      let readyCount = (status?["numberReady"] ?? status?["readyReplicas"])?.integerValue ?? 0
      return readyCount > 0
    }
    return operatorDeployment != nil && (hasReadyPods || metalLB?.isAvailable == true)
  }

  /// The installed operator's image, followed by the image that it deploys as the controller. The two differ if an
  /// admission policy rewrites images. If the operator was deleted, the webhook server has its image.
  var installedImages: [ImageReference] {
    let container = operatorContainer ?? webhookServer?.container(named: "webhook-server")
    return [container?["image"]?.stringValue, operatorVariable("CONTROLLER_IMAGE")]
      .compactMap(\.self).compactMap { try? ImageReference($0) }
  }

  /// The installed version, unless it is the version of this command or nothing is installed.
  var otherVersion: String? { (operatorDeployment ?? webhookServer)?.otherVersion }

  /// The architectures of the installed image, or nil if they are unknown.
  var installedArchitectures: [Architecture]? {
    operatorVariable("IMAGE_ARCHITECTURES").flatMap(Architecture.parse)
      ?? webhookServer?.podSpec?["affinity"].flatMap(Architecture.required(by:))
  }

  /// The platform of the installed manifest, or nil if there is none.
  var installedPlatform: Platform? {
    let template = (operatorDeployment ?? webhookServer)?.value[path: ["spec", "template"]]
    return (try? template?.decode(PodTemplateSpec.self)).map { Platform(ofManifestWith: $0) }
  }

  private var webhookServer: LiveObject? {
    let name = NamespacedName(namespace: namespace, name: WebhookServerNames.controllerDeployment)
    // Upstream's webhook server has the same name, but uses the controller's account.
    return workloads.first {
      $0.metadata.namespacedName == name
        && $0.podSpec?["serviceAccountName"]?.stringValue == ServiceAccountName.webhookServer
    }
  }

  private var operatorContainer: JSONValue? { operatorDeployment?.container(named: "manager") }

  private func operatorVariable(_ name: String) -> String? {
    let variable = operatorContainer?["env"]?.arrayValue?.first { $0["name"] == .string(name) }
    return variable?["value"]?.stringValue
  }

  /// Returns a failed check if the cluster has an installation that these commands must not change.
  func ownershipFailure() -> Finding? {
    let components = components
    // Check the operators first, because they identify the installer.
    let operators = components.filter({ MetalLBComponent($0.metadata) == .operator })
    return (operators + components).compactMap { otherOwner(of: $0)?.failure(for: $0) }.first
      ?? webhookServer.flatMap { $0.packageManager?.failure(for: $0) }
  }

  /// Returns a failed check if another application uses a ServiceAccount that has the name of one of `objects`.
  func sharedAccountFailure(_ objects: [RenderedObject]) -> Finding? {
    let accounts = objects.filter { $0.resource == ServiceAccount.resource }.map(\.name.name)
    let ownNames = objects.filter { $0.resource == Deployment.resource }.map(\.name.name)
    for workload in workloads where workload.metadata.namespace == namespace {
      let isOwn = workload.isInInventory || ownNames.contains(workload.metadata.name)
      guard !isOwn, let account = workload.podSpec?["serviceAccountName"]?.stringValue,
        accounts.contains(account)
      else { continue }
      return Finding(
        .failed,
        "\(workload.metadata.namespacedName) uses ServiceAccount \(account), which is also the name of one of MetalLB's accounts",
        advice: [.nextStep("see docs/installation/manifest.md#share-a-namespace")])
    }
    return nil
  }

  /// Returns the owner of a MetalLB workload, or nil if the workload comes from this project's manifest.
  private func otherOwner(of workload: LiveObject) -> OtherOwner? {
    let metadata = workload.metadata
    let isThisOperator = OperatorDeployment.podLabels.allSatisfy { metadata.labels[$0] == $1 }
    guard isThisOperator || workload.isInInventory else {
      return OtherOwner(name: "upstream MetalLB", page: "migration.md")
    }
    if isThisOperator, let owner = workload.packageManager { return owner }
    if isThisOperator, !workload.isOperatorFromManifest {
      return OtherOwner(name: "a GitOps tool or a kustomization", page: "gitops.md")
    }
    guard metadata.namespace == namespace else {
      return OtherOwner(
        name: "an installation in another namespace", page: "cli.md#choose-the-namespace")
    }
    return nil
  }
}

extension LiveObject {
  fileprivate var podSpec: JSONValue? {
    (value[path: ["spec", "jobTemplate"]] ?? value)[path: ["spec", "template", "spec"]]
  }

  fileprivate func container(named name: String) -> JSONValue? {
    podSpec?["containers"]?.arrayValue?.first { $0["name"] == .string(name) }
  }

  /// Whether this project's operator created the object.
  fileprivate var isInInventory: Bool { metadata.labels[Inventory.label] != nil }

  /// Whether the workload is labeled as an operator, a controller or a speaker.
  fileprivate var hasComponentLabel: Bool {
    [.operator, .controller, .speaker].contains(MetalLBComponent(metadata))
  }

  /// Whether the workload has the labels or the name of a component of any MetalLB distribution.
  fileprivate var claimsToBeMetalLB: Bool {
    hasComponentLabel && (metadata.hasMetalLBLabel || metadata.name == OperatorDeployment.name)
  }
}

extension MetalLB {
  /// Whether the operator reports that the workloads for the current spec are available.
  var isAvailable: Bool {
    (status?.conditions ?? []).contains {
      $0.type == ConditionType.available.rawValue && $0.status == .true
        && $0.observedGeneration == metadata.generation
    }
  }
}

extension OtherOwner {
  package func failure(for object: LiveObject) -> Finding {
    Finding(
      .failed, "\(object.metadata.namespacedName) belongs to \(name)",
      advice: [.nextStep("see docs/installation/\(page)")])
  }
}
