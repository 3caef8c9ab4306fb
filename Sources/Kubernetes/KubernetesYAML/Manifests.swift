package import KubernetesAPI

extension JSONValue {
  /// Returns the objects in a manifest of one or more documents. Lists, such as the output of `kubectl get -o yaml`,
  /// are expanded into their items.
  ///
  /// `status` is removed from each object, because tools emit `status: {}` and it is not part of the desired state.
  ///
  /// - Throws: ``YAMLError``.
  package static func objects(in bytes: [UInt8]) throws -> [JSONValue] {
    try documents(in: bytes).flatMap { try $0.listItems() }.map { object in
      var object = object
      if object["kind"] != nil { object["status"] = nil }
      return object
    }
  }

  /// Like ``objects(in:)``, for text.
  package static func objects(manifest text: String) throws -> [JSONValue] {
    try objects(in: Array(text.utf8))
  }

  /// Returns the items of a list, or the object itself if it is not a list. If an item has no `kind`, its `kind` and
  /// `apiVersion` are derived from the list.
  private func listItems() throws -> [JSONValue] {
    guard let kind = self["kind"]?.stringValue, kind.hasSuffix("List"), let items = self["items"]
    else { return [self] }
    guard items.isNull || items.arrayValue != nil else {
      throw YAMLError(message: "\(kind): items must be a list: start each item with a dash")
    }
    return try (items.arrayValue ?? []).flatMap { item in
      var item = item
      if item["kind"] == nil, kind != "List" {
        item["kind"] = .string(String(kind.dropLast(4)))
        item["apiVersion"] = self["apiVersion"]
      }
      return try item.listItems()
    }
  }
}
