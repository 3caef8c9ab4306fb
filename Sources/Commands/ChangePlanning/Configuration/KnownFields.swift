import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering

/// The fields that an object of a kind may have. Of a kind that is not MetalLB's, only the metadata is checked.
struct KnownFields: Sendable {
  /// The versions of the kind's CRD.
  private let schemas: [CRDSchema]

  init(of kind: ResourceKind) throws {
    let definition = CustomResourceDefinitions.yaml.first { $0.plural == kind.plural }
    schemas = CRDSchema.all(in: try JSONValue(yaml: definition?.text ?? ""))
      .filter { $0.resource.group == kind.group }
  }

  /// Returns why the API server would reject an object's version or the names of its fields.
  func problem(in object: JSONValue) -> String? {
    let schema = schemas.first { $0.resource.apiVersion == object["apiVersion"]?.stringValue }
    if schema == nil, let stored = schemas.first {
      return "apiVersion: must be \(stored.resource.apiVersion)"
    }
    let metadataKeys = object["metadata"]?.objectValue?.keys ?? []
    let unknownFields =
      metadataKeys.filter { !metadataFields.contains($0) }.map { "metadata.\($0)" }
      + (schema?.prunedFields(of: object) ?? []).sorted()
    guard !unknownFields.isEmpty else { return nil }
    let list = unknownFields.joined(separator: ", ")
    return "\(list): unknown field: check the spelling and the indentation, or remove it"
  }
}

/// The fields of `metav1.ObjectMeta`, which the schema of a CRD does not list.
private let metadataFields: Set = [
  "name", "generateName", "namespace", "selfLink", "uid", "resourceVersion", "generation",
  "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds", "labels", "annotations",
  "ownerReferences", "finalizers", "managedFields",
]
