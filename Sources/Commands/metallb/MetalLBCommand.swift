import ArgumentParser
import KubectlPlugin
import OperatorRendering

@main
enum MetalLB {
  static func main() { MainThread.run { await MetalLBCommand.run() } }
}

struct MetalLBCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "metallb",
    abstract: "A load balancer for bare-metal Kubernetes clusters.",
    discussion: """
      This binary contains the commands that install, inspect and troubleshoot MetalLB, and the \
      components that run in its Pods (operator, controller and speaker).

      Examples:
        # Install MetalLB with a pool of addresses
        metallb install --addresses 192.0.2.240-192.0.2.250

        # Show the health of the installation
        metallb status

        # Find out why the Service web in namespace shop is unreachable
        metallb explain web -n shop

      \(PluginCommand.exitStatusHelp)
      """,
    version: ProductVersion.current,
    groupedSubcommands: PluginCommand.groups + [
      CommandGroup(name: "Container", subcommands: containerCommands)
    ]
  )

  /// The commands that run in Pods. They accept upstream's flags instead of kubectl's syntax.
  private static let containerCommands: [any ParsableCommand.Type] = [
    OperatorCommand.self, ControllerCommand.self, SpeakerCommand.self, ConfigMapToCRsCommand.self,
    CpToolCommand.self, WaitCommand.self, FRRReloadCommand.self, FRRMetricsCommand.self,
    InstallCRDsCommand.self,
  ]

  /// The subcommand for each binary name. Container images start the components at upstream's paths, so the binary name
  /// determines the subcommand.
  static let commandsByBinaryName = [
    "controller": "controller", "speaker": "speaker", "manager": "operator",
    "metallb-operator": "operator", "configmaptocrs": "configmaptocrs", "cp-tool": "cp-tool",
    "frr-metrics": "frr-metrics", "frr-reloader.sh": "frr-reload",
  ]

  /// Selects a command based on the binary name and the arguments, and runs it.
  fileprivate static func run() async {
    let programName = CommandLine.arguments.first?.split(separator: "/").last.map(String.init) ?? ""
    let arguments = Array(CommandLine.arguments.dropFirst())
    if programName.hasPrefix("kubectl") {
      await PluginCommand.run(programName: programName, arguments: arguments)
      return
    }
    guard let words = containerArguments(arguments, programName: programName) else {
      await runWithKubectlSyntax(arguments)
      return
    }
    do {
      try await parseAndRun(words)
    } catch {
      terminate(with: error, command: words.first ?? "")
    }
  }

  /// Returns the name and the arguments of a container command in ArgumentParser's syntax, or nil for other commands.
  static func containerArguments(_ arguments: [String], programName: String) -> [String]? {
    var words = arguments
    let implied =
      programName == "metallb"
      ? ImpliedCommand.command(arguments: arguments, environment: CommandEnvironment.variables)
      : nil
    if let command = commandsByBinaryName[programName] ?? implied { words.insert(command, at: 0) }
    guard containerCommands.contains(where: { $0.configuration.commandName == words.first })
    else { return nil }
    return words.compactMap(normalizeBooleanFlag)
  }

  /// Exits the process. As in upstream, container commands exit with status 1 on every error, including usage errors.
  private static func terminate(with error: any Error, command: String) -> Never {
    let daemons: [any ParsableCommand.Type] = [
      OperatorCommand.self, ControllerCommand.self, SpeakerCommand.self,
    ]
    guard exitCode(for: error) == .validationFailure,
      daemons.contains(where: { $0.configuration.commandName == command })
    else { exit(withError: error) }
    writeUsageError(error)
    exit(withError: ExitCode.failure)
  }

  /// Rewrites a Go-style `--flag=true` as `--flag`, and returns nil for `--flag=false`. Existing manifests use both.
  ///
  /// Accepts the values of Go's `strconv.ParseBool`. Any other value is left for the argument parser to reject.
  private static func normalizeBooleanFlag(_ argument: String) -> String? {
    for flag in booleanFlags
    where argument.hasPrefix("--\(flag)=") || argument.hasPrefix("-\(flag)=") {
      let value = argument.drop { $0 != "=" }.dropFirst()
      guard let isEnabled = Bool(goFlagValue: value) else { return argument }
      return isEnabled ? "--\(flag)" : nil
    }
    return argument
  }

  private static let booleanFlags = [
    "enable-leader-election", "disable-cert-rotation", "webhook-http2",
    "external-metallb-webhook-server", "ignore-exclude-lb", "ml-wan-config",
    "frrk8s-secret-passthrough", "only-data", "stdout",
  ]
}
