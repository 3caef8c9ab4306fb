package import KubernetesAPI
package import NetworkAddresses

/// A test of whether another node serves a Service.
package struct Probe: Sendable, Hashable {
  package enum Kind: Int, Sendable, Hashable {
    /// A SYN for the Service, sent to the node's MAC address as a client would send it.
    case connection
    /// An HTTP request to the node's `healthCheckNodePort`, which shows whether processes on the node still run.
    case healthCheck
    /// An ARP request or neighbor solicitation for the address.
    case neighbor
  }

  /// A subnet that this node shares with the probed node.
  package struct Path: Sendable, Hashable {
    /// The name of the local interface.
    package var interface: String
    var subnet: CIDRBlock
    /// The probed node's own address in the subnet.
    package var nodeAddress: IPAddress
    /// The probed node's MAC address.
    package var macAddress: MACAddress
  }

  var check: NodeProber.Check
  /// The node that receives the probe.
  package var node: String
  package var service: NamespacedName
  /// The Service's address, or the node's own address.
  package var address: IPAddress
  package var port: UInt16
  package var path: Path

  package var kind: Kind { check.kind }
  /// Whether the probe goes through another node than the one that is being checked.
  package var isControl: Bool { node != check.node }
}

/// The result of a ``Probe``.
package enum ProbeResult: Sendable, Hashable {
  /// The connection was accepted. For an HTTP probe, a response with any status arrived.
  case success
  case refused
  /// The kernel accepted the connection, but no process responded to the HTTP request.
  case stalled
  case timedOut
  /// The node did not reply for its own address, so the SYN was not sent.
  case unreachable
  /// This node could not send the probe, so the state of the destination is unknown.
  case notSent
  /// The response came from the owner of the address. The probed node routes the SYN there if it lacks the service
  /// proxy's rules, but with direct server return, a healthy node can have the same result.
  case answeredByOwner

  /// The time to wait for a connection.
  package static let connectTimeout = Duration.milliseconds(500)
  /// The timeout for an HTTP response.
  package static let responseTimeout = Duration.milliseconds(2500)

  var isTimeout: Bool { self == .timedOut || self == .unreachable }
}
