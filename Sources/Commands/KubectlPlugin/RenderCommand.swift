package import ArgumentParser
import ChangePlanning
import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Reports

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
      RenderInstallCommand.self, RenderWorkloadsCommand.self, RenderDashboardCommand.self,
      RenderRulesCommand.self, RenderLeftoversCommand.self,
    ])

  package init() {}
}

/// The common options of `render`: platform, images and the MetalLB resource.
struct RenderOptions: ParsableArguments {
  @Option(help: "Target platform.")
  var platform: Platform = .kubernetes

  @Option(
    name: .customLong("metallb-namespace"),
    help: ArgumentHelp(
      "Namespace for the operator and the components that it deploys.", valueName: "namespace"))
  var namespace: String?

  @Option(help: "Container image for the operator, controller and speakers.")
  var image: ImageReference?

  @Option(
    name: .customLong("architecture"),
    help: """
      CPU architecture for which the image was built. Pods run only on matching nodes. Can be repeated. \
      Defaults to both architectures.
      """)
  var architectures: [Architecture] = []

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
    name: .shortAndLong, parsing: .singleValue,
    help: ArgumentHelp(
      "File or directory that contains a MetalLB resource. Use - for standard input. Can be repeated.",
      valueName: "file"))
  var filename: [String] = []

  func validate() throws {
    guard apiPorts.allSatisfy({ 1...65535 ~= $0 }) else {
      throw ValidationError("--api-port must be between 1 and 65535.")
    }
    guard replicas > 0 else { throw ValidationError("--replicas must be at least 1.") }
  }

  /// Returns the installation to render.
  func makeInstallation() throws -> OperatorManifest {
    var installation = OperatorManifest(
      platform: platform, namespace: namespace ?? OperatorManifest.defaultNamespace,
      image: try image ?? ImageReference(OperatorManifest.defaultImage))
    if !architectures.isEmpty { installation.architectures = architectures }
    installation.imageOverrides.controller = controllerImage
    installation.imageOverrides.speaker = speakerImage
    installation.imageOverrides.frr = frrImage
    installation.imageOverrides.frrK8s = frrK8sImage
    installation.replicas = replicas
    installation.apiServerPorts = apiPorts
    return installation
  }

  /// Returns the MetalLB resource from `--filename`, or an empty resource.
  func makeMetalLB(namespace: String) throws -> MetalLB {
    var object =
      try readMetalLB(filename) ?? MetalLB(metadata: ObjectMeta(name: MetalLB.singletonName))
    if self.namespace == nil, let specified = object.metadata.namespace, specified != namespace {
      throw ValidationError(
        "the MetalLB resource is in namespace \(specified), not in \(namespace): change the file, or add --metallb-namespace \(specified)"
      )
    }
    object.metadata.namespace = namespace
    return object
  }
}

/// Reads the only MetalLB resource in manifests, and warns about the other objects. Returns nil if there are no paths.
func readMetalLB(_ paths: [String]) throws -> MetalLB? {
  guard !paths.isEmpty else { return nil }
  let source = paths.map { $0 == "-" ? "standard input" : $0 }.joined(separator: ", ")
  let objects = try readObjects(paths)
  let resources = objects.filter { $0["kind"] == "MetalLB" }
  guard resources.count == 1 else {
    throw ValidationError("\(source): expected one MetalLB resource, but found \(resources.count)")
  }
  for other in objects where other["kind"] != "MetalLB" {
    let name = other[path: ["metadata", "name"]]?.stringValue ?? ""
    writeToStandardError(
      "warning: \(source): skipping \(other["kind"]?.stringValue ?? "") \(name): only the MetalLB resource is used"
    )
  }
  let metalLB: MetalLB
  do {
    metalLB = try StrictDecoder<MetalLB>().decode(resources[0])
  } catch {
    throw ValidationError("\(source): \(error)")
  }
  guard metalLB.metadata.name == MetalLB.singletonName else {
    throw ValidationError(
      "\(source): MetalLB \(metalLB.metadata.name): metadata.name: must be \(MetalLB.singletonName)"
    )
  }
  return metalLB
}

extension Architecture: ExpressibleByArgument {}

extension Platform: ExpressibleByArgument {}

extension ImageReference: ExpressibleByArgument {
  package init?(argument: String) { try? self.init(argument) }
}
