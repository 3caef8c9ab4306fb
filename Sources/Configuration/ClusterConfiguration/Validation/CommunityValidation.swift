import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI
import NetworkAddresses

/// The community names defined by one Community object or by the ConfigMap.
struct CommunityNames: Sendable, Hashable {
  /// The names, in the order written.
  var names: [String] = []
  var values: [String: BGPCommunity] = [:]

  /// - Throws: The error of the first invalid entry.
  init(_ community: Community) throws(FieldError) {
    try self.init(
      (community.spec?.communities ?? []).map { ($0.name ?? "", $0.value ?? "") },
      field: { "spec.communities[\($0)]" })
  }

  /// - Throws: The error of the first invalid entry.
  init(_ communities: [LegacyCommunity]) throws(FieldError) {
    try self.init(
      communities.map { ($0.name, $0.value) },
      field: { "bgp-communities.\(communities[$0].name)" })
  }

  private init(
    _ entries: [(name: String, value: String)], field: (Int) -> String
  ) throws(FieldError) {
    for (index, entry) in entries.enumerated() {
      let value: BGPCommunity
      do {
        value = try BGPCommunity(entry.value)
      } catch {
        throw FieldError(
          .invalidCommunity, field: field(index),
          "community \"\(entry.name)\" has the value \"\(entry.value)\": \(error)")
      }
      guard values.updateValue(value, forKey: entry.name) == nil else {
        throw Self.duplicateNameError(entry.name, field: field(index), detail: "")
      }
      names.append(entry.name)
    }
  }

  static func duplicateNameError(
    _ name: String, field: String, rival: ConfigurationObject? = nil, detail: String
  ) -> FieldError {
    var error = FieldError(
      .duplicateCommunity, field: field, rival: rival,
      "duplicate definition of community \"\(name)\"\(detail): remove one of them")
    error.communityName = name
    return error
  }
}
