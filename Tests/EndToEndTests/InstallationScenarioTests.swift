import Foundation
import Subprocess
import Testing

/// Checks the documented installation commands without running a cluster.
@Suite struct InstallationScenarioTests {
  private typealias Section = InstallationScenario.Section

  /// Returns every section of the README and the installation guide that has `sh` blocks.
  private func documentedSections() throws -> [(section: Section, blocks: [String])] {
    let directory = InstallationScenario.guideDirectory
    let names = try FileManager.default.contentsOfDirectory(
      atPath: MetalLBBinary.checkout.appending(path: directory).path)
    return try ([InstallationScenario.readmePage] + names.map { "\(directory)/\($0)" }).flatMap {
      page in
      try DocumentedCommands(page: page).sections.map {
        (Section(page: page, heading: $0.heading), $0.commands)
      }
    }
  }

  @Test func `Every section with commands is either run or skipped with a reason`() throws {
    let documented = Set(try documentedSections().map(\.section))
    let run = Set(InstallationScenario.stages.joined().map(\.section))
    let skipped = Set(InstallationScenario.skippedSections.map(\.section))
    #expect(documented.subtracting(run).subtracting(skipped) == [], "add to InstallationScenario")
    #expect(run.union(skipped).subtracting(documented) == [], "no longer in the documentation")
    #expect(run.intersection(skipped) == [])
  }

  @Test func `Every block is valid Bash and defines the variables that it uses`() async throws {
    for (section, blocks) in try documentedSections() {
      for block in blocks {
        let syntax = try await Subprocess.run(
          .name("bash"), arguments: ["-n", "-c", block], output: .discarded,
          error: .string(limit: 1 << 16))
        #expect(syntax.terminationStatus.isSuccess, "\(section): \(syntax.standardError)")
        for use in block.matches(of: /\$\{?([A-Z_]+)/) where use.output.1 != "HOME" {
          #expect(
            block[..<use.range.lowerBound].contains("\(use.output.1)="),
            "\(section) uses \(use.output.1) before defining it")
        }
      }
    }
  }
}
