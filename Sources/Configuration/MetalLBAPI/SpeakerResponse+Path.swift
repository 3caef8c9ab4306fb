import KubernetesAPI

extension SpeakerResponse {
  /// What a speaker observed on the path of a Service's traffic through its node.
  package struct Path: Codable, Sendable, Hashable {
    /// The observations, in the order in which a packet passes the steps.
    package var findings: [Finding]
    /// The addresses for which a connection from the querying machine reached the node. Absent if the speaker could
    /// not capture all packets.
    package var arrivals: [String]?

    package init(findings: [Finding], arrivals: [String]? = nil) {
      self.findings = findings
      self.arrivals = arrivals
    }
  }

  /// One observation about the path of Service traffic.
  package struct Finding: Codable, Sendable, Hashable {
    package struct Step: OpenEnum {
      /// The node sends the route to a BGP peer.
      package static let peer: Self = "peer"
      /// The node accepts packets and forwards them to an endpoint. A failure matters only if a connection failed,
      /// because some service proxies forward packets in ways that a capture does not show.
      package static let forwarding: Self = "forwarding"
      /// The node reaches each endpoint.
      package static let pods: Self = "pods"
      /// The route of the reply to the querying machine. A failure matters only if that machine received no reply.
      package static let reply: Self = "reply"
      /// The node translates the UDP flows of clients.
      package static let flows: Self = "flows"

      package let rawValue: String
      package init(rawValue: String) { self.rawValue = rawValue }
    }

    /// The reason for a failure. The raw values appear in the JSON output of `metallb explain`.
    package struct Cause: OpenEnum {
      package static let familyNotCarried: Self = "FamilyNotCarried"
      package static let forwardingDisabled: Self = "ForwardingDisabled"
      package static let reversePathFilter: Self = "ReversePathFilter"
      package static let interfaceWithoutAddress: Self = "InterfaceWithoutAddress"
      package static let notTranslated: Self = "NotTranslated"
      package static let firewallDrops: Self = "FirewallDrops"
      package static let firewallRejects: Self = "FirewallRejects"
      package static let outsideSourceRanges: Self = "OutsideSourceRanges"
      package static let endpointUnreachable: Self = "EndpointUnreachable"
      package static let familyNotServed: Self = "FamilyNotServed"
      package static let connectionRefused: Self = "ConnectionRefused"
      package static let returnPath: Self = "ReturnPath"
      package static let untranslatedFlow: Self = "UntranslatedFlow"
      package static let noReply: Self = "NoReply"

      package let rawValue: String
      package init(rawValue: String) { self.rawValue = rawValue }
    }

    /// One end of a BGP session.
    package struct Side: OpenEnum {
      package static let node: Self = "node"
      package static let router: Self = "router"

      package let rawValue: String
      package init(rawValue: String) { self.rawValue = rawValue }
    }

    package var step: Step
    /// The reason for the failure, or nil if the step works.
    package var cause: Cause?
    /// A user-facing description of the observation.
    package var message: String
    package var nextSteps: [String]
    /// The Service's address and port, and the name of the BGPPeer, if the observation is specific to them.
    package var address: String?
    package var port: Int?
    package var peer: String?
    /// The prefix that is not sent to ``peer``, and the side that must change.
    package var prefix: String?
    package var side: Side?

    /// The finding without its text, which is equal for all nodes that observe the same thing.
    package var withoutText: Self {
      var finding = self
      finding.message = ""
      finding.nextSteps = []
      return finding
    }

    package init(
      _ step: Step, _ cause: Cause?, _ message: String, nextSteps: [String] = [],
      address: String? = nil, port: Int? = nil, peer: String? = nil, prefix: String? = nil,
      side: Side? = nil
    ) {
      self.step = step
      self.cause = cause
      self.message = message
      self.nextSteps = nextSteps
      self.address = address
      self.port = port
      self.peer = peer
      self.prefix = prefix
      self.side = side
    }
  }
}
