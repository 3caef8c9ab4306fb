import KubernetesAPI
import Layer2
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import Announcement

@Suite struct Layer2MoveHistoryTests {
  private static let web = NamespacedName(namespace: "shop", name: "web")
  private let start = ContinuousClock.now
  private let wallClockTime = Timestamp(seconds: 1_800_000_000)
  private let address = IPAddress("192.0.2.8") ?? .v4(.unspecified)

  private func ownershipChange(
    from before: Layer2Ownership.Outcome?, to outcome: Layer2Ownership.Outcome? = nil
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
    _ history: inout Layer2MoveHistory, _ change: Layer2Ownership.Change,
    departure: Layer2Move.Departure? = nil, isDrained: Bool = false
  ) -> Layer2Move? {
    history.record(
      change, of: Self.web, now: (start + .seconds(10), wallClockTime),
      departure: { _ in departure },
      isDrained: { _ in isDrained })
  }

  @Test func `The cause of a move is derived from the previous owner's state`() throws {
    let ownedByOther = Layer2Ownership.Outcome.withheld(.ownedByOtherNode("worker-1"))
    var history = Layer2MoveHistory(startTime: wallClockTime)
    let death = try #require(
      record(
        &history, ownershipChange(from: ownedByOther),
        departure: .init(lastSeen: start + .milliseconds(9_260))))
    #expect(death.cause == .death)
    #expect(death.previousOwner == "worker-1")
    #expect(death.outage == .milliseconds(740))
    let gracefulLeave = record(
      &history, ownershipChange(from: ownedByOther),
      departure: .init(isGraceful: true, lastSeen: start + .seconds(10)))
    #expect(gracefulLeave?.cause == .shutdown)
    #expect(
      record(&history, ownershipChange(from: ownedByOther), departure: .init())?.outage == nil)
    #expect(record(&history, ownershipChange(from: ownedByOther), isDrained: true)?.cause == .drain)
    let change = record(&history, ownershipChange(from: ownedByOther))
    #expect(change?.cause == .configuration)
    #expect(change?.outage == .zero)
    #expect(history.moves.count == 5)
    #expect(history[Self.web]?.cause == .configuration)
  }

  @Test func `A first announcement is not a move, and a withdrawal clears the current move`() {
    var history = Layer2MoveHistory(startTime: wallClockTime)
    #expect(record(&history, ownershipChange(from: .withheld(.noUsableEndpoint))) == nil)
    #expect(history.moves.isEmpty)
    let ownedByOther = Layer2Ownership.Outcome.withheld(.ownedByOtherNode("worker-1"))
    _ = record(&history, ownershipChange(from: ownedByOther))
    #expect(record(&history, ownershipChange(from: nil, to: ownedByOther)) == nil)
    #expect(history[Self.web] == nil)
    #expect(history.moves.count == 1)
  }

  @Test(arguments: [Layer2WithholdReason.kubeProxyPending, .ownerUndecided], [false, true])
  func `A move that has to wait keeps its previous owner`(
    reason: Layer2WithholdReason, isCanceled: Bool
  ) {
    let reasons = [.ownedByOtherNode("worker-1"), reason] + (isCanceled ? [.noUsableEndpoint] : [])
    let outcomes = reasons.map(Layer2Ownership.Outcome.withheld)
    var history = Layer2MoveHistory(startTime: wallClockTime)
    for (before, after) in zip(outcomes, outcomes.dropFirst()) {
      #expect(record(&history, ownershipChange(from: before, to: after)) == nil)
    }
    let arrival = ownershipChange(from: outcomes.last)
    let move = record(&history, arrival, departure: .init())
    #expect(move?.previousOwner == (isCanceled ? nil : "worker-1"))
    #expect(move?.cause == (isCanceled ? nil : .death))
    #expect(record(&history, ownershipChange(from: arrival.outcome)) == nil)
  }

  @Test func `Each move of a shared address counts once`() {
    let ownedByOther = Layer2Ownership.Outcome.withheld(.ownedByOtherNode("worker-1"))
    let arrival = ownershipChange(from: ownedByOther)
    var withdrawal = ownershipChange(from: arrival.outcome, to: ownedByOther)
    withdrawal.previousAddresses = [address]
    var history = Layer2MoveHistory(startTime: wallClockTime)
    for change in [arrival, withdrawal, arrival] {
      let moves = ["web", "mail", "wiki"].compactMap { name in
        history.record(
          change, of: NamespacedName(namespace: "shop", name: name), now: (start, wallClockTime),
          departure: { _ in nil }, isDrained: { _ in false })
      }
      #expect(moves.flatMap(\.newAddresses) == change.addresses)
    }
  }

  @Test func `The previous owner at startup is recorded only once`() {
    var history = Layer2MoveHistory(startTime: wallClockTime)
    #expect(record(&history, ownershipChange(from: nil)) == nil)
    let move = history.recordInitialOwner(of: Self.web, addresses: [address], previous: "worker-2")
    #expect(move?.cause == .start)
    #expect(move?.time == wallClockTime)
    #expect(
      history.recordInitialOwner(of: Self.web, addresses: [address], previous: "worker-3") == nil)
    #expect(history[Self.web]?.previousOwner == "worker-2")
  }

  @Test func `The history drops the oldest moves but keeps each Service's current move`() {
    let ownedByOther = Layer2Ownership.Outcome.withheld(.ownedByOtherNode("worker-1"))
    var history = Layer2MoveHistory(startTime: wallClockTime)
    for number in 0..<200 {
      let service = NamespacedName(namespace: "shop", name: "web-\(number)")
      _ = history.record(
        ownershipChange(from: ownedByOther), of: service, now: (start, wallClockTime),
        departure: { _ in nil },
        isDrained: { _ in false })
    }
    #expect(history.moves.count == Layer2MoveHistory.capacity)
    #expect(history[NamespacedName(namespace: "shop", name: "web-0")] != nil)
  }
}
