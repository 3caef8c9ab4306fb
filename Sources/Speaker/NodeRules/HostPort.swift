package import KubernetesAPI

/// A port of a Service.
package struct HostPort: Hashable, Sendable {
  /// A transport protocol. The raw value is its IP protocol number.
  package enum Transport: UInt8, Hashable, Sendable {
    case tcp = 6
    case udp = 17
    case sctp = 132

    /// Converts the `protocol` of a Service port. Returns nil for an unknown protocol.
    package init?(_ portProtocol: PortProtocol) {
      switch portProtocol {
      case .tcp: self = .tcp
      case .udp: self = .udp
      case .sctp: self = .sctp
      default: return nil
      }
    }
  }

  package var transport: Transport
  package var number: UInt16

  package init(_ transport: Transport, _ number: UInt16) {
    self.transport = transport
    self.number = number
  }
}
