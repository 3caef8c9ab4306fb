import Announcement
import BGP
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses

/// Stores the session details that `PeerStatus` lacks: wall-clock transition times and the password in use.
struct BGPSessionHistory {
  private typealias Instant = ContinuousClock.Instant

  private var transitionTimesByPeer: [String: (instant: Instant, timestamp: Timestamp)] = [:]
  private var passwordsInUse: [String: (establishedAt: Instant, password: BGPPassword?)] = [:]

  /// Returns the wall-clock time at which a session entered its state or started to fail. The result is cached so that
  /// repeated conversions do not change the status object.
  ///
  /// - Parameter wallTime: The wall-clock time at `now`.
  mutating func transitionTime(
    for status: PeerStatus, now: ContinuousClock.Instant, wallTime: Timestamp
  )
    -> Timestamp
  {
    let instant = status.failingSince ?? status.stateChangedAt
    if let cached = transitionTimesByPeer[status.name], cached.instant == instant {
      return cached.timestamp
    }
    let timestamp = wallTime.advanced(by: instant - now).truncatedToSeconds
    transitionTimesByPeer[status.name] = (instant, timestamp)
    return timestamp
  }

  /// Returns `["password"]` while a session still uses an older password, and nil otherwise. Call this method as
  /// soon as the session is established, so that it records the password in use.
  ///
  /// A session keeps its password when the Secret changes, because the router may be updated at a different time.
  mutating func pendingSettings(for status: PeerStatus, peer: ConfiguredPeer) -> [String]? {
    let isEstablished = status.state == .established
    guard isEstablished, let initial = passwordsInUse[peer.name],
      initial.establishedAt == status.stateChangedAt
    else {
      passwordsInUse[peer.name] = isEstablished ? (status.stateChangedAt, peer.password) : nil
      return nil
    }
    return initial.password == peer.password ? nil : ["password"]
  }

  mutating func removePeers(except names: Set<String>) {
    transitionTimesByPeer = transitionTimesByPeer.filter { names.contains($0.key) }
    passwordsInUse = passwordsInUse.filter { names.contains($0.key) }
  }
}
