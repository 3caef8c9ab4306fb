import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses

/// The value of the `metallb.io/last-addresses` annotation: `NAMESPACE/NAME=ADDRESS,ADDRESS`.
///
/// Unlike the status, the annotation survives a backup and restore. It includes the Service's name so that it has no
/// effect when copied to another Service.
struct LastAddresses: Sendable, Hashable, CustomStringConvertible {
  var service: NamespacedName
  var addresses: [IPAddress]

  var description: String { "\(service)=\(addresses.commaSeparated)" }
}

extension LastAddresses {
  /// Returns `nil` if the text is malformed.
  init?(_ text: String) {
    let parts = text.split(separator: "=", omittingEmptySubsequences: false)
    let names = parts[0].split(separator: "/")
    guard parts.count == 2, names.count == 2, let addresses = [IPAddress](commaSeparated: parts[1]),
      addresses.count <= 2 * ServiceIntent.maximumAddressesPerFamily
    else { return nil }
    service = NamespacedName(namespace: String(names[0]), name: String(names[1]))
    self.addresses = addresses
  }
}
