import Testing

/// Tests connection handover with real kube-proxy rules and a real router. The test steps are in `handover.py`.
extension SharedLabTests {
  @Suite struct HandoverTests {
    @Test(.timeLimit(.minutes(8)))
    func `Open connections survive a node's exclusion and return, and plan reports them`()
      async throws
    {
      try await Shell.withInstallation { shell in
        try await shell(
          "nsenter --net=$CLIENT Tests/EndToEndTests/handover.py \(try MetalLBBinary.path())")
      }
    }
  }
}
