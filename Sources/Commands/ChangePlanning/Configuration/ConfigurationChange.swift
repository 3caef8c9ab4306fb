import ClusterConfiguration
import CodingErrorText
package import KubernetesAPI
import MetalLBAPI

/// A proposed configuration change.
package enum ConfigurationChange: Sendable, Hashable {
  /// An object to create or to replace, as the API server would store it.
  case put(JSONValue)
  /// An object to delete. The kind is case-insensitive and may be singular or plural.
  case delete(kind: String, name: String)
  case deleteService(NamespacedName)
}

extension JSONValue {
  /// Decodes an object of a user's file, converting an old version of a BGPPeer.
  func decodeObject<R: KubernetesResource>() throws(ConfigurationChangeError) -> R {
    do {
      let isOldPeer = R.self == BGPPeer.self && self["apiVersion"] == "metallb.io/v1beta1"
      let object = isOldPeer ? try BGPPeerConversion.convert(self, to: R.resource.apiVersion) : self
      return try object.decode(R.self)
    } catch {
      throw .invalidSchema(
        kind: R.resource.kind, name: namespacedName.name, reason: error.codingText)
    }
  }

  /// Decodes the object of a proposed change. A namespaced object must specify either MetalLB's namespace or no
  /// namespace.
  func decodeChangedObject<R: KubernetesResource>(
    _ type: R.Type, namespace: String
  ) throws(ConfigurationChangeError) -> R {
    var decoded: R = try decodeObject()
    guard R.resource.isNamespaced else { return decoded }
    if let specified = decoded.metadata.namespace, specified != namespace {
      throw .wrongNamespace(kind: R.resource.kind, name: namespacedName.name, namespace: specified)
    }
    decoded.metadata.namespace = namespace
    return decoded
  }
}

/// The reason why a change cannot be planned.
package enum ConfigurationChangeError: Error, Hashable {
  case noObjects
  case unknownKind(String)
  case invalidSchema(kind: String, name: String, reason: String)
  /// The object to delete does not exist.
  case notFound(kind: String, name: String)
  /// The object is outside MetalLB's namespace, so it has no effect.
  case wrongNamespace(kind: String, name: String, namespace: String)
  /// The MetalLB object is not named `metallb`, so it has no effect.
  case wrongName(String)
}

extension ConfigurationSources {
  /// Applies the change. A replaced object keeps its creation time, which determines its precedence.
  ///
  /// - Parameter namespace: MetalLB's namespace.
  mutating func apply(
    _ change: ConfigurationChange, namespace: String
  ) throws(ConfigurationChangeError) {
    switch change {
    case .put(let object):
      let name = object["kind"]?.stringValue ?? ""
      guard let kind = Self.changeableKinds.first(where: { $0.resource.kind == name }) else {
        throw .unknownKind(name)
      }
      try put(object, namespace: namespace, kind: kind)
    case .delete(let kindName, let name):
      let lowercased = kindName.lowercased()
      let kind = Self.changeableKinds.first {
        [$0.resource.kind.lowercased(), $0.resource.plural].contains(lowercased)
      }
      guard let kind else { throw .unknownKind(kindName) }
      try delete(kindName: kindName, name: name, namespace: namespace, kind: kind)
    case .deleteService: break
    }
  }

  static let changeableKinds: [any AnyConfigurationKind] =
    currentKinds + [
      ConfigurationKind(\.addressPools), ConfigurationKind(\.namespaces),
      ConfigurationKind(\.configMaps),
    ]

  /// The legacy ConfigMap, wrapped in an array so that it can be handled like the other kinds.
  private var configMaps: [ConfigMap] {
    get { legacy.map { [$0] } ?? [] }
    set { legacy = newValue.last }
  }

  private mutating func put<Kind: AnyConfigurationKind>(
    _ object: JSONValue, namespace: String, kind: Kind
  ) throws(ConfigurationChangeError) {
    var decoded = try object.decodeChangedObject(Kind.Object.self, namespace: namespace)
    let stored = self[keyPath: kind.objects].first { $0.namespacedName == decoded.namespacedName }
    decoded.metadata.creationTimestamp = stored?.metadata.creationTimestamp
    decoded.metadata.uid = stored?.metadata.uid
    let mark = LostConflictMark.annotation
    decoded.metadata.annotations[mark] = stored?.metadata.annotations[mark]
    upsert(decoded, in: kind.objects)
  }

  private mutating func delete<Kind: AnyConfigurationKind>(
    kindName: String, name: String, namespace: String, kind: Kind
  ) throws(ConfigurationChangeError) {
    let key = NamespacedName(
      namespace: kind.resource.isNamespaced ? namespace : "", name: name)
    guard self[keyPath: kind.objects].contains(where: { $0.namespacedName == key }) else {
      throw .notFound(kind: kindName, name: name)
    }
    remove(key, from: kind.objects)
  }
}

extension ConfigurationChangeError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .noObjects: "the input contains no objects"
    case .unknownKind(let kind): "the cluster has no resource type \"\(kind)\""
    case .invalidSchema(let kind, let name, let reason): "\(kind) \(name): \(reason)"
    case .notFound(let kind, let name): "cannot delete \(kind) \"\(name)\": not found"
    case .wrongNamespace(let kind, let name, let namespace):
      "\(kind) \(name) is in namespace \(namespace), where it has no effect; move it to the namespace in which MetalLB is installed"
    case .wrongName(let name):
      "MetalLB resource \(name) has no effect: metadata.name must be \"\(MetalLB.singletonName)\""
    }
  }
}
