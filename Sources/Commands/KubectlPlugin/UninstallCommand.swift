import ArgumentParser
import Installing
import Reports

struct UninstallCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "uninstall",
    abstract: "Remove MetalLB, but keep its CRDs and pools.",
    discussion: """
      Lists the Services that will become unreachable, prints the settings of the MetalLB resource, and asks for \
      confirmation. Then deletes that resource, the workloads and the operator. \
      The CRDs, the namespace, and your pools, advertisements and peers remain. \
      Installations from upstream MetalLB, Helm, OLM or GitOps tools are never changed.

      Exits with 0 if MetalLB is no longer installed, 2 if a check failed, you did not confirm or the timeout expired, \
      and 1 on error.

      Examples:
        # Review the affected Services, and remove MetalLB
        kubectl metallb uninstall
      """)

  @Flag(help: "Do not ask for confirmation.")
  var yes = false

  @OptionGroup var options: InstallerOptions

  func run() async throws {
    try await options.withInstaller(commandName: "uninstall") { installer in
      try await installer.uninstall { yes || askForConfirmation() }
    }
  }

  private func askForConfirmation() -> Bool {
    writeToStandardError("Uninstall MetalLB? [y/N] ", terminator: "")
    guard let reply = readLine() else {
      writeToStandardError("")
      return false
    }
    return ["y", "yes"].contains(reply.lowercased())
  }
}
