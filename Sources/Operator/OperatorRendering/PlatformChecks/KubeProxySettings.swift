package import KubernetesAPI
import KubernetesYAML

/// The settings in the ConfigMap `kube-system/kube-proxy` that affect layer 2 announcements.
package struct KubeProxySettings: Sendable, Hashable {
  /// Whether kube-proxy runs in IPVS mode without `strictARP`. In that case, all Service addresses are assigned to an
  /// interface on every node, so every node's kernel replies to ARP requests for them.
  package var isStrictARPMissing: Bool

  /// Parses the ConfigMap. Returns `nil` if it does not contain valid YAML in `config.conf`.
  package init?(_ configMap: ConfigMap) {
    guard let text = configMap.data?["config.conf"], let document = try? JSONValue(yaml: text)
    else { return nil }
    isStrictARPMissing =
      document["mode"]?.stringValue == "ipvs"
      && document[path: ["ipvs", "strictARP"]]?.boolValue != true
  }
}
