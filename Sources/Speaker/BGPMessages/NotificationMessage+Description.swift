extension NotificationMessage: CustomStringConvertible {
  /// The IANA name, the code and subcode, and the sender's text, for example `Cease: Administrative Shutdown (6/2):
  /// "maintenance"`.
  package var description: String {
    let numbers = "(\(code)/\(subcode))"
    guard let name = Self.codeNames[code] else { return "unknown error \(numbers)" }
    var words = name
    if let subcode = Self.subcodeNames[code]?[subcode] { words += ": \(subcode)" }
    words += " \(numbers)"
    if let shutdownCommunication { words += ": \"\(shutdownCommunication)\"" }
    return words
  }

  private static let codeNames: [UInt8: String] = [
    1: "Message Header Error", 2: "OPEN Message Error", 3: "UPDATE Message Error",
    4: "Hold Timer Expired", 5: "Finite State Machine Error", 6: "Cease",
    7: "ROUTE-REFRESH Message Error", 8: "Send Hold Timer Expired",
  ]

  private static let subcodeNames: [UInt8: [UInt8: String]] = [
    1: [1: "Connection Not Synchronized", 2: "Bad Message Length", 3: "Bad Message Type"],
    2: [
      1: "Unsupported Version Number", 2: "Bad Peer AS", 3: "Bad BGP Identifier",
      4: "Unsupported Optional Parameter", 6: "Unacceptable Hold Time",
      7: "Unsupported Capability", 11: "Role Mismatch",
    ],
    3: [
      1: "Malformed Attribute List", 2: "Unrecognized Well-known Attribute",
      3: "Missing Well-known Attribute", 4: "Attribute Flags Error", 5: "Attribute Length Error",
      6: "Invalid ORIGIN Attribute", 8: "Invalid NEXT_HOP Attribute",
      9: "Optional Attribute Error", 10: "Invalid Network Field", 11: "Malformed AS_PATH",
    ],
    5: [
      1: "Unexpected Message in OpenSent State", 2: "Unexpected Message in OpenConfirm State",
      3: "Unexpected Message in Established State",
    ],
    6: [
      1: "Maximum Number of Prefixes Reached", 2: "Administrative Shutdown",
      3: "Peer De-configured", 4: "Administrative Reset", 5: "Connection Rejected",
      6: "Other Configuration Change", 7: "Connection Collision Resolution",
      8: "Out of Resources", 9: "Hard Reset", 10: "BFD Down",
    ],
    7: [1: "Invalid Message Length"],
  ]
}
