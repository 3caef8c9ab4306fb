import BGP
import ClusterConfiguration
import FRRTesting
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import FRR

/// Checks the generated frr-k8s objects against the rules that the real frr-k8s was observed to enforce.
@Suite struct FRRK8sConfigurationTests {
  @Test(arguments: Feature.all) func `The generated spec satisfies the validation rules of frr-k8s`(
    feature: Feature
  ) throws {
    let configuration = try feature.configuration()
    #expect(configuration.problems.isEmpty)
    let spec = configuration.frrK8sSpec(hostname: "worker-1", passwords: .inline)
    let bgp = try #require(spec.bgp)
    #expect(bgp.routers?.count == Set(configuration.routers.map(\.vrf)).count)
    for router in bgp.routers ?? [] {
      for neighbor in router.neighbors ?? [] { expectValid(neighbor, of: router, in: bgp) }
    }
  }

  private func expectValid(
    _ neighbor: FRRConfiguration.Neighbor, of router: FRRConfiguration.Router,
    in bgp: FRRConfiguration.BGP
  ) {
    #expect((neighbor.asn == nil) != (neighbor.dynamicASN == nil))
    #expect((neighbor.address == nil) != (neighbor.interface == nil))
    #expect((neighbor.holdTime == nil) == (neighbor.keepaliveTime == nil))
    #expect(neighbor.localASN != router.asn)
    if let name = neighbor.bfdProfile {
      #expect(bgp.bfdProfiles?.contains { $0.name == name } == true)
    }
    let allowed = Set(neighbor.toAdvertise?.allowed?.prefixes ?? [])
    #expect(allowed.isSubset(of: router.prefixes ?? []))
    if let address = neighbor.address, neighbor.dualStackAddressFamily != true {
      #expect(allowed.allSatisfy { $0.contains(":") == address.contains(":") })
    }
    let preferred = (neighbor.toAdvertise?.withLocalPref ?? []).flatMap { $0.prefixes ?? [] }
    #expect(Set(preferred).count == preferred.count && allowed.isSuperset(of: preferred))
    for marked in neighbor.toAdvertise?.withCommunity ?? [] {
      #expect(allowed.isSuperset(of: marked.prefixes ?? []))
      #expect(marked.community?.wholeMatch(of: /\d+:\d+|large:\d+:\d+:\d+/) != nil)
    }
  }

  @Test func `Every field is converted, and Secrets are passed by reference`() throws {
    let peer = peer("a") {
      $0.sourceAddress = "192.0.2.9"
      $0.localASN = 64_600
      $0.holdTime = "90s"
      $0.connectTime = "5s"
      $0.password = "secret"
      $0.bfdProfile = "fast"
      $0.enableGracefulRestart = true
    }
    var peers = try configuredPeers([peer], [profile("fast") { $0.receiveInterval = 50 }])
    let spec = { (passwords: FRRK8sPasswordSource) in
      IntegratedConfiguration(
        hostname: "worker-1", peers: peers,
        announcements: [
          route("198.51.100.1", AnnouncementAttributes(localPref: 150)),
          route("198.51.100.2", AnnouncementAttributes(communities: [.large(1, 2, 3)])),
        ]
      ).frrK8sSpec(hostname: "label-of-worker-1", passwords: passwords)
    }
    let written = spec(.inline)
    #expect(written.nodeSelector?.matchLabels == ["kubernetes.io/hostname": "label-of-worker-1"])
    let neighbor = try #require(written.bgp?.routers?.first?.neighbors?.first)
    #expect(neighbor.sourceaddress == "192.0.2.9")
    #expect(neighbor.localASN == 64_600)
    #expect(
      [neighbor.holdTime, neighbor.keepaliveTime, neighbor.connectTime] == ["1m30s", "30s", "5s"])
    #expect(neighbor.enableGracefulRestart == true)
    #expect(neighbor.password == "secret")
    #expect(neighbor.toAdvertise?.withCommunity?.map(\.community) == ["large:1:2:3"])
    // Local preference applies only to iBGP peers.
    #expect(neighbor.toAdvertise?.withLocalPref == nil)
    #expect(written.bgp?.bfdProfiles?.map(\.spec.receiveInterval) == [50])

    peers[0].passwordSecret = "a-password"
    let referring = spec(.secrets(namespace: "frr-k8s-system"))
    let other = try #require(referring.bgp?.routers?.first?.neighbors?.first)
    #expect(other.password == nil)
    #expect(
      other.passwordSecret == SecretReference(name: "a-password", namespace: "frr-k8s-system"))
  }

  @Test func `Prefixes are grouped by their prepend count, for eBGP peers only`() throws {
    let inside = peer("b") { ($0.peerAddress, $0.peerASN) = ("192.0.2.2", $0.myASN) }
    let counts = [3, 0, 10, 3]
    let spec = IntegratedConfiguration(
      hostname: "worker-1", peers: try configuredPeers([peer("a"), inside], []),
      announcements: counts.enumerated().map {
        route("198.51.100.\($0 + 1)", AnnouncementAttributes(asPathPrepend: $1))
      }
    ).frrK8sSpec(hostname: "worker-1", passwords: .inline)
    let neighbors = try #require(spec.bgp?.routers?.first?.neighbors)
    let lists = try neighbors.map {
      try JSONValue(encoding: $0)[path: ["toAdvertise", "withAsPathPrepend"]]
    }
    let expected: JSONValue = [
      ["asPathPrepend": 3, "prefixes": ["198.51.100.1/32", "198.51.100.4/32"]],
      ["asPathPrepend": 10, "prefixes": ["198.51.100.3/32"]],
    ]
    #expect(lists.count == 2 && lists[0] == expected && lists[1] == Optional<JSONValue>.none)
  }

  @Test func `The keepalive time may equal the hold time`() throws {
    let equal = peer("a") { ($0.holdTime, $0.keepaliveTime) = ("9s", "9s") }
    let spec = try Feature(name: "", peers: [equal]).configuration()
      .frrK8sSpec(hostname: "worker-1", passwords: .inline)
    #expect(spec.bgp?.routers?.first?.neighbors?.map(\.keepaliveTime) == ["9s"])
  }
}
