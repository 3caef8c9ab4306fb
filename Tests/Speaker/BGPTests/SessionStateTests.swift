import BGPSimulation
import BGPMessages
import NetworkAddresses
import Testing

@testable import BGP

/// Tests every combination of state and event in the RFC 4271 §8.2.2 state machine.
struct SessionStateTests {
  private enum Event: String, CaseIterable {
    case start = "start"
    case stop = "stop"
    case connected = "connected"
    case accepted = "accepted"
    case closed = "closed"
    case retryTimer = "retry timer"
    case delayTimer = "delay timer"
    case holdTimer = "hold timer"
    case keepaliveTimer = "keepalive timer"
    case open = "OPEN"
    case badOpen = "OPEN, other AS"
    case keepalive = "KEEPALIVE"
    case update = "UPDATE"
    case routeRefresh = "ROUTE-REFRESH"
    case notification = "NOTIFICATION"
    case badHeader = "bad header"
    case bfdDown = "BFD down"
  }

  /// The next state and the actions (messages, `connect`, `close`) for each event. "-" means no action.
  private static let transitionTable = """
                      | Idle            | Connect                    | Active             | OpenSent                   | OpenConfirm                | Established
    start             | Connect connect | Connect -                  | Active -           | OpenSent -                 | OpenConfirm -              | Established -
    stop              | Idle -          | Idle close                 | Idle -             | Idle 6/2 close             | Idle 6/2 close             | Idle 6/2 close
    connected         | Idle close      | OpenSent OPEN              | Active close       | OpenSent -                 | OpenConfirm -              | Established -
    accepted          | Idle -          | Active -                   | OpenSent OPEN      | OpenSent -                 | OpenConfirm -              | Established KEEPALIVE
    closed            | Idle -          | Active -                   | Active -           | Active -                   | Active -                   | Active -
    retry timer       | Idle -          | Connect close connect      | Connect connect    | OpenSent -                 | OpenConfirm -              | Established -
    delay timer       | Idle -          | Connect -                  | Active -           | OpenSent -                 | OpenConfirm -              | Established -
    hold timer        | Idle -          | Connect -                  | Active -           | Active 4/0 close           | Active 4/0 close           | Active 4/0 close
    keepalive timer   | Idle -          | Connect -                  | Active -           | OpenSent -                 | OpenConfirm KEEPALIVE      | Established KEEPALIVE
    OPEN              | Idle -          | Connect -                  | Active -           | OpenConfirm KEEPALIVE      | Active 5/2 close           | Active 5/3 close
    OPEN, other AS    | Idle -          | Connect -                  | Active -           | Active 2/2 close           | Active 5/2 close           | Active 5/3 close
    KEEPALIVE         | Idle -          | Connect -                  | Active -           | Active 5/1 close           | Established UPDATE         | Established -
    UPDATE            | Idle -          | Connect -                  | Active -           | Active 5/1 close           | Active 5/2 close           | Established -
    ROUTE-REFRESH     | Idle -          | Connect -                  | Active -           | Active 5/1 close           | Active 5/2 close           | Established UPDATE
    NOTIFICATION      | Idle -          | Connect -                  | Active -           | Active close               | Active close               | Active close
    bad header        | Idle -          | Connect -                  | Active -           | Active 1/1 close           | Active 1/1 close           | Active 1/1 close
    BFD down          | Idle -          | Connect -                  | Active -           | OpenSent -                 | OpenConfirm -              | Active 6/10 close
    """

  /// Returns a session that is in the given state and has one route to announce.
  private func session(in state: SessionState) -> TestSession {
    var session = TestSession()
    session.announce("203.0.113.1/32")
    if state == .idle {
      session.perform { $0.setPeers([TestSession.settings], now: $1) }
    } else {
      session.start()
      if state == .active { session.simulateClose() }
    }
    if [.openSent, .openConfirm, .established].contains(state) { session.simulateConnect() }
    if [.openConfirm, .established].contains(state) { session.receive(TestSession.openMessage()) }
    if state == .established { session.receiveKeepalive() }
    // Advance past any hold time, so that the hold timer really expires when it fires.
    session.now += .seconds(600)
    _ = session.takeActions()
    return session
  }

  private func apply(_ event: Event, to session: inout TestSession) {
    let connection = session.connection
    switch event {
    case .start: session.perform { $0.start(now: $1) }
    case .stop: session.perform { $0.shutDown(.withdraw, now: $1) }
    case .connected: session.simulateConnect()
    case .accepted: session.accept()
    case .closed: session.simulateClose()
    case .retryTimer: session.fire(.connectRetry(connection.peer))
    case .delayTimer: session.fire(.openDelay(connection))
    case .holdTimer: session.fire(.hold(connection))
    case .keepaliveTimer: session.fire(.keepalive(connection))
    case .open: session.receive(TestSession.openMessage())
    case .badOpen: session.receive(TestSession.openMessage(asNumber: 64999))
    case .keepalive: session.receiveKeepalive()
    case .update: session.receive(Self.update([0, 0, 0, 0]))
    case .routeRefresh:
      var bytes: [UInt8] = []
      RouteRefreshMessage(family: RouteFamily(.ipv4)).encode(into: &bytes)
      session.receive(bytes)
    case .notification: session.receive(.cease(.administrativeReset))
    case .badHeader: session.receive(Array(repeating: 0, count: 19))
    case .bfdDown: session.perform { $0.bfdChanged(peer: "router", to: .down, now: $1) }
    }
  }

  private static func update(_ body: [UInt8]) -> [UInt8] {
    Array(repeating: 0xff, count: 16) + [0, UInt8(19 + body.count), 2] + body
  }

  @Test func `Every event in every state matches the transition table`() throws {
    let rows = Self.transitionTable.split(separator: "\n").map { line in
      line.split(separator: "|").map { cell in
        cell.split(separator: " ").joined(separator: " ")
      }
    }
    let header = try #require(rows.first)
    #expect(header.dropFirst().elementsEqual(SessionState.allCases.map(\.rawValue)))
    #expect(rows.dropFirst().map(\.first) == Event.allCases.map(\.rawValue))
    for (event, row) in zip(Event.allCases, rows.dropFirst()) {
      for (state, cell) in zip(SessionState.allCases, row.dropFirst()) {
        var session = session(in: state)
        #expect(session.status.state == state)
        apply(event, to: &session)
        let actions = session.takeActions()
        let words = [session.status.state.rawValue] + (actions.isEmpty ? ["-"] : actions)
        #expect(words.joined(separator: " ") == cell, "\(event.rawValue) in \(state.rawValue)")
      }
    }
  }
}
