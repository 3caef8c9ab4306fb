import Foundation
import Subprocess
import Testing

@Suite(.needsLab, .timeLimit(.minutes(30)))
struct AuditLogTests {
  @Test func `The components use exactly their permissions, and send no requests at rest`()
    async throws
  {
    let run = try await Subprocess.run(
      .name("env"),
      arguments: [
        "--chdir", MetalLBBinary.checkout.path, "METALLB_TEST_KUBECONFIG=", "hack/isolate",
        "Tests/EndToEndTests/Audit/scenario.py", try MetalLBBinary.path(),
      ], output: .string(limit: 1 << 20), error: .string(limit: 1 << 20))
    #expect(run.terminationStatus.isSuccess, "\(run.standardOutput)\(run.standardError)")
  }
}
