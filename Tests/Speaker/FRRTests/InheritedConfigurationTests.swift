import BGP
import ClusterConfiguration
import FRRTesting
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import FRR

/// Compares a configuration that has inherited parts with the one that a speaker with all sources would generate.
@Suite struct InheritedConfigurationTests {
  private static let consumers = [IntegratedConfiguration.Consumer.frr, .frrK8s]
  private let valid = peer("valid")
  private let invalid = peer("invalid", "192.0.2.2") {
    $0.bfdProfile = "fast"
    $0.password = "secret"
  }
  private let marked = AnnouncementAttributes(communities: [.standard(64_512, 7)])

  private func configuration(
    _ peers: [BGPPeer], _ routes: [RouteAnnouncement], inherited: InheritedConfiguration? = nil
  ) throws -> IntegratedConfiguration {
    IntegratedConfiguration(
      hostname: "worker-1", peers: try configuredPeers(peers, [profile("fast")]),
      announcements: routes,
      inherited: inherited)
  }

  private func inherit(
    _ previous: IntegratedConfiguration, _ consumer: IntegratedConfiguration.Consumer,
    validPeers: [ConfiguredPeer], unknown: [String] = []
  ) -> InheritedConfiguration {
    var inherited = InheritedConfiguration(
      consumer == .frr
        ? .text(previous.text) : .spec(previous.frrK8sSpec(hostname: "a", passwords: .inline)))
    inherited.update(
      validPeers: validPeers, addressesWithUnknownRoutes: Set(unknown.compactMap { IPAddress($0) }))
    return inherited
  }

  /// Returns a configuration's settings, each with its context, regardless of their order.
  private func settings(
    _ configuration: IntegratedConfiguration, _ consumer: IntegratedConfiguration.Consumer
  ) -> [String] {
    var settings: [String] = []
    guard consumer == .frrK8s else {
      var context: [String] = []
      for line in configuration.text.split(separator: "\n") where line != "!" {
        context = Array(context.prefix(line.prefix { $0 == " " }.count)) + [String(line)]
        if line != "exit" { settings.append(context.joined(separator: " >")) }
      }
      return settings.sorted()
    }
    let bgp = configuration.frrK8sSpec(hostname: "a", passwords: .inline).bgp
    for router in bgp?.routers ?? [] {
      let name = "\(router.asn) \(router.vrf ?? "")"
      for neighbor in router.neighbors ?? [] {
        let prefix = "\(name) \(neighbor)"
        let routes = neighbor.toAdvertise
        settings.append("\(prefix) \(neighbor.password ?? "") \(neighbor.bfdProfile ?? "")")
        for route in routes?.allowed?.prefixes ?? [] {
          settings.append(
            "\(prefix) \(route) originated: \(router.prefixes?.contains(route) == true)")
        }
        for entry in routes?.withCommunity ?? [] {
          settings += (entry.prefixes ?? []).map { "\(prefix) \($0) \(entry.community ?? "")" }
        }
        for entry in routes?.withLocalPref ?? [] {
          settings += (entry.prefixes ?? []).map { "\(prefix) \($0) \(entry.localPref ?? 0)" }
        }
      }
    }
    return (settings + (bgp?.bfdProfiles ?? []).map(\.name)).sorted()
  }

  @Test(arguments: Feature.all, consumers)
  func `Everything stays if every peer is invalid`(
    feature: Feature, consumer: IntegratedConfiguration.Consumer
  ) throws {
    let previous = try feature.configuration()
    var current = previous
    // The second speaker inherits from the first.
    for _ in 0..<2 {
      current = IntegratedConfiguration(
        hostname: "worker-1", logLevel: feature.logLevel, peers: [], announcements: feature.routes,
        extras: feature.extras, inherited: inherit(current, consumer, validPeers: []))
      #expect(settings(current, consumer) == settings(previous, consumer))
    }
  }

  @Test(arguments: consumers)
  func `A peer that never worked changes nothing`(consumer: IntegratedConfiguration.Consumer) throws
  {
    let previous = try configuration([valid], [route("198.51.100.1", marked)])
    let inherited = inherit(previous, consumer, validPeers: try configuredPeers([valid]))
    let routes = [route("198.51.100.2")]
    let current = try configuration([valid], routes, inherited: inherited)
    #expect(settings(current, consumer) == settings(try configuration([valid], routes), consumer))
  }

  @Test(arguments: consumers)
  func `An invalid peer keeps its session and the routes that the node still announces`(
    consumer: IntegratedConfiguration.Consumer
  ) throws {
    let kept = [route("198.51.100.1"), route("198.51.100.2", marked, peers: "invalid")]
    let previous = try configuration([valid, invalid], kept + [route("198.51.100.3")])
    let inherited = inherit(previous, consumer, validPeers: try configuredPeers([valid]))
    let routes = kept + [route("198.51.100.4", peers: "valid")]
    let current = try configuration([valid], routes, inherited: inherited)
    #expect(
      settings(current, consumer)
        == settings(try configuration([valid, invalid], routes), consumer))
  }

  @Test(arguments: consumers)
  func `A peer that was valid in this speaker does not return after its deletion`(
    consumer: IntegratedConfiguration.Consumer
  ) throws {
    let routes = [route("198.51.100.1")]
    let other = peer("other", "192.0.2.3")
    var inherited = inherit(
      try configuration([valid, other], routes), consumer,
      validPeers: try configuredPeers([valid, other]))
    inherited.update(validPeers: try configuredPeers([valid]), addressesWithUnknownRoutes: [])
    let current = try configuration([valid], routes, inherited: inherited)
    #expect(settings(current, consumer) == settings(try configuration([valid], routes), consumer))
  }

  @Test(arguments: consumers)
  func `Only the routes of a missing advertisement stay unchanged`(
    consumer: IntegratedConfiguration.Consumer
  ) throws {
    let missing = [route("198.51.100.1", marked), route("203.0.113.0/24", marked)]
    let previous = try configuration([valid], missing + [route("198.51.100.2")])
    let inherited = inherit(
      previous, consumer, validPeers: try configuredPeers([valid]),
      unknown: ["198.51.100.1", "203.0.113.9", "198.51.100.3"])
    // Another advertisement announces the first address without the community. The last address is new.
    let current = try configuration(
      [valid], [route("198.51.100.1"), route("198.51.100.3")], inherited: inherited)
    let expected = try configuration([valid], missing + [route("198.51.100.3")])
    #expect(settings(current, consumer) == settings(expected, consumer))
  }
}
