import Testing

/// Tests the README's promises about open connections, with real kube-proxy rules and a real router.
extension SharedLabTests {
  @Suite struct OpenConnectionTests {
    @Test(.timeLimit(.minutes(15)))
    func
      `No connection breaks in a rollout, a speaker crash, a short outage, or a drain with handover`()
      async throws
    {
      try await Shell.withInstallation { shell in
        let script = "nsenter --net=$CLIENT Tests/EndToEndTests"
        for event in ["rollout", "crash", "outage"] {
          try await shell("\(script)/connections.py \(event)")
        }
        try await shell("\(script)/handover.py \(try MetalLBBinary.path())")
      }
    }
  }
}
