package import NetworkAddresses

/// The interfaces and options of an address.
package struct AnnouncementTerms: Sendable, Hashable {
  package var interfaces: NameSelection
  /// The interval between gratuitous announcements. Nil for none.
  package var refreshInterval: Duration?
  /// Whether an address that is assigned for the first time is probed before it is announced.
  package var detectsDuplicates: Bool
  /// Whether the address stays with its node while the speaker there restarts.
  package var staysOnRestart = true

  package init(
    interfaces: NameSelection, refreshInterval: Duration? = nil,
    detectsDuplicates: Bool = true
  ) {
    self.interfaces = interfaces
    self.refreshInterval = refreshInterval
    self.detectsDuplicates = detectsDuplicates
  }

  /// The node owns the address and announces it on no link: something else routes the traffic there.
  static let silent = AnnouncementTerms(interfaces: .named([]), detectsDuplicates: false)

  /// The terms for Services that share an address: the interfaces of each, the shortest interval, and probing only if
  /// all of them want it.
  static func merged(_ terms: some Collection<AnnouncementTerms>) -> AnnouncementTerms? {
    guard !terms.isEmpty else { return nil }
    var merged = AnnouncementTerms(
      interfaces: terms.reduce(.named([])) { $0.union($1.interfaces) },
      refreshInterval: terms.compactMap(\.refreshInterval).min(),
      detectsDuplicates: terms.allSatisfy(\.detectsDuplicates))
    merged.staysOnRestart = terms.allSatisfy(\.staysOnRestart)
    return merged
  }
}
