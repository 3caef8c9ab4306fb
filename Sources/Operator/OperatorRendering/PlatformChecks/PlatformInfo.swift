package import KubernetesAPI
import KubernetesYAML
package import MetalLBAPI

/// The cluster information that determines the `PlatformSupported` condition. Objects are added one at a time and
/// only the findings are kept, so memory use stays low in large clusters. Of several matching objects, the name that
/// sorts first is kept, so that the result does not depend on the order in which objects are read.
package struct PlatformInfo: Sendable, Hashable {
  /// The Kubernetes version, or `nil` if it is unknown.
  package var version: KubernetesVersion?
  /// The number of nodes on each infrastructure provider.
  package var nodeCountsByProvider: [NodeProvider: Int] = [:]
  /// A K3s server node that runs ServiceLB.
  package var serviceLBNode: String?
  /// A ServiceLB workload, such as `DaemonSet kube-system/svclb-web`.
  package var serviceLBWorkload: String?
  /// A workload that runs keepalived, which fails over IP addresses with VRRP.
  package var ipFailoverWorkload: String?
  /// The speaker DaemonSet of another MetalLB installation.
  package var otherSpeakerDaemonSet: NamespacedName?
  /// Whether kube-proxy runs in IPVS mode without strict ARP. If so, every node replies to ARP requests for every
  /// Service.
  package var isStrictARPMissing = false
  package var isMicroShift = false
  package var isK3s = false

  /// Whether the distribution's own load balancer handles the Services that have no class.
  package var runsBuiltInLoadBalancer: Bool {
    isMicroShift || serviceLBNode != nil || serviceLBWorkload != nil
  }

  /// The namespace in which K3s creates the workloads of ServiceLB.
  private static let serviceLBNamespace = "kube-system"
  private static let k3sArgumentsAnnotation = "k3s.io/node-args"
  private static let kubeProxy = NamespacedName(namespace: "kube-system", name: "kube-proxy")
  private static let microShiftVersion = NamespacedName(
    namespace: "kube-public", name: "microshift-version")
  /// The ConfigMaps that describe the platform, if they exist.
  package static let configMaps = [kubeProxy, microShiftVersion]

  package init(version: KubernetesVersion? = nil) { self.version = version }

  package mutating func add(_ node: Node) {
    nodeCountsByProvider[NodeProvider(node), default: 0] += 1
    if node.metadata.annotations[Self.k3sArgumentsAnnotation] != nil { isK3s = true }
    if Self.runsServiceLB(node) {
      serviceLBNode = min(serviceLBNode ?? node.metadata.name, node.metadata.name)
    }
  }

  /// Records whether a workload belongs to ServiceLB, keepalived or another MetalLB installation.
  ///
  /// - Parameters:
  ///   - workload: A Deployment or DaemonSet in any namespace.
  ///   - namespace: The operator's namespace.
  ///   - registeredNamespaces: The namespaces that an administrator has given MetalLB's permissions. A speaker in any
  ///     other namespace is a lookalike.
  package mutating func add(
    workload: JSONValue, _ kind: ResourceKind, ownNamespace namespace: String,
    registeredNamespaces: Set<String> = []
  ) {
    guard let metadata = try? workload["metadata"]?.decode(ObjectMeta.self) else { return }
    let name = "\(kind.kind) \(metadata.namespacedName)"
    let hasServiceLBLabel = metadata.labels["svccontroller.k3s.cattle.io/svcname"] != nil
    if hasServiceLBLabel, metadata.namespace == Self.serviceLBNamespace {
      serviceLBWorkload = min(serviceLBWorkload ?? name, name)
    }
    let template = workload[path: ["spec", "template"]]
    let containers = template?[path: ["spec", "containers"]]?.arrayValue ?? []
    if containers.contains(where: Self.runsKeepalived) {
      ipFailoverWorkload = min(ipFailoverWorkload ?? name, name)
    }
    let isOwn =
      metadata.namespacedName == NamespacedName(namespace: namespace, name: ComponentName.speaker)
    let isTrusted = registeredNamespaces.union([namespace]).contains(metadata.namespace ?? "")
    if kind.kind == "DaemonSet", isTrusted, !isOwn,
      Self.isSpeaker(template: template, containers: containers)
    {
      otherSpeakerDaemonSet = min(
        otherSpeakerDaemonSet ?? metadata.namespacedName, metadata.namespacedName)
    }
  }

  /// Records one of the ``configMaps``.
  package mutating func add(configMap: ConfigMap) {
    if configMap.namespacedName == Self.microShiftVersion {
      isMicroShift = true
    } else {
      isStrictARPMissing = KubeProxySettings(configMap)?.isStrictARPMissing ?? false
    }
  }

  /// Returns whether the node is a K3s server with ServiceLB enabled, which is the default. K3s records the server's
  /// arguments, including those from its configuration file, in a Node annotation.
  private static func runsServiceLB(_ node: Node) -> Bool {
    guard let text = node.metadata.annotations[k3sArgumentsAnnotation],
      let arguments = try? JSONValue(parsing: text).arrayValue?.compactMap(\.stringValue),
      arguments.first == "server"
    else { return false }
    // A flag's value is either the next argument or follows an equals sign.
    let disabledLists = ["--disable", "--no-deploy"].flatMap { flag in
      zip(arguments, arguments.dropFirst()).compactMap { previous, argument -> Substring? in
        if argument.hasPrefix("\(flag)=") { return argument.dropFirst(flag.count + 1) }
        return previous == flag ? argument[...] : nil
      }
    }
    return !disabledLists.contains { $0.split(separator: ",").contains("servicelb") }
  }

  /// Returns whether the container runs keepalived, as OpenShift's IP failover and keepalived-vip do.
  private static func runsKeepalived(_ container: JSONValue) -> Bool {
    let image = imageName(container)
    let variables = container["env"]?.arrayValue ?? []
    return image.contains("keepalived")
      || variables.contains { $0["name"]?.stringValue == "OPENSHIFT_HA_VIRTUAL_IPS" }
  }

  /// Recognizes a speaker by its image, or by the labels that the manifests, the operator or the chart set.
  private static func isSpeaker(template: JSONValue?, containers: [JSONValue]) -> Bool {
    let metadata = (try? template?["metadata"]?.decode(ObjectMeta.self)) ?? ObjectMeta()
    let isLabeled = metadata.mentionsMetalLB && MetalLBComponent(metadata) == .speaker
    return isLabeled
      || containers.contains {
        $0["image"]?.stringValue?.contains("metallb") == true && imageName($0) == "speaker"
      }
  }

  /// Returns the last path component of a container's image name, without the tag or digest.
  private static func imageName(_ container: JSONValue) -> String {
    let reference = container["image"]?.stringValue ?? ""
    let path = reference.split(separator: "@", maxSplits: 1).first ?? ""
    let last = path.split(separator: "/").last ?? ""
    return String(last.split(separator: ":").first ?? "")
  }
}
