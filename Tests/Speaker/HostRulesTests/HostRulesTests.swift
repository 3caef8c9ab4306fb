import KubernetesAPI
import NetworkAddresses
import Testing

@testable import HostRules

@Suite struct HostRulesTests {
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
  ) -> HostedService {
    HostedService(addresses: Set(addresses), announcedAddresses: Set(addresses), ports: ports)
  }

  private func elements(_ address: IPAddress, ports: UInt16...) -> Set<HostRuleElement> {
    Set(ports.map { .port(address, HostPort(.tcp, $0)) }).union([.address(address), .echo(address)])
  }

  /// Returns rules with one Service, after the first transaction.
  private func rules(with service: HostedService) -> HostRules {
    var rules = HostRules()
    rules.update(service, of: key, now: start)
    _ = rules.nextChange(now: start)
    return rules
  }

  @Test func `The first transaction writes the whole table and later ones only the changes`() {
    var rules = HostRules()
    rules.update(service(on: address), of: key, now: start)
    #expect(
      rules.nextChange(now: start)
        == HostRuleChange(replacesTable: true, added: elements(address, ports: 80)))
    #expect(rules.nextChange(now: start).isEmpty)
    rules.update(
      service(on: address, ports: [HostPort(.tcp, 81)]), of: key, now: start)
    #expect(
      rules.nextChange(now: start)
        == HostRuleChange(
          removed: [.port(address, HostPort(.tcp, 80))], added: [.port(address, HostPort(.tcp, 81))]
        ))
    rules.update(nil, of: key, now: start)
    #expect(rules.nextChange(now: start).removed == elements(address, ports: 81))
  }

  @Test(arguments: [0, 1])
  func `An address with too many ports or source ranges gets no rules`(excess: Int) {
    let ports = (1...HostRules.maximumPortCount + excess).map { HostPort(.tcp, UInt16($0)) }
    var restricted = service(on: address)
    restricted.sourceRanges = Set(
      (1...HostRules.maximumSourceRangeCount + excess).compactMap {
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
      rules.nextChange(now: start) == HostRuleChange(removed: elements(address, ports: 80)))
  }

  @Test func `Without endpoints, ping stops immediately and ports are rejected after 2 s`() {
    var rules = rules(with: service(on: address))
    // No node announces the Service now, but clients still reach the node that did.
    var idle = HostedService(
      addresses: [address], ports: [HostPort(.tcp, 80)], hasEndpoints: false,
      hasUsableEndpoint: false)
    rules.update(idle, of: key, now: start)
    #expect(rules.nextChange(now: start) == HostRuleChange(removed: [.echo(address)]))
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
    var rules = HostRules()
    let idle = HostedService(addresses: [address], hasEndpoints: false, hasUsableEndpoint: false)
    rules.update(idle, of: key, now: start)
    #expect(rules.nextChange(now: start + .seconds(3)) == HostRuleChange(replacesTable: true))
    // An idle Service does get rules if the previous speaker process announced its address.
    var successor = HostRules()
    successor.adopt([address])
    successor.update(idle, of: key, now: start)
    #expect(successor.nextChange(now: start + .seconds(3)).added == [.address(address)])
  }

  @Test func `The previous speaker's rules stay while its routes may be in effect`() {
    var rules = HostRules()
    rules.adopt([address])
    var routed = HostedService(addresses: [address, otherAddress], ports: [HostPort(.tcp, 80)])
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
        == HostRuleChange(removed: [.port(address, HostPort(.tcp, 25))]))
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
    var rules = HostRules()
    rules.update(restricted, of: key, now: start)
    // The kernel rejects overlapping ranges.
    let expected = elements(address, ports: 80).union([
      .restricted(address), .source(address, wide),
    ])
    #expect(rules.nextChange(now: start).added == expected)
    // The port is never rejected, because excluded clients would also see the rejection.
    (restricted.hasEndpoints, restricted.hasUsableEndpoint) = (false, false)
    rules.update(restricted, of: key, now: start)
    #expect(rules.nextChange(now: start + .seconds(5)) == HostRuleChange(removed: [.echo(address)]))
    // An unrestricted Service at the same address removes the restriction.
    rules.update(
      service(on: address, ports: [HostPort(.tcp, 25)]),
      of: NamespacedName(namespace: "shop", name: "mail"), now: start)
    #expect(
      rules.nextChange(now: start + .seconds(5)).removed == [
        .restricted(address), .source(address, wide),
      ])
  }

  @Test func `All elements are renewed together, three times a minute`() throws {
    var rules = HostRules()
    var elements: Set<HostRuleElement> = []
    var now = start
    for index: UInt8 in 0..<30 {
      let address = try #require(IPAddress(bytes: [10, 0, 0, index]))
      rules.update(
        service(on: address), of: NamespacedName(namespace: "shop", name: "\(index)"), now: now)
      elements.formUnion(rules.nextChange(now: now).added)
      now += HostRules.updateInterval
    }
    #expect(elements.count == 90)
    var commits: [Duration] = []
    while now <= start + .seconds(80) {
      let change = rules.nextChange(now: now)
      if !change.isEmpty {
        commits.append(now - start)
        #expect(change == HostRuleChange(removed: elements, added: elements))
      }
      now += HostRules.updateInterval
    }
    #expect(commits == [.seconds(20), .seconds(40), .seconds(60), .seconds(80)])
  }

  @Test func `Enabling a port or ping triggers conntrack scans for older connections`() {
    var rules = rules(with: service(on: address))
    #expect(rules.contains(.echo(address)))
    #expect(!rules.contains(.echo(otherAddress)))
    func searches(until end: Duration) -> [Duration] {
      stride(from: 0, through: end / HostRules.updateInterval, by: 1).map {
        HostRules.updateInterval * $0
      }
      .filter {
        _ = rules.nextChange(now: start + $0)
        return rules.takeDueConntrackScan(now: start + $0)
      }
    }
    // Renewals trigger no further scans.
    #expect(searches(until: .seconds(100)) == [.zero, .seconds(1), .seconds(4)])
    // Removing an element does not trigger a scan either.
    rules.update(service(on: address, ports: []), of: key, now: start)
    #expect(searches(until: .seconds(10)).isEmpty)
  }

  @Test func `A lost table is rewritten completely`() {
    var rules = rules(with: service(on: address, otherAddress))
    rules.invalidate()
    #expect(
      rules.nextChange(now: start)
        == HostRuleChange(
          replacesTable: true,
          added: elements(address, ports: 80).union(elements(otherAddress, ports: 80))))
  }

  @Test func `An address is renewed even if it changes in the same transaction`() {
    var rules = rules(with: service(on: address))
    let now = start + .seconds(30)
    rules.update(service(on: address, ports: [HostPort(.tcp, 81)]), of: key, now: now)
    #expect(
      rules.nextChange(now: now)
        == HostRuleChange(
          removed: elements(address, ports: 80), added: elements(address, ports: 81)))
  }
}
