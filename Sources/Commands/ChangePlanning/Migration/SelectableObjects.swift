package import KubernetesAPI
import MetalLBAPI
package import OperatorRendering

/// A workload's names, labels and ports, by which other objects refer to it.
struct SelectableWorkload: Sendable {
  /// `controller`, `speaker`, `frr-k8s`, `operator` or `webhook-server`.
  let component: String
  let kind: String
  let metadata: ObjectMeta
  let template: PodTemplateSpec

  /// Returns nil if the object is not a workload of MetalLB.
  init?(_ object: RenderedObject) {
    guard
      let template = try? object.value[path: ["spec", "template"]]?.decode(PodTemplateSpec.self)
    else { return nil }
    self.template = template
    kind = object.resource.kind
    metadata = object.metadata
    let identity = ObjectMeta(name: metadata.name, labels: template.metadata.labels)
    guard let component = MetalLBComponent(identity) else { return nil }
    self.component = component.rawValue
  }

  var labels: [String: String] { template.metadata.labels }
  var ports: [ContainerPort] { (template.spec.containers ?? []).flatMap { $0.ports ?? [] } }
  var metricsPorts: [ContainerPort] {
    ports.filter { $0.servesHTTPMetrics || $0.servesHTTPSMetrics }
  }

  /// A name of the form that Kubernetes generates for the workload's Pods.
  var examplePodName: String {
    kind == "DaemonSet" ? "\(metadata.name)-x2k4p" : "\(metadata.name)-5d8f7c9b6d-x2k4p"
  }

  /// Returns the container port with the given name or number.
  func port(_ reference: JSONValue?) -> ContainerPort? { ports.first { $0.matches(reference) } }
}

/// A port that a ServiceMonitor or a PodMonitor makes Prometheus scrape.
struct ScrapeTarget {
  var component: String
  var port: ContainerPort
  /// The labels that Prometheus adds to the target's series.
  var labels: [String: String]
}

/// The workloads and Services in MetalLB's namespace and the monitors of the cluster, before or after a migration.
struct SelectableObjects: Sendable {
  let namespace: String
  let workloads: [SelectableWorkload]
  let services: [RenderedObject]
  let monitors: [RenderedObject]

  init(_ objects: [RenderedObject], namespace: String) {
    self.namespace = namespace
    workloads = objects.compactMap(SelectableWorkload.init)
    services = objects.filter { $0.resource == Service.resource }
    monitors = objects.filter { !$0.scrapeEndpoints.isEmpty }
  }

  subscript(component: String) -> SelectableWorkload? {
    workloads.first { $0.component == component }
  }

  func targets(of monitor: RenderedObject) -> [ScrapeTarget] {
    monitor.scrapeEndpoints.flatMap { targets(of: monitor, endpoint: $0) }
  }

  /// Returns the targets of one endpoint of a monitor, as the Prometheus Operator's API reference defines them.
  func targets(of monitor: RenderedObject, endpoint: JSONValue) -> [ScrapeTarget] {
    let scope = monitor.spec["namespaceSelector"]
    let names = scope?.elements("matchNames").compactMap(\.stringValue) ?? []
    let namespaces = names.isEmpty ? [monitor.name.namespace] : names
    guard scope?["any"] == true || namespaces.contains(namespace), let selector = monitor.selector
    else { return [] }
    let jobLabel = monitor.spec["jobLabel"]?.stringValue ?? ""
    var targets: [ScrapeTarget] = []
    func add(_ workload: SelectableWorkload, port: JSONValue?, labels: [String: String]) {
      var labels = labels
      labels["endpoint"] = endpoint["port"]?.stringValue
      for rule in endpoint.elements("relabelings") {
        guard let label = rule["targetLabel"]?.stringValue else { continue }
        // A value that is computed from other labels counts as unknown.
        labels[label] = rule["sourceLabels"] == nil ? rule["replacement"]?.stringValue : nil
      }
      targets += workload.metricsPorts.filter { port == nil || $0.matches(port) }.map {
        ScrapeTarget(component: workload.component, port: $0, labels: labels)
      }
    }
    if monitor.resource == Monitors.podMonitor {
      for workload in workloads where selector.matches(workload.labels) {
        add(
          workload, port: endpoint.podPort,
          labels: ["job": workload.labels[jobLabel] ?? monitor.name.description])
      }
      return targets
    }
    for service in services where selector.matches(service.metadata.labels) {
      var port = endpoint["targetPort"]
      if let name = endpoint["port"] {
        guard let entry = service.spec.elements("ports").first(where: { $0["name"] == name })
        else { continue }
        port = entry["targetPort"]
      }
      let name = service.name.name
      let job = service.metadata.labels[jobLabel] ?? name
      for workload in workloads where service.selector?.matches(workload.labels) == true {
        add(workload, port: port, labels: ["job": job, "service": name])
      }
    }
    return targets
  }
}

extension ContainerPort {
  /// Whether the port has a name that upstream used for plain HTTP before version 0.16, or that Bitnami's chart uses.
  var servesHTTPMetrics: Bool { ["monitoring", "frrmetrics", "metrics"].contains(name) }
  var servesHTTPSMetrics: Bool { name?.hasSuffix("metricshttps") == true }

  /// Returns whether the value is the port's name or number.
  func matches(_ reference: JSONValue?) -> Bool {
    reference?.integerValue == Int64(containerPort) || name != nil && reference?.stringValue == name
  }
}

extension RenderedObject {
  package var metadata: ObjectMeta {
    (try? value["metadata"]?.decode(ObjectMeta.self)) ?? ObjectMeta(name: name.name)
  }

  package var spec: JSONValue { value["spec"] ?? .null }

  /// The value of `spec.selector`, or nil if the object selects nothing.
  package var selector: LabelSelector? {
    guard resource == Service.resource else { return spec["selector"]?.labelSelector }
    return (try? spec["selector"]?.decode([String: String].self)).map {
      LabelSelector(matchLabels: $0)
    }
  }

  /// The endpoints of a ServiceMonitor or a PodMonitor.
  var scrapeEndpoints: [JSONValue] {
    spec.elements("endpoints") + spec.elements("podMetricsEndpoints")
  }
}

extension JSONValue {
  package var labelSelector: LabelSelector? { try? decode(LabelSelector.self) }

  /// The name or the number of the port in a PodMonitor's endpoint.
  var podPort: JSONValue? { self["port"] ?? self["portNumber"] ?? self["targetPort"] }

  /// Returns the elements of an optional list.
  package func elements(_ key: String) -> [JSONValue] { self[key]?.arrayValue ?? [] }
}
