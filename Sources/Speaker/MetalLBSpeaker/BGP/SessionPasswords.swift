import BGP
import ClusterConfiguration
import NetworkAddresses
import Synchronization

/// Tracks the passwords of established sessions. A session keeps its password when the Secret changes, because the
/// router may be updated at a different time.
final class SessionPasswords: Sendable {
  private struct Beginning {
    var time: ContinuousClock.Instant
    var password: BGPPassword?
  }

  private let beginnings = Mutex<[String: Beginning]>([:])

  /// Returns `["password"]` while a session still uses an older password, and nil otherwise. The first call must be
  /// made when the session is established.
  func pending(_ status: PeerStatus, _ peer: ConfiguredPeer) -> [String]? {
    beginnings.withLock { beginnings in
      guard status.state == .established else {
        beginnings[peer.name] = nil
        return nil
      }
      guard let beginning = beginnings[peer.name], beginning.time == status.since else {
        beginnings[peer.name] = Beginning(time: status.since, password: peer.password)
        return nil
      }
      return beginning.password == peer.password ? nil : ["password"]
    }
  }
}
