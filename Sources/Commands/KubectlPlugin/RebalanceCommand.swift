package import ArgumentParser
import ChangePlanning
import ClusterAccess
import Reports

package struct RebalanceCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "rebalance",
    abstract: "Redistribute layer 2 addresses evenly across nodes.",
    discussion: """
      Applies to L2Advertisements with the experimental Balanced placement, where addresses do not move back \
      automatically when a node returns. Without --yes, the command only lists the moves. The new node starts \
      announcing an address before the old node stops, but open connections may break.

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
    try await cluster.exitingOnError {
      try await cluster.makeInspector(commandName: "rebalance", sendsProbes: false).rebalance {
        plan in
        hasPendingMoves = !plan.moves.isEmpty && !yes
        let text = plan.text(.standardOutput())
        print(try output.render(text: text, json: plan.json), terminator: "")
        return yes
      }
    }
    guard hasPendingMoves else { return }
    writeToStandardError("No addresses were moved. Run the command again with --yes to move them.")
    throw ExitCode(.problemFound)
  }
}
