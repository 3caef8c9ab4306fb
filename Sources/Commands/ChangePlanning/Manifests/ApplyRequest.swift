package import KubernetesAPI

/// The request with which the tool that applied an object would apply a new manifest of it.
///
/// The tools differ in what they do with a field that the manifest omits, and `managedFields` identifies the tool.
/// Without such a record, the request is that of `kubectl apply`.
package struct ApplyRequest: Sendable {
  package enum Method: Sendable {
    case create, mergePatch, strategicMergePatch, serverSideApply
  }

  /// Fields that differ from the manifest, and that the real apply could either keep or reset.
  struct Doubt: Sendable {
    let owner: String
    let fields: [String]
    /// The stored object without the omitted fields.
    let remainder: JSONValue
  }

  /// The prefixes of the labels and annotations that a tool or the API server adds to every manifest.
  private static let markers = [
    "meta.helm.sh/", "helm.toolkit.fluxcd.io/name", "kustomize.toolkit.fluxcd.io/name",
    "argocd.argoproj.io/tracking-id", "argocd.argoproj.io/instance",
    "applyset.kubernetes.io/part-of", "kubernetes.io/metadata.name",
  ]
  /// The users of server-side apply that leave manual edits alone. Flux, for example, removes them.
  private static let managersKeepingEdits = ["kubectl", "helm", "argocd-controller"]

  package let method: Method
  package let manager: String
  package let body: JSONValue
  /// Whether the stored object already matches the manifest. Other requests can also turn out to change nothing.
  package let isEmpty: Bool
  /// The resulting object without the API server's defaults, for when no dry run is possible.
  let estimatedResult: JSONValue
  let doubts: [Doubt]

  /// - Parameter stored: The object in the cluster, or nil if it does not exist.
  package init(_ manifest: JSONValue, kind: ResourceKind, stored: JSONValue?) {
    let current = stored.map(ClientSideApply.normalized) ?? [:]
    let owners = FieldOwner.all(of: current)
    let manifest = Self.addingMarkers(of: current, owners, to: ClientSideApply.normalized(manifest))
    let comparisons = owners.map { $0.compare(current, with: manifest) }
    func rank(_ index: Int) -> (Int, Int, String) {
      (owners[index].ownsContent ? 1 : 0, comparisons[index].overlap, owners[index].time)
    }
    let applier = owners.indices
      .filter { [.serverSideApply, .clientSideApply, .helm].contains(owners[$0].role) }
      .max { rank($0) < rank($1) }
    var request = ClientSideApply(manifest, kind: kind, stored: stored)
    let patchMethod: Method = request.isStrategic ? .strategicMergePatch : .mergePatch
    let role = applier.map { owners[$0].role }
    if let applier, let stored, role != .clientSideApply {
      let others = owners.indices.filter { $0 != applier }.map { owners[$0] }
      let base = owners[applier].compare(stored, with: manifest, keepingFieldsOf: others).remainder
      let result = ClientSideApply(manifest, kind: kind, stored: base, last: [:]).estimatedResult
      request = ClientSideApply(result, kind: kind, stored: current, last: current)
      method = role == .helm ? patchMethod : .serverSideApply
      body = role == .helm ? .object(request.patch) : manifest
      // Server-side apply also resets a map, such as a selector, that another program has taken over.
      isEmpty = request.isEmpty && (role == .helm || !others.contains(where: \.ownsContent))
      estimatedResult = result
    } else {
      method = stored == .none ? .create : patchMethod
      body = request.body
      isEmpty = request.isEmpty
      estimatedResult = request.estimatedResult
    }
    manager = applier.map { owners[$0].name } ?? ClientSideApply.manager
    // Helm patches a custom resource only where two releases differ, so another program's value can stay.
    doubts = Self.doubts(
      owners, comparisons, applier: applier, includesChanges: role == .helm && !request.isStrategic)
  }

  private static func doubts(
    _ owners: [FieldOwner], _ comparisons: [FieldOwner.Comparison], applier: Int?,
    includesChanges: Bool
  ) -> [Doubt] {
    let tools = owners.indices.filter { ![.manualEdit, .other].contains(owners[$0].role) }
    let hasRival = tools.contains { $0 != applier && comparisons[$0].overlap > 0 }
    let mayRemoveAnyField = tools.contains { [.helm, .unknownTool].contains(owners[$0].role) }
    let mayRemoveEdits = tools.contains {
      owners[$0].role == .serverSideApply && !managersKeepingEdits.contains(owners[$0].name)
    }
    return owners.indices.compactMap { index -> Doubt? in
      let (owner, comparison) = (owners[index], comparisons[index])
      let isUncertain =
        switch owner.role {
        case .serverSideApply, .clientSideApply, .helm, .unknownTool: index != applier || hasRival
        case .manualEdit: mayRemoveAnyField || mayRemoveEdits
        case .other: mayRemoveAnyField && owner.ownsContent
        }
      let changed = includesChanges && index != applier ? comparison.changed : []
      let fields = Set(comparison.omitted + changed).sorted()
      guard isUncertain, !fields.isEmpty else { return nil }
      return Doubt(owner: owner.name, fields: fields, remainder: comparison.remainder)
    }
  }

  /// Returns the manifest with the labels and annotations by which the tools recognize their objects.
  private static func addingMarkers(
    of stored: JSONValue, _ owners: [FieldOwner], to manifest: JSONValue
  ) -> JSONValue {
    var manifest = manifest
    var prefixes = markers
    let annotations = stored[path: ["metadata", "annotations"]]
    if annotations?["meta.helm.sh/release-name"] != .none {
      prefixes.append("app.kubernetes.io/managed-by")
    }
    // Before version 3, Argo CD tracks objects with a label.
    if owners.contains(where: { $0.name.hasPrefix("argocd") }),
      annotations?["argocd.argoproj.io/tracking-id"] == .none
    {
      prefixes.append("app.kubernetes.io/instance")
    }
    for section in ["labels", "annotations"] {
      for (key, value) in stored[path: ["metadata", section]]?.objectValue ?? [:]
      where prefixes.contains(where: { key.hasPrefix($0) }) {
        let path = ["metadata", section, key]
        if manifest[path: path] == .none { manifest[path: path] = value }
      }
    }
    return manifest
  }
}
