import BGP
import ClusterConfiguration
import FRRTesting
import NetworkAddresses
import Testing

@testable import FRR
@testable import MetalLBAPI

/// A test case for one configurable feature. Its expected output is in `Golden/NAME.conf`.
struct Feature: Sendable, CustomTestStringConvertible {
  var name: String
  var peers: [BGPPeer]
  var profiles: [BFDProfile] = []
  var routes: [RouteAnnouncement] = [route("198.51.100.1")]
  var routerID: String?
  var logLevel = IntegratedConfiguration.LogLevel.informational
  var extras = ""
  var testDescription: String { name }

  func configuration() throws -> IntegratedConfiguration {
    IntegratedConfiguration(
      hostname: "worker-1", logLevel: logLevel, peers: try configuredPeers(peers, profiles),
      identifier: routerID.flatMap { IPv4Address($0) }, announcements: routes, extras: extras)
  }

  static let all = [
    Feature(
      name: "one-neighbor", peers: [peer("a")],
      routes: [route("198.51.100.2"), route("198.51.100.1")], routerID: "192.0.2.9"),
    Feature(
      name: "neighbor-options",
      peers: [
        peer("a") {
          $0.peerPort = 1179
          $0.holdTime = "90s"
          $0.keepaliveTime = "30s"
          $0.connectTime = "5s"
          $0.password = #"a"b'c!#$\|?;é"#
          $0.sourceAddress = "192.0.2.9"
          $0.localASN = 64_600
          $0.routerID = "192.0.2.9"
          $0.ebgpMultiHop = true
          $0.enableGracefulRestart = true
        },
        peer("near", "192.0.2.2") {
          var extensions = BGPPeer.Extensions()
          extensions.ttlSecurityHops = 1
          $0.extensions = extensions
        },
      ]),
    Feature(
      name: "as-kinds",
      peers: [
        peer("ibgp", "192.0.2.1") { $0.peerASN = $0.myASN },
        peer("internal", "192.0.2.2") {
          $0.peerASN = nil
          $0.dynamicASN = "internal"
        },
        peer("external", "192.0.2.3") {
          $0.peerASN = nil
          $0.dynamicASN = "external"
        },
        peer("big", "192.0.2.4") { $0.peerASN = 4_200_000_000 },
      ]),
    Feature(
      name: "families",
      peers: [
        peer("four", "192.0.2.1"), peer("six", "2001:db8::1"),
        peer("both", "192.0.2.2") { $0.dualStackAddressFamily = true },
        peer("both-over-six", "2001:db8::2") { $0.dualStackAddressFamily = true },
      ], routes: [route("198.51.100.1"), route("2001:db8:1::1")]),
    Feature(
      name: "unnumbered",
      peers: [
        peer("leaf") {
          $0.peerAddress = nil
          $0.interface = "eth1.100"
          $0.peerASN = nil
          $0.dynamicASN = "external"
        }
      ], routes: [route("198.51.100.1"), route("2001:db8:1::1")]),
    Feature(
      name: "vrf",
      peers: [
        peer("default", "192.0.2.1"),
        peer("red", "192.0.2.1") {
          $0.vrf = "red"
          $0.myASN = 64_700
        },
      ], routes: [route("198.51.100.1"), route("198.51.100.2", peers: "red")]),
    Feature(
      name: "attributes",
      peers: [
        peer("a", "192.0.2.1"), peer("b", "192.0.2.2"),
        peer("ours", "192.0.2.3") { $0.peerASN = $0.myASN },
      ],
      routes: [
        route(
          "198.51.100.1",
          AnnouncementAttributes(
            localPref: 150, multiExitDiscriminator: 7, asPathPrepend: 2,
            communities: [
              .standard(64_512, 7), .standard(65_535, 65_281), .large(64_512, 1, 2),
            ],
            extendedCommunities: extendedCommunities(
              "rt:64512:7", "rt:192.0.2.1:8", "soo:4200000000:9"),
            linkBandwidth: 3)),
        route("198.51.100.2", peers: "b"),
        route(
          "198.51.100.3", AnnouncementAttributes(communities: [.standard(1, 1)]), peers: "a"),
        route(
          "198.51.100.3", AnnouncementAttributes(communities: [.standard(2, 2)]), peers: "b"),
      ]),
    Feature(
      name: "aggregation", peers: [peer("a") { $0.dualStackAddressFamily = true }],
      routes: ["198.51.100.0/24", "198.51.101.0/24", "2001:db8:1::/64"].map { route($0) }
        + ["198.51.100.1", "198.51.100.9", "2001:db8:1::1"].map {
          route($0, AnnouncementAttributes(communities: [.standard(64_512, 1)]))
        }),
    Feature(
      name: "draining",
      peers: [peer("a"), peer("ours", "192.0.2.3") { $0.peerASN = $0.myASN }],
      routes: [route("198.51.100.1", AnnouncementAttributes(localPref: 150, isDraining: true))]),
    Feature(
      name: "bfd",
      peers: [
        peer("a", "192.0.2.1") { $0.bfdProfile = "fast" },
        peer("b", "192.0.2.2") { $0.bfdProfile = "default" },
      ],
      profiles: [
        profile("fast") {
          $0.receiveInterval = 50
          $0.transmitInterval = 60
          $0.detectMultiplier = 5
          $0.echoInterval = 70
          $0.echoMode = true
          $0.passiveMode = true
          $0.minimumTtl = 250
        }, profile("default"), profile("unused"),
      ]),
    Feature(name: "log-level", peers: [], routes: [], logLevel: .debugging),
    Feature(
      name: "extras", peers: [peer("a")],
      extras:
        "ip prefix-list theirs permit 0.0.0.0/0\r\nroute-map 192.0.2.1-in permit 20\r\n match ip address prefix-list theirs\r\n"
    ),
    Feature(
      name: "overrides", peers: [peer("a") { $0.peerPort = 1179 }],
      extras: """
        log stdout warnings
        route-map 192.0.2.1-out permit 65535
        route-map theirs permit 1
        router bgp 64512
         bgp network import-check
         bgp graceful-restart restart-time 60
         neighbor 192.0.2.1 port 2179
         address-family ipv4 unicast
          neighbor 192.0.2.1 route-map theirs in
        """),
    Feature(name: "nothing-announced", peers: [peer("a")], routes: []),
  ]

  private static func extendedCommunities(_ texts: String...) -> [BGPExtendedCommunity] {
    texts.compactMap { try? BGPExtendedCommunity($0) }
  }
}
