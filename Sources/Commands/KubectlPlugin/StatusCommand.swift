package import ArgumentParser
import ClusterAccess
import Diagnosis
import KubernetesAPI
import MetalLBAPI
import Reports

package struct StatusCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show the health of the installation and suggest fixes.",
    discussion: """
      Exits with 0 if MetalLB is healthy, 2 if it is unhealthy, and 1 if its health cannot be determined. Warnings do \
      not affect the exit status.

      Examples:
        # Show an overview and any problems
        kubectl metallb status

        # List the Services in namespace shop and the nodes that announce them
        kubectl metallb status services -n shop

        # Show the assigned and available addresses of pool gold
        kubectl metallb status pools gold

        # Show the state of each speaker
        kubectl metallb status nodes

        # Wait up to two minutes for MetalLB to become healthy
        kubectl metallb status --wait 2m
      """)

  @Argument(
    help: ArgumentHelp("Type of resource to list instead of the overview.", valueName: "type"))
  var selection: StatusSelection?

  @Argument(help: "Show only the Service, pool or node with this name.")
  var name: String?

  @OptionGroup var scope: ServiceScope
  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var options: InspectionOptions

  @Flag(help: "List all problems and omit the overview.")
  var problems = false

  package init() {}

  package func validate() throws {
    guard selection?.name == nil || name == nil else {
      throw ValidationError("Specify the name only once, as TYPE NAME or TYPE/NAME.")
    }
  }

  package func run() async throws {
    let inspector = try await options.makeInspector(cluster, commandName: "status")
    let serviceNamespace = scope.namespace ?? inspector.namespace
    let namespace = scope.allNamespaces ? nil : serviceNamespace
    let view = selection?.view
    let name = selection?.name ?? name
    let isWide = options.isWide
    let showsProblems = problems
    let showsProblemsFirst = options.isFullScreen
    let style = TerminalStyle.standardOutput()
    let changes = ClusterWatcher(
      client: inspector.client,
      kinds: [
        Service.resource, IPAddressPool.resource, L2Advertisement.resource,
        BGPAdvertisement.resource, ServiceL2Status.resource, ServiceBGPStatus.resource,
        BGPSessionState.resource, ConfigurationState.resource, Node.resource,
      ])
    try await options.present("Reading cluster state", cluster: cluster, watcher: changes) {
      let report = try await inspector.status(
        queriesSpeakers: view == .nodes, fallbackNamespace: serviceNamespace)
      let text =
        if showsProblems {
          report.allProblemsText(style, commands: inspector.commands)
        } else if let view {
          try report.page(
            view, name: name, namespace: namespace, isWide: isWide, style,
            commands: inspector.commands)
        } else {
          report.text(style, showsProblemsFirst: showsProblemsFirst, commands: inspector.commands)
        }
      return InspectionOutput(
        result: report.result, text: text,
        json: report.json(view, name: name, namespace: namespace))
    }
  }
}

/// The first argument of `status`: a kind such as `services` or `svc`, optionally followed by `/NAME`.
struct StatusSelection: ExpressibleByArgument {
  static let allValueStrings = StatusView.allCases.map(\.rawValue)

  var view: StatusView
  var name: String?

  init?(argument: String) {
    let parts = argument.split(separator: "/", maxSplits: 1).map(String.init)
    switch InspectedKind(name: parts.first ?? "") {
    case .service: view = .services
    case .pool: view = .pools
    case .node: view = .nodes
    case .gateway, nil: return nil
    }
    name = parts.dropFirst().first
  }
}
