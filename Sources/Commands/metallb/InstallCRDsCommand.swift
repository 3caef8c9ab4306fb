import ArgumentParser
import KubernetesAPI
import KubernetesClient
import KubernetesYAML
import MetalLBAPI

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
  /// use the same name. Otherwise, Helm would fail with a conflict on any CRD changed by a newer version or by an
  /// installation in another namespace.
  private static let fieldManager = "helm"

  /// The path of Helm's resource policy annotation. Unless it is set to `keep`, an upgrade deletes objects that are no
  /// longer part of the release.
  private static let resourcePolicyPath = ["metadata", "annotations", "helm.sh/resource-policy"]

  func run() async throws {
    let client = try makeClient(component: "install-crds", kubeconfig: kubeconfig)
    let namespace = effectiveNamespace(namespace, client: client)
    let resource = CustomResourceDefinitions.resource
    for (_, text) in CustomResourceDefinitions.packaged(namespace: namespace) {
      var definition = try JSONValue(yaml: text)
      definition[path: Self.resourcePolicyPath] = "keep"
      _ = try await client.apply(definition, resource, fieldManager: Self.fieldManager, force: true)
      print("applied \(definition[path: ["metadata", "name"]]?.stringValue ?? "")")
    }
    // The operator installs the frr-k8s CRDs, but a release of upstream's chart may already own them. Mark those CRDs
    // so that Helm keeps them during the upgrade.
    for (plural, _) in CustomResourceDefinitions.frrK8s {
      let name = "\(plural).\(frrK8sGroup)"
      do {
        let annotations = try await client.get(resource, name)[path: ["metadata", "annotations"]]
        guard annotations?["meta.helm.sh/release-namespace"] == .string(namespace) else { continue }
        var patch: JSONValue = [:]
        patch[path: Self.resourcePolicyPath] = "keep"
        _ = try await client.patch(resource, name, .merge(patch))
      } catch let error as KubernetesError where error.isNotFound {
        continue
      }
    }
  }
}
