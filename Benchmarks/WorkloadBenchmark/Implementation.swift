/// A MetalLB implementation whose controller and speaker are measured.
enum Implementation: Sendable, CustomStringConvertible {
  case ours
  /// Another build of this project's `metallb` binary.
  case baseline(binary: String)
  /// Upstream MetalLB. The directory contains the `controller` and `speaker` binaries.
  case upstream(directory: String)

  var description: String {
    switch self {
    case .ours: "This project"
    case .baseline: "Baseline"
    case .upstream: "Upstream"
    }
  }
}

extension BenchmarkCluster {
  /// Runs a controller while `body` runs, and passes its process ID to `body`.
  func withController<Result: Sendable>(
    _ implementation: Implementation = .ours, _ body: (Int32) async throws -> Result
  ) async throws -> Result {
    try await withComponent(
      "controller", of: implementation, ["--webhook-mode", "disabled", "--pod-name", "controller"],
      body)
  }

  /// Runs the speaker of ``speakerNodeName`` while `body` runs, and passes its process ID to `body`. The speaker announces on
  /// every interface, and starts without status objects from an earlier speaker.
  func withSpeaker<Result: Sendable>(
    _ implementation: Implementation,
    _ body: (Int32) async throws -> Result
  ) async throws -> Result {
    let result = try await withComponent(
      "speaker", of: implementation,
      ["--node-name", Self.speakerNodeName, "--pod-name", "speaker-\(Self.speakerNodeName)"],
      body)
    try await deleteStatusObjects()
    return result
  }

  private func withComponent<Result: Sendable>(
    _ command: String, of implementation: Implementation, _ arguments: [String],
    _ body: (Int32) async throws -> Result
  ) async throws -> Result {
    var executable = executable
    var arguments = arguments + ["--kubeconfig", kubeconfig, "--namespace", Self.namespace]
    switch implementation {
    case .ours: arguments.insert(command, at: 0)
    case .baseline(let binary):
      executable.binary = binary
      arguments.insert(command, at: 0)
    case .upstream(let directory): executable.binary = "\(directory)/\(command)"
    }
    return try await executable.withProcess(
      arguments, log: "\(command)-\(implementation)",
      variables: ["METALLB_BGP_TYPE=native"], body)
  }
}
