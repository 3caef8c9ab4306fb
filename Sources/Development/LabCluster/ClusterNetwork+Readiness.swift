package import NetworkAddresses
internal import NetworkLab

extension ClusterNetwork {
  /// Waits until the API server passes a readiness check that runs on this machine.
  ///
  /// - Parameters:
  ///   - diagnosisDelay: How long to wait before testing whether a firewall blocks this machine.
  ///   - checkReadiness: Throws while the server is not ready.
  /// - Throws: ``ClusterRequirementError/blockedByFirewall(_:)`` if only hosts in the lab can connect, or `LabError.timedOut`.
  package func waitForAPIServer(
    at address: IPAddress, port: Int, diagnosisDelay: Duration = .seconds(20), timeout: Duration,
    checkReadiness: () async throws -> Void
  ) async throws {
    let start = ContinuousClock.now
    while true {
      do {
        return try await checkReadiness()
      } catch {
        let elapsed = ContinuousClock.now - start
        if elapsed >= diagnosisDelay, try await isBlockedFromMachine(address, port: port) {
          throw ClusterRequirementError.blockedByFirewall("\(address)")
        }
        guard elapsed < timeout else {
          throw LabError.timedOut("the API server to become ready: \(error)")
        }
      }
      try await Task.sleep(for: .milliseconds(200))
    }
  }

  /// Returns whether the client host can open a TCP connection to a port, but this machine cannot.
  ///
  /// This machine must be tested after the client host. Otherwise, it might have failed only because the server had not
  /// started yet.
  private func isBlockedFromMachine(_ address: IPAddress, port: Int) async throws -> Bool {
    let connect = ["timeout", "5", "bash", "-c", "exec 3<>/dev/tcp/\(address)/\(port)"]
    guard try await client.runUnchecked(connect).status.isSuccess else { return false }
    return try await !CommandRunner.runUnchecked(connect).status.isSuccess
  }
}
