package import NetworkAddresses

/// The interfaces and options with which an address is announced.
package struct AnnouncementSettings: Sendable, Hashable {
  package var interfaces: NameSelection
  /// The interval between periodic gratuitous announcements, or nil to disable them.
  package var refreshInterval: Duration?
  /// Whether an address that is assigned for the first time is probed before it is announced.
  package var detectsDuplicates = true
  /// Whether the address stays on its node while that node's speaker restarts.
  package var usesGracefulRestart = true

  /// Settings with which the node owns the address but does not announce it on any link, because traffic is routed to
  /// the node by other means.
  static let routedOnly = AnnouncementSettings(interfaces: .named([]), detectsDuplicates: false)

  /// Merges the settings of Services that share an address: the union of the interfaces, the shortest interval, and
  /// probing only if all Services enable it.
  static func merged(_ settings: some Collection<AnnouncementSettings>) -> AnnouncementSettings? {
    guard !settings.isEmpty else { return nil }
    return AnnouncementSettings(
      interfaces: settings.reduce(.named([])) { $0.union($1.interfaces) },
      refreshInterval: settings.compactMap(\.refreshInterval).min(),
      detectsDuplicates: settings.allSatisfy(\.detectsDuplicates),
      usesGracefulRestart: settings.allSatisfy(\.usesGracefulRestart))
  }
}
