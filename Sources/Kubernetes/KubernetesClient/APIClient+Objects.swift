package import KubernetesAPI

/// The response to a list request.
package typealias ResourceList<Item> = (metadata: ListMeta, items: [Item])

/// Untyped JSON requests for objects of any kind. Methods that take a whole object read its name and namespace from its
/// metadata. Namespaced kinds require a namespace, except when listing.
extension APIClient {
  package func get(
    _ kind: ResourceKind, _ name: String, namespace: String? = nil
  ) async throws -> JSONValue {
    try await send(APIRequest(.get, kind.objectPath(namespace: namespace, name: name)))
  }

  /// Lists all objects of a kind in one namespace or in all namespaces, following pagination. If the continue token
  /// expires (410), the list is retried once without pagination.
  package func list(
    _ kind: ResourceKind, namespace: String? = nil, options: ListOptions = ListOptions()
  ) async throws -> ResourceList<JSONValue> {
    try await list(kind, namespace: namespace, options: options, as: { try $0.value() })
  }

  /// Lists all objects of a kind and converts each one as it arrives, so that the whole encoded list is never held in
  /// memory.
  package func list<Item>(
    _ kind: ResourceKind, namespace: String?, options: ListOptions,
    as convert: (EncodedObject) throws -> Item
  ) async throws -> ResourceList<Item> {
    nonisolated(nonsending) func read(_ options: ListOptions) async throws -> ResourceList<Item> {
      var items: [Item] = []
      let metadata = try await forEach(kind, namespace: namespace, options: options) {
        items.append(try convert($0))
      }
      return (metadata, items)
    }
    do {
      return try await read(options)
    } catch let error as KubernetesError where error.isGone && options.minimumResourceVersion == nil
    {
      var unpaginated = options
      unpaginated.limit = 0
      return try await read(unpaginated)
    }
  }

  /// Calls `body` for each object of a kind, page by page, without keeping all objects in memory. The next page is
  /// prefetched while `body` runs. Unlike `list`, this throws if the continue token expires (410).
  @discardableResult
  package func forEach(
    _ kind: ResourceKind, namespace: String? = nil, options: ListOptions = ListOptions(),
    _ body: (EncodedObject) throws -> Void
  ) async throws -> ListMeta {
    var page = try await fetchPage(.list(kind, namespace: namespace, options: options, token: nil))
    while let token = page.metadata.continue, !token.isEmpty {
      async let next = self.fetchPage(
        .list(kind, namespace: namespace, options: options, token: token))
      for item in page.items { try body(item) }
      page = try await next
    }
    for item in page.items { try body(item) }
    return page.metadata
  }

  /// Returns the number of objects of a kind in one or all namespaces, without transferring them. Returns `nil` if the server
  /// does not report the number.
  package func count(_ kind: ResourceKind, namespace: String? = nil) async throws -> Int? {
    let options = ListOptions(limit: 1, representation: .metadata)
    let (metadata, items) = try await fetchPage(
      .list(kind, namespace: namespace, options: options, token: nil))
    return metadata.continue ?? "" == ""
      ? items.count : metadata.remainingItemCount.map { Int(Int32(clamping: $0)) + items.count }
  }

  /// Returns the current resource version of a collection. This consistent read transfers the metadata of at most one
  /// object.
  package func currentResourceVersion(
    of kind: ResourceKind, namespace: String?, fieldSelector: String? = nil
  ) async throws -> String? {
    let options = ListOptions(fieldSelector: fieldSelector, limit: 1, representation: .metadata)
    return try await fetchPage(.list(kind, namespace: namespace, options: options, token: nil))
      .metadata.resourceVersion
  }

  private func fetchPage(_ request: APIRequest) async throws -> ResourceList<EncodedObject> {
    try await perform(request) { try $0.page() }
  }

  package func create(
    _ object: JSONValue, _ kind: ResourceKind, options: WriteOptions = WriteOptions()
  ) async throws -> JSONValue {
    let path = try kind.collectionPath(namespace: object.namespacedName.namespace)
    var request = APIRequest(.post, path, json: object)
    request.add(options)
    return try await send(request)
  }

  /// Replaces the object. If its metadata has a resource version, the request fails unless that version is current.
  package func update(
    _ object: JSONValue, _ kind: ResourceKind, options: WriteOptions = WriteOptions()
  ) async throws -> JSONValue {
    let key = object.namespacedName
    let path = try kind.objectPath(namespace: key.namespace, name: key.name)
    var request = APIRequest(.put, path, json: object)
    request.add(options)
    return try await send(request)
  }

  package func patch(
    _ kind: ResourceKind, _ name: String, namespace: String? = nil, _ patch: Patch,
    subresource: String? = nil, options: WriteOptions = WriteOptions()
  ) async throws -> JSONValue {
    try await send(
      .patch(kind, name, namespace: namespace, patch, subresource: subresource, options: options),
      isIdempotent: patch.isIdempotent)
  }

  /// Performs a server-side apply. The object must contain exactly the fields that `fieldManager` should own. Without
  /// `force`, changing a field that another manager owns fails with 409.
  package func apply(
    _ object: JSONValue, _ kind: ResourceKind, fieldManager: String, force: Bool = false,
    subresource: String? = nil
  ) async throws -> JSONValue {
    try await patch(
      kind, object.namespacedName.name, namespace: object.namespacedName.namespace,
      .apply(object, force: force), subresource: subresource,
      options: WriteOptions(fieldManager: fieldManager))
  }

  /// Requests deletion of an object. The object may remain until its finalizers are removed and its grace period ends.
  package func delete(
    _ kind: ResourceKind, _ name: String, namespace: String? = nil,
    options: DeleteOptions = DeleteOptions()
  ) async throws {
    let path = try kind.objectPath(namespace: namespace, name: name)
    try await send(APIRequest(.delete, path, json: options.json))
  }
}

extension APIRequest {
  static func list(
    _ kind: ResourceKind, namespace: String?, options: ListOptions, token: String?
  ) -> APIRequest {
    var request = APIRequest(.get, kind.path(namespace: namespace?.percentEncoded))
    request.accept = options.representation.acceptHeader(isList: true)
    request.acceptsGzip = options.acceptsGzip
    request.addQueryItem("labelSelector", options.labelSelector)
    request.addQueryItem("fieldSelector", options.fieldSelector)
    if let version = options.minimumResourceVersion {
      request.addQueryItem("resourceVersion", version)
      request.addQueryItem("resourceVersionMatch", "NotOlderThan")
    } else if options.limit > 0 {
      request.addQueryItem("limit", String(options.limit))
    }
    request.addQueryItem("continue", token)
    return request
  }

  static func patch(
    _ kind: ResourceKind, _ name: String, namespace: String?, _ patch: Patch, subresource: String?,
    options: WriteOptions
  ) throws(KubernetesError) -> APIRequest {
    let path = try kind.objectPath(namespace: namespace, name: name, subresource: subresource)
    var request = APIRequest(.patch, path, json: patch.body, contentType: patch.contentType)
    request.add(options)
    if case .apply(_, let force) = patch {
      request.addQueryItem("force", force)
      guard options.fieldManager != nil else {
        throw KubernetesError(
          .invalidRequest, request: request.summary,
          detail: "server-side apply requires a field manager")
      }
    }
    return request
  }

  mutating func add(_ options: WriteOptions) {
    addQueryItem("fieldManager", options.fieldManager)
    if options.dryRun { addQueryItem("dryRun", "All") }
    addQueryItem("fieldValidation", options.fieldValidation)
  }
}

extension ResourceKind {
  /// Returns the URL path of an object. Throws if the name would make the path refer to a different resource, for
  /// example if the name is empty or contains a slash.
  func objectPath(
    namespace: String?, name: String, subresource: String? = nil
  ) throws(KubernetesError) -> String {
    guard !name.isEmpty, !name.utf8.contains(UInt8(ascii: "/")), name != ".", name != ".." else {
      throw KubernetesError(
        .invalidRequest, detail: "\(self): \"\(name)\" is not a valid object name")
    }
    return path(
      namespace: try encodedNamespace(namespace), name: name.percentEncoded,
      subresource: subresource)
  }

  func collectionPath(namespace: String?) throws(KubernetesError) -> String {
    path(namespace: try encodedNamespace(namespace))
  }

  private func encodedNamespace(_ namespace: String?) throws(KubernetesError) -> String? {
    if isNamespaced, (namespace ?? "").isEmpty {
      throw KubernetesError(.invalidRequest, detail: "\(self) is namespaced: specify a namespace")
    }
    return namespace?.percentEncoded
  }
}
