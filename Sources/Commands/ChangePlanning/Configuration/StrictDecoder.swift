import CodingErrorText
package import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering

/// An object in a user's file that the API server would reject.
package struct InvalidObjectError: Error, Hashable, CustomStringConvertible {
  var kind: String
  var name: String
  var reason: String

  package var description: String { "\(kind) \(name): \(reason)" }
}

/// Decodes the objects in a user's file, in which an unknown field is an error. Stored objects are decoded leniently,
/// because a later version may have written them.
package struct StrictDecoder<Object: KubernetesResource> {
  /// The versions of the kind's CRD. Empty for a built-in kind, of which only the metadata is checked.
  private let schemas: [CRDSchema]

  package init() throws {
    let definition = CustomResourceDefinitions.yaml.first { $0.plural == Object.resource.plural }
    schemas = CRDSchema.all(in: try JSONValue(yaml: definition?.text ?? ""))
  }

  package func decode(_ object: JSONValue) throws(InvalidObjectError) -> Object {
    func invalid(_ reason: String) -> InvalidObjectError {
      let name = object[path: ["metadata", "name"]]?.stringValue ?? ""
      return InvalidObjectError(kind: Object.resource.kind, name: name, reason: reason)
    }
    let schema = schemas.first { $0.resource.apiVersion == object["apiVersion"]?.stringValue }
    guard schema != nil || schemas.isEmpty else {
      throw invalid("apiVersion: must be \(Object.resource.apiVersion)")
    }
    let metadataKeys = object["metadata"]?.objectValue?.keys ?? []
    let unknownFields =
      metadataKeys.filter { !metadataFields.contains($0) }.map { "metadata.\($0)" }
      + (schema?.prunedFields(of: object) ?? []).sorted()
    guard unknownFields.isEmpty else {
      let list = unknownFields.joined(separator: ", ")
      throw invalid("\(list): unknown field: check the spelling and the indentation, or remove it")
    }
    do {
      return try object.decode(Object.self)
    } catch {
      throw invalid(error.codingText)
    }
  }
}

/// The fields of `metav1.ObjectMeta`, which the schema of a CRD does not list.
private let metadataFields: Set = [
  "name", "generateName", "namespace", "selfLink", "uid", "resourceVersion", "generation",
  "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds", "labels", "annotations",
  "ownerReferences", "finalizers", "managedFields",
]
