package import KubernetesAPI

/// A speaker's response to a ``SpeakerQuery``. Fields may be added but must never be renamed.
package struct SpeakerResponse: Codable, Sendable, Hashable {
  package static let annotation = "metallb.io/response"
  /// The maximum size of the response annotation in bytes.
  package static let maximumSize = 32 << 10

  package enum Failure: String, Sendable, Hashable, CaseIterable {
    /// The speaker is handling another query, or has received too many.
    case busy
    /// The Service does not exist, or this MetalLB installation does not handle it.
    case notServed
  }

  package var id: String
  /// The raw value of a ``Failure``.
  package var error: String?
  package var version: String?
  package var dataPlane: DataPlane?
  package var state: State?
  package var neighbors: [Neighbor]?
  package var connection: [Connection]?
  package var peers: [Session]?
  package var moves: RecordedMoves?
  /// The contents of the `inet metallb` table and the chains that drop packets, as human-readable lines.
  package var rules: [String]?
  /// The state of connection handover. Absent if the feature is disabled.
  package var handover: Handover?
  /// The state of each member. Absent if the cluster is too large for a response.
  package var nodes: [Node]?
  package var path: Path?

  /// A member as the speaker sees it.
  package struct Node: Codable, Sendable, Hashable {
    package var name: String
    /// The state of the node's speaker, such as `running` or `restarting`.
    package var speaker: String
    /// The hashes of the classes of traffic that use other nodes because of probe results.
    package var unservedTraffic: [UInt16]
    /// The node's gossip metadata in hexadecimal. Empty for an upstream speaker.
    package var metadata: String

    package init(name: String, speaker: String, unservedTraffic: [UInt16], metadata: String) {
      self.name = name
      self.speaker = speaker
      self.unservedTraffic = unservedTraffic
      self.metadata = metadata
    }
  }

  /// The speaker's decision about the Service.
  package struct State: Codable, Sendable, Hashable {
    /// The result of a speaker's decision about whether to announce a Service.
    package struct Outcome: OpenEnum {
      package static let announced: Self = "announced"
      package static let withheld: Self = "withheld"
      package static let interfacesMissing: Self = "interfacesMissing"
      package static let yielded: Self = "yielded"

      package let rawValue: String
      package init(rawValue: String) { self.rawValue = rawValue }
    }

    /// The result of the decision. Absent if the query does not name a Service.
    package var outcome: Outcome?
    /// The reason for the outcome, as it appears in the log.
    package var reason: String?
    /// A user-facing reason, phrased to complete a sentence about the node.
    package var explanation: String?
    /// The names of the interfaces on which the speaker announces or would announce.
    package var interfaces: [String]
    /// The number of members in the speaker's view of the cluster, including the speaker itself.
    package var members: Int
    /// The nodes that are missing from the speaker's view of the cluster, whether or not they run a speaker. Limited to
    /// the first 50 by name.
    package var missingNodes: [String]?
    /// The nodes whose speakers respond to gossip, but use a key that this speaker does not have. Limited to the first
    /// 50 by name.
    package var nodesWithOtherKey: [String]?
    /// The details of each interface in ``interfaces``.
    package var links: [Link]?
    /// The number of gratuitous frames sent for the addresses since the speaker started.
    package var gratuitousSent: Int?
    package var repliesSent: Int?

    package init(outcome: Outcome?, reason: String?, links: [Link], members: Int) {
      self.outcome = outcome
      self.reason = reason
      interfaces = links.map(\.name)
      self.links = links
      self.members = members
    }
  }

  package struct Link: Codable, Sendable, Hashable {
    package var name: String
    package var macAddress: String
    /// The subnets of the interface, in CIDR notation.
    package var networks: [String]

    package init(name: String, macAddress: String, networks: [String] = []) {
      self.name = name
      self.macAddress = macAddress
      self.networks = networks
    }
  }

  /// The host that replied to an ARP or NDP probe on one interface. If `from` is absent, no host replied.
  package struct Neighbor: Codable, Sendable, Hashable {
    package var address: String
    package var interface: String
    package var from: String?
    /// The node that owns the MAC address in `from`, if known.
    package var node: String?
    package var microseconds: Int64?
    /// Whether a subnet of the interface contains the address, which makes the link the clients' network.
    package var isOnSubnet: Bool?

    package init(
      address: String, interface: String, from: String? = nil, node: String? = nil,
      microseconds: Int64? = nil
    ) {
      self.address = address
      self.interface = interface
      self.from = from
      self.node = node
      self.microseconds = microseconds
    }
  }

  package struct Connection: Codable, Sendable, Hashable {
    /// The result of a connection attempt.
    package struct Outcome: OpenEnum {
      package static let open: Self = "open"
      package static let refused: Self = "refused"
      package static let timedOut: Self = "timedOut"

      package let rawValue: String
      package init(rawValue: String) { self.rawValue = rawValue }
    }

    package var address: String
    package var port: Int
    package var outcome: Outcome
    package var microseconds: Int64?

    package init(address: String, port: Int, outcome: Outcome, microseconds: Int64? = nil) {
      self.address = address
      self.port = port
      self.outcome = outcome
      self.microseconds = microseconds
    }
  }

  /// One BGP session of the node. To add a field, add a row to `SessionDetail.all`.
  package struct Session: Codable, Sendable, Hashable {
    /// A ``BGPSessionState/BFDStatus`` in lowercase.
    package struct BFDState: OpenEnum {
      package static let up: Self = "up"
      package static let down: Self = "down"
      package static let initializing: Self = "init"

      package let rawValue: String
      package init(rawValue: String) { self.rawValue = rawValue }

      /// Returns nil if the session does not use BFD.
      package init?(_ status: BGPSessionState.BFDStatus) {
        guard status != .notApplicable else { return nil }
        rawValue = status.rawValue.lowercased()
      }
    }

    /// The name of the BGPPeer.
    package var peer: String
    package var state: BGPSessionState.BGPStatus
    package var since: Timestamp?
    /// The number of prefixes that were announced to the peer. Absent if the speaker knows only ``configured``.
    package var sent: Int?
    /// The number of prefixes that frr-k8s was asked to announce to the peer.
    package var configured: Int?
    /// The number of ``routes`` before the response was shortened.
    package var routeCount: Int? { sent ?? configured }
    /// The BFD state, or nil if the session does not use BFD.
    package var bfd: BFDState?
    /// The error on this node that prevents BFD from monitoring the path.
    package var bfdError: String?
    /// A JSON object of display-only fields. `SessionDetail` defines the keys.
    package var details: JSONValue?
    package var error: SessionError?
    package var routes: [Route]?
    /// The changed settings, such as `password`, that take effect when the session is next established.
    package var pendingSettings: [String]?

    package init(peer: String, state: BGPSessionState.BGPStatus, since: Timestamp? = nil) {
      self.peer = peer
      self.state = state
      self.since = since
    }
  }

  /// The error that ended the last session or that prevents a new session.
  package struct SessionError: Codable, Sendable, Hashable {
    /// The reason why no TCP connection was established.
    package struct Reason: OpenEnum {
      package static let connectionRefused: Self = "ConnectionRefused"
      package static let noReply: Self = "NoReply"

      package let rawValue: String
      package init(rawValue: String) { self.rawValue = rawValue }
    }

    /// The error code of the NOTIFICATION (RFC 4271 §4.5) that the peer sent. Absent if there was no connection.
    package var code: Int?
    package var subcode: Int?
    package var reason: Reason?
    /// The router's prefix limit, if its NOTIFICATION contains one.
    package var prefixLimit: Int?
    package var message: String

    package init(
      code: Int? = nil, subcode: Int? = nil, reason: Reason? = nil, prefixLimit: Int? = nil,
      message: String
    ) {
      self.code = code
      self.subcode = subcode
      self.reason = reason
      self.prefixLimit = prefixLimit
      self.message = message
    }
  }

  /// A prefix that was announced to a peer.
  package struct Route: Codable, Sendable, Hashable {
    package var prefix: String
    package var nextHop: String
    package var localPref: UInt32?
    package var communities: [String]?
    /// The Services that the prefix is announced for, as `namespace/name`.
    package var services: [String]?

    package init(prefix: String, nextHop: String) {
      self.prefix = prefix
      self.nextHop = nextHop
    }
  }

  package init(id: String, version: String? = nil, error: Failure? = nil) {
    self.id = id
    self.version = version
    self.error = error?.rawValue
  }

  /// Decodes the value of the annotation. Returns nil if it is malformed.
  package init?(annotation annotationValue: String) {
    guard let value = try? JSONValue(parsing: annotationValue),
      let response = try? value.decode(Self.self)
    else { return nil }
    self = response
  }

  /// The text of the annotation. If it would exceed ``maximumSize``, data is dropped in this order: the nodes, the last routes of
  /// each session, the oldest moves, and the last rules.
  package var annotationValue: String {
    var response = self
    while true {
      let text = (try? JSONValue(encoding: response).jsonText) ?? ""
      guard text.utf8.count > Self.maximumSize, response.truncate() else { return text }
    }
  }

  /// Shrinks the response by dropping about half of its routes, moves or rules.
  ///
  /// - Returns: Whether anything was removed.
  private mutating func truncate() -> Bool {
    if nodes.take() != nil { return true }
    if let sessions = peers, sessions.contains(where: { $0.routes?.isEmpty == false }) {
      peers = sessions.map { session in
        var session = session
        session.routes = session.routes.map { Array($0.prefix($0.count / 2)) }
        return session
      }
      return true
    }
    if let count = moves?.moves.count, count > 1 {
      moves?.moves.removeFirst(count / 2)
      return true
    }
    if let count = rules?.count, count > 1 {
      rules?.replaceSubrange((count / 2 - 1)..., with: ["…"])
      return true
    }
    return false
  }
}
