import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterModel
@testable import Reports

@Suite struct MoveHistoryTests {
  private static let start = Timestamp(seconds: 1_800_000_000)
  private static let serviceName = NamespacedName(namespace: "shop", name: "web")

  private func response(
    historyDays days: Int, _ moves: [(seconds: Int, from: String, MoveCause, gap: Int64?)]
  ) -> SpeakerResponse {
    var response = SpeakerResponse(id: "1")
    response.moves = .init(
      since: Self.start.advanced(by: .seconds(-86_400 * days)),
      moves: moves.map { seconds, from, cause, gap in
        .init(
          service: Self.serviceName, addresses: ["192.0.2.8"], from: from, cause: cause,
          at: Self.start.advanced(by: .seconds(seconds)), gapMilliseconds: gap)
      })
    return response
  }

  @Test func `The moves of all nodes are sorted, and the start of the history is shown`() throws {
    let history = MoveHistory([
      "worker-1": response(historyDays: 9, [(20, "worker-2", .start, 0)]),
      "worker-2": response(historyDays: 3, [(10, "worker-1", .death, 740)]),
      "worker-3": SpeakerResponse(id: "1", error: .busy),
    ])
    #expect(history.entries.map(\.node) == ["worker-2", "worker-1"])
    #expect(history.shortestHistory?.node == "worker-2")
    try expectGolden(history.text(now: Self.start).description, "explain-history.txt")
    #expect(history.json[0]?["downtimeMilliseconds"] == 740)
    #expect(history.json[1]?["to"] == "worker-1")
  }

  @Test
  func
    `A node failure is listed once, even if several controllers report it`()
  {
    var history = MoveHistory([
      "worker-1": response(historyDays: 3, [(10, "worker-2", .death, 740)])
    ])
    func event(_ seconds: Int, _ reason: String = NodeFailureEvent.reason) -> Event {
      var event = Event(metadata: ObjectMeta(name: "web"), involvedObject: .init(name: "web"))
      event.reason = reason
      event.message = NodeFailureEvent.message(node: "worker-2", pods: ["web-b", "web-a"])
      event.lastTimestamp = Self.start.advanced(by: .seconds(seconds))
      return event
    }
    history.recordNodeFailures(from: [event(12), event(11), event(9, "nodeAssigned"), event(900)])
    #expect(
      history.nodeFailures.map(\.time) == [11, 900].map { Self.start.advanced(by: .seconds($0)) })
    let text = history.text(now: Self.start).description
    #expect(text.contains("2027-01-15T08:00:11Z  \(event(11).message ?? "")\n"))
    #expect(history.json[1]?["cause"] == "nodeFailure")
  }

  @Test func `If no speaker was queried, the history is empty and shows the reason`() {
    let text = MoveHistory([:], queryFailure: .upstream).text(now: Self.start).description
    #expect(text.contains(ProbeReport.QueryFailure.upstream.historyText))
  }
}
