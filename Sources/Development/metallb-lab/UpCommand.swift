import ArgumentParser
import KubectlPlugin
import LabCluster
import LabScenarios

/// Runs a cluster until the process is stopped.
struct UpCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "up", abstract: "Start a cluster and keep it running until you press Ctrl-C.",
    discussion: """
      The nodes have the MetalLB image, but MetalLB is not installed. To use the cluster, run eval "$(hack/lab env)" in another \
      terminal.

      Examples:
        # Start three nodes and a BGP router
        hack/lab up --router bird

        # Start five dual-stack nodes with kube-proxy in iptables mode
        hack/lab up --nodes 5 --dual-stack --proxy iptables
      """)

  @OptionGroup var lab: LabOptions
  @OptionGroup var routing: RouterOptions

  @Flag(help: "Connect the nodes to a second network that has a firewall with a client behind it.")
  var secondNetwork = false

  func run() async throws {
    try await runUntilSignal {
      var options = try await lab.sessionOptions(router: routing.router)
      options.hasSecondNetwork = secondNetwork
      try await withLabSession(options) { session in
        try await session.waitUntilReady()
        try await lab.keepRunning(session)
      }
    }
  }
}

extension LabOptions {
  /// Makes the lab available to `hack/lab env`, prints how to use it, and waits until the task is canceled.
  func keepRunning(_ session: LabSession) async throws {
    let environment = try await LabEnvironment(
      session, metallb: metallbPath(), kubectl: binaries().path("kubectl"))
    try environment.write()
    writeToStandardOutput("\n\(environment.instructions)\n")
    try await Task.sleep(for: .seconds(Int64.max / 1_000_000_000))
  }
}
