// Benchmarks use this target too. They are static programs, for which the toolchain has no Testing.
#if canImport(Testing)
  package import Testing

  /// Puts a proxy between a test and its API server, so that requests can go wrong.
  package struct FaultsOnRequest: TestTrait, SuiteTrait, TestScoping {
    package var isRecursive: Bool { true }

    @concurrent
    package func provideScope(
      for test: Test, testCase: Test.Case?,
      performing function: @concurrent @Sendable () async throws -> Void
    ) async throws {
      try await TestCluster.$isBehindProxy.withValue(true, operation: function)
    }
  }

  extension Trait where Self == FaultsOnRequest {
    /// See ``TestCluster/inject(_:_:verbs:namespaces:users:_:)``.
    package static var faultsOnRequest: Self { FaultsOnRequest() }
  }

  extension Trait where Self == ConditionTrait {
    /// For tests that change or count what concerns the whole cluster.
    package static var needsClusterOfItsOwn: Self {
      .enabled("the cluster is shared with others") { TestCluster.canBeAlone }
    }
  }
#endif
