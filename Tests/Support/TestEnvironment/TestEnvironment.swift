import Glibc

/// What the environment says about which tests to run.
package enum TestEnvironment {
  /// Whether large test matrices run in full instead of as a sample. The release workflow sets `METALLB_TEST_ALL=1`.
  package static let runsAllCases = value(of: "METALLB_TEST_ALL") == "1"

  /// Whether tests may start servers and create namespaces. A plain `swift test` runs on this machine's network, so
  /// it skips those tests.
  package static let allowsServers = value(of: "METALLB_TEST_ISOLATED") == "1"

  /// Why a test is skipped unless ``allowsServers`` is true.
  package static let skipReason = "needs root or servers; run it with hack/test"

  private static func value(of name: String) -> String? { getenv(name).map { String(cString: $0) } }
}
