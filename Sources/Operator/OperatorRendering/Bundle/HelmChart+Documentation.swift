import ChartValues
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI

/// What people read of the chart: `values.yaml` and `README.md`.
extension HelmChart {
  static func values(settings: [ChartSetting]) -> String {
    let groups = settings.map { $0.lines().joined(separator: "\n") }
    return groups.joined(separator: "\n\n") + """


      # Values of upstream's chart (controller, speaker, prometheus, tls, frrk8s …) are understood as far as they have a
      # meaning here. README.md lists them, and after the installation Helm names those of yours that have no effect.

      """
  }

  static func readme(settings: [ChartSetting]) throws -> String {
    let own = Set(settings.flatMap(\.paths))
    let upstreams = DocumentedValue.all.filter { !own.contains($0.path) }
    return """
      # The Helm chart of MetalLB

      It installs the operator, and by it controller and speakers. Helm refuses misspelt values (`values.schema.json`).

      | Value | Default | |
      |---|---|---|
      \(settings.flatMap { $0.rows() }.joined(separator: "\n"))

      ## Fields of `spec`

      `kubectl explain metallb.spec --recursive` lists those inside them, too.

      | Field | |
      |---|---|
      \(try describedFields().joined(separator: "\n"))

      ## Values of upstream's chart

      These have their meaning. What `spec` and `environment` say wins.

      | Value | Becomes |
      |---|---|
      \(effects(of: upstreams).joined(separator: "\n"))

      These are taken, and have no effect:

      | Value | Why |
      |---|---|
      \(ignored(of: upstreams).joined(separator: "\n"))

      """
  }

  private static func describedFields() throws -> [String] {
    let definition = CustomResourceDefinitions.yaml.first { $0.plural == MetalLB.resource.plural }
    let versions = try JSONValue(yaml: definition?.text ?? "")[path: ["spec", "versions"]]
    let schema = versions?[0]?[path: ["schema", "openAPIV3Schema"]] ?? [:]
    // The members of these fields are those of Kubernetes' own types.
    let fields = SchemaField.all(in: "spec", ofSchema: schema).filter {
      !$0.path.contains(/(affinity|resources|Tolerations\[0\])\./)
    }
    return fields.compactMap { field in
      field.description.map { "| `\(field.path)` | \($0) |" }
    }
  }

  private static func effects(of values: [DocumentedValue]) -> [String] {
    values.filter { $0.ignored == nil }.map(\.path).sorted().map { path in
      let effect =
        fields[path].map { "`spec.\($0)`" } ?? variables[path].map { "`environment.\($0)`" }
        ?? otherEffect(path)
      return "| `\(path)` | \(effect) |"
    }
  }

  private static func otherEffect(_ path: String) -> String {
    switch path.split(separator: ".").last {
    case "logLevel": "`spec.logLevel`; of two levels the more talkative one"
    case "repository", "tag": "the image of that container"
    case "external",
      "enabled" where path.contains("frr"):
      "`spec.bgpBackend`"
    case "configInline": "the ConfigMap `config`"
    default: "nothing: its default is always in force"
    }
  }

  /// One row for each reason, in which whole groups of values stand for theirs.
  private static func ignored(of values: [DocumentedValue]) -> [String] {
    var paths: [String: Set<String>] = [:]
    for value in values {
      guard let reason = value.ignored?.reason else { continue }
      let words = value.path.split(separator: ".")
      let isOneOfMany = words.count > 2 && value.path.contains(/Probe|Monitor|Rule/)
      let name = isOneOfMany ? "`\(words[0]).\(words[1])`: all others" : "`\(value.path)`"
      paths[reason, default: []].insert(name)
    }
    return paths.map { "| \($1.sorted().joined(separator: ", ")) | \($0) |" }.sorted()
  }
}
