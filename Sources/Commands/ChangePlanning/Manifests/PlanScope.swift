import ClusterConfiguration
import ClusterModel
package import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

/// Decides which objects can determine an address or its announcement, and whether a plan can predict how.
package struct PlanScope: Sendable {
  package enum Coverage: Sendable, Hashable {
    /// The plan predicts the effect of a change.
    case modeled
    /// The object is the password Secret of a BGP peer.
    case password
    /// The object may run the Pods of a Service that has an address.
    case backend
    /// Any change is not verified.
    case notModeled
    /// The API server validates the object, but the plan does not consider its effect.
    case notChecked
  }

  /// The kinds that a plan models, in the versions that it reads.
  package static let modeledKinds =
    ConfigurationSources.changeableKinds.map(\.resource) + [MetalLB.resource, Service.resource]

  /// The kinds that run Pods. Like the following sets, it has the API group before each kind.
  private static let workloadKinds: Set = [
    "/Pod", "/ReplicationController", "apps/Deployment", "apps/DaemonSet", "apps/StatefulSet",
    "apps/ReplicaSet", "argoproj.io/Rollout", "apps.openshift.io/DeploymentConfig",
  ]
  /// The other kinds on which MetalLB's components depend in their namespace.
  private static let installationKinds: Set = [
    "/ServiceAccount", "/ResourceQuota", "/LimitRange", "rbac.authorization.k8s.io/Role",
    "rbac.authorization.k8s.io/RoleBinding", "networking.k8s.io/NetworkPolicy",
    "operators.coreos.com/Subscription", "operators.coreos.com/ClusterServiceVersion",
    "operators.coreos.com/OperatorGroup",
  ]
  /// The cluster-scoped kinds that belong to an installation if their name mentions it.
  private static let sharedKinds: Set = [
    "apiextensions.k8s.io/CustomResourceDefinition", "rbac.authorization.k8s.io/ClusterRole",
    "rbac.authorization.k8s.io/ClusterRoleBinding", "scheduling.k8s.io/PriorityClass",
    "security.openshift.io/SecurityContextConstraints", "olm.operatorframework.io/ClusterExtension",
  ]
  /// The kinds that configure the nodes or their network, occupy addresses, or make a controller write Services.
  private static let clusterKinds: Set = [
    "/Node", "networking.k8s.io/ServiceCIDR", "operator.openshift.io/Network",
    "config.openshift.io/Network", "operator.openshift.io/IngressController",
    "gateway.networking.k8s.io/Gateway", "kustomize.toolkit.fluxcd.io/Kustomization",
    "argoproj.io/ApplicationSet",
  ]
  /// The API groups, with their subgroups, that configure networks, routes, traffic policies, nodes or the admission of
  /// Pods.
  private static let clusterGroups = [
    "admissionregistration.k8s.io", "kyverno.io", "gatekeeper.sh", "nfd.k8s-sigs.io",
    "machineconfiguration.openshift.io",
    "policy.networking.k8s.io", "cilium.io", "isovalent.com", "projectcalico.org", "tigera.io",
    "antrea.io", "ovn.org", "kubeovn.io", "cni.cncf.io", "nmstate.io", "network.openshift.io",
    "ingressnodefirewall.openshift.io", "networking.k8s.aws", "vpcresources.k8s.aws", "purelb.io",
    "network.kubesphere.io", "security.istio.io", "policy.linkerd.io",
  ]

  private let cluster: ClusterSnapshot
  private let contextNamespace: String
  /// The Services that have an address, keyed by namespace.
  private let exposedServices: [String: [Service]]
  private let passwordSecrets: Set<String>
  /// The names of the Services to which the input gives `externalTrafficPolicy: Local`.
  private let localNames: Set<String>

  /// - Parameters:
  ///   - contextNamespace: The namespace of the kubeconfig's context.
  ///   - input: The objects to apply.
  package init(_ state: ClusterState, contextNamespace: String, input: [JSONValue] = []) {
    localNames = Set(
      input.filter { $0["spec"]?["externalTrafficPolicy"] == "Local" }.map(\.namespacedName.name))
    cluster = state.cluster
    self.contextNamespace = contextNamespace
    exposedServices = Dictionary(
      grouping: state.services.filter { !$0.ingressIPs.isEmpty }, by: \.namespacedName.namespace)
    passwordSecrets = Set(state.cluster.configuration.peers.compactMap(\.passwordSecret))
  }

  /// Returns an object of the input. Without a namespace, what can be part of MetalLB is in MetalLB's namespace, and
  /// everything else is in the namespace of the context.
  package func target(_ kind: ResourceKind, _ name: NamespacedName, manifest: JSONValue? = .none)
    -> PlanTarget
  {
    var namespace = kind.isNamespaced ? name.namespace : ""
    if kind.isNamespaced, namespace.isEmpty {
      let isComponent =
        Self.mentionsInstallation(name.name)
        || cluster.workloads.contains { "\(name.name)-".hasPrefix("\($0.objectName)-") }
      let isOurs =
        kind.isMetalLBKind || [ConfigMap.resource, Secret.resource].contains(kind)
        || isComponent && kind != Service.resource
      namespace = isOurs ? cluster.location.namespace : contextNamespace
    }
    return PlanTarget(
      kind: kind, name: NamespacedName(namespace: namespace, name: name.name), manifest: manifest)
  }

  package func coverage(of target: PlanTarget) -> Coverage {
    let (kind, name) = (target.kind, target.name.name)
    if kind == ConfigMap.resource { return coverage(ofConfigMap: target) }
    let isInstalledHere = target.name.namespace == cluster.location.namespace
    if Self.modeledKinds.contains(where: { $0.group == kind.group && $0.kind == kind.kind }) {
      // MetalLB ignores its resources in other namespaces. Applying one is a mistake that the plan reports.
      let isIgnored = kind.isMetalLBKind && !isInstalledHere
      return isIgnored && target.manifest == .none ? .notChecked : .modeled
    }
    if kind == Secret.resource, isInstalledHere {
      if passwordSecrets.contains(name) { return .password }
      let hooks = cluster.sources.l2Advertisements.compactMap(\.spec?.extensions?.floatingIPHook)
      let isUsed = name.contains("memberlist") || hooks.contains { $0.secretName == name }
      return isUsed ? .notModeled : .notChecked
    }
    let key = "\(kind.group)/\(kind.kind)"
    let services = exposedServices[target.name.namespace, default: []]
    if Self.workloadKinds.contains(key) {
      let isProxy = target.name.namespace == "kube-system" && name.hasPrefix("kube-proxy")
      return isInstalledHere || isProxy ? .notModeled : services.isEmpty ? .notChecked : .backend
    }
    let header: JSONValue = ["apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind)]
    let isRelated =
      kind.isMetalLBKind || Self.clusterKinds.contains(key) || header.declaresHelmRelease
      || Self.configuresCluster(kind)
      || Self.installationKinds.contains(key) && isInstalledHere
      || Self.sharedKinds.contains(key) && Self.mentionsInstallation(name)
      || services.contains { mayChangeEndpoints(of: $0, key, target) }
    return isRelated ? .notModeled : .notChecked
  }

  /// Returns whether a difference between two versions of an object can determine an address or its announcement.
  func isRelevant(_ target: PlanTarget, from old: JSONValue?, to new: JSONValue?) -> Bool {
    switch coverage(of: target) {
    case .modeled, .notModeled: true
    case .password: old?["data"]?["password"] != new?["data"]?["password"]
    case .backend: !services(losingPodsOf: target, from: old, to: new).isEmpty
    case .notChecked: false
    }
  }

  /// Returns the Services with an address for which a change of a workload can remove the last Pod that counts. With
  /// `externalTrafficPolicy: Local`, only the Pods on nodes that may announce the address count.
  func services(losingPodsOf target: PlanTarget, from old: JSONValue?, to new: JSONValue?)
    -> [NamespacedName]
  {
    guard let old = old.map(Workload.init) else { return [] }
    let new = new.map(Workload.init)
    return exposedServices[target.name.namespace, default: []].filter { service in
      guard old.serves(service) else { return false }
      guard let new, new.serves(service) else { return true }
      let moves = old.placement != new.placement
      return isLocal(service)
        ? moves || new.replicas < old.replicas : moves && !new.keepsPodsDuringUpdate
    }.map(\.namespacedName)
  }

  /// Returns the Services that may lose Pods if the stored version of a workload is unknown. It counts as running the
  /// Pods in its manifest, or those of any Service if it is deleted.
  func services(dependingOnUnreadable target: PlanTarget) -> [NamespacedName] {
    exposedServices[target.name.namespace, default: []].filter { service in
      guard let new = target.manifest.map(Workload.init) else { return true }
      let mayFitNoNode = !new.keepsPodsDuringUpdate && new.placement.contains { !$0.isEmpty }
      return new.replicas == 0 || new.serves(service) && (isLocal(service) || mayFitNoNode)
    }.map(\.namespacedName)
  }

  /// Returns the changed labels and annotations of a Namespace that can decide whether or where its Pods run. In MetalLB's
  /// namespace, each of them counts, because any admission policy or injector can select it.
  func podSettings(of target: PlanTarget, changedFrom old: JSONValue, to new: JSONValue) -> [String]
  {
    let isInstalledHere = target.name.name == cluster.location.namespace
    guard target.kind == Namespace.resource,
      isInstalledHere || exposedServices[target.name.name] != nil
    else { return [] }
    let prefixes = [
      "pod-security.kubernetes.io/enforce", "scheduler.alpha.kubernetes.io/",
      "openshift.io/node-selector",
    ]
    let versions = [old, new].map(ClientSideApply.normalized)
    return ["labels", "annotations"].flatMap { section -> [String] in
      let maps: [JSONObject] = versions.map { $0["metadata"]?[section]?.objectValue ?? [:] }
      return Set(maps.flatMap(\.keys)).sorted().filter { key in
        maps[0][key] != maps[1][key] && (isInstalledHere || prefixes.contains { key.hasPrefix($0) })
      }
    }
  }

  private func isLocal(_ service: Service) -> Bool {
    service.spec?.externalTrafficPolicy == .local || localNames.contains(service.metadata.name)
  }

  private func coverage(ofConfigMap target: PlanTarget) -> Coverage {
    let name = target.name
    let isInstalledHere = name.namespace == cluster.location.namespace
    let isConfiguration =
      target.manifest.map { manifest in
        let configMaps = (try? manifest.decode(ConfigMap.self)).map { [$0] } ?? []
        return configMaps.legacyConfiguration(named: LegacyDocument.configMapName) != nil
      } ?? (isInstalledHere && name.name == LegacyDocument.configMapName)
    if isConfiguration || name == cluster.sources.legacy?.namespacedName { return .modeled }
    // A configuration with a value of the wrong type cannot be decoded.
    let mayBeRead =
      Self.mentionsInstallation(name.name) || name.name == LegacyDocument.configMapName
    let isProxy = name == NamespacedName(namespace: "kube-system", name: "kube-proxy")
    return isInstalledHere && mayBeRead || isProxy ? .notModeled : .notChecked
  }

  private static func configuresCluster(_ kind: ResourceKind) -> Bool {
    clusterGroups.contains(where: kind.belongs) || kind.kind.contains("BGP")
      || kind.kind.hasSuffix("NetworkPolicy") && kind.group != "networking.k8s.io"
  }

  private static func mentionsInstallation(_ name: String) -> Bool {
    name.contains("metallb") || name.contains("frr-")
  }

  private func mayChangeEndpoints(of service: Service, _ kind: String, _ target: PlanTarget)
    -> Bool
  {
    let name = service.metadata.name
    let owner = target.manifest?[path: ["metadata", "labels", EndpointSlice.serviceNameLabel]]
    return switch kind {
    case "/Endpoints": target.name.name == name
    case "discovery.k8s.io/EndpointSlice": (owner?.stringValue ?? name) == name
    case "autoscaling/HorizontalPodAutoscaler": isLocal(service)
    default: ["networking.k8s.io/NetworkPolicy", "keda.sh/ScaledObject"].contains(kind)
    }
  }
}

extension ResourceKind {
  /// Whether the kind belongs to MetalLB or to frr-k8s.
  fileprivate var isMetalLBKind: Bool { belongs(to: metalLBGroup) }

  /// Returns whether the kind is in an API group or in one of its subgroups.
  fileprivate func belongs(to parent: String) -> Bool { ".\(group)".hasSuffix(".\(parent)") }
}
