import ClusterConfiguration
package import ClusterModel
package import Diagnosis
import KubernetesAPI
import MetalLBAPI

extension InstalledComponents.Component: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "COMPONENT", key: "name") { .text($0.name.rawValue) },
    .init(column: "READY") { .text("\($0.readyCount)/\($0.desiredCount)") },
    .init(key: "ready") { .number($0.readyCount) },
    .init(key: "desired") { .number($0.desiredCount) },
    .init(column: "VERSION", key: "version") { .text($0.version) },
  ]
}

extension StatusReport.Pool: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "POOL", key: "name") { .text($0.name) },
    .init(column: "USED", key: "assigned") { .number($0.assignedCount) },
    .init(column: "FREE", key: "available") { .number($0.availableCount) },
    .init(column: "ADVERTISED", key: "protocols") { .list($0.advertisedProtocols) },
    .init(column: "ADDRESSES", key: "addresses") { .list($0.addresses) },
  ]
}

extension StatusReport.Node: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "NODE", key: "name") { .text($0.name) },
    .init(column: "SPEAKER") { .text($0.speaker.text) },
    .init(key: "speaker") { node in
      switch node.speaker {
      case .ready: "ready"
      case .notReady: "notReady"
      case .missing: "missing"
      case .unknown: "unknown"
      }
    },
    .init(column: "ADDRESSES", key: "addresses") { .number($0.addressCount) },
    .init(column: "SESSIONS") { .text($0.sessionText) },
    .init(key: "sessions") { .number($0.sessionCount) },
    .init(key: "establishedSessions") { .number($0.establishedSessionCount) },
    .init(column: "EVEN SHARE", key: "balancedAddresses", minimumDetail: .list) {
      .number($0.balancedAddressCount)
    },
    .init(column: "INTERFACES", key: "interfaces", minimumDetail: .list) { .list($0.interfaces) },
    .init(column: "MEMBERS", key: "members", minimumDetail: .list) { .number($0.memberCount) },
    .init(column: "VERSION", key: "version", minimumDetail: .wide) { .text($0.version) },
    .init(column: "MAC", minimumDetail: .wide) { .list($0.macAddresses) },
    .init(column: "EXCLUDED BY", key: "excludedBy", minimumDetail: .wide) { .text($0.excludedBy) },
  ]

  private var sessionText: String {
    sessionCount == 0 ? "-" : establishedSessionCount.map { "\($0)/\(sessionCount)" } ?? "unknown"
  }
}

extension ServiceInventory.Row: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "NAMESPACE", key: "namespace") { .text($0.name.namespace) },
    .init(column: "SERVICE", key: "name") { .text($0.name.name) },
    .init(column: "ADDRESS", key: "addresses") { .list($0.addresses) },
    .init(column: "POOL", key: "pool") { .text($0.pool) },
    .init(column: "NODE") { .text($0.ownerText) },
    .init(key: "owners") { .list($0.owners) },
    .init(column: "STATE") { .text($0.state.label) },
    .init(key: "state") { .text($0.state.rawValue) },
    .init(column: "PORTS", minimumDetail: .wide) {
      .list(($0.service.spec?.ports ?? []).map { "\($0.port)/\($0.protocol ?? .tcp)" })
    },
    .init(column: "ANNOUNCED FOR", minimumDetail: .wide) { .text($0.announcementAge?.ageText) },
    .init(key: "since") { .text($0.announcedSince?.rfc3339) },
    .init(column: "ADVERTISEMENT", minimumDetail: .wide) { .list($0.advertisementNames) },
  ]

  /// The owners as text. With BGP every node announces the Service, so only the number of nodes is shown.
  var ownerText: String {
    guard !bgpOwners.isEmpty else { return layer2Owners.cell }
    let routed = bgpOwners.count > 1 ? bgpOwners.count.counted("node") : bgpOwners.cell
    return layer2Owners.isEmpty ? routed : "\(layer2Owners.cell) (BGP: \(routed))"
  }

  private var advertisementNames: [String] {
    guard let pool = configuredPool else { return [] }
    return (pool.l2Advertisements.map(\.source) + pool.bgpAdvertisements.map(\.source))
      .compactMap(\.reference.name)
  }
}

extension ServiceInventory.RetainedAddress: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(key: "address") { .text("\($0.address)") },
    .init(key: "service") { .text("\($0.service)") },
    .init(key: "until") { .text($0.until.rfc3339) },
  ]
}

extension ServiceInventory.State {
  /// The name in text output.
  var label: String {
    switch self {
    case .withoutEndpoints: "without endpoints"
    case .otherClass: "other class"
    case .notAnnounced: "not announced"
    case .announced, .waiting, .assigned, .unknown: rawValue
    }
  }
}

extension SpeakerState {
  package var text: String {
    switch self {
    case .ready: "ready"
    case .notReady(let problem): problem
    case .missing: "none"
    case .unknown: "unknown"
    }
  }
}
