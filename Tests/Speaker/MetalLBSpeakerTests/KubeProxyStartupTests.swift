import Announcement
import Logging
import ManualTime
import NetworkAddresses
import Testing
import Timekeeping

@testable import MetalLBSpeaker

@Suite struct KubeProxyStartupTests {
  private static let procNetTCPSamples = (
    idle: """
      sl  local_address rem_address   st
       0: 0100007F:2810 0100007F:C35C 01
    """,
    running: """
      sl  local_address                         rem_address                           st
       0: 00000000000000000000000000000000:2810 00000000000000000000000000000000:0000 0A
    """
  )

  /// Returns how long a speaker waits if its node has been up for `uptime` and kube-proxy starts listening after
  /// `delay`.
  ///
  /// - Parameter otherNodeResults: The results of probing kube-proxy's port on the other nodes.
  private func waitingTime(
    uptime: Duration?, proxyStartDelay delay: Duration?,
    otherNodeResults: [ProbeResult] = [.refused, .success]
  ) async throws -> Duration {
    let addresses = otherNodeResults.indices.map {
      IPAddress.v4(IPv4Address(rawValue: UInt32($0 + 1)))
    }
    let clock = ManualClock()
    let start = KubeProxyStartup(
      time: TimeSource(clock: clock),
      logger: Logger(label: "test") { uptime in SwiftLogNoOpLogHandler() },
      uptime: uptime,
      readConnections: {
        KernelConnections(
          delay.map { clock.elapsed >= $0 } ?? false
            ? Self.procNetTCPSamples.running : Self.procNetTCPSamples.idle)
      },
      runProbe: { probe in
        addresses.firstIndex(of: probe.address).map { otherNodeResults[$0] } ?? .notSent
      })
    async let end: Void = {
      try await start.wait(otherNodes: addresses)
      // This final sleep signals to the test that the wait has finished.
      try await clock.sleep(until: clock.start + .seconds(1000))
    }()
    while true {
      await clock.waitForSleepers()
      guard let next = clock.deadlines.first, next < clock.start + .seconds(1000) else { break }
      clock.advance(to: next)
    }
    let elapsed = clock.elapsed
    clock.advance(by: .seconds(1000))
    try await end
    return elapsed
  }

  @Test func `After node boot, a speaker waits for kube-proxy's rules`() async throws {
    #expect(
      try await waitingTime(uptime: .seconds(20), proxyStartDelay: .seconds(5))
        == .seconds(5) + KubeProxyStartup.ruleProgrammingDelay)
    #expect(try await waitingTime(uptime: .seconds(20), proxyStartDelay: .zero) == .zero)
  }

  @Test(arguments: [[], [.refused, .refused], [.timedOut]] as [[ProbeResult]])
  func `A speaker does not wait unless kube-proxy responds on another node`(others: [ProbeResult])
    async throws
  {
    #expect(
      try await waitingTime(uptime: .seconds(20), proxyStartDelay: nil, otherNodeResults: others)
        == .zero)
  }

  @Test func `The wait times out and applies only right after node boot`() async throws {
    #expect(
      try await waitingTime(uptime: .seconds(20), proxyStartDelay: nil) == KubeProxyStartup.timeout)
    #expect(try await waitingTime(uptime: .seconds(300), proxyStartDelay: nil) == .zero)
    #expect(try await waitingTime(uptime: nil, proxyStartDelay: nil) == .zero)
  }
}
