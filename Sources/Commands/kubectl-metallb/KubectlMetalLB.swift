import KubectlPlugin

/// The standalone kubectl plugin for users' workstations, without the speaker, controller, operator or lab.
@main
enum KubectlMetalLB {
  static func main() {
    MainThread.run {
      let program = CommandLine.arguments.first?.split(separator: "/").last.map(String.init) ?? ""
      await PluginCommand.run(program: program, arguments: Array(CommandLine.arguments.dropFirst()))
    }
  }
}
