internal import KubernetesAPI
package import NetworkAddresses

/// The progress of kube-proxy on a node: when it last received a change, and when it last wrote all rules.
///
/// Source: `GET /metrics` on port 10249 of the loopback address, or `GET /healthz` on port 10256, which reports less.
///
/// ```
/// kubeproxy_sync_proxy_rules_last_queued_timestamp_seconds{ip_family="IPv4"} 1.798098859296961e+09
/// kubeproxy_sync_proxy_rules_last_timestamp_seconds{ip_family="IPv4"} 1.7980988594529903e+09
/// kubeproxy_sync_proxy_rules_duration_seconds_sum{ip_family="IPv4"} 0.055121577
/// kubeproxy_sync_proxy_rules_duration_seconds_count{ip_family="IPv4"} 1
/// ```
///
/// Releases before 1.34 have no label for the family. `…_service_changes_pending` is not used, because kube-proxy's
/// tracker for one family overwrites the other family's value with 0.
package struct KubeProxySyncStatus: Sendable, Hashable {
  /// The sync state of one address family. Times are relative to the Unix epoch.
  package struct FamilyStatus: Sendable, Hashable {
    /// The time at which the last change was queued, or nil if only `/healthz` is available.
    package var lastQueuedTime: Duration?
    /// The time at which the last complete sync finished, or nil before the first sync.
    package var lastSyncTime: Duration?
    /// The number of completed syncs. Their combined duration is `totalSyncDuration`.
    package var syncCount = 0
    package var totalSyncDuration = Duration.zero
  }

  package private(set) var statusByFamily: [AddressFamily: FamilyStatus] = [:]

  /// Parses a `/metrics` page. Returns nil if the page is not from kube-proxy.
  package init?(metrics page: [UInt8]) {
    let prefix = Array("kubeproxy_sync_proxy_rules_".utf8)
    for line in page.split(separator: UInt8(ascii: "\n")) where line.starts(with: prefix) {
      let text = String(decoding: line.dropFirst(prefix.count), as: UTF8.self)
      let name = text.prefix { $0 != "{" && $0 != " " }
      guard let value = text.split(separator: " ").last.flatMap({ Double($0) }), value.isFinite,
        value > 0, value < 1e11
      else { continue }
      let families: [AddressFamily] =
        text.contains("\"IPv4\"") ? [.ipv4] : text.contains("\"IPv6\"") ? [.ipv6] : [.ipv4, .ipv6]
      for family in families {
        switch name {
        case "last_queued_timestamp_seconds":
          statusByFamily[family, default: FamilyStatus()].lastQueuedTime = .seconds(value)
        case "last_timestamp_seconds":
          statusByFamily[family, default: FamilyStatus()].lastSyncTime = .seconds(value)
        case "duration_seconds_sum":
          statusByFamily[family, default: FamilyStatus()].totalSyncDuration = .seconds(value)
        case "duration_seconds_count":
          statusByFamily[family, default: FamilyStatus()].syncCount = Int(value)
        default: continue
        }
      }
    }
    guard !statusByFamily.isEmpty else { return nil }
  }

  /// Parses a `/healthz` response. Returns nil if the response is not from kube-proxy 1.34 or later. Earlier
  /// releases do not report meaningful timestamps.
  package init?(health response: String) {
    guard let status = try? JSONValue(parsing: response)["status"] else { return nil }
    for (name, family) in [("IPv4", AddressFamily.ipv4), ("IPv6", .ipv6)] {
      guard case .string(let text)? = status[name]?["lastUpdated"], let time = Timestamp(text)
      else { continue }
      statusByFamily[family] = FamilyStatus(lastSyncTime: .microseconds(time.microseconds))
    }
    guard !statusByFamily.isEmpty else { return nil }
  }
}
