package import ArgumentParser
import ClusterAccess
import ClusterModel
import Diagnosis
import KubernetesAPI
import MetalLBAPI
import Reports

package struct PeersCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "peers",
    abstract: "Show the state of BGP sessions and the advertised routes.",
    discussion: """
      DETECT is the longest time that the router needs to detect a dead node: the negotiated hold time, or the BFD \
      detection time. It is available with the native BGP backend.

      Exits with 0 if all sessions are established or none are configured, 2 if a session is down, and 1 if the \
      state cannot be determined.

      Examples:
        # List all BGP sessions
        kubectl metallb peers

        # Show details of the sessions of one node
        kubectl metallb peers worker-1 -o wide

        # List the advertised routes of the Services in namespace shop
        kubectl metallb peers --routes -n shop
      """)

  @Argument(
    help: ArgumentHelp(
      "Show only the sessions of this BGPPeer, node or router address.", valueName: "name"))
  var selection: String?

  @Flag(
    help:
      "List the routes advertised to each peer. Includes all namespaces unless --namespace is specified."
  )
  var routes = false

  @OptionGroup var scope: ServiceScope
  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var options: InspectionOptions

  package init() {}

  package func run() async throws {
    let inspector = try await options.makeInspector(cluster, commandName: "peers")
    let (selection, routes, isWide) = (selection, routes, options.isWide)
    let namespace = scope.allNamespaces ? nil : scope.namespace
    let style = TerminalStyle.standardOutput()
    let changes = ClusterWatcher(
      client: inspector.client,
      kinds: [
        BGPSessionState.resource, ConfigurationState.resource, BGPPeer.resource, Node.resource,
      ])
    try await options.present("Querying the speakers", cluster: cluster, watcher: changes) {
      let (sessions, readIssues) = try await inspector.sessions()
      var report = sessions
      if let selection { try report.filter(matching: selection) }
      let text =
        routes
        ? report.routesText(style, namespace: namespace)
        : report.text(style, isWide: isWide)
      var json = report.json
      json["unreadable"] = readIssues.json
      return InspectionOutput(
        result: report.result,
        text: text + readIssues.text(commands: inspector.commands, style: style), json: json)
    }
  }
}
