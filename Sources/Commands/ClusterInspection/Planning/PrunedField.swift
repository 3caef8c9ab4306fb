import KubernetesAPI
import KubernetesClient
import KubernetesYAML
import MetalLBAPI
import OperatorRendering

/// A stored field that this version's CRDs do not have, typically because a newer upstream release added it.
struct PrunedField: Sendable, Hashable, CustomStringConvertible {
  var kind: String
  var path: String
  /// The names of the objects that have the field.
  var objects: [String]

  var description: String { "\(path) of \(kind) \(objects.formattedList())" }
}

extension PrunedField: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(key: "kind") { .text($0.kind) },
    .init(key: "field") { .text($0.path) },
    .init(key: "objects") { .list($0.objects) },
  ]
}

extension ClusterReader {
  /// Returns the stored fields that installing this version's CRDs would prune.
  ///
  /// The kinds of frr-k8s are not checked, because the operator never replaces their CRDs if fields would be lost.
  ///
  /// - Throws: ``InspectionError`` if a kind cannot be read.
  func prunedFields(in namespace: String) async throws -> [PrunedField] {
    var fields: [PrunedField] = []
    for (_, text) in CustomResourceDefinitions.packaged(namespace: namespace) {
      // An older installation may not serve the storage version.
      for schema in CRDSchema.all(in: try JSONValue(yaml: text)) {
        guard let objects = try await storedObjects(of: schema.resource, in: namespace) else {
          continue
        }
        var namesByPath: [String: [String]] = [:]
        for object in objects {
          let name = object[path: ["metadata", "name"]]?.stringValue ?? ""
          for path in schema.prunedFields(of: object) {
            namesByPath[path, default: []].append(name)
          }
        }
        fields += namesByPath.sorted { $0.key < $1.key }.map {
          PrunedField(kind: schema.resource.kind, path: $0.key, objects: $0.value.sorted())
        }
        break
      }
    }
    return fields
  }

  /// Returns nil if the API server does not serve this version of the kind.
  private func storedObjects(of kind: ResourceKind, in namespace: String) async throws
    -> [JSONValue]?
  {
    let result = try await read(kind, in: namespace) {
      try await client.list(kind, namespace: namespace).items
    }
    switch result {
    case .found(let objects): return objects
    case .notServed: return nil
    case .forbidden: throw InspectionError(ReadFailure.forbidden.message(kind.plural))
    case .failed(let reason):
      throw InspectionError(ReadFailure.failed(reason: reason).message(kind.plural))
    }
  }
}
