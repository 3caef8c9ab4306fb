import ClusterConfiguration
import CodingErrorText
package import KubernetesAPI
import KubernetesYAML
import LegacyConfiguration
import MetalLBAPI

/// A proposed configuration change.
package enum ConfigurationChange: Sendable, Hashable {
  /// An object to create or to replace.
  case put(JSONValue)
  /// An object to delete. The kind is case-insensitive and may be singular or plural.
  case delete(kind: String, name: String)
}

extension ConfigurationChange {
  /// Returns the changes that a manifest makes to the configuration. Objects of other kinds are skipped, because tools
  /// such as Kustomize print entire installations.
  ///
  /// - Throws: ``ConfigurationChangeError/invalidSchema(kind:name:reason:)`` if an object does
  ///   not match the schema of its kind.
  package static func changes(objects: [JSONValue]) throws -> [ConfigurationChange] {
    let objects = objects.filter(\.mayBeMetalLBConfiguration)
    for object in objects {
      // A schema mismatch can be detected without a cluster. Other errors are ignored here, because they depend on the
      // cluster's state.
      var sources = ConfigurationSources()
      do throws(ConfigurationChangeError) {
        try sources.apply(.put(object), namespace: "")
      } catch {
        if case .invalidSchema = error { throw error }
      }
    }
    return objects.map { .put($0) }
  }
}

extension JSONValue {
  /// Decodes the object of a proposed change. A namespaced object must specify either MetalLB's namespace or no
  /// namespace.
  func decodeChangedObject<R: KubernetesResource>(
    _ type: R.Type, namespace: String
  ) throws(ConfigurationChangeError) -> R {
    let name = self[path: ["metadata", "name"]]?.stringValue ?? ""
    var decoded: R
    do {
      decoded = try decode(type)
    } catch {
      throw .invalidSchema(kind: R.resource.kind, name: name, reason: error.codingText)
    }
    guard R.resource.isNamespaced else { return decoded }
    if let specified = decoded.metadata.namespace, specified != namespace {
      throw .wrongNamespace(kind: R.resource.kind, name: name, namespace: specified)
    }
    decoded.metadata.namespace = namespace
    return decoded
  }

  /// Whether the object's kind configures MetalLB, or belongs to MetalLB's group.
  fileprivate var mayBeMetalLBConfiguration: Bool {
    let version = self["apiVersion"]?.stringValue ?? ""
    switch self["kind"]?.stringValue {
    case "Namespace": return true
    case "ConfigMap":
      guard let configMap = try? decode(ConfigMap.self) else { return false }
      return [configMap].legacyConfiguration(named: LegacyDocument.configMapName) != nil
    case "ServiceL2Status", "ServiceBGPStatus", "ConfigurationState": return false
    // Keep an object without an `apiVersion`, so that it is validated instead of being silently skipped.
    default: return version.isEmpty || version.hasPrefix("\(metalLBGroup)/")
    }
  }
}

/// The reason why a change cannot be planned.
package enum ConfigurationChangeError: Error, Hashable {
  case missingKind
  /// The files contain no object that configures MetalLB.
  case noConfiguration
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
      guard let name = object["kind"]?.stringValue else { throw .missingKind }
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
    case .missingKind: "an object in the input has no kind"
    case .noConfiguration:
      "the input contains no MetalLB configuration; provide IPAddressPools, advertisements, the MetalLB resource or the legacy ConfigMap"
    case .unknownKind(let kind):
      "unsupported kind \"\(kind)\"; supported kinds are IPAddressPool, AddressPool, L2Advertisement, BGPAdvertisement, BGPPeer, BFDProfile, Community, Namespace, MetalLB and ConfigMap"
    case .invalidSchema(let kind, let name, let reason): "\(kind) \(name): \(reason)"
    case .notFound(let kind, let name): "cannot delete \(kind) \"\(name)\": not found"
    case .wrongNamespace(let kind, let name, let namespace):
      "\(kind) \(name) is in namespace \(namespace), where it has no effect; move it to the namespace in which MetalLB is installed"
    case .wrongName(let name):
      "MetalLB resource \(name) has no effect: metadata.name must be \"\(MetalLB.singletonName)\""
    }
  }
}
