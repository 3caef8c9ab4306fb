import KubernetesAPI
import NetworkAddresses
import Testing

@testable import NodeRules

@Suite struct PingPlannerTests {
  private let start = ContinuousClock.now
  private let key = NamespacedName(namespace: "shop", name: "web")
  private let address: IPAddress
  private let otherAddress: IPAddress

  init() throws {
    address = try #require(IPAddress("192.0.2.1"))
    otherAddress = try #require(IPAddress("192.0.2.2"))
  }

  private func service(
    on addresses: IPAddress..., ports: Set<HostPort> = [HostPort(.tcp, 80)]
  ) -> PingService {
    PingService(addresses: Set(addresses), announcedAddresses: Set(addresses), ports: ports)
  }

  private func elements(_ address: IPAddress, ports: UInt16...) -> Set<PingElement> {
    Set(ports.map { .port(address, HostPort(.tcp, $0)) }).union([.address(address), .echo(address)])
  }

  /// Returns rules with one Service, after the first plan.
  private func rules(with service: PingService) -> Planner {
    var rules = Planner()
    rules.update(service, of: key, now: start)
    _ = rules.nextChange(now: start)
    return rules
  }

  @Test func `The elements follow the ports of a Service`() {
    var rules = Planner()
    rules.update(service(on: address), of: key, now: start)
    #expect(
      rules.nextChange(now: start)
        == Change(added: elements(address, ports: 80)))
    #expect(rules.nextChange(now: start).isEmpty)
    rules.update(
      service(on: address, ports: [HostPort(.tcp, 81)]), of: key, now: start)
    #expect(
      rules.nextChange(now: start)
        == Change(
          removed: [.port(address, HostPort(.tcp, 80))], added: [.port(address, HostPort(.tcp, 81))]
        ))
    rules.update(nil, of: key, now: start)
    #expect(rules.nextChange(now: start).removed == elements(address, ports: 81))
  }

  @Test(arguments: [0, 1])
  func `An address with too many ports or source ranges gets no rules`(excess: Int) {
    let ports = (1...PingPlanner.maximumPortCount + excess).map { HostPort(.tcp, UInt16($0)) }
    var restricted = service(on: address)
    restricted.sourceRanges = Set(
      (1...PingPlanner.maximumSourceRangeCount + excess).compactMap {
        CIDRBlock("2001:db8:\($0)::/48")
      })
    for large in [service(on: address, ports: Set(ports)), restricted] {
      var rules = rules(with: service(on: otherAddress))
      rules.update(large, of: NamespacedName(namespace: "tenant", name: "large"), now: start)
      #expect(rules.nextChange(now: start).isEmpty == (excess > 0))
      #expect(rules.contains(.echo(otherAddress)))
    }
  }

  @Test func `An address that moves to another node is removed`() {
    var rules = rules(with: service(on: address))
    var moved = service(on: address)
    moved.announcedAddresses = []
    rules.update(moved, of: key, now: start)
    #expect(
      rules.nextChange(now: start) == Change(removed: elements(address, ports: 80)))
  }

  @Test func `Without endpoints, ping stops immediately and ports are rejected after 2 s`() {
    var rules = rules(with: service(on: address))
    // No node announces the Service now, but clients still reach the node that did.
    var idle = PingService(
      addresses: [address], ports: [HostPort(.tcp, 80)], hasEndpoints: false,
      hasUsableEndpoint: false)
    rules.update(idle, of: key, now: start)
    #expect(rules.nextChange(now: start) == Change(removed: [.echo(address)]))
    // Changing the Service does not restart the timer.
    idle.ports.insert(HostPort(.tcp, 81))
    rules.update(idle, of: key, now: start + .milliseconds(1900))
    #expect(
      rules.nextChange(now: start + .milliseconds(1900)).added == [
        .port(address, HostPort(.tcp, 81))
      ])
    #expect(
      rules.nextChange(now: start + .seconds(2)).removed == [
        .port(address, HostPort(.tcp, 80)), .port(address, HostPort(.tcp, 81)),
      ])
    rules.update(service(on: address), of: key, now: start + .seconds(3))
    #expect(
      rules.nextChange(now: start + .seconds(3)).added == [
        .port(address, HostPort(.tcp, 80)), .echo(address),
      ])
  }

  @Test func `An idle Service that this node did not announce gets no rules`() {
    var rules = Planner()
    let idle = PingService(addresses: [address], hasEndpoints: false, hasUsableEndpoint: false)
    rules.update(idle, of: key, now: start)
    #expect(rules.nextChange(now: start + .seconds(3)) == Change())
    // An idle Service does get rules if the previous speaker process announced its address.
    var successor = Planner(inheritedAddresses: [address])
    successor.update(idle, of: key, now: start)
    #expect(successor.nextChange(now: start + .seconds(3)).added == [.address(address)])
  }

  @Test func `The previous speaker's rules stay while its routes may be in effect`() {
    var rules = Planner(inheritedAddresses: [address])
    var routed = PingService(addresses: [address, otherAddress], ports: [HostPort(.tcp, 80)])
    routed.mayHaveInheritedRoutes = true
    rules.update(routed, of: key, now: start)
    #expect(rules.nextChange(now: start).added == elements(address, ports: 80))
    routed.mayHaveInheritedRoutes = false
    rules.update(routed, of: key, now: start)
    #expect(rules.nextChange(now: start).removed == elements(address, ports: 80))
  }

  @Test func `The rules for a shared address combine all its Services`() {
    var rules = rules(with: service(on: address))
    let second = NamespacedName(namespace: "shop", name: "mail")
    var mail = service(on: address, ports: [HostPort(.tcp, 25)])
    (mail.hasEndpoints, mail.hasUsableEndpoint) = (false, false)
    rules.update(mail, of: second, now: start)
    #expect(rules.nextChange(now: start).added == [.port(address, HostPort(.tcp, 25))])
    #expect(
      rules.nextChange(now: start + .seconds(2))
        == Change(removed: [.port(address, HostPort(.tcp, 25))]))
    rules.update(nil, of: key, now: start + .seconds(2))
    #expect(
      rules.nextChange(now: start + .seconds(2)).removed == [
        .port(address, HostPort(.tcp, 80)), .echo(address),
      ])
  }

  @Test func `Only the allowed clients of a restricted Service get a response`() throws {
    let wide = try #require(CIDRBlock("10.0.0.0/8"))
    let narrow = try #require(CIDRBlock("10.1.0.0/16"))
    let foreign = try #require(CIDRBlock("fd00::/8"))
    var restricted = service(on: address)
    restricted.sourceRanges = [wide, narrow, foreign]
    var rules = Planner()
    rules.update(restricted, of: key, now: start)
    // The kernel rejects overlapping ranges.
    let expected = elements(address, ports: 80).union([
      .restricted(address), .source(address, wide),
    ])
    #expect(rules.nextChange(now: start).added == expected)
    // The port is never rejected, because excluded clients would also see the rejection.
    (restricted.hasEndpoints, restricted.hasUsableEndpoint) = (false, false)
    rules.update(restricted, of: key, now: start)
    #expect(rules.nextChange(now: start + .seconds(5)) == Change(removed: [.echo(address)]))
    // An unrestricted Service at the same address removes the restriction.
    rules.update(
      service(on: address, ports: [HostPort(.tcp, 25)]),
      of: NamespacedName(namespace: "shop", name: "mail"), now: start)
    #expect(
      rules.nextChange(now: start + .seconds(5)).removed == [
        .restricted(address), .source(address, wide),
      ])
  }

  @Test func `Enabling a port or ping triggers conntrack scans for older connections`() {
    var rules = rules(with: service(on: address))
    #expect(rules.contains(.echo(address)))
    #expect(!rules.contains(.echo(otherAddress)))
    func searches(until end: Duration) -> [Duration] {
      stride(from: 0, through: end / Duration.milliseconds(500), by: 1).map {
        Duration.milliseconds(500) * $0
      }
      .filter {
        _ = rules.nextChange(now: start + $0)
        return rules.takeDueConntrackScan(now: start + $0)
      }
    }
    #expect(searches(until: .seconds(100)) == [.zero, .seconds(1), .seconds(4)])
    // Removing an element does not trigger a scan either.
    rules.update(service(on: address, ports: []), of: key, now: start)
    #expect(searches(until: .seconds(10)).isEmpty)
  }
}

private struct Change: Equatable {
  var removed: Set<PingElement> = []
  var added: Set<PingElement> = []

  var isEmpty: Bool { self == Change() }
}

/// Shows how each plan differs from the previous one.
private struct Planner {
  private var planner: PingPlanner
  private var elements: Set<PingElement> = []

  init(inheritedAddresses: Set<IPAddress> = []) {
    planner = PingPlanner(inheritedAddresses: inheritedAddresses)
  }

  mutating func update(
    _ service: PingService?, of key: NamespacedName, now: ContinuousClock.Instant
  ) {
    planner.update(service, of: key, now: now)
  }

  mutating func nextChange(now: ContinuousClock.Instant) -> Change {
    let old = exchange(&elements, with: Set(planner.plan(now: now).values.joined()))
    return Change(removed: old.subtracting(elements), added: elements.subtracting(old))
  }

  mutating func takeDueConntrackScan(now: ContinuousClock.Instant) -> Bool {
    planner.takeDueConntrackScan(now: now)
  }

  func contains(_ element: PingElement) -> Bool { elements.contains(element) }
}
