import Foundation
import KubernetesTesting
import Testing

/// Runs `hack/bench-report` on a copy of the benchmarks page.
@Suite(.needsInstalledPrograms) final class BenchmarkReportTests {
  private static let repository = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../..").standardizedFileURL
  private static let pagePath = "development/benchmarks.md"

  private let temporaryDocsDirectory = FileManager.default.temporaryDirectory.appending(
    path: UUID().uuidString)
  private let originalPage: String

  init() throws {
    originalPage = try Self.committedText(at: Self.pagePath)
    for directory in ["development", "images"] {
      try FileManager.default.createDirectory(
        at: temporaryDocsDirectory.appending(path: directory), withIntermediateDirectories: true)
    }
    try Data(originalPage.utf8).write(to: temporaryDocsDirectory.appending(path: Self.pagePath))
  }

  deinit { try? FileManager.default.removeItem(at: temporaryDocsDirectory) }

  private static func committedText(at path: String) throws -> String {
    try String(contentsOf: repository.appending(path: "docs/\(path)"), encoding: .utf8)
  }

  private func generatedText(at path: String) throws -> String {
    try String(contentsOf: temporaryDocsDirectory.appending(path: path), encoding: .utf8)
  }

  /// Runs the script with the output of a benchmark on standard input, and returns its exit status.
  private func runReportScript(_ arguments: [String] = [], output: String = "") throws -> Int32 {
    let input = temporaryDocsDirectory.appending(path: "output.txt")
    try Data(output.utf8).write(to: input)
    let process = Process()
    process.executableURL = Self.repository.appending(path: "hack/bench-report")
    process.arguments = ["--docs", temporaryDocsDirectory.path] + arguments
    process.standardInput = try FileHandle(forReadingFrom: input)
    process.standardError = FileHandle.nullDevice
    try process.run()
    process.waitUntilExit()
    return process.terminationStatus
  }

  @Test func `The committed charts match the tables on the page`() throws {
    #expect(try runReportScript() == 0)
    let charts = originalPage.matches(of: /images\/[\w-]+\.svg/).map { String($0.output) }
    #expect(!charts.isEmpty)
    for chart in charts {
      #expect(
        try generatedText(at: chart) == Self.committedText(at: chart), "Run hack/bench --write.")
    }
    #expect(try generatedText(at: Self.pagePath) == originalPage)
  }

  @Test func `New results replace their section and change the charts`() throws {
    let heading = "## `hack/bench peers`"
    let parts = originalPage.components(separatedBy: heading)
    let section = try #require(parts.last?.components(separatedBy: "\n## ").first)
    let recorded = section.split(separator: "\n", omittingEmptySubsequences: false)
      .filter { $0.isEmpty || $0.hasPrefix("|") }.joined(separator: "\n")
    let row = "| Time to assign all addresses | 1 s | 4 s (4.0 ×) |"
    let output = recorded.replacing(/\| Time to assign all addresses .*/, with: row)

    let arguments = ["--command", "hack/bench peers", "--environment", "A test machine."]
    #expect(try runReportScript(arguments, output: output) == 0)

    let page = try generatedText(at: Self.pagePath)
    #expect(page.hasPrefix("\(parts[0])\(heading)\n\nA test machine.\n\n|"))
    #expect(page.components(separatedBy: heading).count == 2)
    #expect(page.contains(row))
    let bars = try generatedText(at: "images/benchmark-startup.svg").matches(
      of: /width="(\d+)" height="16"/)
    #expect(bars.prefix(2).map(\.output.1) == ["65", "260"])
  }

  @Test func `The output of another benchmark is appended as a fenced block`() throws {
    #expect(
      try runReportScript(["--command", "hack/bench example"], output: "\nfirst\nsecond\n") == 0)
    #expect(
      try generatedText(at: Self.pagePath)
        == originalPage + "\n## `hack/bench example`\n\n```text\nfirst\nsecond\n```\n")
  }

  @Test func `Empty output is an error and leaves the page unchanged`() throws {
    #expect(try runReportScript(["--command", "hack/bench peers"], output: "\n") != 0)
    #expect(try generatedText(at: Self.pagePath) == originalPage)
  }

  @Test func `Results are rejected if they lack a row that a chart needs`() throws {
    let output = "| Title | This project |\n| --- | --- |\n| Row | 1 s |\n"
    #expect(try runReportScript(["--command", "hack/bench peers"], output: output) != 0)
  }
}
