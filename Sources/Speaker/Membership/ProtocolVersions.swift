/// A member's minimum, maximum and current versions, for both the protocol and the application's delegate.
///
/// On the wire (`Vsn`) these are six bytes, in the order of the properties.
package struct ProtocolVersions: Hashable, Sendable {
  package var protocolMin: UInt8 = 1
  package var protocolMax: UInt8 = 5
  package var protocolCurrent: UInt8 = 2
  package var delegateMin: UInt8 = 0
  package var delegateMax: UInt8 = 0
  package var delegateCurrent: UInt8 = 0

  /// Creates the versions that MetalLB uses: protocol 2, supporting 1–5, and no delegate versions.
  package init() {}

  /// The placeholder for a member that did not specify its versions.
  static let unknown = ProtocolVersions(bytes: [0, 0, 0, 0, 0, 0])

  init(bytes: [6 of UInt8]) {
    (protocolMin, protocolMax, protocolCurrent) = (bytes[0], bytes[1], bytes[2])
    (delegateMin, delegateMax, delegateCurrent) = (bytes[3], bytes[4], bytes[5])
  }

  /// Reads `Vsn`. Returns nil if the field is empty, which is what older members send.
  init?(reading reader: inout MessagePackReader) throws(WireError) {
    guard let raw = try reader.readRaw(limit: 64), !raw.isEmpty else { return nil }
    guard raw.count >= 6 else { throw .malformed }
    self.init(bytes: [raw[0], raw[1], raw[2], raw[3], raw[4], raw[5]])
  }

  var bytes: [UInt8] {
    [
      protocolMin, protocolMax, protocolCurrent, delegateMin, delegateMax, delegateCurrent,
    ]
  }

  /// Whether the range of protocol versions is nonempty and excludes version 0.
  var isValid: Bool {
    protocolMin > 0 && protocolMax > 0 && protocolMin <= protocolMax
  }

  var supportsTCPPing: Bool { protocolMax >= 3 }
  var supportsNack: Bool { protocolMax >= 4 }
  var supportsChecksum: Bool { protocolMax >= 5 }
}

extension ProtocolVersions {
  /// Returns a member whose versions prevent two tables from being merged, or nil if there is none.
  ///
  /// Every member must use versions that all alive members of both tables support. A member that did not specify
  /// versions counts as using version 0.
  static func firstIncompatibleMember(
    among members: [(name: String, isAlive: Bool, versions: ProtocolVersions?)]
  ) -> (name: String, versions: ProtocolVersions)? {
    var (protocolMin, protocolMax): (UInt8, UInt8) = (0, .max)
    var (delegateMin, delegateMax): (UInt8, UInt8) = (0, .max)
    for case (_, true, let versions?) in members {
      protocolMin = max(protocolMin, versions.protocolMin)
      protocolMax = min(protocolMax, versions.protocolMax)
      delegateMin = max(delegateMin, versions.delegateMin)
      delegateMax = min(delegateMax, versions.delegateMax)
    }
    for (name, _, versions) in members {
      let versions = versions ?? .unknown
      // If the minimum exceeds the maximum, no version is acceptable.
      guard versions.protocolCurrent >= protocolMin, versions.protocolCurrent <= protocolMax,
        versions.delegateCurrent >= delegateMin, versions.delegateCurrent <= delegateMax
      else { return (name, versions) }
    }
    return nil
  }
}
