package import ArgumentParser
import OperatorRendering

/// The commands for users: kubectl's plug-in `metallb`, and the same commands of the program `metallb`. Nothing here depends on
/// Linux, so that the plug-in can be built for users' own machines.
package struct PluginCommand: AsyncParsableCommand {
  package static let subcommands: [any ParsableCommand.Type] = [
    StatusCommand.self, ExplainCommand.self, PeersCommand.self, PlanCommand.self,
    RebalanceCommand.self, ShadowCommand.self, GatherCommand.self, ConvertCommand.self,
    RenderCommand.self,
  ]

  package static let configuration = CommandConfiguration(
    commandName: "kubectl metallb",
    abstract: "Inspect, troubleshoot and install MetalLB.",
    discussion: """
      Examples:
        # Check the health of the installation
        kubectl metallb status

        # Find out why a Service is not reachable
        kubectl metallb explain web -n shop
      """,
    version: ProductVersion.current,
    subcommands: subcommands)

  package init() {}

  /// Runs the plug-in as kubectl starts it: by the name of a link, with the arguments after `kubectl metallb`.
  ///
  /// - Parameter program: the name by which the process was started.
  package static func run(program: String, arguments: [String]) async {
    if program == PluginCompletion.programName {
      print(await PluginCompletion(arguments).text, terminator: "")
      return
    }
    do {
      var command = try await asyncParseAsRoot(arguments)
      if var command = command as? any AsyncParsableCommand {
        try await command.run()
      } else {
        try command.run()
      }
    } catch {
      exit(withError: error)
    }
  }
}
