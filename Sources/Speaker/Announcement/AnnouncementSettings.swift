package import NetworkAddresses

/// The interfaces and options with which an address is announced.
package struct AnnouncementSettings: Sendable, Hashable {
  package var interfaces: NameSelection
  /// The interval between periodic gratuitous announcements, or nil to disable them.
  package var refreshInterval: Duration?
  /// Whether an address that is assigned for the first time is probed before it is announced.
  package var detectsDuplicates: Bool
  /// Whether the address stays on its node while that node's speaker restarts.
  package var usesGracefulRestart = true

  package init(
    interfaces: NameSelection, refreshInterval: Duration? = nil,
    detectsDuplicates: Bool = true
  ) {
    self.interfaces = interfaces
    self.refreshInterval = refreshInterval
    self.detectsDuplicates = detectsDuplicates
  }

  /// Terms under which the node owns the address but does not announce it on any link, because traffic is routed to the
  /// node by other means.
  static let routedOnly = AnnouncementSettings(interfaces: .named([]), detectsDuplicates: false)

  /// Merges the terms of Services that share an address: the union of the interfaces, the shortest interval, and
  /// probing only if all Services enable it.
  static func merged(_ settings: some Collection<AnnouncementSettings>) -> AnnouncementSettings? {
    guard !settings.isEmpty else { return nil }
    var merged = AnnouncementSettings(
      interfaces: settings.reduce(.named([])) { $0.union($1.interfaces) },
      refreshInterval: settings.compactMap(\.refreshInterval).min(),
      detectsDuplicates: settings.allSatisfy(\.detectsDuplicates))
    merged.usesGracefulRestart = settings.allSatisfy(\.usesGracefulRestart)
    return merged
  }
}
