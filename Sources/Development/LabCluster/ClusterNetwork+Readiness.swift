package import NetworkAddresses
internal import NetworkLab

extension ClusterNetwork {
  /// Waits until the API server passes a readiness check that runs on this machine.
  ///
  /// - Parameters:
  ///   - diagnosisDelay: The delay before testing whether a firewall blocks this machine.
  ///   - checkReadiness: Throws while the server is not ready.
  /// - Throws: ``ClusterRequirementError/blockedByFirewall(_:)`` if only hosts in the lab can connect, or
  ///   `LabError.timedOut`.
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

  /// Returns whether a TCP port is reachable from the lab's client host but not from this machine.
  ///
  /// The client host connects first, which proves that the server is listening. If this machine then fails to connect,
  /// slow server startup is ruled out as the cause.
  private func isBlockedFromMachine(_ address: IPAddress, port: Int) async throws -> Bool {
    let connect = ["timeout", "5", "bash", "-c", "exec 3<>/dev/tcp/\(address)/\(port)"]
    guard try await client.runUnchecked(connect).status.isSuccess else { return false }
    return try await !CommandRunner.runUnchecked(connect).status.isSuccess
  }
}
