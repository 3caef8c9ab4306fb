package import KubernetesAPI
import MetalLBAPI

/// The speaker DaemonSet or the controller Deployment of a MetalLB installation.
///
/// The object is kept as JSON, because users can set Pod fields that this project has no Swift type for.
package struct ExistingWorkload: Sendable {
  /// ``ComponentName/speaker`` or ``ComponentName/controller``.
  let component: String
  let value: JSONValue
  let metadata: ObjectMeta
  package let template: PodTemplateSpec
  /// The container that runs the component.
  let container: Container
  /// The container's flags, keyed as `--name`, and its environment variables. A variable that provides a flag's
  /// default is stored under the flag's name. A downward API value is stored as its field path, such as
  /// `status.podIP`.
  let options: [String: String]

  /// The flag that corresponds to each environment variable. The variable provides the flag's default value.
  private static let flagsByVariable = [
    "METALLB_NAMESPACE": "--namespace", "METALLB_NODE_NAME": "--node-name",
    "METALLB_POD_NAME": "--pod-name", "METALLB_HOST": "--host",
    "METALLB_DEPLOYMENT": "--deployment", "METALLB_ML_SECRET_NAME": "--ml-secret-name",
    "METALLB_ML_BIND_ADDR": "--ml-bindaddr", "METALLB_ML_BIND_PORT": "--ml-bindport",
    "METALLB_ML_LABELS": "--ml-labels", "METALLB_ML_SECRET_KEY_PATH": "--ml-secret-key-path",
    "METALLB_FAILOVER_DETECTION": "--failover-detection", "FRRK8S_NAMESPACE": "--frrk8s-namespace",
    "METALLB_BGP_DEBOUNCE_TIMEOUT": "--bgp-debounce-timeout",
  ]

  /// The placeholder value for a variable that comes from a ConfigMap or a Secret.
  static let unresolvedValue = "(valueFrom)"

  /// Returns `nil` if the object has no container for the component, and therefore does not belong to MetalLB.
  package init?(_ component: String, _ value: JSONValue) {
    guard let metadata = try? value["metadata"]?.decode(ObjectMeta.self),
      let template = try? value[path: ["spec", "template"]]?.decode(PodTemplateSpec.self),
      let container = MetalLBComponent(rawValue: component).flatMap(template.spec.container(of:))
    else { return nil }
    self.component = component
    self.value = value
    self.metadata = metadata
    self.template = template
    self.container = container
    options = Self.options(of: container)
  }

  /// Whether this operator has applied the workload.
  package var isManaged: Bool { metadata.labels[Inventory.label] != nil }

  /// The name of the ConfigMap from which the speakers read the excluded interfaces.
  package var excludedInterfacesConfigMap: String? {
    volume(at: MountPath.excludedInterfaces)?.configMap?.name
  }

  /// The name of the Secret that holds the speakers' gossip key, and the entry within that Secret.
  package var gossipKeySource: (secret: String, key: String)? {
    if let source = options["--ml-secret-key-path"].flatMap({ volume(at: $0) })?.secret,
      let name = source.secretName
    {
      return (name, source.items?.first { $0.path == "secretkey" }?.key ?? "secretkey")
    }
    let variable = container.env?.first { $0.name == "METALLB_ML_SECRET_KEY" }
    guard let reference = variable?.valueFrom?.secretKeyRef, let name = reference.name
    else { return nil }
    return (name, reference.key)
  }

  var isSpeaker: Bool { component == ComponentName.speaker }

  /// The kind and the name, such as `DaemonSet speaker`.
  var description: String { "\(isSpeaker ? "DaemonSet" : "Deployment") \(metadata.name)" }

  var podFields: JSONObject { value[path: ["spec", "template", "spec"]]?.objectValue ?? [:] }

  var containerFields: JSONObject {
    let containers = podFields["containers"]?.arrayValue ?? []
    return containers.first { $0["name"]?.stringValue == container.name }?.objectValue ?? [:]
  }

  func volume(at path: String) -> Volume? {
    let mount = container.volumeMounts?.first {
      $0.mountPath.split(separator: "/") == path.split(separator: "/")
    }
    return template.spec.volumes?.first { $0.name == mount?.name }
  }

  /// Parses the command line like Go's `flag` package. A flag starts with one or two dashes and takes its value as
  /// `--name=value` or `--name value`.
  private static func options(of container: Container) -> [String: String] {
    var variables: [String: String] = [:]
    for variable in container.env ?? [] {
      variables[variable.name] =
        variable.valueFrom.map { $0.fieldRef?.fieldPath ?? unresolvedValue } ?? variable.value ?? ""
    }
    var flags: [String: String] = [:]
    var arguments = ((container.command ?? []) + (container.args ?? []))[...]
    while let argument = arguments.popFirst() {
      guard argument.hasPrefix("-") else { continue }
      let parts = argument.drop { $0 == "-" }.split(
        separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      var text = "true"
      if parts.count == 2 {
        text = String(parts[1])
      } else if arguments.first?.hasPrefix("-") == false {
        text = arguments.removeFirst()
      }
      // Expand a `$(NAME)` reference to an environment variable, as the kubelet does.
      if let name = variables.keys.first(where: { text == "$(\($0))" }) {
        text = variables.removeValue(forKey: name) ?? text
      }
      flags["--\(parts[0])"] = text
    }
    for (name, text) in variables {
      let key = flagsByVariable[name] ?? name
      flags[key] = flags[key] ?? text
    }
    return flags.filter { !$0.value.isEmpty }
  }
}
