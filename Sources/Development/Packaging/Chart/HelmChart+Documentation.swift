import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering

/// The chart's documentation: `values.yaml` and `README.md`.
extension HelmChart {
  static func valuesYAML(settings: [ChartSetting]) -> String {
    let groups = settings.map { $0.valuesLines().joined(separator: "\n") }
    return groups.joined(separator: "\n\n") + """


      # This chart also accepts the values of the upstream MetalLB chart (controller, speaker, prometheus, tls, frrk8s and others).
      # README.md lists which of them are supported. If you set a value that has no effect, the installation notes list it.

      """
  }

  static func readme(settings: [ChartSetting]) throws -> String {
    let own = Set(settings.flatMap(\.paths))
    let upstreamValues = UpstreamChart.values.filter { !own.contains($0.path) }
    return """
      # MetalLB Helm chart

      This chart installs the MetalLB operator and creates a `MetalLB` resource, from which the operator deploys the controller and the speakers.

      ## Values

      Helm validates values against `values.schema.json` and rejects misspelled names. Unknown top-level keys, which may hold YAML anchors, cause only a warning.

      | Value | Default | Description |
      |---|---|---|
      \(settings.flatMap { $0.readmeRows() }.joined(separator: "\n"))

      ## Fields of `spec`

      To list all nested fields, run `kubectl explain metallb.spec --recursive`.

      | Field | Description |
      |---|---|
      \(try specFieldRows().joined(separator: "\n"))

      ## Values from the upstream chart

      The following values from the upstream MetalLB chart are supported. Settings in `spec` and `environment` take precedence over them.

      | Value | Maps to |
      |---|---|
      \(supportedValueRows(for: upstreamValues).joined(separator: "\n"))

      The following values are accepted but have no effect.

      | Value | Reason |
      |---|---|
      \(ignoredValueRows(for: upstreamValues.filter { !$0.isRestriction }).joined(separator: "\n"))

      The following values restrict access in a way that this chart cannot. The release fails unless they keep upstream's defaults.

      | Value | Reason |
      |---|---|
      \(ignoredValueRows(for: upstreamValues.filter(\.isRestriction)).joined(separator: "\n"))

      """
  }

  private static func specFieldRows() throws -> [String] {
    let schema = try openAPISchema(of: MetalLB.resource)
    let fields = SchemaField.all(in: "spec", ofSchema: schema).filter { !$0.isInKubernetesType }
    return fields.compactMap { field in
      field.description.map { "| `\(field.path)` | \($0) |" }
    }
  }

  private static func supportedValueRows(for values: [UpstreamChart.Value]) -> [String] {
    values.filter { $0.ignored == nil }.map(\.path).sorted().map { path in
      let effect =
        specFieldsByValuePath[path].map { "`spec.\($0)`" } ?? ChartConventions.variablesByValuePath[
          path
        ].map {
          "`environment.\($0)`"
        }
        ?? effectDescription(of: path)
      return "| `\(path)` | \(effect) |"
    }
  }

  private static func effectDescription(of path: String) -> String {
    switch path.split(separator: ".").last {
    case "logLevel": "`spec.logLevel` (if the two levels differ, the more verbose level)"
    case "repository", "tag": "the image of the corresponding container"
    case "external",
      "enabled" where path.contains("frr"):
      "`spec.bgpBackend`"
    case "enabled" where path.contains("Rule"): "`environment.DISABLED_ALERTS`"
    case "enabled": "`spec.extensions.speakers`"
    case "additionalLabels":
      path.contains("Rule") ? "`environment.PROMETHEUSRULE_LABELS`" : "`environment.MONITOR_LABELS`"
    case "validationFailurePolicy":
      "the failure policy of the validating webhooks for both new and changed resources (`Fail` or `Ignore`)"
    case "scrapeAnnotations": "the `prometheus.io` annotations of the controller and speaker Pods"
    case "rbacPrometheus", "serviceAccount", "namespace":
      "the RoleBinding `metallb-prometheus`, if monitors are enabled"
    case "defaultDeny":
      "the NetworkPolicy `metallb-default-deny`, which applies to all Pods in the namespace"
    case "configInline": "the ConfigMap `config`"
    default: "no setting; the default always applies"
    }
  }

  /// Returns the table rows for ignored values, grouped by the reason for ignoring them. Large groups of values are
  /// summarized instead of listed individually.
  private static func ignoredValueRows(for values: [UpstreamChart.Value]) -> [String] {
    var paths: [String: Set<String>] = [:]
    for value in values {
      guard let reason = value.ignored?.reason else { continue }
      let words = value.path.split(separator: ".")
      let isOneOfMany =
        !value.isRestriction && words.count > 2 && value.path.contains(/Probe|Monitor|Rule/)
      let name = isOneOfMany ? "other `\(words[0]).\(words[1])` values" : "`\(value.path)`"
      paths[reason, default: []].insert(name)
    }
    return paths.map { "| \($1.sorted().joined(separator: ", ")) | \($0) |" }.sorted()
  }
}
