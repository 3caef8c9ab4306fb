import KubernetesAPI
import OperatorRendering

/// A Helm value that exists in this chart but not in upstream's chart. `values.yaml`, `values.schema.json` and the
/// chart's README are generated from these settings.
struct ChartSetting {
  var name: String
  var description: String
  /// The default value, or `nil` if the setting is a group of values.
  var defaultValue: JSONValue?
  /// The JSON Schema that the value must satisfy.
  var schema: JSONValue = [:]
  /// Whether the templates require the value.
  var isRequired = false
  var members: [ChartSetting] = []

  static func all(repository: String) -> [ChartSetting] {
    let architectures = JSONValue.strings(Architecture.allCases.map(\.rawValue))
    return [
      ChartSetting(
        name: "image",
        description: "Container image for the operator, the controller and the speakers.",
        isRequired: true,
        members: [
          ChartSetting(
            name: "repository", description: "Image repository, without a tag or digest.",
            defaultValue: .string(repository), schema: ["type": "string", "minLength": 1],
            isRequired: true),
          ChartSetting(
            name: "tag",
            description: """
              Image tag, or a digest that starts with `sha256:`. If empty, the tag is `v` \
              followed by the chart's appVersion.
              """,
            defaultValue: "", schema: HelmChart.stringSchema),
          ChartSetting(
            name: "architectures",
            description:
              "CPU architectures for which the image was built. Pods run only on matching nodes.",
            defaultValue: architectures,
            schema: ["type": ["array", "null"], "items": ["enum": architectures]]),
        ]),
      ChartSetting(
        name: "imagePullSecrets",
        description:
          "Secrets for pulling the image from a private registry, as a list of `name` entries.",
        defaultValue: [],
        schema: [
          "type": ["array", "null"],
          "items": [
            "type": "object", "properties": ["name": ["type": "string"]], "required": ["name"],
            "additionalProperties": false,
          ],
        ]),
      ChartSetting(
        name: "replicas",
        description: """
          Number of replicas of the operator and of the webhook server. The operator uses \
          leader election, so only one replica is active.
          """,
        defaultValue: 1, schema: ["type": ["integer", "null"], "minimum": 0]),
      ChartSetting(
        name: "spec",
        description:
          "Spec of the MetalLB resource. Run `kubectl explain metallb.spec` for its fields.",
        defaultValue: [:]),
      ChartSetting(
        name: "configuration",
        description: """
          Pools, advertisements and peers to create with the release. Each entry can have \
          `spec`, `labels` and `annotations`.
          """,
        members: HelmChart.configurationKinds.map { kind in
          ChartSetting(
            name: kind.plural, description: "\(kind.kind) resources, keyed by name.",
            defaultValue: [:], schema: ["type": ["object", "null"]])
        }),
      ChartSetting(
        name: "environment",
        description: "Additional environment variables for the operator, such as `METRICS_PORT`.",
        defaultValue: [:],
        schema: [
          "type": ["object", "null"], "propertyNames": ["pattern": "^[A-Za-z_][A-Za-z0-9_]*$"],
          "additionalProperties": ["type": ["string", "number", "boolean", "null"]],
        ]),
      ChartSetting(
        name: "networkpolicies",
        description:
          "NetworkPolicies for the MetalLB Pods. By default, they do not affect other Pods in the namespace.",
        isRequired: true,
        members: [
          ChartSetting(
            name: "enabled", description: "Create NetworkPolicies for the MetalLB Pods.",
            defaultValue: true,
            schema: HelmChart.booleanSchema)
        ]),
      ChartSetting(
        name: "checkNodes",
        description:
          "Replace a release of upstream's chart only after every ready node has run the new images.",
        defaultValue: true, schema: HelmChart.booleanSchema),
      podSettings(named: "operator", for: "the operator"),
      podSettings(named: "webhookServer", for: "the webhook server"),
      podSettings(named: "crdJob", for: "the Job that updates the CRDs"),
    ]
  }

  /// Returns the group of values that configures a workload's placement and resources.
  private static func podSettings(named name: String, for workload: String) -> ChartSetting {
    func member(_ name: String, _ description: String, schema: JSONValue) -> ChartSetting {
      ChartSetting(
        name: name, description: description, defaultValue: JSONValue.null, schema: schema)
    }
    func schemaReference(to path: String) -> JSONValue {
      let steps = path.replacing(".", with: "/properties/")
      return ["$ref": .string("#/properties/spec/properties/\(steps)")]
    }
    return ChartSetting(
      name: name, description: "Placement and resources of \(workload).",
      members: [
        member(
          "nodeSelector", "Node selector. If null, the controller's node selector is used.",
          schema: schemaReference(to: "controllerNodeSelector")),
        member(
          "tolerations", "Tolerations. If null, the controller's tolerations are used.",
          schema: schemaReference(to: "controllerTolerations")),
        member(
          "affinity", "Affinity rules. If null, the controller's node affinity is used.",
          schema: schemaReference(to: "controllerConfig.affinity")),
        member(
          "priorityClassName",
          "Name of a PriorityClass. If null, the class that you set for the controller is used.",
          schema: schemaReference(to: "controllerConfig.priorityClassName")),
        member(
          "resources",
          "Resource requests and limits. If null, those that you set for the controller are used.",
          schema: schemaReference(to: "controllerConfig.resources")),
      ])
  }

  /// The dotted paths of this setting and all its members.
  var paths: [String] { [name] + members.flatMap(\.paths).map { "\(name).\($0)" } }

  /// Returns the `values.yaml` lines for this setting and its members.
  func valuesLines(indent: String = "") -> [String] {
    // chart-testing requires a space after each comma.
    let items = defaultValue?.arrayValue?.map(\.jsonText).joined(separator: ", ")
    let value = items.map { " [\($0)]" } ?? defaultValue.map { " \($0.jsonText)" } ?? ""
    return ["\(indent)# \(description)", "\(indent)\(name):\(value)"]
      + members.flatMap { $0.valuesLines(indent: "\(indent)  ") }
  }

  /// Returns the README table rows (path, default and description) for this setting and its members.
  func readmeRows(prefix: String = "") -> [String] {
    let value = defaultValue.map { "`\($0.jsonText)`" } ?? ""
    return ["| `\(prefix)\(name)` | \(value) | \(description) |"]
      + members.flatMap { $0.readmeRows(prefix: "\(prefix)\(name).") }
  }

  /// The JSON Schema for this setting, including its members.
  var schemaIncludingMembers: JSONValue {
    var result = schema
    result["description"] = .string(description)
    guard !members.isEmpty else { return result }
    result["type"] = "object"
    for member in members {
      result[path: ["properties", member.name]] = member.schemaIncludingMembers
    }
    result["required"] = .strings(members.filter(\.isRequired).map(\.name))
    result["additionalProperties"] = false
    return result
  }
}
