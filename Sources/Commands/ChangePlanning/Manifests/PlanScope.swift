import ClusterConfiguration
import ClusterModel
package import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

/// Decides which objects can affect an address or a route, and whether a plan can predict how.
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
    case unrelated
  }

  /// The kinds that a plan models, in the versions that it reads.
  package static let modeledKinds =
    ConfigurationSources.changeableKinds.map(\.resource) + [MetalLB.resource, Service.resource]

  /// The kinds that run Pods. Like the following sets, it has the API group before each kind.
  private static let workloadKinds: Set = [
    "/Pod", "/ReplicationController", "apps/Deployment", "apps/DaemonSet", "apps/StatefulSet",
    "apps/ReplicaSet",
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
    "admissionregistration.k8s.io/ValidatingWebhookConfiguration",
    "security.openshift.io/SecurityContextConstraints", "olm.operatorframework.io/ClusterExtension",
  ]
  /// The kinds that configure the nodes or their network, occupy addresses, or make a controller write Services.
  private static let clusterKinds: Set = [
    "/Node", "networking.k8s.io/ServiceCIDR", "operator.openshift.io/Network",
    "config.openshift.io/Network", "operator.openshift.io/IngressController",
    "gateway.networking.k8s.io/Gateway", "kustomize.toolkit.fluxcd.io/Kustomization",
    "argoproj.io/ApplicationSet",
  ]
  /// The API groups, with their subgroups, in which other projects configure networks, routes and traffic policies.
  private static let networkGroups = [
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

  /// - Parameter contextNamespace: The namespace of the kubeconfig's context.
  package init(_ state: ClusterState, contextNamespace: String) {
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
      return isIgnored && target.manifest == .none ? .unrelated : .modeled
    }
    if kind == Secret.resource, isInstalledHere {
      if passwordSecrets.contains(name) { return .password }
      let hooks = cluster.sources.l2Advertisements.compactMap(\.spec?.extensions?.floatingIPHook)
      let isUsed = name.contains("memberlist") || hooks.contains { $0.secretName == name }
      return isUsed ? .notModeled : .unrelated
    }
    let key = "\(kind.group)/\(kind.kind)"
    let services = exposedServices[target.name.namespace, default: []]
    if Self.workloadKinds.contains(key) {
      let isProxy = target.name.namespace == "kube-system" && name.hasPrefix("kube-proxy")
      return isInstalledHere || isProxy ? .notModeled : services.isEmpty ? .unrelated : .backend
    }
    let header: JSONValue = ["apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind)]
    let isRelated =
      kind.isMetalLBKind || Self.clusterKinds.contains(key) || header.declaresHelmRelease
      || Self.configuresNetwork(kind)
      || Self.installationKinds.contains(key) && isInstalledHere
      || Self.sharedKinds.contains(key) && Self.mentionsInstallation(name)
      || services.contains { Self.mayChangeEndpoints(of: $0, key, target) }
    return isRelated ? .notModeled : .unrelated
  }

  /// Returns the Services with an address whose Pods a workload runs before a change, but not afterward.
  ///
  /// - Parameter old: The stored workload, or nil if it is unknown. It then counts as running the Pods in its manifest,
  ///   or those of any Service if it is deleted.
  package func services(losingPodsOf target: PlanTarget, from old: JSONValue?, to new: JSONValue?)
    -> [NamespacedName]
  {
    func selects(_ service: Service, _ workload: JSONValue) -> Bool {
      let pod = target.kind == Pod.resource ? workload : workload["spec"]?["template"]
      let labels = pod?["metadata"]?["labels"]
      let selector = service.spec?.selector ?? [:]
      return !selector.isEmpty && selector.allSatisfy { labels?[$0.key]?.stringValue == $0.value }
    }
    func isRunning(_ workload: JSONValue?) -> Bool {
      workload?["spec"]?["replicas"]?.integerValue != 0
    }
    return exposedServices[target.name.namespace, default: []].filter { service in
      let wasSelected = (old ?? new).map { selects(service, $0) } ?? true
      let isSelected = new.map { selects(service, $0) } ?? false
      return wasSelected && isRunning(old) && !(isSelected && isRunning(new))
    }.map(\.namespacedName)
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
    return isInstalledHere && mayBeRead || isProxy ? .notModeled : .unrelated
  }

  private static func configuresNetwork(_ kind: ResourceKind) -> Bool {
    networkGroups.contains(where: kind.belongs) || kind.kind.contains("BGP")
      || kind.kind.hasSuffix("NetworkPolicy") && kind.group != "networking.k8s.io"
  }

  private static func mentionsInstallation(_ name: String) -> Bool {
    name.contains("metallb") || name.contains("frr-")
  }

  private static func mayChangeEndpoints(of service: Service, _ kind: String, _ target: PlanTarget)
    -> Bool
  {
    let name = service.metadata.name
    let owner = target.manifest?[path: ["metadata", "labels", EndpointSlice.serviceNameLabel]]
    return switch kind {
    case "/Endpoints": target.name.name == name
    case "discovery.k8s.io/EndpointSlice": (owner?.stringValue ?? name) == name
    default: kind == "networking.k8s.io/NetworkPolicy"
    }
  }
}

extension ResourceKind {
  /// Whether the kind belongs to MetalLB or to frr-k8s.
  fileprivate var isMetalLBKind: Bool { belongs(to: metalLBGroup) }

  /// Returns whether the kind is in an API group or in one of its subgroups.
  fileprivate func belongs(to parent: String) -> Bool { ".\(group)".hasSuffix(".\(parent)") }
}
