import NetworkAddresses

/// A NOTIFICATION message (RFC 4271 §4.5), whose code, subcode and data give the reason for closing a session.
///
/// On invalid input, the decoders throw the NOTIFICATION to send in response.
package struct NotificationMessage: Error, Sendable, Hashable {
  package var code: UInt8
  package var subcode: UInt8
  package var data: [UInt8]

  package init(code: UInt8, subcode: UInt8, data: [UInt8] = []) {
    self.code = code
    self.subcode = subcode
    self.data = data
  }

  init(decoding body: ArraySlice<UInt8>) {
    var reader = body
    // The body length was already validated when the header was parsed.
    self.init(code: reader.popFirst() ?? 0, subcode: reader.popFirst() ?? 0, data: [])
    data = Array(reader)
  }

  /// Encodes the message, truncating data that does not fit.
  package func encode(into bytes: inout [UInt8]) {
    let data = data.prefix(4096 - MessageHeader.length - 2)
    MessageHeader.encode(.notification, bodyLength: 2 + data.count, into: &bytes)
    bytes.append(code)
    bytes.append(subcode)
    bytes.append(contentsOf: data)
  }
}

// MARK: - Errors

extension NotificationMessage {
  // Message header (RFC 4271 §6.1)
  package static let notSynchronized = Self(code: 1, subcode: 1)
  package static func badMessageLength(_ length: UInt16) -> Self {
    Self(code: 1, subcode: 2, data: [UInt8(length >> 8), UInt8(truncatingIfNeeded: length)])
  }
  package static func badMessageType(_ type: UInt8) -> Self {
    Self(code: 1, subcode: 3, data: [type])
  }

  // OPEN (RFC 4271 §6.2, RFC 5492 §5)
  package static let malformedOpen = Self(code: 2, subcode: 0)
  package static let unsupportedVersion = Self(code: 2, subcode: 1, data: [0, 4])
  package static let badPeerAS = Self(code: 2, subcode: 2)
  package static let badIdentifier = Self(code: 2, subcode: 3)
  package static let unsupportedOptionalParameter = Self(code: 2, subcode: 4)
  package static let unacceptableHoldTime = Self(code: 2, subcode: 6)

  package static let holdTimerExpired = Self(code: 4, subcode: 0)
  /// The Send Hold Timer Expired error (RFC 9687).
  package static let sendHoldTimerExpired = Self(code: 8, subcode: 0)

  /// The subcode of an FSM error. It identifies the session's state when an unexpected message arrived (RFC 6608).
  package enum FSMErrorSubcode: UInt8, Sendable {
    case openSent = 1
    case openConfirm = 2
    case established = 3
  }
  package static func unexpectedMessage(in state: FSMErrorSubcode) -> Self {
    Self(code: 5, subcode: state.rawValue)
  }
}

// MARK: - Cease

extension NotificationMessage {
  /// The subcodes of a Cease NOTIFICATION (RFC 4486, RFC 8538, RFC 9384).
  package enum Cease: UInt8, Sendable, Hashable, CaseIterable {
    case maximumPrefixes = 1
    case administrativeShutdown = 2
    case peerDeconfigured = 3
    case administrativeReset = 4
    case connectionRejected = 5
    case otherConfigurationChange = 6
    case connectionCollision = 7
    case outOfResources = 8
    case hardReset = 9
    case bfdDown = 10

    /// Whether a Cease with this subcode may carry a shutdown communication (RFC 9003 §2).
    fileprivate var allowsShutdownCommunication: Bool {
      self == .administrativeShutdown || self == .administrativeReset
    }
  }

  /// Returns a Cease NOTIFICATION.
  ///
  /// - Parameter text: A message for the peer's operators, at most 255 bytes. It is included only for an administrative
  ///   shutdown or reset.
  package static func cease(_ reason: Cease, text: String = "") -> Self {
    var message = Self(code: 6, subcode: reason.rawValue)
    let text = Array(text.utf8)
    if reason.allowsShutdownCommunication, !text.isEmpty, let length = UInt8(exactly: text.count) {
      message.data = [length] + text
    }
    return message
  }

  package var cease: Cease? { code == 6 ? Cease(rawValue: subcode) : nil }

  /// The sender's shutdown communication (RFC 9003 §2). Characters that could corrupt a terminal or a log are replaced.
  package var shutdownCommunication: String? {
    if cease == .hardReset {
      // RFC 8538 §3.1: a Hard Reset encapsulates the actual reason.
      guard data.count > 2, data[0] != 6 || data[1] != Cease.hardReset.rawValue else { return nil }
      return Self(code: data[0], subcode: data[1], data: Array(data[2...])).shutdownCommunication
    }
    guard cease?.allowsShutdownCommunication == true, let length = data.first, length > 0,
      data.count == 1 + Int(length)
    else { return nil }
    let text = String(decoding: data[1...], as: UTF8.self)
    return String(
      text.unicodeScalars.map { scalar -> Character in
        switch scalar.properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator, .surrogate, .privateUse: "?"
        default: Character(scalar)
        }
      })
  }
}
