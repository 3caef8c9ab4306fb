import KubernetesAPI

/// A Pod, or an object that runs Pods from a template.
struct Workload {
  /// The fields of a Pod's spec that decide on which nodes it can run and become ready.
  private static let placementFields = [
    "nodeName", "nodeSelector", "affinity", "tolerations", "topologySpreadConstraints",
    "schedulerName", "schedulingGates", "readinessGates", "runtimeClassName", "priorityClassName",
    "hostNetwork", "os", "resources", "resourceClaims",
  ]

  private let object: JSONValue
  private let pod: JSONValue?

  init(_ object: JSONValue) {
    self.object = object
    pod = object["kind"] == "Pod" ? object : object["spec"]?["template"]
  }

  var replicas: Int64 { object["spec"]?["replicas"]?.integerValue ?? 1 }

  /// Whether an old Pod keeps running if no new one can start.
  var keepsPodsDuringUpdate: Bool {
    let strategy = object["spec"]?["strategy"]
    let limit: JSONValue = strategy?["rollingUpdate"]?["maxUnavailable"] ?? "25%"
    let safeLimits: [JSONValue] = [0, "0%", "25%"]
    return object["kind"] == "Deployment" && strategy?["type"] != "Recreate"
      && safeLimits.contains(limit)
  }

  /// The settings that the scheduler considers. They are only compared, never evaluated.
  var placement: [[JSONValue]] {
    let spec: JSONValue = pod?["spec"] ?? [:]
    func elements(_ key: String, of value: JSONValue) -> [JSONValue] {
      value[key]?.arrayValue ?? []
    }
    let containers = elements("initContainers", of: spec) + elements("containers", of: spec)
    var settings: [[JSONValue?]] = Self.placementFields.map { [spec[$0]] }
    settings.append(containers.map { $0["resources"] })
    settings.append(containers.flatMap { elements("ports", of: $0) }.map { $0["hostPort"] })
    settings.append(elements("volumes", of: spec).map { $0["persistentVolumeClaim"] })
    let unset: [JSONValue] = [.null, [:], [], "", false, "default-scheduler"]
    return settings.map { values in values.compactMap(\.self).filter { !unset.contains($0) } }
  }

  /// Returns whether the workload runs Pods that a Service selects.
  func serves(_ service: Service) -> Bool {
    let labels = pod?["metadata"]?["labels"]
    let selector = service.spec?.selector ?? [:]
    return replicas != 0 && !selector.isEmpty
      && selector.allSatisfy { labels?[$0.key]?.stringValue == $0.value }
  }
}
