import ChangePlanning
import KubernetesAPI
import KubernetesClient

/// Looks up kinds in the API server's discovery documents, and reads each document once.
struct APIDiscovery {
  private typealias Entry = (kind: ResourceKind, shortNames: [String])

  private let client: APIClient
  private var entriesByVersion: [String: [Entry]] = [:]

  init(client: APIClient) { self.client = client }

  /// Returns a kind, or nil if the API server does not serve it in that version.
  mutating func kind(named name: String, apiVersion: String) async throws -> ResourceKind? {
    try await entries(of: apiVersion).first { $0.kind.kind == name }?.kind
  }

  /// Returns the kind of an object to delete. If several groups have the kind, MetalLB's takes precedence.
  mutating func kind(of deletion: DeletionArgument) async throws -> ResourceKind? {
    if let kind = PlanScope.modeledKinds.first(where: { deletion.names($0) }) { return kind }
    let groups = try await client.getJSON("/apis")["groups"]?.arrayValue ?? []
    let versions = groups.flatMap { $0["versions"]?.arrayValue ?? [] }
    for apiVersion in ["v1"] + versions.compactMap({ $0["groupVersion"]?.stringValue }) {
      let (group, version) = Self.split(apiVersion)
      // An aggregated API whose server is down must not hide the other groups.
      guard deletion.allows(group: group, version: version),
        let entries = try? await entries(of: apiVersion),
        let entry = entries.first(where: { deletion.names($0.kind, shortNames: $0.shortNames) })
      else { continue }
      return entry.kind
    }
    return nil
  }

  private mutating func entries(of apiVersion: String) async throws -> [Entry] {
    if let known = entriesByVersion[apiVersion] { return known }
    let (group, version) = Self.split(apiVersion)
    let root = group.isEmpty ? "/api" : "/apis/\(group.percentEncoded)"
    var resources: [JSONValue] = []
    do {
      let document = try await client.getJSON("\(root)/\(version.percentEncoded)")
      resources = document["resources"]?.arrayValue ?? []
    } catch let error as KubernetesError where error.isNotFound {}
    let entries = resources.compactMap { resource -> Entry? in
      guard let plural = resource["name"]?.stringValue, !plural.contains("/"),
        let name = resource["kind"]?.stringValue
      else { return nil }
      let kind = ResourceKind(
        group: group, version: version, kind: name, plural: plural,
        isNamespaced: resource["namespaced"]?.boolValue == true)
      return (kind, resource["shortNames"]?.arrayValue?.compactMap(\.stringValue) ?? [])
    }
    entriesByVersion[apiVersion] = entries
    return entries
  }

  private static func split(_ apiVersion: String) -> (group: String, version: String) {
    guard let slash = apiVersion.firstIndex(of: "/") else { return ("", apiVersion) }
    return (String(apiVersion[..<slash]), String(apiVersion[slash...].dropFirst()))
  }
}
