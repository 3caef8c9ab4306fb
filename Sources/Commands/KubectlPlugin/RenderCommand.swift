package import ArgumentParser
import ChartValues
import ErrorText
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering

package struct RenderCommand: ParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "render",
    abstract: "Generate installation manifests and related files.",
    discussion: """
      Does not contact a cluster.

      Examples:
        # Install the operator
        kubectl metallb render install | kubectl apply --server-side -f -
      """,
    subcommands: [
      RenderInstallCommand.self, RenderBundleCommand.self, RenderWorkloadsCommand.self,
      RenderDashboardCommand.self,
      RenderLeftoversCommand.self, RenderChartCommand.self, RenderKustomizationCommand.self,
    ])

  package init() {}
}

/// The common options of `render`: platform, images and values.
struct RenderOptions: ParsableArguments {
  @Option(help: "Target platform.")
  var platform: Platform = .kubernetes

  @Option(
    name: .shortAndLong, help: "Namespace for the operator and the components that it deploys.")
  var namespace: String?

  @Option(help: "Container image for the operator, controller and speakers.")
  var image: ImageReference?

  @Option(help: ArgumentHelp("Override the controller image.", valueName: "image"))
  var controllerImage: ImageReference?
  @Option(help: ArgumentHelp("Override the speaker image.", valueName: "image")) var speakerImage:
    ImageReference?
  @Option(help: ArgumentHelp("FRR image for the BGP backends that use FRR.", valueName: "image"))
  var frrImage: ImageReference?
  @Option(help: ArgumentHelp("Image for frr-k8s.", valueName: "image"))
  var frrK8sImage: ImageReference?

  @Option(
    name: .customLong("api-port"),
    help: ArgumentHelp(
      """
      API server port to allow in network policies. Can be repeated. By default, the operator and the webhook server \
      can connect to any TCP port, and the operator detects the ports that the controller needs.
      """, valueName: "port"))
  var apiPorts: [Int] = []

  @Option(
    help: ArgumentHelp(
      "Number of operator and webhook server replicas. Only one operator replica is active at a time.",
      valueName: "count"))
  var replicas = 1

  @Option(
    help: ArgumentHelp(
      "Values file for the upstream MetalLB Helm chart, or for a vendor pack that wraps the chart.",
      valueName: "file"))
  var values: String?

  @Option(name: .shortAndLong, help: "Manifest that contains a MetalLB resource.")
  var file: String?

  func validate() throws {
    guard apiPorts.allSatisfy({ 1...65535 ~= $0 }) else {
      throw ValidationError("--api-port must be between 1 and 65535.")
    }
    guard replicas > 0 else { throw ValidationError("--replicas must be at least 1.") }
  }

  /// Reads the Helm values file, if one was specified. Values that have no effect are reported on standard error.
  func readValues() throws -> ChartValues? {
    guard let path = values else { return nil }
    let values = try parseFile(path) { text in
      try ChartValues(yaml: text, namespace: namespace ?? Installation.defaultNamespace)
    }
    for problem in values.problems {
      writeToStandardError("\(problem.isError ? "error" : "warning"): \(path): \(problem)")
    }
    guard values.isUsable else { throw ExitCode.failure }
    return values
  }

  /// Returns the installation to render. Command-line options override the Helm values.
  func makeInstallation(values: ChartValues?) throws -> Installation {
    let options = values?.options ?? .init()
    var installation = Installation(
      platform: platform,
      namespace: namespace ?? options.namespace ?? Installation.defaultNamespace,
      image: try image ?? ImageReference(Installation.defaultImage))
    installation.imageOverrides.controller =
      try controllerImage ?? parseImage(options.controllerImage)
    installation.imageOverrides.speaker = try speakerImage ?? parseImage(options.speakerImage)
    installation.imageOverrides.frr = try frrImage ?? parseImage(options.frrImage)
    installation.imageOverrides.frrK8s = try frrK8sImage ?? parseImage(options.frrK8sImage)
    installation.replicas = replicas
    installation.additionalVariables = options.environment
    installation.namespaceLabels = options.namespaceLabels
    installation.validationFailurePolicy = options.validationFailurePolicy
    installation.apiServerPorts = apiPorts
    for (component, option, used) in [
      (ComponentName.controller, controllerImage, installation.imageOverrides.controller),
      (ComponentName.speaker, speakerImage, installation.imageOverrides.speaker),
    ] {
      guard option == nil, let used, used != installation.image else { continue }
      writeToStandardError(
        """
        warning: \(self.values ?? ""): the \(component) will run \(used) instead of \(installation.image); \
        unless you intend to run that image, remove the \(component) image from the values
        """)
    }
    return installation
  }

  /// Returns the MetalLB resource from `--file`, falling back to the Helm values and then to an empty resource.
  func makeMetalLB(values: ChartValues?, namespace: String) throws -> MetalLB {
    var object = values?.metalLB ?? MetalLB(metadata: ObjectMeta(name: MetalLB.singletonName))
    if let path = file {
      try parseFile(path) { text in
        let objects = try JSONValue.objects(manifest: text)
        let metalLBDocuments = objects.filter { $0["kind"] == "MetalLB" }
        guard let document = metalLBDocuments.first, metalLBDocuments.count == 1 else {
          throw ValidationError(
            metalLBDocuments.isEmpty
              ? "no MetalLB resource found"
              : "expected one MetalLB resource, but found \(metalLBDocuments.count)")
        }
        object = try document.decode(MetalLB.self)
        for other in objects where other["kind"] != "MetalLB" {
          let name = other[path: ["metadata", "name"]]?.stringValue ?? ""
          writeToStandardError(
            "warning: \(path): skipping \(other["kind"]?.stringValue ?? "object") \(name): only the MetalLB resource is used"
          )
        }
      }
    }
    object.metadata.namespace = namespace
    return object
  }

  private func parseImage(_ text: String?) throws -> ImageReference? {
    guard let text else { return nil }
    do {
      return try ImageReference(text)
    } catch {
      throw ValidationError("invalid image \"\(text)\": \(error.plainText)")
    }
  }
}

extension Platform: ExpressibleByArgument {}

extension ImageReference: ExpressibleByArgument {
  package init?(argument: String) { try? self.init(argument) }
}
