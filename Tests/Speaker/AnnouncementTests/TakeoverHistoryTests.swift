import KubernetesAPI
import Layer2
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import Announcement

@Suite struct TakeoverHistoryTests {
  private static let web = NamespacedName(namespace: "shop", name: "web")
  private let start = ContinuousClock.now
  private let wallClockTime = Timestamp(seconds: 1_800_000_000)
  private let address = IPAddress("192.0.2.8") ?? .v4(.unspecified)

  private func change(
    _ before: Layer2Ownership.Outcome?, _ outcome: Layer2Ownership.Outcome? = nil
  ) -> Layer2Ownership.Change {
    let announced = Layer2Ownership.Outcome.announced(
      Layer2Announcement(
        pool: "gold", addresses: [address],
        settings: AnnouncementSettings(
          interfaces: .all, refreshInterval: nil, detectsDuplicates: false)))
    return Layer2Ownership.Change(
      outcome: outcome ?? announced, previousOutcome: before, previousAddresses: [],
      addresses: outcome == nil ? [address] : [])
  }

  private func record(
    _ history: inout TakeoverHistory, _ change: Layer2Ownership.Change,
    departure: Takeover.Departure? = nil, isDrained: Bool = false
  ) -> Takeover? {
    history.record(
      change, of: Self.web, now: (start + .seconds(10), wallClockTime),
      departure: { _ in departure },
      isDrained: { _ in isDrained })
  }

  @Test func `The cause of a move is derived from the previous owner's state`() throws {
    let ownedByOther = Layer2Ownership.Outcome.withheld(.ownedByOtherNode("worker-1"))
    var history = TakeoverHistory(startTime: wallClockTime)
    let death = try #require(
      record(
        &history, change(ownedByOther), departure: .init(lastSeen: start + .milliseconds(9_260))))
    #expect(death.cause == .death)
    #expect(death.previousOwner == "worker-1")
    #expect(death.outage == .milliseconds(740))
    let gracefulLeave = record(
      &history, change(ownedByOther),
      departure: .init(isGraceful: true, lastSeen: start + .seconds(10)))
    #expect(gracefulLeave?.cause == .handover)
    #expect(record(&history, change(ownedByOther), departure: .init())?.outage == nil)
    #expect(record(&history, change(ownedByOther), isDrained: true)?.cause == .drain)
    let change = record(&history, change(ownedByOther))
    #expect(change?.cause == .configuration)
    #expect(change?.outage == .zero)
    #expect(history.moves.count == 5)
    #expect(history[Self.web]?.cause == .configuration)
  }

  @Test func `A first announcement is not a move, and a withdrawal clears the current move`() {
    var history = TakeoverHistory(startTime: wallClockTime)
    #expect(record(&history, change(.withheld(.noUsableEndpoint))) == nil)
    #expect(history.moves.isEmpty)
    let ownedByOther = Layer2Ownership.Outcome.withheld(.ownedByOtherNode("worker-1"))
    _ = record(&history, change(ownedByOther))
    #expect(record(&history, change(nil, ownedByOther)) == nil)
    #expect(history[Self.web] == nil)
    #expect(history.moves.count == 1)
  }

  @Test func `The previous owner at startup is recorded only once`() {
    var history = TakeoverHistory(startTime: wallClockTime)
    #expect(record(&history, change(nil)) == nil)
    let move = history.recordInitialOwner(of: Self.web, addresses: [address], previous: "worker-2")
    #expect(move?.cause == .start)
    #expect(move?.time == wallClockTime)
    #expect(
      history.recordInitialOwner(of: Self.web, addresses: [address], previous: "worker-3") == nil)
    #expect(history[Self.web]?.previousOwner == "worker-2")
  }

  @Test func `The history drops the oldest moves but keeps each Service's current move`() {
    let ownedByOther = Layer2Ownership.Outcome.withheld(.ownedByOtherNode("worker-1"))
    var history = TakeoverHistory(startTime: wallClockTime)
    for number in 0..<200 {
      let service = NamespacedName(namespace: "shop", name: "web-\(number)")
      _ = history.record(
        change(ownedByOther), of: service, now: (start, wallClockTime), departure: { _ in nil },
        isDrained: { _ in false })
    }
    #expect(history.moves.count == TakeoverHistory.capacity)
    #expect(history[NamespacedName(namespace: "shop", name: "web-0")] != nil)
  }
}
