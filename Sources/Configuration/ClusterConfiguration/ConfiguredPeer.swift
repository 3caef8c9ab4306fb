package import KubernetesAPI
package import MetalLBAPI
package import NetworkAddresses

/// A BGP peer with all references resolved, independent of the backend.
package struct ConfiguredPeer: Sendable, Hashable {
  package enum PeerASN: Sendable, Hashable {
    case number(UInt32)
    /// The peer is in the local AS.
    case `internal`
    /// The peer is in any AS other than the local AS.
    case external
  }

  package enum Endpoint: Sendable, Hashable {
    case address(IPAddress)
    /// The router at the other end of this link (unnumbered BGP).
    case interface(String)
  }

  /// The name that advertisements use to refer to the peer.
  package var name: String
  package var source: ConfigurationObject
  package var myASN: UInt32
  package var peerASN: PeerASN
  /// The ASN to present to this peer instead of `myASN`.
  package var localASN: UInt32?
  package var endpoint: Endpoint
  /// The VRF name, or empty for the default VRF.
  package var vrf: String
  package var port: UInt16
  package var sourceAddress: IPAddress?
  package var routerID: IPv4Address?
  package var timers: Timers
  /// A node must match at least one of these selectors. An empty list selects all nodes.
  package var nodeSelectors: [LabelSelector]
  /// The TCP MD5 password. Nil if the peer has none or this component does not read Secrets.
  package var password: BGPPassword?
  /// The name of the password Secret in MetalLB's namespace.
  package var passwordSecret: String?
  /// The name of the peer's Secret if the password in that Secret is empty. The session then uses no password.
  var emptyPasswordSecret: String?
  package var bfdProfile: ConfiguredBFDProfile?
  /// The value of `enableGracefulRestart` (RFC 4724), or nil for the backend's default. The native backend uses
  /// ``restartTime``.
  package var gracefulRestart: Bool?
  /// How long routers retain a node's routes while its BGP process restarts (RFC 4724 §3).
  package var gracefulRestartTime = defaultGracefulRestartTime
  package var ebgpMultiHop: Bool
  /// Whether the session carries both address families.
  package var dualStackAddressFamily: Bool
  /// The maximum number of hops to the peer, from 1 to 254 (RFC 5082). Nil means no limit.
  package var ttlSecurityHops: Int?
  /// Whether the peer may also initiate the connection. Only the native backend listens.
  package var acceptsConnections: Bool
  /// Whether replies to requests that arrive from the peer are sent through the peer.
  package var isReturnPath = false
  /// The node selectors of higher-precedence peers for the same router. This peer is not used on matching nodes.
  var excludedNodeSelectors: [[LabelSelector]] = []

  /// The default of ``gracefulRestartTime``. It covers the kubelet's backoff after a container's second crash. A longer
  /// time would prolong the outage when a node never comes back.
  package static let defaultGracefulRestartTime = Duration.seconds(15)
  /// The default of ``gracefulRestartTime`` if `enableGracefulRestart` is true. Upstream uses FRR's default in that case.
  static let requestedGracefulRestartTime = Duration.seconds(120)

  static let returnPathField = "spec.extensions.returnPath"

  /// The restart time that the native backend advertises, or nil if graceful restart is disabled.
  package var restartTime: Duration? { gracefulRestart == false ? nil : gracefulRestartTime }

  /// The session timers, in whole seconds. A nil timer uses the backend's default.
  package struct Timers: Sendable, Hashable {
    /// The hold time, from 3 s to 65535 s, or 0 to disable the hold timer.
    package var hold: Duration?
    package var keepalive: Duration?
    /// The connect retry time, from 1 s to 65535 s.
    package var connect: Duration?
  }

  /// Identifies the router at the other end of the session.
  struct Router: Hashable {
    var vrf: String
    var endpoint: Endpoint
  }

  var router: Router { Router(vrf: vrf, endpoint: endpoint) }

  /// Whether the session is iBGP.
  package var isInternal: Bool { peerASN == .internal || peerASN == .number(myASN) }

  /// The address families that the session carries, with IPv4 first.
  package var families: [AddressFamily] {
    guard case .address(let address) = endpoint, !dualStackAddressFamily else {
      return AddressFamily.allCases
    }
    return [address.family]
  }

  /// A warning that the session is unauthenticated because the peer's Secret has an empty password. Nil otherwise.
  package var emptyPasswordWarning: ConfigurationWarning? {
    emptyPasswordSecret.map { name in
      ConfigurationWarning(
        object: source, reason: .emptyPassword,
        "spec.passwordSecret: the password in Secret \"\(name)\" is empty, so the session does not use TCP MD5 authentication: set a password in the Secret, or remove spec.passwordSecret"
      )
    }
  }

  package func selectsNode(labels: [String: String]) -> Bool {
    nodeSelectors.matches(labels) && !excludedNodeSelectors.contains { $0.matches(labels) }
  }

  /// Returns whether a reported session is with this peer. frr-k8s identifies a peer by its address, with dashes instead
  /// of colons in IPv6 addresses.
  package func isDescribed(by session: BGPSessionState.Status) -> Bool {
    guard (session.vrf ?? "") == vrf, let reported = session.peer else { return false }
    if reported == name { return true }
    switch endpoint {
    case .interface(let interface): return reported == interface
    case .address(let address):
      let text = String(reported.map { $0 == "-" ? ":" : $0 })
      return (IPAddress(reported) ?? IPAddress(text)) == address
    }
  }
}

extension [LabelSelector] {
  /// Returns whether any selector matches, or true if the list is empty.
  func matches(_ labels: [String: String]) -> Bool {
    isEmpty || contains { $0.matches(labels) }
  }
}

/// BFD session settings. A nil setting uses the backend's default.
package struct ConfiguredBFDProfile: Sendable, Hashable {
  package var name: String
  package var source: ConfigurationObject
  /// The minimum receive interval, in milliseconds.
  package var receiveInterval: UInt32?
  /// The minimum transmit interval, in milliseconds.
  package var transmitInterval: UInt32?
  package var detectMultiplier: UInt32?
  /// The echo interval, in milliseconds.
  package var echoInterval: UInt32?
  package var echoMode: Bool
  package var passiveMode: Bool
  /// The minimum TTL for multihop sessions.
  package var minimumTTL: UInt32?
}
