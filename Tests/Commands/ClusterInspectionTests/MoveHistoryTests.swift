import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterInspection

@Suite struct MoveHistoryTests {
  private static let start = Timestamp(seconds: 1_800_000_000)
  private static let serviceName = NamespacedName(namespace: "shop", name: "web")

  private func response(
    historyDays days: Int, _ moves: [(seconds: Int, from: String, MoveCause, gap: Int64?)],
    frames: [SpeakerResponse.Frame]? = nil
  ) -> SpeakerResponse {
    var response = SpeakerResponse(id: "1")
    response.moves = .init(
      since: Self.start.advanced(by: .seconds(-86_400 * days)),
      moves: moves.map { seconds, from, cause, gap in
        .init(
          service: Self.serviceName, addresses: ["192.0.2.8"], from: from, cause: cause,
          at: Self.start.advanced(by: .seconds(seconds)), gapMilliseconds: gap)
      })
    response.frames = frames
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
    try expectGolden(history.text(now: Self.start), "explain-history.txt")
    #expect(history.json[0]?["gapMilliseconds"] == 740)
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
    let text = history.text(now: Self.start)
    #expect(text.contains("2027-01-15T08:00:11Z  \(event(11).message ?? "")\n"))
    #expect(history.json[1]?["cause"] == "nodeFailure")
  }

  @Test func `If no speaker was queried, the history is empty and shows the reason`() {
    let text = MoveHistory([:], queryFailure: .upstream).text(now: Self.start)
    #expect(text.contains(ProbeReport.QueryFailure.upstream.historyText))
  }

  @Test func `The last owner's frames are saved as a file for Wireshark`() throws {
    let frame = SpeakerResponse.Frame(
      at: Timestamp(microseconds: 0x1_0000_0002), interface: "eth0", bytes: [1, 2, 3, 4, 5])
    #expect(frame.bytes == "0102030405")
    let other = SpeakerResponse.Frame(at: Self.start, interface: "eth1", bytes: [9])
    let history = MoveHistory([
      "w1": response(historyDays: 1, [(10, "w2", .death, nil)], frames: [frame]),
      "w2": response(historyDays: 1, [(5, "w1", .death, nil)], frames: [other]),
    ])
    let capture = try #require(history.capture)
    #expect(capture.node == "w1")
    let section: [UInt8] = [
      0x0a, 0x0d, 0x0d, 0x0a, 28, 0, 0, 0, 0x4d, 0x3c, 0x2b, 0x1a, 1, 0, 0, 0, 255, 255, 255, 255,
      255, 255, 255, 255, 28, 0, 0, 0,
    ]
    let interface: [UInt8] = [
      1, 0, 0, 0, 40, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2, 0, 4, 0, 101, 116, 104, 48, 3, 0, 2, 0,
      119, 49, 0, 0, 0, 0, 0, 0, 40, 0, 0, 0,
    ]
    let packet: [UInt8] = [
      6, 0, 0, 0, 40, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 2, 0, 0, 0, 5, 0, 0, 0, 5, 0, 0, 0, 1, 2, 3,
      4, 5, 0, 0, 0, 40, 0, 0, 0,
    ]
    #expect(capture.pcapngData == section + interface + packet)
  }
}
