import Foundation
import KubernetesTesting
import Testing

/// Checks that the published benchmark results come from `Benchmarks/results.json`.
@Suite(.needsInstalledPrograms) struct BenchmarkReportTests {
  private static let repository = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../..").standardizedFileURL

  /// Runs `hack/lib/bench-report --check` with an edited copy of the results. Returns its error, or nil if it succeeds.
  private func check(_ edit: (String) -> String) throws -> String? {
    let results = try String(
      contentsOf: Self.repository.appending(path: "Benchmarks/results.json"), encoding: .utf8)
    let copy = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
    try Data(edit(results).utf8).write(to: copy)
    defer { try? FileManager.default.removeItem(at: copy) }
    let errors = Pipe()
    let process = Process()
    process.executableURL = Self.repository.appending(path: "hack/lib/bench-report")
    process.arguments = ["--check", "--results", copy.path]
    process.standardError = errors
    try process.run()
    let message = String(decoding: errors.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
    process.waitUntilExit()
    return process.terminationStatus == 0 ? nil : message
  }

  @Test func `The README, the tables and the charts match the results`() throws {
    let error = try check { $0 }
    #expect(error == nil)
  }

  @Test func `Other results make the README, the tables and the charts out of date`() throws {
    let error = try check { $0.replacing(/\[.*\]/, with: "[1, 2, null]") }
    for file in ["README.md", "benchmarks.md", "benchmark-summary.svg"] {
      #expect(error?.contains(file) == true, "\(file)")
    }
  }

  @Test func `Results are rejected if they lack a row that the README needs`() throws {
    let row = "Time to announce all addresses"
    let error = try check { $0.replacing(row, with: "Another row") }
    #expect(error?.contains(row) == true)
  }
}
