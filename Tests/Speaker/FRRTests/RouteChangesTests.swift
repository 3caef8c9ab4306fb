import BGP
import ClusterConfiguration
import FRRTesting
import MetalLBAPI
import NetworkAddresses
import SeededRandomness
import Testing

@testable import FRR

@Suite struct RouteChangesTests {
  private static func text(
    _ routes: [RouteAnnouncement], peers: [BGPPeer] = [peer("a"), peer("b", "192.0.2.2")],
    extras: String = ""
  ) throws -> String {
    IntegratedConfiguration(
      hostname: "worker-1", peers: try configuredPeers(peers), announcements: routes, extras: extras
    ).text
  }

  private static let communityAttributes = AnnouncementAttributes(communities: [
    .standard(64_512, 7)
  ])

  @Test func `A new address adds one network line`() throws {
    let before = [route("198.51.100.1")]
    let changes = try RouteChanges(
      from: Self.text(before), to: Self.text(before + [route("198.51.100.2")]))
    let commands = try #require(changes?.commands)
    #expect(commands.count == 5)
    #expect(commands[0...1] == ["router bgp 64512", " address-family ipv4 unicast"])
    #expect(commands[2].hasPrefix("  network 198.51.100.2/32 route-map announced-"))
  }

  @Test func `Route maps are added before their routes and removed after them`() throws {
    let (plain, marked) = (
      [route("198.51.100.1")], [route("198.51.100.1", Self.communityAttributes)]
    )
    let changes = try #require(RouteChanges(from: Self.text(plain), to: Self.text(marked)))
    let commands = changes.commands
    let network = try #require(commands.firstIndex { $0.hasPrefix("  network") })
    let set = try #require(commands.firstIndex(of: " set community 64512:7 additive"))
    let gone = try #require(commands.firstIndex { $0.hasPrefix("no route-map") })
    #expect(set < network && network < gone)
    #expect(changes.changesRouteMaps)
    #expect(!commands.contains { $0.contains("no network") })
  }

  @Test func `An unchanged configuration produces no commands`() throws {
    let text = try Self.text([route("198.51.100.1")], extras: "route-map x permit 1")
    #expect(RouteChanges(from: text, to: text)?.commands == [])
  }

  @Test func `Changes other than routes are left to the reload tool`() throws {
    let text = try Self.text([route("198.51.100.1")])
    for other in [
      try Self.text([route("198.51.100.1")], peers: [peer("a")]),
      try Self.text([route("198.51.100.1")], extras: "route-map x permit 1"),
      "router bgp 64512\n", "", "!\n",
    ] {
      #expect(RouteChanges(from: text, to: other) == nil)
      #expect(RouteChanges(from: other, to: text) == nil)
    }
  }

  /// Applies configuration lines the way FRR does.
  private struct FakeFRR {
    var lines: Set<String> = []

    mutating func apply(_ commands: [String]) {
      var context: [String] = []
      for command in commands {
        let text = command.drop { $0 == " " }
        context = Array(context.prefix(command.count - text.count))
        if text.hasPrefix("no network ") {
          let prefix = "\(context.joined(separator: "/"))/network \(text.dropFirst(11)) "
          lines = lines.filter { !$0.hasPrefix(prefix) }
        } else if text.hasPrefix("no route-map ") {
          lines = lines.filter { $0 != text.dropFirst(3) && !$0.hasPrefix("\(text.dropFirst(3))/") }
        } else if text != "exit", text != "exit-address-family", text != "!" {
          if text.hasPrefix("network ") {
            let words = text.split(separator: " ")
            let prefix = "\(context.joined(separator: "/"))/network \(words[1]) "
            lines = lines.filter { !$0.hasPrefix(prefix) }
          }
          context.append(String(text))
          lines.insert(context.joined(separator: "/"))
        }
      }
    }
  }

  @Test(arguments: 0..<10 as Range<UInt64>)
  func `Incremental changes produce the same result as the full configuration`(seed: UInt64) throws
  {
    var random = SeededGenerator(seed: seed)
    let attributes = [
      AnnouncementAttributes(), Self.communityAttributes, AnnouncementAttributes(localPref: 5),
      AnnouncementAttributes(isDraining: true),
    ]
    var frr = FakeFRR()
    var text = try Self.text([])
    frr.apply(text.split(separator: "\n").map(String.init))
    for _ in 0..<20 {
      let routes = (0..<Int.random(in: 0...30, using: &random)).map { _ in
        RouteAnnouncement(
          prefix: route("198.51.100.\(Int.random(in: 0...40, using: &random))").prefix,
          attributes: attributes[Int.random(in: 0..<attributes.count, using: &random)],
          peers: Bool.random(using: &random) ? .all : .named(["b"]))
      }
      let next = try Self.text(routes)
      let changes = try #require(RouteChanges(from: text, to: next))
      frr.apply(changes.commands)
      var fresh = FakeFRR()
      fresh.apply(next.split(separator: "\n").map(String.init))
      #expect(frr.lines == fresh.lines)
      text = next
    }
  }
}
