package import NetworkAddresses

/// An IP address of an interface, as reported in RTM_NEWADDR.
package struct InterfaceAddress: Hashable, Sendable {
  /// The local address. On a point-to-point link, this is not the peer's address.
  package var address: IPAddress
  package var prefixLength: Int
  package var flags: Flags

  package init(address: IPAddress, prefixLength: Int, flags: Flags = []) {
    self.address = address
    self.prefixLength = prefixLength
    self.flags = flags
  }

  /// The `IFA_F_*` flags from linux/if_addr.h.
  package struct Flags: OptionSet, Hashable, Sendable {
    package let rawValue: UInt32

    package init(rawValue: UInt32) {
      self.rawValue = rawValue
    }

    package static let secondary = Flags(rawValue: 0x01)
    /// Duplicate address detection found another host with the address.
    package static let dadFailed = Flags(rawValue: 0x08)
    package static let deprecated = Flags(rawValue: 0x20)
    /// Duplicate address detection has not finished.
    package static let tentative = Flags(rawValue: 0x40)
    package static let permanent = Flags(rawValue: 0x80)
  }

  /// Whether the host may use the address as a source (RFC 4862 §5.4).
  package var isUsable: Bool { flags.isDisjoint(with: [.tentative, .dadFailed]) }
}
