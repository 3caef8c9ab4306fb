import KubernetesAPI
import NetworkAddresses

/// The current layer 2 announcements of this node. An address that several Services share is announced once, with their
/// merged settings.
struct Layer2AnnouncementTable: Sendable {
  /// A change that the caller must apply to the links.
  enum Change: Sendable, Hashable {
    /// Announce the address, or change where or how it is announced.
    case announce(IPAddress, AnnouncementSettings)
    case withdraw(IPAddress)
  }

  private(set) var announcements: [NamespacedName: Layer2Announcement] = [:]
  /// The Services that use each announced address, with their settings.
  private var settingsByAddress: [IPAddress: [NamespacedName: AnnouncementSettings]] = [:]

  /// The announced addresses, in no particular order.
  var addresses: some Collection<IPAddress> { settingsByAddress.keys }

  /// Returns the Services for which an address is announced, in no particular order.
  func services(of address: IPAddress) -> [NamespacedName] {
    settingsByAddress[address].map { Array($0.keys) } ?? []
  }

  /// The settings of an announced address.
  func settings(of address: IPAddress) -> AnnouncementSettings? {
    AnnouncementSettings.merged((settingsByAddress[address] ?? [:]).values)
  }

  /// Replaces the announcement of a Service, or withdraws it if `announcement` is nil. Returns the changes to apply to
  /// the links, withdrawals first.
  mutating func set(
    _ announcement: Layer2Announcement?, for service: NamespacedName
  ) -> [Change] {
    let old = announcements[service]
    guard old != announcement else { return [] }
    announcements[service] = announcement
    let removed = Set(old?.addresses ?? []).subtracting(announcement?.addresses ?? [])
    var changes: [Change] = []
    for address in removed.sorted() {
      changes += updateSettings(of: address) { $0[service] = nil }
    }
    guard let announcement else { return changes }
    for address in announcement.addresses {
      changes += updateSettings(of: address) { $0[service] = announcement.settings }
    }
    return changes
  }

  /// Removes all announcements, and returns the addresses to withdraw in ascending order.
  mutating func removeAll() -> [IPAddress] {
    exchange(&self, with: Self()).addresses.sorted()
  }

  private mutating func updateSettings(
    of address: IPAddress, _ body: (inout [NamespacedName: AnnouncementSettings]) -> Void
  ) -> [Change] {
    var services = settingsByAddress[address] ?? [:]
    let before = AnnouncementSettings.merged(services.values)
    body(&services)
    settingsByAddress[address] = services.isEmpty ? nil : services
    let after = AnnouncementSettings.merged(services.values)
    guard before != after else { return [] }
    return [after.map { .announce(address, $0) } ?? .withdraw(address)]
  }
}
