import ClusterModel
import KubernetesAPI
import KubernetesYAML
import LegacyConfiguration
import MetalLBAPI
import OperatorRendering

/// The objects of a support bundle: only those that concern MetalLB, and only their fields that are known to be harmless.
struct BundleObjects {
  /// The log of one of MetalLB's containers.
  struct Log: Hashable {
    var pod: String
    var container: String
    var isPrevious: Bool
  }

  /// The kinds that are collected only from MetalLB's namespace.
  static let installationKinds = [
    Pod.resource, Deployment.resource, DaemonSet.resource, ConfigMap.resource,
    NetworkPolicy.resource, Lease.resource,
  ]

  /// Returns all kinds, in the order in which they must be added. Events refer to the other objects, and come last.
  static func kinds() throws -> [ResourceKind] {
    let customKinds = try CustomResourceDefinitions.yaml.compactMap {
      CRDSchema.all(in: try JSONValue(yaml: $0.text)).first?.resource
    }
    return customKinds + [Node.resource, Service.resource] + installationKinds + [Event.resource]
  }

  private let namespace: String
  private var lists: [(kind: ResourceKind, objects: [JSONValue])] = []
  /// The objects that were collected from MetalLB's namespace, as `Kind/name`.
  private var collected: Set<String> = []
  /// The keys of the labels that identify a component, affect MetalLB, or appear in a selector.
  private var labelKeys = FieldFilter.names(
    """
    app component control-plane app.kubernetes.io/name app.kubernetes.io/component
    app.kubernetes.io/instance app.kubernetes.io/version app.kubernetes.io/managed-by helm.sh/chart
    controller-revision-hash pod-template-hash kubernetes.io/hostname kubernetes.io/os
    kubernetes.io/arch topology.kubernetes.io/zone node-role.kubernetes.io/control-plane
    node.kubernetes.io/exclude-from-external-load-balancers service.kubernetes.io/service-proxy-name
    """)
  private(set) var logs: [Log] = []

  init(namespace: String) { self.namespace = namespace }

  /// Adds what is collected of the objects of a kind.
  mutating func add(_ objects: [JSONValue], of kind: ResourceKind) {
    let selected = objects.compactMap { filter(for: $0, of: kind)?.apply(to: $0) }
    lists.append((kind, selected))
    for object in selected where kind != Event.resource {
      addLabelKeys(in: object)
      if Self.installationKinds.contains(kind) { collected.insert("\(kind.kind)/\(object.name)") }
    }
    guard kind == Pod.resource else { return }
    for pod in objects {
      guard let sidecars = Self.sidecars(ofComponent: pod, template: pod) else { continue }
      for status in pod[path: ["status", "containerStatuses"]]?.arrayValue ?? [] {
        guard let name = status["name"]?.stringValue, !sidecars.contains(name) else { continue }
        logs.append(Log(pod: pod.name, container: name, isPrevious: false))
        if status["restartCount"]?.integerValue ?? 0 > 0 {
          logs.append(Log(pod: pod.name, container: name, isPrevious: true))
        }
      }
    }
  }

  /// Adds one file for each kind.
  func write(to bundle: inout SupportBundle) throws {
    let labels = FieldFilter.members { [labelKeys] key in
      labelKeys.contains(key) || FieldFilter.isMetalLBKey(key) ? .scalar : nil
    }
    for (kind, objects) in lists {
      let documents = objects.map { object -> JSONValue in
        // List responses omit the type of their items.
        var document: JSONValue = [
          "apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind),
        ]
        for (name, value) in object.objectValue ?? [:] { document[name] = value }
        for path in [["metadata", "labels"], ["spec", "template", "metadata", "labels"]] {
          if let all = document[path: path] { document[path: path] = labels.apply(to: all) }
        }
        return document
      }
      try bundle.add(yaml: documents, path: "objects/\(kind.plural).yaml")
    }
  }

  /// Returns nil if the object is not collected.
  private func filter(for object: JSONValue, of kind: ResourceKind) -> FieldFilter? {
    let fields: [String: FieldFilter]?
    switch kind {
    case Event.resource: return isRelevant(event: object) ? .event : nil
    case Node.resource: fields = FieldFilter.node
    case Service.resource:
      let isLoadBalancer = object[path: ["spec", "type"]] == "LoadBalancer"
      fields = isLoadBalancer ? ["spec": .whole, "status": .whole] : nil
    case Pod.resource:
      fields = Self.sidecars(ofComponent: object, template: object).map(FieldFilter.pod)
    case Deployment.resource, DaemonSet.resource:
      let template = object[path: ["spec", "template"]] ?? [:]
      fields = Self.sidecars(ofComponent: object, template: template).map(FieldFilter.workload)
    case ConfigMap.resource: fields = Self.dataFilter(ofConfigMap: object).map { ["data": $0] }
    // Any policy in the namespace can select MetalLB's Pods.
    case NetworkPolicy.resource: fields = ["spec": .whole]
    case Lease.resource: fields = object.name.contains("metallb") ? ["spec": .whole] : nil
    default: fields = FieldFilter.customResource(kind: kind.kind)
    }
    guard var fields else { return nil }
    fields["metadata"] = .metadata
    return .fields(with: fields)
  }

  /// Returns the containers that are not MetalLB's, or nil if the Pod or workload is not one of MetalLB's components.
  private static func sidecars(ofComponent object: JSONValue, template: JSONValue) -> Set<String>? {
    guard let spec = try? template["spec"]?.decode(PodSpec.self) else { return nil }
    let isComponent = [object, template].contains { source in
      let labels = try? source[path: ["metadata", "labels"]]?.decode([String: String].self)
      let metadata = ObjectMeta(name: object.name, labels: labels ?? [:])
      return Pod(metadata: metadata, spec: spec).component != nil
    }
    return isComponent ? spec.sidecarNames : nil
  }

  /// Returns nil unless MetalLB reads or writes the ConfigMap.
  private static func dataFilter(ofConfigMap object: JSONValue) -> FieldFilter? {
    // Charts and kustomize add prefixes and suffixes.
    let name = object.name
    if name.contains(IPAddressPool.retentionConfigMapName) { return .members { _ in .scalar } }
    if name.contains(ObjectName.tlsConfigMap) {
      return .fields("TLS_CIPHER_SUITES TLS_CURVE_PREFERENCES TLS_MIN_VERSION")
    }
    if name.contains(ObjectName.excludedInterfacesConfigMap) {
      return .fields(with: ["excludel2.yaml": .document(.fields("announcedInterfacesToExclude"))])
    }
    let freeForm = [ObjectName.frrStartupConfigMap, ObjectName.memberlistConfigMap, "bgpextras"]
    if freeForm.contains(where: { name.contains($0) }) { return .members { _ in .hidden } }
    guard let text = object[path: ["data", LegacyDocument.dataKey]]?.stringValue,
      name == LegacyDocument.configMapName || LegacyDocument.isDocument(text)
    else { return nil }
    return .fields(with: [LegacyDocument.dataKey: .document(.legacyConfiguration)])
  }

  /// Whether an event is about a Service, a node, or an object of MetalLB.
  private func isRelevant(event: JSONValue) -> Bool {
    let subject = event["involvedObject"] ?? [:]
    let kind = subject["kind"]?.stringValue ?? ""
    let isCustomResource = subject["apiVersion"]?.stringValue?.contains("metallb.io/") == true
    if kind == "Service" || kind == "Node" || isCustomResource { return true }
    guard subject["namespace"] == .string(namespace) else { return false }
    // An event about a container can quote the output of its probes and hooks.
    if let container = subject["fieldPath"]?.stringValue?.firstMatch(of: /\{(.*)\}/)?.output.1,
      !PodSpec.isKnownContainer(String(container))
    {
      return false
    }
    let name = subject["name"]?.stringValue ?? ""
    if collected.contains("\(kind)/\(name)") { return true }
    // ReplicaSets and deleted Pods have the name of their workload, with suffixes from this alphabet.
    guard kind == "Pod" || kind == "ReplicaSet",
      let workload = name.wholeMatch(of: /(.+?)(?:-[b-df-hj-np-tv-xz24-9]{5,10}){1,2}/)?.output.1
    else { return false }
    return !collected.isDisjoint(with: ["Deployment/\(workload)", "DaemonSet/\(workload)"])
  }

  /// Records the label keys of all selectors in a value.
  private mutating func addLabelKeys(in value: JSONValue) {
    for item in value.arrayValue ?? [] { addLabelKeys(in: item) }
    for (name, member) in value.objectValue ?? [:] {
      switch name {
      case "matchLabels", "match-labels", "nodeSelector":
        labelKeys.formUnion(member.objectValue?.keys ?? [])
      case "matchExpressions", "match-expressions":
        labelKeys.formUnion(member.arrayValue?.compactMap { $0["key"]?.stringValue } ?? [])
      default: break
      }
      addLabelKeys(in: member)
    }
  }
}

extension JSONValue {
  fileprivate var name: String { self[path: ["metadata", "name"]]?.stringValue ?? "" }
}
