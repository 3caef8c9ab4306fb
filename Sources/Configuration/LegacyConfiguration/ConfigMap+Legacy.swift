package import KubernetesAPI

extension ConfigMap {
  /// The text of the legacy document, or nil if the data key is missing.
  package var legacyText: String? { data?[LegacyDocument.dataKey] }

  /// Whether the operator rendered this ConfigMap from AddressPools.
  package var isRendered: Bool { metadata.labels[LegacyDocument.renderedByLabel] != nil }

  /// Whether the ConfigMap contains a legacy document in any version of the format.
  package var containsLegacyDocument: Bool { legacyText.map(LegacyDocument.isDocument) ?? false }

  /// Whether this ConfigMap comes from a legacy Helm chart and contains a configuration document.
  ///
  /// Those charts named the ConfigMap `RELEASE-metallb` or `metallb-config`, and passed the name to the controller and
  /// the speakers in a flag. Copies with other names are ignored unless they have the chart's label.
  package var isFromLegacyChart: Bool {
    let name = metadata.name
    let isNamed = name == "metallb" || name.hasSuffix("-metallb") || name == "metallb-config"
    let isLabeled = ["app", "app.kubernetes.io/name"].contains {
      metadata.labels[$0] == "metallb"
    }
    return (isNamed || isLabeled) && !isRendered && containsLegacyDocument
  }
}

extension Sequence<ConfigMap> {
  /// Returns the ConfigMap with the given name. Falls back to the oldest ConfigMap from a legacy Helm chart.
  package func legacyConfiguration(named name: String) -> ConfigMap? {
    if let named = first(where: { $0.metadata.name == name }) { return named }
    return filter(\.isFromLegacyChart).min {
      ($0.metadata.creationTimestamp?.microseconds ?? .max, $0.metadata.name)
        < ($1.metadata.creationTimestamp?.microseconds ?? .max, $1.metadata.name)
    }
  }
}
