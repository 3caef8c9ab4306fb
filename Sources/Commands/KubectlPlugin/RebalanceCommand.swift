package import ArgumentParser
import ClusterInspection
import ErrorText
import KubernetesAPI
import KubernetesYAML

package struct RebalanceCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "rebalance",
    abstract: "Give every node its share of the addresses again.",
    discussion: """
      For advertisements with ownership: Balanced, where an address stays with its node until there is a reason to move it. \
      Says which addresses move, and moves them with --yes only. The next node announces before the last one stops; \
      connections that are open may break.

      Exits with 0 when every node has its share, or gets it; with 2 when addresses would move; with 1 when that cannot be told.
      """)

  @Flag(help: "Move them.")
  var yes = false

  @OptionGroup var cluster: ClusterOptions

  @Option(name: .shortAndLong, help: "table, wide, json or yaml.")
  var output = OutputFormat.table

  package init() {}

  package func run() async throws {
    var isLeft = false
    do {
      try await cluster.inspector("rebalance", probes: false).rebalance { plan in
        isLeft = !plan.moves.isEmpty && !yes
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
    guard isLeft else { return }
    writeToStandardError("Nothing has moved yet: metallb rebalance --yes moves them.")
    throw ExitCode(2)
  }
}
