import KubernetesAPI
import KubernetesYAML

/// A Helm release, as declared in a deployment tool such as Flux or Argo CD.
struct HelmRelease {
  private(set) var name: String
  private(set) var values: JSONValue = .object([:])
  private(set) var namespace: String?
  private(set) var problems: [ChartProblem] = []
  /// The ConfigMaps and Secrets that supplied values, each formatted as `<kind> <name>`.
  private(set) var valueSources: Set<String> = []
  /// The chart's name or location.
  private var chart = ""
  private var kind: Kind
  private let documents: [JSONValue]

  private enum Kind: String {
    case helmRelease = "HelmRelease"
    case helmChart = "HelmChart"
    case helmChartConfig = "HelmChartConfig"
    case application = "Application"
    case kustomization = "Kustomization"
    case configMap = "ConfigMap"
    case secret = "Secret"

    /// The API groups that the kind can belong to, or `v1` for the core group.
    var groups: [String] {
      switch self {
      case .helmRelease: ["helm.toolkit.fluxcd.io", "helm.fluxcd.io"]
      case .helmChart, .helmChartConfig: ["helm.cattle.io"]
      case .application: ["argoproj.io"]
      case .kustomization: ["kustomize.config.k8s.io"]
      case .configMap, .secret: ["v1"]
      }
    }

    init?(_ document: JSONValue) {
      let group = String((document["apiVersion"]?.stringValue ?? "").prefix { $0 != "/" })
      guard let kind = document["kind"]?.stringValue.flatMap({ Kind(rawValue: $0) }),
        kind.groups.contains(group)
      else { return nil }
      self = kind
    }
  }

  var isMetalLBRelease: Bool { "\(name) \(chart)".lowercased().contains("metallb") }

  /// Returns whether the object describes a release. ConfigMaps and Secrets only hold values, so they do not count.
  static func isRelease(_ document: JSONValue) -> Bool {
    guard let kind = Kind(document) else { return false }
    return kind != .configMap && kind != .secret
  }

  /// Reads a release, or returns nil if the object does not describe one. A ConfigMap or Secret is used only if no
  /// other object in the file describes a release.
  ///
  /// - Parameter documents: All documents in the file, which may include referenced objects.
  /// - Throws: `ChartProblem` if the release refers to values outside the file.
  init?(_ document: JSONValue, in documents: [JSONValue]) throws {
    guard let kind = Kind(document) else { return nil }
    self.init(kind, document[path: ["metadata", "name"]]?.stringValue ?? "", documents)
    let spec = document["spec"] ?? .null
    switch kind {
    case .helmRelease:
      try readFlux(spec, namespace: document[path: ["metadata", "namespace"]]?.stringValue)
    case .helmChart, .helmChartConfig: try readK3s(spec)
    case .application: try readArgo(spec)
    case .kustomization: try readKustomize(document)
    case .configMap, .secret:
      guard !documents.contains(where: { Self.isRelease($0) }) else { return nil }
      guard let text = self.text(of: document, forKey: "values.yaml") else { return nil }
      try merge(yaml: text, at: "data[values.yaml]")
      valueSources.insert("\(kind.rawValue) \(name)")
    }
  }

  /// Reads the configuration file of a tool that does not use a `kind` field. Returns nil for a plain values file.
  init?(withoutKind document: JSONValue) throws {
    if document["helmCharts"]?.arrayValue != nil {
      self.init(.kustomization, "", [])
      try readKustomize(document)
    } else if let helm = document["helm"], helm["values"] != nil || helm["valuesFiles"] != nil {
      self.init(.helmRelease, "", [])
      try rejectExternalValues(
        in: helm, keys: ["valuesFiles", "valuesFrom", "templateValues"], at: "helm")
      merge(helm["values"] ?? .null)
      namespace = (document["namespace"] ?? document["defaultNamespace"])?.stringValue
    } else if document["releases"]?.arrayValue != nil {
      throw ChartProblem(
        .invalid, path: "releases",
        "Helmfile files are not supported; pass a file that contains only the MetalLB values")
    } else {
      return nil
    }
  }

  private init(_ kind: Kind, _ name: String, _ documents: [JSONValue]) {
    (self.kind, self.name, self.documents) = (kind, name, documents)
  }

  /// Returns whether both objects belong to the same release. K3s stores user overrides in a separate object.
  func isSameRelease(as other: HelmRelease) -> Bool {
    name == other.name && [kind, other.kind].contains(.helmChartConfig)
  }

  /// Merges in the values of another object that belongs to the same release.
  mutating func add(_ other: HelmRelease) {
    let isOverride = other.kind == .helmChartConfig
    values = isOverride ? values.merging(other.values) : other.values.merging(values)
    namespace = namespace ?? other.namespace
    problems += other.problems
    valueSources.formUnion(other.valueSources)
    if kind == .helmChartConfig { (kind, chart) = (other.kind, other.chart) }
  }

  // MARK: Tools

  /// Reads a Flux HelmRelease. The objects in `spec.valuesFrom` are merged in order, and `spec.values` overrides them.
  private mutating func readFlux(_ spec: JSONValue, namespace: String?) throws {
    chart =
      [spec[path: ["chart", "spec", "chart"]], spec[path: ["chartRef", "name"]]]
      .compactMap { $0?.stringValue }.joined(separator: " ")
    self.namespace = spec["targetNamespace"]?.stringValue ?? namespace
    try rejectExternalValues(
      in: spec[path: ["chart", "spec"]], keys: ["valuesFiles"], at: "spec.chart.spec")
    for (index, reference) in (spec["valuesFrom"]?.arrayValue ?? []).enumerated() {
      let location = "spec.valuesFrom[\(index)]"
      guard let text = try text(referencedBy: reference, at: location) else { continue }
      if let target = reference["targetPath"]?.stringValue, !target.isEmpty {
        try set(target, to: .scalar(text), location: location)
      } else {
        try merge(yaml: text, at: location)
      }
    }
    merge(spec["values"] ?? .null)
    if spec["postRenderers"]?.arrayValue?.isEmpty == false {
      problems.append(
        ChartProblem(
          .withoutEffect, path: "spec.postRenderers",
          "post-renderers apply only to manifests that Helm renders"))
    }
  }

  private mutating func readK3s(_ spec: JSONValue) throws {
    chart = spec["chart"]?.stringValue ?? ""
    namespace = spec["targetNamespace"]?.stringValue
    if let text = spec["valuesContent"]?.stringValue {
      try merge(yaml: text, at: "spec.valuesContent")
    }
    for (index, secret) in (spec["valuesSecrets"]?.arrayValue ?? []).enumerated() {
      for key in secret["keys"]?.arrayValue ?? [] {
        let reference: JSONValue = [
          "kind": "Secret", "name": secret["name"] ?? "", "valuesKey": key,
        ]
        let location = "spec.valuesSecrets[\(index)]"
        guard let text = try text(referencedBy: reference, at: location) else { continue }
        try merge(yaml: text, at: location)
      }
    }
    for (path, value) in spec["set"]?.objectValue ?? [:] {
      try set(path, to: value.stringValue.map { .scalar($0) } ?? value, location: "spec.set")
    }
  }

  private mutating func readArgo(_ spec: JSONValue) throws {
    namespace = spec[path: ["destination", "namespace"]]?.stringValue
    let all = spec["sources"]?.arrayValue ?? [spec["source"] ?? .null]
    let charts = all.filter { $0["helm"] != nil || $0["chart"] != nil }
    guard let source = Self.metalLBChart(among: charts, nameKeys: ["chart", "path"]) else {
      guard !charts.isEmpty else {
        throw ChartProblem(
          .invalid, path: "spec.source", "Application \(name) does not install a Helm chart")
      }
      throw ChartProblem(
        .invalid, path: "spec.sources",
        "found multiple charts; pass a file that contains only the MetalLB values")
    }
    chart = (source["chart"] ?? source["path"])?.stringValue ?? ""
    let helm = source["helm"] ?? .null
    let location = spec["sources"] == nil ? "spec.source.helm" : "spec.sources[].helm"
    try rejectExternalValues(in: helm, keys: ["valueFiles", "fileParameters"], at: location)
    // Argo CD reads the `values` string only if `valuesObject` is not set.
    if let object = helm["valuesObject"], !object.isNull {
      merge(object)
    } else if let text = helm["values"]?.stringValue {
      try merge(yaml: text, at: "\(location).values")
    }
    for parameter in helm["parameters"]?.arrayValue ?? [] {
      let text = parameter["value"]?.stringValue ?? ""
      try set(
        parameter["name"]?.stringValue ?? "",
        to: parameter["forceString"] == true ? .string(text) : .scalar(text),
        location: "\(location).parameters")
    }
  }

  private mutating func readKustomize(_ document: JSONValue) throws {
    let charts = document["helmCharts"]?.arrayValue ?? []
    guard let chart = Self.metalLBChart(among: charts, nameKeys: ["name"]) else {
      throw ChartProblem(
        .invalid, path: "helmCharts",
        charts.isEmpty
          ? "the Kustomization has no Helm chart; pass a plain values file"
          : "found multiple charts; pass a file that contains only the MetalLB values")
    }
    self.chart = chart["name"]?.stringValue ?? ""
    namespace = (chart["namespace"] ?? document["namespace"])?.stringValue
    try rejectExternalValues(
      in: chart, keys: ["valuesFile", "additionalValuesFiles"], at: "helmCharts[]")
    merge(chart["valuesInline"] ?? .null)
  }

  /// Picks the MetalLB chart. If there are several charts, exactly one must have `metallb` in its name. Otherwise,
  /// the result is nil.
  private static func metalLBChart(among charts: [JSONValue], nameKeys: [String]) -> JSONValue? {
    guard charts.count > 1 else { return charts.first }
    let matching = charts.filter { chart in
      nameKeys.contains { chart[$0]?.stringValue?.lowercased().contains("metallb") == true }
    }
    return matching.count == 1 ? matching.first : .none
  }

  // MARK: Values

  private mutating func merge(_ other: JSONValue) { values = values.merging(other) }

  /// Rejects references to values in other files, because those values are not available.
  private func rejectExternalValues(in parent: JSONValue?, keys: [String], at location: String)
    throws(ChartProblem)
  {
    for key in keys {
      guard let value = parent?[key], !value.isEmptyValue else { continue }
      let files = value.stringValue ?? value.jsonText
      throw ChartProblem(
        .invalid, path: "\(location).\(key)",
        "external values (\(files)) are not supported; merge all values into one file")
    }
  }

  private mutating func set(
    _ path: String, to value: JSONValue, location: String
  ) throws(ChartProblem) {
    guard !path.isEmpty, !path.contains("[") else {
      throw ChartProblem(
        .invalid, path: "\(location): \(path)",
        "the path must not be empty or contain a list index; specify the whole list in the values instead"
      )
    }
    values[path: path.helmKeys] = value
  }

  private mutating func merge(yaml text: String, at location: String) throws {
    let value: JSONValue
    do {
      value = try JSONValue(yaml: text)
    } catch {
      throw ChartProblem(.invalid, path: location, "\(error)")
    }
    guard value.isNull || value.objectValue != nil else {
      throw ChartProblem(.invalid, path: location, "expected a YAML mapping")
    }
    merge(value)
  }

  /// Returns the text of a referenced ConfigMap or Secret in the same file, or nil if the reference is optional and the
  /// object is missing.
  private mutating func text(
    referencedBy reference: JSONValue, at location: String
  ) throws(ChartProblem) -> String? {
    let key = reference["valuesKey"]?.stringValue ?? "values.yaml"
    let name = reference["name"]?.stringValue ?? ""
    let kind = reference["kind"]?.stringValue ?? "ConfigMap"
    let source = documents.first {
      $0["kind"]?.stringValue == kind && $0[path: ["metadata", "name"]]?.stringValue == name
    }
    if let text = source.flatMap({ text(of: $0, forKey: key) }) {
      valueSources.insert("\(kind) \(name)")
      return text
    }
    let reason = "key \(key) of the referenced \(kind) \(name) was not found in the file"
    guard reference["optional"] == true else {
      throw ChartProblem(
        .invalid, path: location, "\(reason); add the \(kind) as another YAML document")
    }
    problems.append(ChartProblem(.withoutEffect, path: location, reason))
    return nil
  }

  private func text(of document: JSONValue, forKey key: String) -> String? {
    if let plain = document["stringData"]?[key] { return plain.stringValue }
    guard let text = document["data"]?[key]?.stringValue else { return nil }
    guard document["kind"] == "Secret" else { return text }
    return decodeBase64(text).map { String(decoding: $0, as: UTF8.self) }
  }
}
