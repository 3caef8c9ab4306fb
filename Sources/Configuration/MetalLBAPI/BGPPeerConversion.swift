package import KubernetesAPI

/// Converts a `BGPPeer` losslessly between API versions, for the `/convert` webhook.
///
/// v1beta1 has fewer fields than v1beta2, requires some fields that are optional in v1beta2, and lacks the `Exists`
/// operator. The parts of a v1beta2 spec that v1beta1 cannot express are stored in ``annotation``, as a JSON object
/// keyed by field. Converting back restores them. If a v1beta1 client has edited a field in the meantime, the edit
/// takes precedence over the stored value.
///
/// The conversion operates on JSON, so all other fields of the object are preserved.
package enum BGPPeerConversion {
  package static let annotation = "metallb.io/v1beta2-only"

  package enum Version: String, Sendable, CaseIterable {
    case v1beta1 = "metallb.io/v1beta1"
    case v1beta2 = "metallb.io/v1beta2"
  }

  /// - Parameter apiVersion: `metallb.io/v1beta1` or `metallb.io/v1beta2`.
  package static func convert(
    _ object: JSONValue, to apiVersion: String
  ) throws(BGPPeerConversionError) -> JSONValue {
    guard object["kind"] == "BGPPeer" else {
      throw .unknownKind(object["kind"]?.stringValue ?? "")
    }
    guard let target = Version(rawValue: apiVersion) else { throw .unknownVersion(apiVersion) }
    let sourceVersion = object["apiVersion"]?.stringValue ?? ""
    guard let source = Version(rawValue: sourceVersion) else {
      throw .unknownVersion(sourceVersion)
    }
    guard source != target else { return object }
    var result = object
    result["apiVersion"] = .string(target.rawValue)
    let spec = object["spec"]?.objectValue ?? [:]
    switch target {
    case .v1beta1:
      let (downgraded, extras) = downgraded(spec)
      result["spec"] = .object(downgraded)
      result.setPreservedFieldsAnnotation(extras.isEmpty ? nil : JSONValue.object(extras).jsonText)
    case .v1beta2:
      result["spec"] = .object(upgraded(spec, extras: try preservedFields(of: object)))
      result.setPreservedFieldsAnnotation(nil)
    }
    return result
  }

  private static func preservedFields(of object: JSONValue) throws(BGPPeerConversionError)
    -> JSONObject
  {
    guard let text = object["metadata"]?["annotations"]?[annotation]?.stringValue else {
      return [:]
    }
    guard let extras = (try? JSONValue(parsing: text))?.objectValue else {
      throw .invalidAnnotation
    }
    return extras
  }

  /// The fields of v1beta1; v1beta2 has all of them.
  private static let sharedFields = [
    "myASN", "peerASN", "peerAddress", "sourceAddress", "peerPort", "holdTime", "keepaliveTime",
    "routerID", "nodeSelectors", "password", "bfdProfile", "ebgpMultiHop",
  ]
  /// The duration fields. If one is absent, the implementation chooses a value. v1beta1 clients write `0s` for an unset
  /// value.
  private static let durationFields: Set<String> = ["holdTime", "keepaliveTime"]

  /// Converts a v1beta2 spec to v1beta1, and also returns the parts that v1beta1 cannot express.
  private static func downgraded(_ spec: JSONObject) -> (JSONObject, JSONObject) {
    var result: JSONObject = [:]
    var extras = spec
    for field in sharedFields {
      let value = spec[field]
      let downgraded = downgraded(value, forField: field)
      result[field] = downgraded
      if upgraded(downgraded, forField: field) == value,
        value != nil || !durationFields.contains(field)
      {
        extras[field] = nil
      } else {
        extras[field] = value ?? .null
      }
    }
    return (result, extras)
  }

  private static func upgraded(_ spec: JSONObject, extras: JSONObject) -> JSONObject {
    var result: JSONObject = [:]
    for field in sharedFields {
      if let extra = extras[field] {
        let original: JSONValue? = extra.isNull ? .none : .some(extra)
        if areEquivalent(spec[field], downgraded(original, forField: field), forField: field) {
          result[field] = original
          continue
        }
      }
      result[field] = upgraded(spec[field], forField: field)
    }
    for (field, value) in extras where !sharedFields.contains(field) { result[field] = value }
    // A v1beta1 object may contain v1beta2 fields, because the OLM bundle's v1beta1 schema preserves them.
    for (field, value) in spec where !sharedFields.contains(field) { result[field] = value }
    return result
  }

  private static func downgraded(_ value: JSONValue?, forField field: String) -> JSONValue? {
    switch field {
    case "peerASN": value ?? 0
    case "peerAddress": value ?? ""
    case "nodeSelectors": value.map { settingPlaceholderValues([""], in: $0) }
    default: value
    }
  }

  private static func upgraded(_ value: JSONValue?, forField field: String) -> JSONValue? {
    field == "nodeSelectors" ? value.map { settingPlaceholderValues(.none, in: $0) } : value
  }

  /// Replaces the values of all `Exists` and `DoesNotExist` requirements. These operators take no values, but the
  /// v1beta1 schema requires at least one.
  private static func settingPlaceholderValues(_ values: JSONValue?, in selectors: JSONValue)
    -> JSONValue
  {
    .array(
      (selectors.arrayValue ?? []).map { selector in
        guard var requirements = selector["matchExpressions"]?.arrayValue else { return selector }
        for index in requirements.indices where requirements[index].takesNoValues {
          requirements[index]["values"] = values
        }
        var selector = selector
        selector["matchExpressions"] = .array(requirements)
        return selector
      })
  }

  /// Returns whether two v1beta1 values are equivalent. An absent duration is treated as `0s`.
  private static func areEquivalent(_ left: JSONValue?, _ right: JSONValue?, forField field: String)
    -> Bool
  {
    if left == right { return true }
    guard durationFields.contains(field), let left = duration(left) else { return false }
    return left == duration(right)
  }

  private static func duration(_ value: JSONValue?) -> Duration? {
    guard let value else { return .zero }
    return value.stringValue.flatMap { Duration(goDuration: $0) }
  }
}

/// An error that prevents the conversion of a BGPPeer.
package enum BGPPeerConversionError: Error, Hashable, CustomStringConvertible {
  case unknownKind(String)
  case unknownVersion(String)
  /// The annotation is not a JSON object.
  case invalidAnnotation

  package var description: String {
    switch self {
    case .unknownKind(let kind): "expected kind BGPPeer, got \"\(kind)\""
    case .unknownVersion(let version):
      "unsupported BGPPeer version \"\(version)\": must be metallb.io/v1beta1 or metallb.io/v1beta2"
    case .invalidAnnotation:
      "the annotation \(BGPPeerConversion.annotation) is not a JSON object: remove it"
    }
  }
}

extension JSONValue {
  fileprivate var takesNoValues: Bool {
    ["Exists", "DoesNotExist"].contains(self["operator"]?.stringValue ?? "")
  }

  fileprivate mutating func setPreservedFieldsAnnotation(_ text: String?) {
    if let text {
      self[path: ["metadata", "annotations", BGPPeerConversion.annotation]] = .string(text)
      return
    }
    guard self["metadata"]?["annotations"]?[BGPPeerConversion.annotation] != nil else { return }
    self[path: ["metadata", "annotations", BGPPeerConversion.annotation]] = nil
    if self["metadata"]?["annotations"]?.objectValue?.isEmpty == true {
      self[path: ["metadata", "annotations"]] = nil
    }
  }
}
