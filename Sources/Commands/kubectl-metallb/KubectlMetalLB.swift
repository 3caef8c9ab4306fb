import KubectlPlugin

/// The standalone kubectl plugin for users' workstations, without the speaker, controller, operator or lab.
@main
enum KubectlMetalLB {
  static func main() {
    MainThread.run {
      let programName =
        CommandLine.arguments.first?.split(separator: "/").last.map(String.init) ?? ""
      await PluginCommand.run(
        programName: programName, arguments: Array(CommandLine.arguments.dropFirst()))
    }
  }
}
