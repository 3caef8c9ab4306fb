package import KubernetesAPI

extension JSONValue {
  /// Returns the objects in a manifest of one or more documents. Lists, such as the output of `kubectl get -o yaml`,
  /// are expanded into their items.
  ///
  /// `status` is removed from each object, because tools emit `status: {}` and it is not part of the desired state.
  ///
  /// - Throws: ``YAMLError``.
  package static func objects(manifest text: String) throws -> [JSONValue] {
    try documents(yaml: text).flatMap(\.listItems).map { object in
      var object = object
      if object["kind"] != nil { object["status"] = nil }
      return object
    }
  }

  /// The items of a list, or the object itself if it is not a list. If an item has no `kind`, its `kind` and
  /// `apiVersion` are derived from the list.
  private var listItems: [JSONValue] {
    guard let kind = self["kind"]?.stringValue, kind.hasSuffix("List"),
      let items = self["items"]?.arrayValue
    else { return [self] }
    return items.flatMap { item in
      var item = item
      if item["kind"] == nil, kind != "List" {
        item["kind"] = .string(String(kind.dropLast(4)))
        item["apiVersion"] = self["apiVersion"]
      }
      return item.listItems
    }
  }
}
