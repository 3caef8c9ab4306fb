import BGP
import ClusterConfiguration
import FRRTesting
import Foundation
import MetalLBAPI
import NamespaceTesting
import NetworkAddresses
import Testing

@testable import FRR
@testable import FRRControl

/// Tests configuration changes against a real FRR sidecar that peers with an FRR router.
@Suite(
  .serialized, .timeLimit(.minutes(3)),
  .enabled(if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")"),
  .enabled(
    if: FRRTestInstance.isInstalled, "needs frr and frr-pythontools, which hack/test installs"))
struct LiveFRRTests {
  private static let communityAttributes = AnnouncementAttributes(
    communities: [.standard(64_512, 7), .large(64_512, 1, 2)])

  private func configurationText(
    _ peers: [BGPPeer], _ routes: [RouteAnnouncement], _ profiles: [BFDProfile] = [],
    extras: String = ""
  ) throws -> String {
    let configuration = IntegratedConfiguration(
      hostname: "node", peers: try configuredPeers(peers, profiles), announcements: routes,
      extras: extras)
    #expect(configuration.problems.isEmpty)
    return configuration.text
  }

  private static let passiveNeighborLines = """
     neighbor 192.0.2.1 remote-as 64512
     neighbor 192.0.2.1 passive
     address-family ipv4 unicast
      neighbor 192.0.2.1 activate

    """

  private func peer(_ change: (inout BGPPeer.Spec) -> Void = { _ in }) -> BGPPeer {
    FRRTesting.peer("router", "192.0.2.2") {
      $0.connectTime = "1s"
      change(&$0)
    }
  }

  private let unnumberedPeer = FRRTesting.peer("unnumbered") {
    $0.peerAddress = nil
    $0.interface = "up0"
    $0.peerASN = nil
    $0.dynamicASN = "external"
  }

  @Test func `An inherited neighbor keeps its session while routes change`() async throws {
    try await FRRTestInstance.withLink(router: Self.passiveNeighborLines) { node, router in
      var reloader = node.reloader
      let (kept, summary) = (
        route("198.51.100.1", Self.communityAttributes), "show bgp summary json"
      )
      try await apply(configurationText([peer()], [kept, route("198.51.100.2")]), &reloader)
      try await router.waitForOutput(summary) { $0.contains("\"pfxRcd\":2") }
      let previous = FRRReloaderClient(configurationFile: reloader.configurationFile).submittedText
      let configuration = IntegratedConfiguration(
        hostname: "node", peers: try configuredPeers([FRRTesting.peer("valid", "192.0.2.3")]),
        announcements: [kept], inherited: InheritedConfiguration(.text(try #require(previous))))
      try await apply(configuration.text, &reloader)
      try await router.waitForOutput(summary) {
        $0.contains("\"pfxRcd\":1") && $0.contains("\"connectionsDropped\":0")
      }
      try await router.waitForOutput("show bgp ipv4 unicast 198.51.100.1/32") {
        $0.contains("64512:7")
      }
    }
  }

  @Test func `A route is added, changed and withdrawn without the reload tool`()
    async throws
  {
    try await FRRTestInstance.withLink(router: Self.passiveNeighborLines) { node, router in
      var reloader = node.reloader
      let show = "show bgp ipv4 unicast 198.51.100.9/32"
      let many = (0..<200).map { route("198.51.101.\($0)") }
      try await apply(configurationText([peer()], many), &reloader)
      try await router.waitForOutput("show bgp summary json") { $0.contains("\"pfxRcd\":200") }
      // Make vtysh and the reload tool fail, to prove that a route-only change needs neither.
      reloader = FRRReloader(
        directory: reloader.directory, startupFile: reloader.startupFile,
        sockets: node.directory.path,
        shell: VTYShell(baseCommand: "false"), reloadCommand: ["false"])
      try await apply(configurationText([peer()], many + [route("198.51.100.9")]), &reloader)
      try await router.waitForOutput(show) { $0.contains("64512") && !$0.contains("ommunity") }
      reloader = FRRReloader(
        directory: reloader.directory, startupFile: reloader.startupFile,
        sockets: node.directory.path,
        shell: node.shell, reloadCommand: ["false"])
      try await apply(
        configurationText([peer()], many + [route("198.51.100.9", Self.communityAttributes)]),
        &reloader)
      try await router.waitForOutput(show) {
        $0.contains("Community: 64512:7") && $0.contains("Large Community: 64512:1:2")
      }
      try await apply(configurationText([peer()], many), &reloader)
      try await router.waitForOutput(show) { !$0.contains("64512") }
      try await router.waitForOutput("show bgp summary json") { $0.contains("\"pfxRcd\":200") }
    }
  }

  @Test func `Peers that have never connected have metrics with their configured names`()
    async throws
  {
    try await FRRTestInstance.withLink(router: "") { node, _ in
      var lines = "router bgp 64512\n neighbor up9 interface remote-as 1\n neighbor up9 bfd\n"
      for address in ["192.0.2.9", "2001:db8::9"] {
        for option in ["remote-as 1", "port 1179", "bfd"] {
          lines += " neighbor \(address) \(option)\n"
        }
      }
      try await node.configure(lines)
      let page = try await FRRExporter(sockets: node.directory.path)
        .renderMetrics()
      for (peer, port) in [("up9", ""), ("192.0.2.9", ":1179"), ("2001:db8::9", ":1179")] {
        #expect(page.contains(#"metallb_bgp_session_up{peer="\#(peer)\#(port)",vrf="default"} 0"#))
        #expect(page.contains(#"metallb_bfd_session_up{peer="\#(peer)",vrf="default"} 0"#))
      }
    }
  }

  @Test func `Missing daemons are detected`() async throws {
    try await TestNamespace.with(1) { namespaces in
      let missing = try await FRRTestInstance.with(in: namespaces[0]) { frr in
        await FRRExporter(sockets: frr.directory.path).missingDaemons()
      }
      #expect(missing == ["staticd", "watchfrr"])
    }
  }

  @Test func `The messages of the installed FRR are recognized`() async throws {
    try await FRRTestInstance.withLink(router: "") { node, _ in
      let version = try await FRROutput.version(in: node.shell.run("show version"))
      #expect(version.first?.isNumber == true)

      try await node.configure(
        "router bgp 64512\n neighbor 203.0.113.9 remote-as 1\n neighbor up9 interface remote-as 1\n"
      )
      let expected: [SessionFailure] = [.notConnected(.unreachable), .notConnected(.noNeighbor)]
      try await node.waitForOutput(FRRSessions.bgpCommand) { output in
        let states = (try? FRRSessions(bgp: output, bfd: "", bfdCounters: ""))?.states ?? []
        return states.compactMap(\.lastReset).map { FRROutput.failure(forReset: $0) } == expected
      }

      let stopped = VTYShell(options: ["--vty_socket", node.directory.path + "/none"])
      let error = await #expect(throws: VTYShellError.self) {
        try await stopped.run("show version")
      }
      #expect(FRROutput.reportsNoDaemons(error?.message ?? ""))
    }
  }

  private func apply(_ text: String, _ reloader: inout FRRReloader) async throws {
    try PrivateFile.write(text, to: reloader.configurationFile)
    let outcome = try await reloader.run(now: 1)
    #expect(outcome == .applied)
  }

  @Test
  func
    `Both families are advertised to a numbered neighbor with BFD and to an unnumbered neighbor`()
    async throws
  {
    let lines = """
       neighbor 192.0.2.1 remote-as 64512
       neighbor 192.0.2.1 passive
       neighbor 192.0.2.1 bfd
       neighbor down0 interface remote-as external
       address-family ipv4 unicast
        neighbor 192.0.2.1 activate
        neighbor down0 activate
       exit-address-family
       address-family ipv6 unicast
        neighbor 192.0.2.1 activate
        neighbor down0 activate

      """
    try await FRRTestInstance.withLink(router: lines) { node, router in
      var reloader = node.reloader
      let numbered = peer {
        $0.dualStackAddressFamily = true
        $0.bfdProfile = "fast"
      }
      let routes = [route("198.51.100.1"), route("2001:db8:1::1")]
      try await apply(
        configurationText(
          [numbered, unnumberedPeer], routes, [profile("fast") { $0.receiveInterval = 100 }]),
        &reloader)
      for prefix in ["ipv4 unicast 198.51.100.1/32", "ipv6 unicast 2001:db8:1::1/128"] {
        try await router.waitForOutput("show bgp \(prefix)") { $0.contains("2 available") }
      }
      try await node.waitForOutput("show bfd peers json") { $0.contains("\"status\":\"up\"") }
      let sessions = try await FRRSessions(
        bgp: node.shell.run(FRRSessions.bgpCommand), bfd: node.shell.run(FRRSessions.bfdCommand),
        bfdCounters: node.shell.run(FRRSessions.bfdCountersCommand))
      #expect(Set(sessions.bgp.map(\.neighbor)) == ["192.0.2.2", "up0"])
      #expect(sessions.bgp.allSatisfy { $0.isUp && $0.announcedPrefixCount == 2 })
      #expect(sessions.bfd.map(\.isUp) == [true])
    }
  }

  @Test func `An unnumbered neighbor that rejects the first connection is soon tried again`()
    async throws
  {
    let advertisements = "interface down0\n no ipv6 nd suppress-ra\n ipv6 nd ra-interval 1\n"
    try await FRRTestInstance.withLink(router: advertisements) { node, router in
      var reloader = node.reloader
      try await apply(configurationText([unnumberedPeer], []), &reloader)
      try await TestProcess.waitUntil("the router has closed a connection") {
        let counters = try await router.namespace.run("nstat", "-as")
        let connections = try await router.namespace.run("ss", "-Htn", "state", "established")
        return counters.contains("TcpPassiveOpens") && connections.isEmpty
      }
      try await router.configure(
        """
        router bgp 64513
         neighbor down0 interface remote-as external
         address-family ipv4 unicast
          neighbor down0 activate

        """)
      try await router.waitForOutput("show bgp summary json") {
        $0.contains(#""state":"Established""#)
      }
    }
  }

  @Test func `A password with special characters reaches FRR unchanged`() async throws {
    let password = #"a"b'c!#$\|?;é<>"#
    let lines = Self.passiveNeighborLines + " neighbor 192.0.2.1 password \(password)\n"
    try await FRRTestInstance.withLink(router: lines) { node, router in
      var reloader = node.reloader
      try await apply(
        configurationText([peer { $0.password = password }], [route("198.51.100.1")]), &reloader)
      try await router.waitForOutput("show bgp ipv4 unicast 198.51.100.1/32") {
        $0.contains("64512")
      }
      let running = try await node.shell.run("show running-config")
      #expect(running.contains(" neighbor 192.0.2.2 password \(password)\n"))
    }
  }

  @Test(arguments: [
    "router bgp 64512\n neighbour 192.0.2.2 shutdown\n",
    "route-map 192.0.2.2-out deny 1\nrouter bgp 64512\n neighbor 192.0.2.2 local-as 64512\n",
  ])
  func `A configuration that FRR rejects is reported and the last good configuration is kept`(
    extras: String
  ) async throws {
    try await FRRTestInstance.withLink(router: Self.passiveNeighborLines) { node, router in
      var reloader = node.reloader
      let routes = [route("198.51.100.1")]
      let good = try configurationText([peer()], routes)
      try await apply(good, &reloader)
      let show = "show bgp ipv4 unicast 198.51.100.1/32"
      try await router.waitForOutput(show) { $0.contains("64512") }
      let before = try await node.shell.run("show running-config")

      try PrivateFile.write(
        configurationText([peer()], routes, extras: extras), to: reloader.configurationFile)
      guard case .rejected(let problem) = try await reloader.run(now: 2) else {
        Issue.record("FRR accepted \(extras)")
        return
      }
      #expect(problem.contains(extras.split(separator: "\n").last ?? "?"), "\(problem)")
      #expect(try String(contentsOfFile: reloader.statusFile, encoding: .utf8) == "2 failure")
      #expect(try String(contentsOfFile: reloader.errorFile, encoding: .utf8) == problem)
      #expect(try await node.shell.run("show running-config") == before)
      #expect(try String(contentsOfFile: reloader.startupFile, encoding: .utf8) == good)

      try await apply(configurationText([peer()], routes + [route("198.51.100.2")]), &reloader)
      try await router.waitForOutput("show bgp ipv4 unicast 198.51.100.2/32") {
        $0.contains("64512")
      }
      try await router.waitForOutput(show) { $0.contains("64512") }
    }
  }
}
