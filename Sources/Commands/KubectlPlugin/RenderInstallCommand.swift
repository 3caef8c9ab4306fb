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
      define. The API server accepts these resources only after the CRDs and webhooks are ready, so you may need to \
      apply the output twice.

      Examples:
        # Install the operator
        kubectl metallb render install | kubectl apply --server-side -f -

        # Generate a manifest for OpenShift from existing Helm values
        kubectl metallb render install --platform openshift --values values.yaml
      """)

  @OptionGroup var options: RenderOptions

  func run() throws {
    let values = try options.readValues()
    let installation = try options.installation(values)
    let metalLB = try options.metalLB(values, namespace: installation.namespace)
    print(try installation.manifest(), terminator: "")
    guard values != nil || options.file != nil else { return }
    for object in [try metalLB.jsonValue()] + (values?.objects ?? []) {
      print("---\n\(try object.yamlText())", terminator: "")
    }
  }
}
