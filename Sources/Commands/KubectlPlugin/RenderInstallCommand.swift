import ArgumentParser
import ChartValues
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering

struct RenderInstallCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "install",
    abstract: "Print the manifest that installs the operator.",
    discussion: """
      With --values or --file, the output also contains the MetalLB resource and the resources that the values \
      define. The API server accepts these resources only after the CRDs are established, so you may need to \
      apply the output twice. The operator and the webhook server get the placement and resources of the controller.

      Examples:
        # Install the operator
        kubectl metallb render install | kubectl apply --server-side -f -

        # Generate a manifest for OpenShift from existing Helm values
        kubectl metallb render install --platform openshift --values values.yaml
      """)

  @OptionGroup var options: RenderOptions

  @Flag(
    inversion: .prefixedNo,
    help: """
      Include the Namespace. Deleting such a manifest deletes everything in the namespace. By default, the Namespace \
      is included only if you use neither --values nor a namespace other than metallb-system.
      """)
  var createNamespace: Bool?

  func run() throws {
    let values = try options.readValues()
    var installation = try options.makeInstallation(values: values)
    let metalLB = try options.makeMetalLB(values: values, namespace: installation.namespace)
    installation.metalLBSpec = metalLB.spec ?? MetalLB.Spec()
    installation.createsNamespace =
      createNamespace ?? (values == nil && installation.namespace == Installation.defaultNamespace)
    if createNamespace == nil, !installation.createsNamespace {
      let labels = installation.namespaceLabels.merging(
        ["pod-security.kubernetes.io/enforce": "privileged"]) { own, _ in own }
      let list = labels.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: ", ")
      writeToStandardError(
        """
        note: the output does not contain the namespace \(installation.namespace); create the \
        namespace and label it with \(list), or add --create-namespace
        """)
    }
    if let path = options.values, metalLB.spec?.bgpBackend == nil {
      writeToStandardError(
        """
        warning: \(path): the values do not select a BGP backend, so the speakers will use native, \
        whereas upstream's chart defaults to FRR; to keep the backend of a release, pass the output \
        of "helm get values --all"
        """)
    }
    print(try installation.manifest(), terminator: "")
    guard values != nil || options.file != nil else { return }
    for object in [try metalLB.jsonValue()] + (values?.objects ?? []) {
      print("---\n\(try object.yamlText())", terminator: "")
    }
  }
}
