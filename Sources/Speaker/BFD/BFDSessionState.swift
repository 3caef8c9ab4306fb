/// The state of a session (RFC 5880 §4.1, §6.2).
package enum BFDSessionState: UInt8, Hashable, Sendable, CaseIterable {
  /// Held down by an administrator.
  case adminDown = 0
  case down = 1
  /// This end receives packets from the peer, but the peer has not yet confirmed that it receives packets too.
  case initialize = 2
  case up = 3
}

/// The reason why a session left the Up state (RFC 5880 §4.1). Unassigned values are preserved when decoding.
package struct Diagnostic: Hashable, Sendable, RawRepresentable {
  /// The 5-bit code.
  package let rawValue: UInt8

  package init(rawValue: UInt8) {
    self.rawValue = rawValue
  }

  package static let none = Diagnostic(rawValue: 0)
  package static let detectionTimeExpired = Diagnostic(rawValue: 1)
  package static let echoFailed = Diagnostic(rawValue: 2)
  package static let neighborSignaledDown = Diagnostic(rawValue: 3)
  package static let forwardingPlaneReset = Diagnostic(rawValue: 4)
  package static let pathDown = Diagnostic(rawValue: 5)
  package static let concatenatedPathDown = Diagnostic(rawValue: 6)
  package static let administrativelyDown = Diagnostic(rawValue: 7)
  package static let reverseConcatenatedPathDown = Diagnostic(rawValue: 8)

  /// Whether the sender detected a path failure.
  var isPathFailure: Bool {
    switch self {
    case .detectionTimeExpired, .echoFailed, .forwardingPlaneReset, .pathDown,
      .concatenatedPathDown, .reverseConcatenatedPathDown:
      true
    default: false
    }
  }
}

extension BFDSessionState: CustomStringConvertible {
  /// The name that RFC 5880 and routers use.
  package var description: String {
    switch self {
    case .adminDown: "AdminDown"
    case .down: "Down"
    case .initialize: "Init"
    case .up: "Up"
    }
  }
}
