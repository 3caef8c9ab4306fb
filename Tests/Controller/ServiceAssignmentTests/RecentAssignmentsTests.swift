import IPAllocation
import NetworkAddresses
import ServiceAssignment
import Testing

@Suite struct RecentAssignmentsTests {
  private let start = ContinuousClock.now
  private let service = ServiceKey(namespace: "ns", name: "web")
  private let address = IPAddress("203.0.113.7") ?? .v4(.unspecified)

  private func makeRecentAssignments() -> RecentAssignments {
    var addresses = RecentAssignments()
    addresses.recordAssignment([address], to: service, now: start)
    return addresses
  }

  private func canReplace(in addresses: RecentAssignments, after time: Duration) -> Bool {
    var addresses = addresses
    return addresses.tryRecordReplacement(of: address, for: service, now: start + time)
  }

  @Test func `An assigned address that has not been announced can be replaced once`() {
    var addresses = makeRecentAssignments()
    #expect(!canReplace(in: RecentAssignments(), after: .zero))
    #expect(canReplace(in: addresses, after: .seconds(600)))
    #expect(!canReplace(in: addresses, after: .seconds(640)))
    let first = addresses.tryRecordReplacement(of: address, for: service, now: start)
    #expect(first && !canReplace(in: addresses, after: .zero))
  }

  @Test func `An announced address cannot be replaced`() {
    var addresses = makeRecentAssignments()
    // An announcement for another Service has no effect.
    addresses.recordAnnouncement(
      of: ServiceKey(namespace: "ns", name: "other"), addresses: [address], isConfirmed: true,
      now: start)
    #expect(canReplace(in: addresses, after: .seconds(1)))
    addresses.recordAnnouncement(of: service, addresses: [address], isConfirmed: true, now: start)
    #expect(!canReplace(in: addresses, after: .seconds(1)))
  }

  @Test func `An address with a reported owner can be replaced while it is being probed`() {
    var addresses = makeRecentAssignments()
    for second in 0..<3 {
      addresses.recordAnnouncement(
        of: service, addresses: [address], isConfirmed: false, now: start + .seconds(second))
    }
    #expect(canReplace(in: addresses, after: .seconds(4)))
    #expect(!canReplace(in: addresses, after: .seconds(5)))
  }

  @Test func `The number of replacements per Service is limited`() {
    var addresses = RecentAssignments()
    let exchanges = (0..<20).count { second in
      let now = start + .seconds(second)
      addresses.recordAssignment([address], to: service, now: now)
      return addresses.tryRecordReplacement(of: address, for: service, now: now)
    }
    #expect(exchanges == RecentAssignments.maximumReplacements)
  }
}
