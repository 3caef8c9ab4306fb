package import KubernetesAPI
import KubernetesYAML

/// The Helm values in a file, either as plain values or embedded in the resource of a deployment tool.
///
/// | Tool | Object | Location of the values |
/// |---|---|---|
/// | Flux | `HelmRelease` | `spec.valuesFrom`, overridden by `spec.values` |
/// | K3s, RKE2 | `HelmChart`, `HelmChartConfig` | `spec.valuesContent`, `spec.set`, `spec.valuesSecrets` |
/// | Argo CD | `Application` | a source's `helm.valuesObject` or `helm.values`, plus `helm.parameters` |
/// | kustomize | `Kustomization` | `helmCharts[].valuesInline` |
/// | Fleet | none (detected by the `helm` key) | `helm.values` |
/// | none | `ConfigMap`, `Secret` | the `values.yaml` key |
///
/// An object of any other kind is rejected, because its values would have no effect.
struct ValuesFile {
  private(set) var values: JSONValue = .null
  /// The MetalLB configuration resources in the same file, such as pools.
  private(set) var objects: [JSONValue] = []
  /// The namespace of the release, or nil if the file does not specify one.
  private(set) var namespace: String?
  private(set) var problems: [ChartProblem] = []

  /// - Throws: `YAMLError`, or `ChartProblem` if the file has no values or refers to external values.
  init(yaml text: String) throws {
    let documents = try JSONValue.objects(manifest: text)
    guard documents.contains(where: \.isKubernetesObject) else {
      try readPlainValues(documents)
      return
    }
    if let plain = documents.first(where: { !$0.isKubernetesObject }) {
      throw ChartProblem(
        .invalid, path: "",
        """
        the file mixes Kubernetes objects with plain values \
        (\(plain.objectValue?.keys.first ?? "not a mapping")); move the values to a separate \
        file
        """
      )
    }
    var releases: [HelmRelease] = []
    for document in documents {
      guard let release = try HelmRelease(document, in: documents) else { continue }
      if let index = releases.firstIndex(where: { $0.isSameRelease(as: release) }) {
        releases[index].add(release)
      } else {
        releases.append(release)
      }
    }
    let chosen = try Self.selectRelease(from: releases, documents: documents)
    (values, namespace) = (chosen.values, chosen.namespace)
    problems = chosen.problems
    for document in documents where !HelmRelease.isRelease(document) {
      addCompanionObject(document, for: chosen)
    }
  }

  private mutating func readPlainValues(_ documents: [JSONValue]) throws {
    guard documents.count <= 1 else {
      throw ChartProblem(
        .invalid, path: "",
        "expected one YAML document, found \(documents.count); Helm reads only the first")
    }
    let document = documents.first ?? .null
    guard document.isNull || document.objectValue != nil else {
      throw ChartProblem(.invalid, path: "", "expected a YAML mapping, found a list or a scalar")
    }
    guard let release = try HelmRelease(withoutKind: document) else {
      values = document
      return
    }
    (values, namespace, problems) = (release.values, release.namespace, release.problems)
  }

  /// Selects the MetalLB release from a file that may also contain releases of other charts.
  private static func selectRelease(
    from releases: [HelmRelease], documents: [JSONValue]
  ) throws(ChartProblem) -> HelmRelease {
    let matching = releases.filter(\.isMetalLBRelease)
    let candidates = matching.isEmpty ? releases : matching
    if let first = candidates.first, candidates.count == 1 { return first }
    guard candidates.isEmpty else {
      throw ChartProblem(
        .invalid, path: "",
        """
        the file contains multiple releases \
        (\(candidates.map(\.name).joined(separator: ", "))); pass a file that contains only \
        one
        """
      )
    }
    let kinds = documents.compactMap { $0["kind"]?.stringValue }
    guard !kinds.contains("MetalLB") else {
      throw ChartProblem(
        .invalid, path: "",
        "a MetalLB resource contains no Helm values; pass it with --file instead")
    }
    throw ChartProblem(
      .invalid, path: "",
      """
      no Helm values found in \(Set(kinds).sorted().joined(separator: ", ")); pass a plain \
      values file, a HelmRelease, HelmChart, Application or Kustomization, or a ConfigMap \
      with the key values.yaml
      """
    )
  }

  /// Handles another object in the same file as the release. MetalLB configuration resources are kept. Other objects
  /// are reported as having no effect.
  private mutating func addCompanionObject(_ document: JSONValue, for release: HelmRelease) {
    let kind = document["kind"]?.stringValue ?? ""
    let group = (document["apiVersion"]?.stringValue ?? "").prefix { $0 != "/" }
    let name = "\(kind) \(document[path: ["metadata", "name"]]?.stringValue ?? "")"
    // Skip Flux chart sources, and the ConfigMaps and Secrets that the values were read from.
    guard group != "source.toolkit.fluxcd.io", !release.valueSources.contains(name) else { return }
    if group == "metallb.io", kind != "MetalLB" {
      objects.append(document)
    } else {
      problems.append(
        ChartProblem(
          .withoutEffect, path: name, "the object is not a Helm release; apply it separately"))
    }
  }
}

extension ChartValues {
  /// Returns whether the object describes a Helm release for a deployment tool, as a Flux `HelmRelease` does.
  package static func describesRelease(_ object: JSONValue) -> Bool {
    HelmRelease.isRelease(object)
  }
}

extension JSONValue {
  /// Whether the value is a Kubernetes object. Chart values have no `kind` and `apiVersion` keys.
  fileprivate var isKubernetesObject: Bool {
    self["kind"]?.stringValue != nil && self["apiVersion"]?.stringValue != nil
  }
}
