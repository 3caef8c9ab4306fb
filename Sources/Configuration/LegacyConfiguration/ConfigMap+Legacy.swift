package import KubernetesAPI

extension ConfigMap {
  /// The text of the legacy document, or nil if the data key is missing.
  package var legacyText: String? { data?[LegacyDocument.dataKey] }

  /// Whether the operator rendered this ConfigMap from AddressPools.
  package var isRendered: Bool { metadata.labels[LegacyDocument.renderedByLabel] != nil }

  /// Whether the ConfigMap contains a legacy document in any version of the format.
  package var containsLegacyDocument: Bool { legacyText.map(LegacyDocument.isDocument) ?? false }

  /// Whether the ConfigMap belongs to another application, which is likely in a shared namespace.
  ///
  /// This checks for MetalLB's keys anywhere in the text, so that a document with a syntax error or under the wrong
  /// data key is still reported as invalid. An empty document is a valid MetalLB configuration.
  package var isForeign: Bool {
    if isRendered || hasMetalLBLabel { return false }
    if let legacyText, legacyText.allSatisfy({ $0.isWhitespace || "{}-".contains($0) }) {
      return false
    }
    let keys = [
      "address-pools", "addresses:", "peer-address", "peers:", "bgp-communities", "bfd-profiles",
      // The same keys in JSON.
      "\"addresses\":", "\"peers\":",
    ]
    return !(data ?? [:]).values.contains { text in keys.contains { text.contains($0) } }
  }

  private var hasMetalLBLabel: Bool {
    ["app", "app.kubernetes.io/name"].contains { metadata.labels[$0] == "metallb" }
  }

  /// Whether this ConfigMap comes from a legacy Helm chart and contains a configuration document.
  ///
  /// Those charts named the ConfigMap `RELEASE-metallb` or `metallb-config`, and passed the name to the controller and
  /// the speakers in a flag. Copies with other names are ignored unless they have the chart's label.
  package var isFromLegacyChart: Bool { hasLegacyChartMetadata && containsLegacyDocument }

  /// Whether the name or the labels are those of a legacy Helm chart's ConfigMap.
  package var hasLegacyChartMetadata: Bool {
    let name = metadata.name
    let isNamed = name == "metallb" || name.hasSuffix("-metallb") || name == "metallb-config"
    return (isNamed || hasMetalLBLabel) && !isRendered
  }
}

extension Sequence<ConfigMap> {
  /// Returns the ConfigMap with the given name, unless it belongs to another application. Falls back to the oldest
  /// ConfigMap from a legacy Helm chart.
  package func legacyConfiguration(named name: String) -> ConfigMap? {
    if let named = first(where: { $0.metadata.name == name && !$0.isForeign }) { return named }
    return filter(\.isFromLegacyChart).min {
      ($0.metadata.creationTimestamp?.microseconds ?? .max, $0.metadata.name)
        < ($1.metadata.creationTimestamp?.microseconds ?? .max, $1.metadata.name)
    }
  }
}
