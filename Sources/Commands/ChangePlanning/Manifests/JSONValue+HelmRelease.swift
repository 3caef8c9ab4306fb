package import KubernetesAPI

extension JSONValue {
  /// The kinds with which Flux, K3s, Argo CD and kustomize declare a Helm release, keyed by API group.
  private static let helmReleaseKinds: [Substring: [String]] = [
    "helm.toolkit.fluxcd.io": ["HelmRelease"], "helm.fluxcd.io": ["HelmRelease"],
    "helm.cattle.io": ["HelmChart", "HelmChartConfig"], "argoproj.io": ["Application"],
    "kustomize.config.k8s.io": ["Kustomization"],
  ]

  /// Whether the object declares a Helm release for a deployment tool.
  package var declaresHelmRelease: Bool {
    let group = (self["apiVersion"]?.stringValue ?? "").prefix { $0 != "/" }
    return Self.helmReleaseKinds[group, default: []].contains(self["kind"]?.stringValue ?? "")
  }
}
