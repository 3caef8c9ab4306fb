import MetalLBAPI
import Testing

@testable import FRR

@Suite struct BFDDeadlockWorkaroundTests {
  private static let configurationText = """
    router bgp 64512
     neighbor 192.0.2.1 remote-as 64513
     neighbor 192.0.2.1 bfd
     neighbor 192.0.2.1 bfd profile fast
     neighbor 192.0.2.2 remote-as 64513
    exit
    !
    router bgp 64512 vrf red
     neighbor eth1 interface remote-as external
     neighbor eth1 bfd
    exit
    """

  private func session(
    _ state: BGPSessionState.BGPStatus, path: Bool? = false, of neighbor: String = "192.0.2.1",
    vrf: String = ""
  ) -> FRRSessionState {
    var session = FRRSessionState(neighbor: neighbor, vrf: vrf, state: state)
    session.isPathUp = path
    return session
  }

  @Test func `BFD is removed until the session is up`() {
    var workaround = BFDDeadlockWorkaround()
    func step(_ state: BGPSessionState.BGPStatus, path: Bool? = false, at now: Int64) -> [[String]]
    {
      workaround.commands(
        forConfiguration: Self.configurationText, sessions: [session(state, path: path)], now: now)
    }
    #expect(step(.idle, at: 0) == [])
    #expect(step(.idle, at: 4) == [])
    #expect(
      step(.idle, at: 5) == [
        ["router bgp 64512", "no neighbor 192.0.2.1 bfd", "end", "clear bgp 192.0.2.1"]
      ])
    #expect(step(.openSent, path: nil, at: 6) == [])
    let restored = [
      [
        "router bgp 64512", "neighbor 192.0.2.1 bfd", "neighbor 192.0.2.1 bfd profile fast", "end",
      ]
    ]
    #expect(step(.established, path: nil, at: 7) == restored)
    #expect(step(.established, at: 30) == [])
    // If the router is down, the workaround is retried periodically.
    #expect(step(.idle, at: 31) == [])
    #expect(step(.idle, at: 35).count == 1)
    #expect(step(.idle, path: nil, at: 44) == [])
    #expect(step(.idle, path: nil, at: 45) == restored)
  }

  @Test func `Only sessions whose BFD path is down are modified`() {
    var workaround = BFDDeadlockWorkaround()
    let sessions = [
      session(.idle, path: true), session(.idle, path: nil, of: "192.0.2.2"),
      session(.idle, of: "eth1", vrf: "red"),
    ]
    #expect(
      workaround.commands(forConfiguration: Self.configurationText, sessions: sessions, now: 0)
        == [])
    #expect(
      workaround.commands(forConfiguration: Self.configurationText, sessions: sessions, now: 9) == [
        ["router bgp 64512 vrf red", "no neighbor eth1 bfd", "end", "clear bgp vrf red eth1"]
      ])
  }

  @Test(arguments: [
    ("FRRouting 10.3 (vm) on Linux(6.1)", true), ("FRRouting 10.2.1 (vm) on Linux", true),
    ("FRRouting 10.4.3 (vm)", false), ("FRRouting 8.4.4 (vm)", false), ("", false),
    ("FRRouting 10.30 (vm)", false),
  ])
  func `Only FRR 10.2 and 10.3 are affected`(version: String, isAffected: Bool) {
    #expect(BFDDeadlockWorkaround.isNeeded(forVersion: version) == isAffected)
  }
}
