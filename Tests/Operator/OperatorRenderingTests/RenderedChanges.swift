import KubernetesAPI
import OperatorRendering

/// Returns the differences between two renderings, one line per value, such as `DaemonSet speaker
/// spec…containers.speaker.args: +--lb-class=x`. List items are matched by name, and lists of strings are compared as
/// sets.
func renderedChanges(
  from before: RenderingInput, to after: RenderingInput
) throws -> Set<String> {
  let old = try valuesByKindAndName(Workloads.render(before))
  let new = try valuesByKindAndName(Workloads.render(after))
  var changes: Set<String> = []
  for key in Set(old.keys).union(new.keys) {
    switch (old[key], new[key]) {
    case (let old?, let new?) where old == new: continue
    case (let old?, let new?): changes.formUnion(differences(key, old, new))
    case (nil, _?): changes.insert("+\(key)")
    case (_?, nil): changes.insert("-\(key)")
    case (nil, nil): continue
    }
  }
  return changes
}

private func valuesByKindAndName(_ objects: [RenderedObject]) -> [String: JSONValue] {
  Dictionary(
    objects.map { ("\($0.resource.kind) \($0.name.name)", $0.value) }, uniquingKeysWith: { $1 })
}

private func differences(_ path: String, _ old: JSONValue, _ new: JSONValue) -> Set<String> {
  if old == new { return [] }
  if let old = membersByName(of: old), let new = membersByName(of: new) {
    var result: Set<String> = []
    for key in Set(old.keys).union(new.keys) {
      let below = "\(path).\(key)"
      switch (old[key], new[key]) {
      case (let old?, let new?): result.formUnion(differences(below, old, new))
      case (nil, let new?): result.insert("+\(below)\(scalarSuffix(for: new))")
      case (let old?, nil): result.insert("-\(below)\(scalarSuffix(for: old))")
      case (nil, nil): continue
      }
    }
    return result
  }
  if let old = stringSet(from: old), let new = stringSet(from: new) {
    return Set(new.subtracting(old).map { "\(path): +\($0)" })
      .union(old.subtracting(new).map { "\(path): -\($0)" })
  }
  return ["\(path): \(old.jsonText) > \(new.jsonText)"]
}

private func scalarSuffix(for value: JSONValue) -> String {
  switch value {
  case .object, .array: ""
  case .null, .bool, .integer, .double, .string: "=\(value.stringValue ?? value.jsonText)"
  }
}

/// Returns the members of an object, or the items of a list of named objects keyed by name.
private func membersByName(of value: JSONValue) -> [String: JSONValue]? {
  if let object = value.objectValue {
    return Dictionary(object.map { ($0.key, $0.value) }, uniquingKeysWith: { $1 })
  }
  guard let items = value.arrayValue, !items.isEmpty else { return nil }
  let named = items.compactMap { item in
    (item["name"] ?? item["key"] ?? item["port"])?.stringValue.map { ($0, item) }
  }
  return named.count == items.count ? Dictionary(named, uniquingKeysWith: { $1 }) : nil
}

private func stringSet(from value: JSONValue) -> Set<String>? {
  guard let items = value.arrayValue else { return nil }
  let texts = items.compactMap(\.stringValue)
  return texts.count == items.count ? Set(texts) : nil
}
