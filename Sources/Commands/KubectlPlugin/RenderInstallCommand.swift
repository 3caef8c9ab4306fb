import ArgumentParser
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering
import Reports

struct RenderInstallCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "install",
    abstract: "Print the manifest that installs the operator.",
    discussion: """
      With --filename, the output also contains the MetalLB resource. \
      The API server accepts this resource only after the CRDs are established, so you may need to \
      apply the output twice. The operator and the webhook server get the placement and resources of the controller.

      Examples:
        # Install the operator
        kubectl metallb render install | kubectl apply --server-side -f -

        # Generate a manifest for OpenShift that includes a MetalLB resource
        kubectl metallb render install --platform openshift --filename metallb.yaml
      """)

  @OptionGroup var options: RenderOptions

  @Flag(
    inversion: .prefixedNo,
    help: """
      Include or omit the Namespace. Deleting a manifest that includes it deletes everything in the namespace. By \
      default, the Namespace is included only if it is metallb-system.
      """)
  var createNamespace: Bool?

  func run() throws {
    var installation = try options.makeInstallation()
    let metalLB = try options.makeMetalLB(namespace: installation.namespace)
    installation.metalLBSpec = metalLB.spec ?? MetalLB.Spec()
    installation.createsNamespace =
      createNamespace ?? (installation.namespace == OperatorManifest.defaultNamespace)
    if createNamespace == nil, !installation.createsNamespace {
      writeToStandardError(
        """
        note: the output does not contain the namespace \(installation.namespace); create the \
        namespace and label it with pod-security.kubernetes.io/enforce=privileged, or add --create-namespace
        """)
    }
    print(try installation.manifest(), terminator: "")
    guard !options.filename.isEmpty else { return }
    print("---\n\(try metalLB.jsonValue().yamlText())", terminator: "")
  }
}
