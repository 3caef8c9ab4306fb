// Benchmarks also use this target. They are static binaries, for which the toolchain has no Testing module.
#if canImport(Testing)
  package import Testing
  internal import TestEnvironment

  /// Puts a proxy between a test and its API server, so that faults can be injected into requests.
  package struct FaultInjectionTrait: TestTrait, SuiteTrait, TestScoping {
    package var isRecursive: Bool { true }

    @concurrent
    package func provideScope(
      for test: Test, testCase: Test.Case?,
      performing function: @concurrent @Sendable () async throws -> Void
    ) async throws {
      try await TestCluster.$isBehindProxy.withValue(true, operation: function)
    }
  }

  extension Trait where Self == FaultInjectionTrait {
    /// Enables a test to call ``TestCluster/inject(_:_:verbs:namespaces:users:_:)``.
    package static var faultInjection: Self { FaultInjectionTrait() }
  }

  extension Trait where Self == ConditionTrait {
    /// A trait for tests that change or count cluster-wide objects.
    package static var needsExclusiveCluster: Self {
      .enabled("the cluster is shared with others") { TestCluster.supportsExclusiveAccess }
    }

    /// A trait for tests that run programs, such as Python, that a plain `swift test` cannot rely on.
    package static var needsInstalledPrograms: Self {
      .enabled(if: TestEnvironment.allowsServers, "needs other programs; run it with hack/test")
    }
  }
#endif
