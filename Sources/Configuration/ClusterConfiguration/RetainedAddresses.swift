package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// An entry in the retention ConfigMap, where the controller records the addresses that Services have released.
///
/// The key is `NAMESPACE.NAME`. The value lists the Service's entries, separated by `;`. An entry has the form
/// `ADDRESS[,ADDRESS…][ TIME][ KIND]`, such as `192.0.2.1,2001:db8::1 2026-01-31T23:59:59Z preferred`.
///
/// `TIME` is the time of the release. An entry without it describes a Service that existed when the entry was written.
/// If that Service does not exist when the entry is read, its addresses count as just released.
package struct RetainedAddresses: Sendable, Hashable {
  /// The name of the ConfigMap, in MetalLB's namespace.
  package static let configMapName = IPAddressPool.retentionConfigMapName

  /// The claim that a Service has on the addresses. The raw value is the last word of an entry.
  package enum Kind: Substring, Sendable {
    /// Other Services cannot get the addresses if the pool sets `retainFor`. Without a time, the entry also counts as
    /// ``restored``, because backups have that form.
    case retained = ""
    /// The Service gets the addresses back if a new Service would get a pool of the same rank.
    case preferred
    /// The addresses come from a backup, so the Service gets them back from any pool that it may use.
    case restored
  }

  package var service: NamespacedName
  package var addresses: [IPAddress]
  /// When the addresses were released, or `nil` if the Service still had them when the entry was written.
  package var retainedSince: Timestamp?
  package var kind: Kind

  package init(
    service: NamespacedName, addresses: [IPAddress], retainedSince: Timestamp?,
    kind: Kind = .retained
  ) {
    self.service = service
    self.addresses = addresses
    self.retainedSince = retainedSince
    self.kind = kind
  }

  /// Parses an entry. Returns `nil` if it is malformed.
  private init?(key: String, value: Substring) {
    let names = key.split(separator: ".")
    var values = value.split(separator: " ")
    kind = values.last.flatMap(Kind.init(rawValue:)) ?? .retained
    if kind != .retained { values.removeLast() }
    guard names.count == 2, 1...2 ~= values.count,
      let addresses = [IPAddress](commaSeparated: values[0])
    else { return nil }
    service = NamespacedName(namespace: String(names[0]), name: String(names[1]))
    self.addresses = addresses
    retainedSince = values.count == 2 ? Timestamp(values[1]) : nil
    guard values.count == 1 || retainedSince != nil else { return nil }
  }

  /// Returns the well-formed entries of the ConfigMap, sorted by key.
  package static func entries(of configMap: ConfigMap?) -> [RetainedAddresses] {
    entries(in: configMap?.data ?? [:])
  }

  /// Returns the well-formed entries in the data of the ConfigMap, sorted by key.
  package static func entries(in data: [String: String]) -> [RetainedAddresses] {
    data.sorted { $0.key < $1.key }.flatMap { key, value in
      value.split(separator: ";").compactMap { Self(key: key, value: $0) }
    }
  }

  /// Returns the data of a ConfigMap that stores these entries.
  package static func data(for entries: [RetainedAddresses]) -> [String: String] {
    Dictionary(entries.map { ($0.key, $0.value) }) { "\($0);\($1)" }
  }

  package static func key(of service: NamespacedName) -> String {
    "\(service.namespace).\(service.name)"
  }

  package var key: String { Self.key(of: service) }

  package var value: String {
    var text = addresses.commaSeparated
    if let time = retainedSince {
      text += " " + (time == Timestamp(seconds: time.seconds) ? time.rfc3339 : time.rfc3339Micro)
    }
    return kind == .retained ? text : "\(text) \(kind.rawValue)"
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
