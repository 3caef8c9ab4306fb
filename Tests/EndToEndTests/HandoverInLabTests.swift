import Testing

/// Tests connection handover with real kube-proxy rules and a real router. `handover.py` has the steps.
extension SharedLabTests {
  @Suite struct HandoverTests {
    @Test(.timeLimit(.minutes(8)))
    func `Open connections survive the exclusion and return of a node, and plan counts them`()
      async throws
    {
      try await Shell.withInstallation { shell in
        try await shell(
          "nsenter --net=$CLIENT Tests/EndToEndTests/handover.py \(try MetalLBBinary.path())")
      }
    }
  }
}
