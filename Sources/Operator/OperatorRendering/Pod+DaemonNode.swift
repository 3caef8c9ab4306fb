package import KubernetesAPI

extension Pod {
  /// The node of a DaemonSet's Pod. Until the Pod is scheduled, only its node affinity names the node.
  package var daemonNode: String? {
    if let name = spec?.nodeName { return name }
    let required = spec?.affinity?["nodeAffinity"]?[
      "requiredDuringSchedulingIgnoredDuringExecution"]
    let field = required?["nodeSelectorTerms"]?[0]?["matchFields"]?[0]
    return field?["values"]?[0]?.stringValue
  }
}
