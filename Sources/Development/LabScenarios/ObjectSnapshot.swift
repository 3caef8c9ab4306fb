internal import KubernetesAPI
internal import KubernetesClient

/// A snapshot of all objects in the cluster, used to detect what an uninstallation leaves behind.
struct ObjectSnapshot: Sendable, Hashable {
  struct Entry: Sendable, Hashable, Comparable, CustomStringConvertible {
    var kind: String
    var name: NamespacedName
    var uid: String

    static func < (left: Entry, right: Entry) -> Bool {
      (left.kind, left.name) < (right.kind, right.name)
    }

    var description: String { "\(kind) \(name)" }
  }

  var entries: Set<Entry> = []
  /// The objects labeled as part of a MetalLB installation.
  var labeledEntries: Set<Entry> = []
  /// The objects with an owner reference to the UID that was passed to ``take(_:label:owner:)``.
  var ownedEntries: Set<Entry> = []

  /// Kinds that only record history, or that are derived from other objects (such as the `IPAddress` of a Service).
  static let ignoredKinds: Set<String> = ["Event", "IPAddress"]
  /// The namespace of the kubelets' heartbeat Leases.
  static let ignoredNamespace = "kube-node-lease"

  /// Lists the objects of every kind that the API server serves.
  ///
  /// - Parameters:
  ///   - label: The label that selects objects for `labeledEntries`.
  ///   - owner: The owner UID that selects objects for `ownedEntries`.
  static func take(
    _ client: APIClient, label: String, owner: String?
  ) async throws -> ObjectSnapshot {
    var snapshot = ObjectSnapshot()
    for kind in try await discoverKinds(using: client) {
      let list: ResourceList<JSONValue>
      do {
        list = try await client.list(kind, options: ListOptions(representation: .metadata))
      } catch let error as KubernetesError where error.isNotFound {
        continue  // The kind was removed in the meantime.
      }
      for item in list.items {
        let metadata = try item["metadata"]?.decode(ObjectMeta.self) ?? ObjectMeta()
        if metadata.namespace == ignoredNamespace { continue }
        let entry = Entry(
          kind: kind.kind, name: metadata.namespacedName, uid: metadata.uid ?? "")
        snapshot.entries.insert(entry)
        if metadata.labels[label] != nil { snapshot.labeledEntries.insert(entry) }
        if let owner, metadata.ownerReferences.contains(where: { $0.uid == owner }) {
          snapshot.ownedEntries.insert(entry)
        }
      }
    }
    return snapshot
  }

  /// Returns the kinds that can be listed, each in its preferred version.
  static func discoverKinds(using client: APIClient) async throws -> [ResourceKind] {
    var documents = [try await client.getJSON("/api/v1")]
    for group in try await client.getJSON("/apis")["groups"]?.arrayValue ?? [] {
      if let version = group[path: ["preferredVersion", "groupVersion"]]?.stringValue {
        documents.append(try await client.getJSON("/apis/\(version)"))
      }
    }
    return documents.flatMap(kinds(inDiscovery:)).filter { !ignoredKinds.contains($0.kind) }
  }

  /// Returns the listable kinds in an `APIResourceList` discovery document.
  static func kinds(inDiscovery document: JSONValue) -> [ResourceKind] {
    let parts = (document["groupVersion"]?.stringValue ?? "").split(separator: "/").map(String.init)
    guard let version = parts.last else { return [] }
    return (document["resources"]?.arrayValue ?? []).compactMap { resource in
      let verbs = (resource["verbs"]?.arrayValue ?? []).compactMap(\.stringValue)
      guard let name = resource["name"]?.stringValue, !name.contains("/"), verbs.contains("list"),
        let kind = resource["kind"]?.stringValue
      else { return nil }
      return ResourceKind(
        group: parts.count > 1 ? parts[0] : "", version: version, kind: kind, plural: name,
        isNamespaced: resource["namespaced"]?.boolValue ?? false)
    }
  }
}
