import Foundation
import Testing

extension SharedLabTests {
  /// Runs the commands of both tutorials as they are written. The BGP tutorial reuses the installation from the layer 2 tutorial.
  @Suite struct TutorialTests {
    @Test(.timeLimit(.minutes(10)))
    func `The layer 2 and BGP tutorials work as written`() async throws {
      try await Shell.withCleanCluster { shell in
        let layer2 = try await shell.runTutorial("docs/getting-started/layer2-tutorial.md")
        #expect(layer2.contains("<pending>"), "\(layer2)")
        #expect(layer2.matches(of: /\npod web-/).count == 2, "\(layer2)")
        let owners = layer2.matches(of: /lladdr (\S+)/).map(\.1)
        #expect(owners.count == 2 && owners.first != owners.last, "\(layer2)")

        let bgp = try await shell.runTutorial("docs/getting-started/bgp-tutorial.md")
        #expect(bgp.matches(of: /\npod web-/).count == 2, "\(bgp)")
        #expect(bgp.contains("(64512,100)"), "\(bgp)")
        // The last byte of each next hop, before and after node-1 is excluded.
        let nextHops = bgp.matches(of: /nexthop via \d+\.\d+\.\d+\.(\d+)/).map(\.1)
        #expect(nextHops == ["11", "12", "13", "12", "13"], "\(bgp)")
      }
    }
  }
}

extension Shell {
  /// Runs all `sh` blocks of a page in one shell, except the one that starts the lab, and returns their output.
  fileprivate func runTutorial(_ page: String) async throws -> String {
    let blocks = try DocumentedCommands(page: page).sections.flatMap(\.commands)
      .filter { !$0.hasPrefix("hack/lab up") }
    let script = "\(variables["HOME"] ?? "")/tutorial.sh"
    try blocks.joined(separator: "\n").write(toFile: script, atomically: true, encoding: .utf8)
    // Only the lab's name is passed on, so everything else has to come from `hack/lab env`.
    return try await output(
      "env -i HOME=$HOME LAB_NAME=$LAB_NAME PATH=/usr/sbin:/usr/bin:/sbin:/bin bash -eux -o pipefail \(script) | tee /dev/stderr"
    )
  }
}
