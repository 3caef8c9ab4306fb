import Foundation
import Subprocess

/// Runs the shipped binary the way that users and containers do.
enum MetalLBBinary {
  /// The result of a run.
  struct Outcome {
    /// The exit code, or nil if the process was killed by a signal.
    var exitCode: Int32?
    var isSuccess: Bool { exitCode == 0 }
    var output: String
    var errorOutput: String
  }

  /// Returns the path of the binary, which is in the same build directory as the tests.
  static func path() throws -> String {
    let tests = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
    return URL(filePath: tests).deletingLastPathComponent().appending(path: "metallb").path
  }

  /// The root of the checkout.
  static let checkout = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../../..").standardized

  /// - Parameters:
  ///   - name: The name of a link through which to start the binary, or nil to start it directly.
  ///   - variables: Additional environment variables.
  static func run(
    as name: String? = nil, _ arguments: [String],
    variables: [String: String] = [:]
  ) async throws -> Outcome {
    var binary = try path()
    let directory = FileManager.default.temporaryDirectory.appending(
      path: "metallb-names-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: directory) }
    if let name {
      try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
      let link = directory.appending(path: name).path
      try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: binary)
      binary = link
    }
    let result = try await Subprocess.run(
      .name("env"),
      arguments: Arguments(variables.map { "\($0.key)=\($0.value)" } + [binary] + arguments),
      output: .string(limit: 4 << 20), error: .string(limit: 1 << 20))
    return Outcome(
      exitCode: result.terminationStatus.exitCode, output: result.standardOutput,
      errorOutput: result.standardError)
  }
}

extension TerminationStatus {
  /// The exit code, or nil if the process was killed by a signal.
  var exitCode: Int32? {
    if case .exited(let code) = self { code } else { nil }
  }
}
