import Announcement
import BGP
import ClusterConfiguration
import NetworkAddresses
import Synchronization
import Timekeeping

/// Selects the configured peers whose node selectors match this node's labels.
final class BGPSessions: Sendable {
  private struct State {
    var peers: [ConfiguredPeer] = []
    /// The BGP identifier. It is chosen only once, because changing it would reset every session.
    var identifier: IPv4Address?
    /// Whether sessions may begin.
    var isOpen = false
  }

  private let speaker: any RouteAnnouncing
  private let hasView = Gate()
  private let state = Mutex(State())

  init(speaker: any RouteAnnouncing) {
    self.speaker = speaker
  }

  /// The peers of this node, sorted by name.
  var peers: [ConfiguredPeer] { state.withLock(\.peers) }

  func follow(_ view: SpeakerView) {
    // If the Node does not exist, no Service is announced, but sessions with peers that select all nodes remain.
    let labels = view.cluster.nodes[view.node]?.labels ?? [:]
    let peers = view.configuration.peers.filter { $0.selectsNode(labels: labels) }
    speaker.setAddressMobility(
      AddressMobility(
        own: Set(view.addresses[view.node] ?? []), pools: view.configuration.pools.flatMap(\.ranges)
      ))
    state.withLock { state in
      state.peers = peers
      state.identifier =
        state.identifier
        ?? RouterIdentifier.of(view.node, addresses: view.addresses[view.node] ?? [])
      tell(state)
    }
    hasView.open()
  }

  /// Waits until ``peers`` has been set from a view.
  func waitForView() async throws { try await hasView.wait() }

  /// Starts the sessions. Call this once no other process has sessions for this node.
  func open() {
    state.withLock { state in
      state.isOpen = true
      tell(state)
    }
  }

  /// Passes the peers to the backend. Call this with the lock held, so that the last call has the latest state.
  private func tell(_ state: State) {
    guard state.isOpen, let identifier = state.identifier else { return }
    speaker.setPeers(state.peers, identifier: identifier)
  }
}
