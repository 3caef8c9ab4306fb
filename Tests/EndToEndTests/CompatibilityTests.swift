import Foundation
import Subprocess
import Testing

@Suite(.needsLab, .timeLimit(.minutes(10)))
struct CompatibilityTests {
  @Test func `The CRDs and webhooks accept what upstream accepts, except as documented`()
    async throws
  {
    let run = try await Subprocess.run(
      .name("env"),
      arguments: [
        "--chdir", MetalLBBinary.checkout.path, "METALLB_TEST_KUBECONFIG=", "hack/isolate",
        "Benchmarks/compatibility.py", "--binary", try MetalLBBinary.path(),
      ], output: .string(limit: 1 << 20), error: .string(limit: 1 << 20))
    #expect(run.terminationStatus.isSuccess, "\(run.standardOutput)\(run.standardError)")
  }
}
