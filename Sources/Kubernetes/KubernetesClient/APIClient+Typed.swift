import ErrorText
package import KubernetesAPI

/// Typed requests for kinds that have a Swift type.
extension APIClient {
  package func get<R: KubernetesResource>(
    _ type: R.Type = R.self, _ name: String, namespace: String? = nil
  ) async throws -> R {
    try await fetchObject(APIRequest(.get, R.resource.objectPath(namespace: namespace, name: name)))
  }

  /// Gets an object, or returns `nil` if it is proven not to exist. See ``provesAbsence(_:of:)``.
  package func find<R: KubernetesResource>(
    _ type: R.Type = R.self, _ name: String, namespace: String? = nil
  ) async throws -> R? {
    try await unlessAbsent(R.resource) { try await get(R.self, name, namespace: namespace) }
  }

  package func list<R: KubernetesResource>(
    _ type: R.Type = R.self, namespace: String? = nil, options: ListOptions = ListOptions()
  ) async throws -> ResourceList<R> {
    var options = options
    if options.representation != .metadata { options.representation = Representation(of: R.self) }
    return try await list(R.resource, namespace: namespace, options: options) { item in
      try decode(item, as: R.self)
    }
  }

  package func create<R: KubernetesResource>(
    _ object: R, options: WriteOptions = WriteOptions()
  ) async throws -> R {
    let path = try R.resource.collectionPath(namespace: object.metadata.namespace)
    return try await write(.post, object, to: path, options)
  }

  /// Replaces the object. Fields that the type does not declare are lost, so prefer `apply` or `patch` if the Swift
  /// type omits some of the kind's fields.
  package func update<R: KubernetesResource>(
    _ object: R, options: WriteOptions = WriteOptions()
  ) async throws -> R {
    try await write(.put, object, to: path(of: object), options)
  }

  package func updateStatus<R: KubernetesResource>(
    _ object: R, options: WriteOptions = WriteOptions()
  ) async throws -> R {
    try await write(.put, object, to: path(of: object, subresource: "status"), options)
  }

  private func path<R: KubernetesResource>(of object: R, subresource: String? = nil) throws
    -> String
  {
    try R.resource.objectPath(
      namespace: object.metadata.namespace, name: object.metadata.name, subresource: subresource)
  }

  private func write<R: KubernetesResource>(
    _ method: APIRequest.Method, _ object: R, to path: String, _ options: WriteOptions
  ) async throws -> R {
    var request = APIRequest(
      method, path, contentType: "application/json", body: try encode(object))
    request.add(options)
    return try await self.fetchObject(request)
  }

  package func patch<R: KubernetesResource>(
    _ type: R.Type = R.self, _ name: String, namespace: String? = nil, _ patch: Patch,
    subresource: String? = nil, options: WriteOptions = WriteOptions()
  ) async throws -> R {
    try await fetchObject(
      .patch(
        R.resource, name, namespace: namespace, patch, subresource: subresource, options: options),
      isIdempotent: patch.isIdempotent)
  }

  package func apply<R: KubernetesResource>(
    _ object: R, fieldManager: String, force: Bool = false, subresource: String? = nil
  ) async throws -> R {
    try await patch(
      R.self, object.metadata.name, namespace: object.metadata.namespace,
      .apply(JSONValue(parsing: encode(object)), force: force), subresource: subresource,
      options: WriteOptions(fieldManager: fieldManager))
  }

  package func delete<R: KubernetesResource>(
    _ type: R.Type, _ name: String, namespace: String? = nil,
    options: DeleteOptions = DeleteOptions()
  ) async throws {
    try await delete(R.resource, name, namespace: namespace, options: options)
  }

  /// Deletes the object with its UID as a precondition, so that a newer object with the same name is not deleted.
  package func delete<R: KubernetesResource>(
    _ object: R, options: DeleteOptions = DeleteOptions()
  ) async throws {
    var options = options
    options.uid = options.uid ?? object.metadata.uid
    try await delete(
      R.resource, object.metadata.name, namespace: object.metadata.namespace, options: options)
  }

  private func encode<R: KubernetesResource>(_ object: R) throws -> [UInt8] {
    do {
      return try object.jsonBytes()
    } catch {
      throw KubernetesError(
        .invalidRequest, detail: "\(R.resource) \(object.namespacedName): \(error.plainText)",
        cause: error)
    }
  }

  /// Sends a request and decodes the response as an object.
  private func fetchObject<R: KubernetesResource>(
    _ request: APIRequest, isIdempotent: Bool? = nil
  ) async throws -> R {
    var request = request
    request.accept = Representation(of: R.self).acceptHeader(isList: false)
    let response = try await perform(request, isIdempotent: isIdempotent) { $0 }
    return try decode(response, as: R.self)
  }

  /// Decodes an object, and converts decoding errors to `malformedResponse` errors.
  private func decode<R: KubernetesResource>(_ object: EncodedObject, as type: R.Type) throws -> R {
    do {
      return try object.decode(type)
    } catch {
      let reason = error.plainText
      throw KubernetesError(
        .malformedResponse,
        detail: "cannot decode \(R.resource.kind) \(object.identity.key): \(reason)",
        cause: error)
    }
  }
}
