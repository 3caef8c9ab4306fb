package import ArgumentParser
import ClusterInspection
import ErrorText
import KubernetesAPI
import KubernetesYAML

package struct RebalanceCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "rebalance",
    abstract: "Redistribute layer 2 addresses evenly across nodes.",
    discussion: """
      Applies to L2Advertisements with Balanced ownership, where addresses do not move back automatically when a node \
      returns. Without --yes, the command only lists the moves. The new node starts announcing an address before the \
      old node stops, but open connections may break.

      Exits with 0 if the addresses are already balanced or the moves were requested, 2 if moves are needed and --yes \
      was not specified, and 1 on error.

      Examples:
        # Preview the moves
        kubectl metallb rebalance

        # Move the addresses
        kubectl metallb rebalance --yes
      """)

  @Flag(help: "Move the addresses instead of only listing the moves.")
  var yes = false

  @OptionGroup var cluster: ClusterOptions

  @Option(name: .shortAndLong, help: OutputFormat.help)
  var output = OutputFormat.table

  package init() {}

  package func run() async throws {
    var hasPendingMoves = false
    do {
      try await cluster.inspector("rebalance", probes: false).rebalance { plan in
        hasPendingMoves = !plan.moves.isEmpty && !yes
        switch output {
        case .table, .wide: print(plan.text(.standardOutput()), terminator: "")
        case .json: print(plan.json.jsonText)
        case .yaml: print(try plan.json.yamlText(), terminator: "")
        }
        return yes
      }
    } catch {
      writeToStandardError("error: \(cluster.text(of: error))")
      throw ExitCode(1)
    }
    guard hasPendingMoves else { return }
    writeToStandardError("No addresses were moved. Run the command again with --yes to move them.")
    throw ExitCode(2)
  }
}
