import KubernetesAPI
import Layer2
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import Announcement

@Suite struct MoveMemoryTests {
  private static let web = NamespacedName(namespace: "shop", name: "web")
  private let start = ContinuousClock.now
  private let wall = Timestamp(seconds: 1_800_000_000)
  private let address = IPAddress("192.0.2.8") ?? .v4(.unspecified)

  private func change(
    _ before: Layer2Ownership.Outcome?, _ outcome: Layer2Ownership.Outcome? = nil
  ) -> Layer2Ownership.Change {
    let announced = Layer2Ownership.Outcome.announced(
      Layer2Announcement(
        pool: "gold", addresses: [address],
        terms: AnnouncementTerms(
          interfaces: .all, refreshInterval: nil, detectsDuplicates: false)))
    return Layer2Ownership.Change(
      outcome: outcome ?? announced, previous: before, previousAddresses: [],
      addresses: outcome == nil ? [address] : [])
  }

  private func note(
    _ memory: inout MoveMemory, _ change: Layer2Ownership.Change,
    departure: Takeover.Departure? = nil, isDrained: Bool = false
  ) -> Takeover? {
    memory.note(
      change, of: Self.web, now: (start + .seconds(10), wall), departure: { _ in departure },
      isDrained: { _ in isDrained })
  }

  @Test func `The cause of a move follows from the previous owner's state`() throws {
    let led = Layer2Ownership.Outcome.withheld(.otherNodeLeads("worker-1"))
    var memory = MoveMemory(start: wall)
    let death = try #require(
      note(&memory, change(led), departure: .init(lastSign: start + .milliseconds(9_260))))
    #expect(death.cause == .death)
    #expect(death.previous == "worker-1")
    #expect(death.gap == .milliseconds(740))
    let goodbye = note(
      &memory, change(led), departure: .init(isPolite: true, lastSign: start + .seconds(10)))
    #expect(goodbye?.cause == .handover)
    #expect(note(&memory, change(led), departure: .init())?.gap == nil)
    #expect(note(&memory, change(led), isDrained: true)?.cause == .drain)
    let change = note(&memory, change(led))
    #expect(change?.cause == .configuration)
    #expect(change?.gap == .zero)
    #expect(memory.moves.count == 5)
    #expect(memory[Self.web]?.cause == .configuration)
  }

  @Test func `A first announcement is not a move, and a withdrawal clears the current move`() {
    var memory = MoveMemory(start: wall)
    #expect(note(&memory, change(.withheld(.noUsableEndpoint))) == nil)
    #expect(memory.moves.isEmpty)
    let led = Layer2Ownership.Outcome.withheld(.otherNodeLeads("worker-1"))
    _ = note(&memory, change(led))
    #expect(note(&memory, change(nil, led)) == nil)
    #expect(memory[Self.web] == nil)
    #expect(memory.moves.count == 1)
  }

  @Test func `The previous owner at startup is recorded only once`() {
    var memory = MoveMemory(start: wall)
    #expect(note(&memory, change(nil)) == nil)
    let move = memory.explain(Self.web, [address], previous: "worker-2")
    #expect(move?.cause == .start)
    #expect(move?.time == wall)
    #expect(memory.explain(Self.web, [address], previous: "worker-3") == nil)
    #expect(memory[Self.web]?.previous == "worker-2")
  }

  @Test func `The history drops the oldest moves but keeps each Service's current move`() {
    let led = Layer2Ownership.Outcome.withheld(.otherNodeLeads("worker-1"))
    var memory = MoveMemory(start: wall)
    for number in 0..<200 {
      let service = NamespacedName(namespace: "shop", name: "web-\(number)")
      _ = memory.note(
        change(led), of: service, now: (start, wall), departure: { _ in nil },
        isDrained: { _ in false })
    }
    #expect(memory.moves.count == MoveMemory.limit)
    #expect(memory[NamespacedName(namespace: "shop", name: "web-0")] != nil)
  }
}
