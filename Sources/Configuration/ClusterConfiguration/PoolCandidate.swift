package import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

/// One version of a pool that is valid on its own.
struct PoolVersion: Sendable, Hashable {
  var pool: ParsedPool
  /// The legacy definition, including its protocol. Nil for an IPAddressPool.
  var legacy: LegacyPool?
  /// The pool's name, converted to a valid Kubernetes object name if the pool comes from the ConfigMap.
  var objectName: String
}

extension Candidate where Version == PoolVersion {
  init(_ pool: IPAddressPool) {
    self.init(pool, .ipAddressPool) { (pool) throws(FieldError) in
      PoolVersion(pool: try ParsedPool(pool), objectName: pool.metadata.name)
    }
  }

  init(_ pool: AddressPool) {
    key = CandidateKey(kind: .addressPool, name: pool.metadata.name, uid: pool.metadata.uid)
    object = ConfigurationObject(pool)
    do {
      let legacy = try LegacyPool(pool)
      version = Self.parse(legacy, objectName: legacy.name, field: { $0 })
    } catch {
      version = .failure(FieldError(error))
    }
  }

  /// Creates a candidate from a ConfigMap entry.
  init(_ pool: LegacyPool, objectName: String, in configMap: ConfigMap) {
    key = CandidateKey(kind: .legacyPool, name: pool.name)
    object = ConfigurationObject(configMap, pool: pool.name)
    version = Self.parse(
      pool, objectName: objectName,
      field: { $0.hasPrefix("spec.") ? String($0.dropFirst(5)) : $0 })
  }

  private static func parse(
    _ legacy: LegacyPool, objectName: String, field: (String) -> String
  ) -> Result<PoolVersion, FieldError> {
    do {
      let pool = try ParsedPool(legacy.ipAddressPool(namespace: ""))
      return .success(PoolVersion(pool: pool, legacy: legacy, objectName: objectName))
    } catch {
      return .failure(
        FieldError(error.reason, field: field(error.field), error.message))
    }
  }
}

extension ConfigurationObject {
  /// Creates a reference to an API object, or to an entry within it.
  package init<R: KubernetesResource>(_ object: R, entry: String? = nil) {
    self.init(
      reference: ObjectReference(
        apiVersion: R.resource.apiVersion, kind: R.resource.kind,
        namespace: object.metadata.namespace, name: object.metadata.name,
        uid: object.metadata.uid),
      entry: entry)
  }

  /// Refers to a pool in the legacy ConfigMap.
  package init(_ configMap: ConfigMap, pool name: String) {
    self.init(configMap, entry: "pool \"\(name)\"")
  }

  /// Returns the object that this refers to, or nil if it is undecodable or of another kind.
  func find<R: KubernetesResource>(in objects: [R]) -> R? {
    objects.first { ConfigurationObject($0) == self }
  }
}

extension FieldError {
  init(_ problem: LegacyProblem) {
    self.init(.invalidDocument, field: problem.location, problem.message)
  }
}
