import CompactCollections
import KubernetesAPI
import Layer2
import NetworkAddresses
import Testing

@testable import Announcement

@Suite struct Layer2AnnouncementTableTests {
  var table = Layer2AnnouncementTable()
  let web = NamespacedName(namespace: "ns", name: "web")
  let dns = NamespacedName(namespace: "ns", name: "dns")
  let firstAddress = IPAddress.v4(IPv4Address(rawValue: 0x0a00_0005))
  let secondAddress = IPAddress.v4(IPv4Address(rawValue: 0x0a00_0006))

  func announcement(
    _ addresses: IPAddress..., on interfaces: NameSelection = .all,
    every interval: Duration? = nil, detectsDuplicates: Bool = true
  ) -> Layer2Announcement {
    Layer2Announcement(
      pool: "gold", addresses: addresses,
      settings: AnnouncementSettings(
        interfaces: interfaces, refreshInterval: interval, detectsDuplicates: detectsDuplicates))
  }

  func announce(
    _ address: IPAddress, _ interfaces: NameSelection = .all, every interval: Duration? = nil,
    detectsDuplicates: Bool = true
  ) -> Layer2AnnouncementTable.Change {
    .announce(
      address,
      AnnouncementSettings(
        interfaces: interfaces, refreshInterval: interval, detectsDuplicates: detectsDuplicates))
  }

  @Test mutating func `Announces and withdraws a Service's addresses`() {
    #expect(
      table.set(announcement(firstAddress, secondAddress), for: web)
        == [announce(firstAddress), announce(secondAddress)])
    #expect(table.announcements[web]?.addresses == [firstAddress, secondAddress])
    #expect(table.set(announcement(firstAddress, secondAddress), for: web) == [])
    #expect(table.set(nil, for: web) == [.withdraw(firstAddress), .withdraw(secondAddress)])
    #expect(table.set(nil, for: web) == [])
    #expect(table.announcements[web] == nil)
  }

  @Test mutating func `Changes only the addresses that differ, withdrawals first`() {
    _ = table.set(announcement(firstAddress), for: web)
    #expect(
      table.set(announcement(secondAddress), for: web) == [
        .withdraw(firstAddress), announce(secondAddress),
      ])
    #expect(
      table.set(announcement(firstAddress, secondAddress), for: web) == [announce(firstAddress)])
  }

  @Test mutating func `A shared address is announced until its last Service is withdrawn`() {
    _ = table.set(announcement(firstAddress, on: .named(["eth0"])), for: web)
    #expect(
      table.set(announcement(firstAddress, on: .named(["eth1"])), for: dns)
        == [announce(firstAddress, .named(["eth0", "eth1"]))])
    #expect(
      table.set(announcement(firstAddress, on: .named(["eth0"])), for: dns)
        == [announce(firstAddress, .named(["eth0"]))])
    #expect(table.set(nil, for: web) == [])
    #expect(table.set(announcement(firstAddress), for: dns) == [announce(firstAddress)])
    #expect(table.set(nil, for: dns) == [.withdraw(firstAddress)])
  }

  @Test mutating func `A shared address uses the shortest refresh interval of its Services`() {
    _ = table.set(announcement(firstAddress, every: .seconds(60)), for: web)
    #expect(
      table.set(announcement(firstAddress, every: .seconds(30)), for: dns)
        == [announce(firstAddress, every: .seconds(30))])
    #expect(table.set(announcement(firstAddress, every: .seconds(45)), for: web) == [])
    #expect(table.set(nil, for: dns) == [announce(firstAddress, every: .seconds(45))])
    #expect(table.set(announcement(firstAddress), for: web) == [announce(firstAddress)])
  }

  @Test mutating func `A shared address is probed only if all its Services enable probing`() {
    _ = table.set(announcement(firstAddress), for: web)
    #expect(
      table.set(announcement(firstAddress, detectsDuplicates: false), for: dns)
        == [announce(firstAddress, detectsDuplicates: false)])
    #expect(table.set(announcement(firstAddress), for: dns) == [announce(firstAddress)])
  }

  @Test mutating func `Removing all announcements withdraws every address`() {
    _ = table.set(announcement(secondAddress), for: web)
    _ = table.set(announcement(firstAddress, secondAddress), for: dns)
    #expect(Set(table.announcements.keys) == [web, dns])
    #expect(table.removeAll() == [firstAddress, secondAddress])
    #expect(table.announcements.isEmpty)
    #expect(table.removeAll() == [])
  }
}
