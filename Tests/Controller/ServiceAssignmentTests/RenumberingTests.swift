import IPAllocation
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ServiceAssignment

/// Tests that working Services get the new addresses before waiting Services do, although they move later.
@Suite struct RenumberingTests {
  /// A change of the pools that leaves just enough addresses for the working Services `a` and `b`.
  struct Change: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var old: [IPAddressPool]
    var new: [IPAddressPool]
    /// Configures a Service. The arguments are the Service and its position among the working or the other Services.
    var configure: @Sendable (inout Service, Int) -> Void

    init(
      _ name: String, from old: IPAddressPool..., to new: IPAddressPool...,
      configure: @escaping @Sendable (inout Service, Int) -> Void = { _, _ in }
    ) {
      testDescription = name
      self.old = old
      self.new = new
      self.configure = configure
    }
  }

  /// An event during the grace period.
  enum Interruption: CaseIterable {
    case nothing, newService, restart, editedServices
  }

  private static let old = pool("gold", ["10.0.0.0/31"])
  private static let new = pool("gold", ["10.1.0.0/31"])
  private static let oldDual = pool("gold", ["10.0.0.0/31", "fd00::/127"])

  private static func requireBothFamilies(_ service: inout Service) {
    service.spec?.clusterIPs = ["10.96.0.1", "fd96::1"]
    service.spec?.ipFamilyPolicy = "RequireDualStack"
  }

  private static func share(_ service: inout Service, _ index: Int) {
    service.metadata.annotations["metallb.io/allow-shared-ip"] = "key"
    service.spec?.ports = [Service.Port(port: 80 + index)]
  }

  private static func tierPool(_ name: String, _ address: String, tier: Int) -> IPAddressPool {
    let selector = LabelSelector(matchLabels: ["tier": "\(tier)"])
    return pool(name, [address], allocation: .init(serviceSelectors: [selector]))
  }

  static let changes = [
    Change("range replaced", from: old, to: new),
    Change("range shifted", from: old, to: pool("gold", ["10.0.0.1-10.0.0.2"])),
    Change("pool replaced", from: old, to: pool("silver", ["10.1.0.0/31"])),
    Change(
      "pool restricted", from: old,
      to: pool("gold", ["10.0.0.0/31"], allocation: .init(namespaces: ["team"])),
      pool("silver", ["10.1.0.0/31"])),
    Change(
      "pools exchanged", from: tierPool("x", "10.0.0.0", tier: 0),
      tierPool("y", "10.0.0.1", tier: 1),
      to: tierPool("x", "10.0.0.0", tier: 1), tierPool("y", "10.0.0.1", tier: 0)
    ) { $0.metadata.labels["tier"] = "\($1)" },
    Change("pool requested", from: old, to: new) { service, _ in
      service.metadata.annotations["metallb.io/address-pool"] = "gold"
    },
    Change(
      "requested pool moved", from: old, to: new, pool("manual", ["10.0.0.0/31"], autoAssign: false)
    ) {
      service, _ in service.metadata.annotations["metallb.io/address-pool"] = "gold"
    },
    Change("new addresses requested by others", from: old, to: new) { service, index in
      if service.metadata.name.count > 1 { service.spec?.loadBalancerIP = "10.1.0.\(index)" }
    },
    Change(
      "both families replaced", from: oldDual, to: pool("gold", ["10.1.0.0/31", "fd01::/127"])
    ) {
      service, _ in requireBothFamilies(&service)
    },
    Change("one family replaced", from: oldDual, to: pool("gold", ["10.1.0.0/31", "fd00::/127"])) {
      service, _ in requireBothFamilies(&service)
    },
    Change(
      "dual-stack Service needs the first pool", from: pool("gold", ["10.0.0.0/31", "fd00::"]),
      to: pool("gold", ["10.1.0.0", "fd01::"]), pool("silver", ["10.2.0.0"])
    ) { if $1 == 1 { requireBothFamilies(&$0) } },
    Change(
      "shared address replaced", from: pool("gold", ["10.0.0.0"]), to: pool("gold", ["10.1.0.0"])
    ) {
      share(&$0, $1)
    },
    Change(
      "one shared family replaced", from: pool("gold", ["10.0.0.0", "fd00::"]),
      to: pool("gold", ["10.1.0.0", "fd00::"])
    ) {
      share(&$0, $1)
      requireBothFamilies(&$0)
    },
    Change(
      "several addresses", from: pool("gold", ["10.0.0.0/30"]), to: pool("gold", ["10.1.0.0/30"])
    ) {
      service, _ in service.metadata.annotations["metallb.io/addresses"] = "2"
    },
  ]

  /// Returns a cluster in which `a` and `b` work and two older Services wait, before the change is applied.
  private func cluster(before change: Change, seed: UInt64 = 0) -> ClusterModel {
    var model = ClusterModel(seed: seed)
    model.pools = change.old
    model.restart()
    for (index, name) in ["a", "b", "waiting0", "waiting1"].enumerated() {
      model.add(service(name, created: index < 2 ? 10 : 1) { change.configure(&$0, index % 2) })
    }
    #expect(model.addresses.keys.sorted() == ["a", "b"])
    return model
  }

  @Test(arguments: changes, Interruption.allCases)
  func `Working Services get the addresses that the plan predicts`(
    change: Change, interruption: Interruption
  ) {
    for seed: UInt64 in 0..<4 {
      var model = cluster(before: change, seed: seed)
      let before = model.addresses
      let plan = AssignmentPlanTests.plan(
        change.old, change.new, services: Array(model.services.values))
      var predicted = before
      for change in plan.changes { predicted[change.service.name] = change.after }
      model.apply(change.new)
      switch interruption {
      case .nothing: break
      case .newService: model.add(service("new", created: 20) { change.configure(&$0, 0) })
      case .restart:
        model.restart()
        _ = model.settle()
      case .editedServices:
        for (name, port) in [("a", 1000), ("b", 1001)] {
          model.edit(name) { $0.spec?.ports?.append(Service.Port(port: port)) }
        }
      }
      #expect(model.addresses == before)
      model.endGracePeriod()
      #expect(model.addresses.mapValues(\.count) == before.mapValues(\.count))
      #expect(model.addresses == predicted)
      #expect(model.violations() == [])
    }
  }

  @Test(arguments: changes)
  func `A change that is reverted changes no address`(change: Change) {
    var model = cluster(before: change)
    let before = model.addresses
    model.apply(change.new)
    model.apply(change.old)
    model.endGracePeriod()
    #expect(model.addresses == before)
    #expect(model.convergence.allocator.excludedAddresses == [])
  }

  @Test func `Waiting Services get the new range as soon as the old range is back`() {
    var model = cluster(before: Self.changes[0])
    model.apply([Self.new])
    model.apply([pool("gold", ["10.0.0.0/31", "10.1.0.0/31"])])
    #expect(model.addresses.count == 4)
    #expect(model.addresses["a"] == ["10.0.0.0"] && model.addresses["b"] == ["10.0.0.1"])
  }

  @Test(arguments: ["range replaced", "new addresses requested by others"])
  func `Other Services are not delayed if there is enough room`(name: String) throws {
    var model = cluster(before: try #require(Self.changes.first { $0.testDescription == name }))
    model.apply([pool("gold", ["10.1.0.0-10.1.0.4"])])
    model.add(service("new", created: 20))
    #expect(model.addresses.count == 5)
    model.endGracePeriod()
    #expect(model.addresses.count == 5 && model.violations() == [])
  }

  @Test(arguments: ["a", "b"], ["10.1.0.0", "10.1.0.1"])
  func `A working Service can request any of the new addresses`(name: String, address: String) {
    var model = cluster(before: Self.changes[0])
    model.apply([Self.new])
    model.edit(name) { $0.spec?.loadBalancerIP = address }
    #expect(model.addresses[name] == [address])
    model.endGracePeriod()
    #expect(model.addresses.keys.sorted() == ["a", "b"])
  }

  @Test(arguments: [("10.0.0.0", ["b"]), ("10.1.0.0", ["b"]), ("10.1.0.0/31", ["b", "waiting0"])])
  func `The address of a deleted Service goes to a working Service first`(
    range: String, expected: [String]
  ) {
    var model = cluster(before: Self.changes[0])
    model.apply([pool("gold", [range])])
    model.services["a"] = nil
    model.queue.insert("a")
    model.endGracePeriod()
    #expect(model.addresses.keys.sorted() == expected)
  }

  @Test func `Working Services keep their precedence while another pool is invalid`() {
    var model = cluster(before: Self.changes[0])
    model.apply([Self.new, pool("broken", ["nonsense"])])
    model.apply([Self.new])
    model.endGracePeriod()
    #expect(model.addresses.keys.sorted() == ["a", "b"])
  }

  @Test func `The Services of an invalid pool do not block other pools`() {
    var model = cluster(before: Self.changes[0])
    model.apply([pool("gold", ["nonsense"]), pool("silver", ["10.1.0.0/31"])])
    #expect(model.addresses.count == 4)
  }

  @Test func `Working Services keep their precedence if the old pool is deleted first`() {
    var model = cluster(before: Self.changes[0])
    model.apply([])
    model.apply([pool("silver", ["10.1.0.0/31"])])
    model.endGracePeriod()
    #expect(model.addresses.keys.sorted() == ["a", "b"])
  }
}

extension ClusterModel {
  /// The addresses of the Services that have any.
  fileprivate var addresses: [String: [String]] {
    services.mapValues(\.ingressIPs).filter { !$0.value.isEmpty }
  }

  fileprivate mutating func add(_ service: Service) {
    services[service.metadata.name] = service
    edit(service.metadata.name) { _ in }
  }

  fileprivate mutating func edit(_ name: String, _ change: (inout Service) -> Void) {
    guard var service = services[name] else { return }
    change(&service)
    service.metadata.resourceVersion = nextVersion()
    services[name] = service
    queue.insert(name)
    _ = settle()
  }

  /// Replaces the pools and stops the clock within the grace period.
  fileprivate mutating func apply(_ new: [IPAddressPool]) {
    now = Timestamp(seconds: 1000)
    pools = new
    reconfigure()
    _ = settle()
  }
}
