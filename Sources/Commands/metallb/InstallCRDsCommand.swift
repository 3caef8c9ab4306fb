import ArgumentParser
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering

/// Installs and updates the CRDs. The Helm chart runs this command in a Job, because Helm never updates CRDs.
struct InstallCRDsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "install-crds",
    abstract: "Install or upgrade the MetalLB CustomResourceDefinitions.",
    discussion: """
      The Helm chart runs this command in a hook Job, because Helm does not upgrade CRDs.

      Examples:
        # Apply the CRDs for an operator in the metallb-system namespace
        metallb install-crds --kubeconfig ~/.kube/config --namespace metallb-system
      """)

  @Option(
    help: .init(
      """
      Namespace of the operator. Defaults to the namespace of the Pod or of the kubeconfig \
      context.
      """,
      valueName: "namespace"))
  var namespace = ""
  @Option(help: .kubeconfig) var kubeconfig: String?

  /// The field manager name used by Helm 4, which applies the files in `crds/` on every install. This command must
  /// use the same name. Otherwise, Helm would fail with a conflict on any CRD changed by a newer version.
  private static let fieldManager = "helm"
  /// The field manager of the conversion webhook, which Helm would remove if it owned the field.
  private static let conversionFieldManager = "metallb-crds"

  func run() async throws {
    let client = try makeClient(component: "install-crds", kubeconfig: kubeconfig)
    let namespace = effectiveNamespace(namespace, client: client)
    let resource = CustomResourceDefinitions.resource
    for (plural, definition, conversion) in try HelmChart.definitions(namespace: namespace) {
      let name = "\(plural).\(metalLBGroup)"
      if let conversion {
        if try await client.find(resource, name) == nil {
          _ = try await client.apply(definition, resource, fieldManager: Self.fieldManager)
        }
        // Apply the conversion webhook first, because a release of upstream's chart may still own it.
        let object: JSONValue = [
          "apiVersion": .string(resource.apiVersion), "kind": .string(resource.kind),
          "metadata": ["name": .string(name)], "spec": ["conversion": conversion],
        ]
        _ = try await client.apply(
          object, resource, fieldManager: Self.conversionFieldManager, force: true)
      }
      _ = try await client.apply(definition, resource, fieldManager: Self.fieldManager, force: true)
      print("applied \(name)")
    }
    // The operator installs the frr-k8s CRDs, but upstream's chart may have rendered them. Mark those CRDs so that
    // they survive the switch to this chart.
    for (plural, _) in CustomResourceDefinitions.frrK8s {
      let name = "\(plural).\(frrK8sGroup)"
      let metadata = try await client.find(InstalledCRD.self, name)?.metadata
      guard metadata?.mayBelongToChart(in: namespace) == true else { continue }
      let patch: JSONValue = [
        "metadata": ["annotations": .strings(HelmChart.retentionAnnotations)]
      ]
      try await client.unlessAbsent(resource) {
        try await client.patch(resource, name, .merge(patch))
      }
    }
  }
}

extension ObjectMeta {
  /// Returns whether Helm or Argo CD may have installed the object for a namespace. Before version 3, Argo CD tracks
  /// objects with a label, which does not include the namespace.
  fileprivate func mayBelongToChart(in namespace: String) -> Bool {
    if let owner = annotations["meta.helm.sh/release-namespace"] { return owner == namespace }
    if let id = annotations["argocd.argoproj.io/tracking-id"] {
      return id.hasSuffix(":\(namespace)/\(name)")
    }
    return labels.keys.contains { $0.hasSuffix("/instance") }
  }
}
