package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// An entry in the retention ConfigMap, where the controller records addresses from pools that set `retainFor`.
///
/// The key is `NAMESPACE.NAME`. The value is a comma-separated list of addresses. Once the Service is deleted, a
/// space and an RFC 3339 timestamp are appended. Existing Services are recorded too, so a Service's addresses are
/// retained even if it is deleted while the controller is down.
package struct RetainedAddresses: Sendable, Hashable {
  /// The name of the ConfigMap, in MetalLB's namespace.
  package static let configMapName = IPAddressPool.retentionConfigMapName

  package var service: NamespacedName
  package var addresses: [IPAddress]
  /// When the controller detected the Service's deletion, or `nil` if the Service still existed when the entry was
  /// written.
  package var retainedSince: Timestamp?

  package init(service: NamespacedName, addresses: [IPAddress], retainedSince: Timestamp?) {
    self.service = service
    self.addresses = addresses
    self.retainedSince = retainedSince
  }

  /// Parses an entry. Returns `nil` if it is malformed.
  package init?(key: String, value: String) {
    let (names, values) = (key.split(separator: "."), value.split(separator: " "))
    guard names.count == 2, 1...2 ~= values.count,
      let addresses = [IPAddress](commaSeparated: values[0])
    else { return nil }
    service = NamespacedName(namespace: String(names[0]), name: String(names[1]))
    self.addresses = addresses
    retainedSince = values.count == 2 ? Timestamp(values[1]) : nil
    guard values.count == 1 || retainedSince != nil else { return nil }
  }

  /// Returns the well-formed entries of the ConfigMap, sorted by Service.
  package static func entries(of configMap: ConfigMap?) -> [RetainedAddresses] {
    (configMap?.data ?? [:]).compactMap { Self(key: $0.key, value: $0.value) }
      .sorted { $0.service < $1.service }
  }

  package static func key(of service: NamespacedName) -> String {
    "\(service.namespace).\(service.name)"
  }

  package var key: String { Self.key(of: service) }

  package var value: String {
    addresses.commaSeparated + (retainedSince.map { " \($0.rfc3339)" } ?? "")
  }
}

extension [IPAddress] {
  /// Parses a comma-separated list of distinct addresses. Returns `nil` if any address is invalid.
  package init?(commaSeparated: some StringProtocol) {
    let texts = commaSeparated.split(separator: ",", omittingEmptySubsequences: false)
    self = texts.compactMap { IPAddress($0) }
    guard Set(self).count == texts.count else { return nil }
  }

  /// The addresses, separated by commas.
  package var commaSeparated: String { map(\.description).joined(separator: ",") }
}
