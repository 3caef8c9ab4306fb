package import MetalLBAPI
package import NetworkAddresses

/// The network probes and their results.
package struct ProbeReport: Sendable, Hashable {
  /// The reason a speaker query failed or was not sent.
  package enum QueryFailure: Error, Hashable {
    /// The user passed `--no-probe`.
    case disabled
    /// The user lacks the RBAC permission to write queries to the API.
    case forbidden
    /// The speakers are upstream speakers, which do not support queries.
    case upstream
    /// There is no second speaker that could probe the address.
    case noSpeaker
    /// The speaker is busy. It handles one query at a time, and a limited number per minute.
    case busy
    /// No response arrived in time.
    case timedOut
    /// The API server did not deliver the query. The payload is the server's error.
    case undelivered(String)
    /// The speaker has no record of the Service, or another MetalLB installation serves it.
    case notServed

    /// Extracts the failure from a speaker's response. Returns nil if the query succeeded.
    package init?(_ response: SpeakerResponse?) {
      guard let response else {
        self = .timedOut
        return
      }
      switch response.error.map({ SpeakerResponse.Failure(rawValue: $0) }) {
      case nil: return nil
      case .busy: self = .busy
      case .notServed: self = .notServed
      // A newer speaker reported a failure that this version does not recognize.
      case .some(nil): self = .timedOut
      }
    }

    /// The reason as a lowercase clause that can be embedded in a message.
    package var text: String {
      switch self {
      case .disabled: "the speakers were not queried"
      case .forbidden: "you do not have permission to query the speakers"
      case .upstream: "upstream MetalLB speakers do not support queries"
      case .noSpeaker: "there is no other speaker to query"
      case .busy: "the speaker is busy; try again in a minute"
      case .timedOut: "no response within \(ProbeReport.queryTimeout.components.seconds) s"
      case .undelivered(let reason): "the API server did not deliver the query: \(reason)"
      case .notServed: "the speaker does not handle this Service"
      }
    }
  }

  /// A connection from the machine that runs the command.
  package struct ConnectionAttempt: Sendable, Hashable {
    /// How far the connection got.
    package enum Outcome: Sendable, Hashable {
      case open(after: Duration)
      case refused
      case timedOut
      /// The handshake succeeded, but the next packet was not acknowledged.
      case stalled
      /// The machine has no route to the address.
      case unreachable(String)
    }

    package var address: IPAddress
    package var port: Int
    package var outcome: Outcome
    /// The local address that the machine uses for this destination, or nil if it has no route.
    package var source: IPAddress?

    package init(address: IPAddress, port: Int, outcome: Outcome, source: IPAddress? = nil) {
      self.address = address
      self.port = port
      self.outcome = outcome
      self.source = source
    }

    package var isOpen: Bool { if case .open = outcome { true } else { false } }
  }

  /// The reason why no speaker responded, or nil if there is a response.
  package var queryFailure: QueryFailure?
  /// The speakers' responses, keyed by node name.
  package var responses: [String: SpeakerResponse] = [:]
  package var connectionAttempts: [ConnectionAttempt] = []
  /// Whether every node that announces the Service has traced the connections from this machine.
  package var isTraceComplete = false
  /// The nodes that announce the Service or are expected to, and whose speaker did not respond in time.
  package var unresponsiveNodes: Set<String> = []

  package init(
    queryFailure: QueryFailure? = nil, responses: [String: SpeakerResponse] = [:],
    connectionAttempts: [ConnectionAttempt] = [], unresponsiveNodes: Set<String> = []
  ) {
    self.queryFailure = queryFailure
    self.responses = responses
    self.connectionAttempts = connectionAttempts
    self.unresponsiveNodes = unresponsiveNodes
  }

  /// How long interactive commands wait for a speaker.
  package static let queryTimeout = Duration.seconds(3)

  /// The report of a command that sends no probes.
  package static let none = ProbeReport(queryFailure: .disabled)

  package var isEnabled: Bool { queryFailure != .disabled }

  /// What the speakers have observed on the path of the traffic, in the order of their nodes.
  package var pathFindings: [SpeakerResponse.Finding] {
    responses.sorted { $0.key < $1.key }.flatMap(\.value.pathFindings)
  }

  /// Returns whether a connection from this machine to the address reached a node.
  package func hasArrived(_ address: IPAddress) -> Bool {
    responses.values.contains { $0.path?.arrivals?.contains("\(address)") == true }
  }
}
