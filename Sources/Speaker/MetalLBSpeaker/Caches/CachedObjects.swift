import Announcement
import CompactCollections
import NodeRules
import KubernetesAPI

/// The part of an object that a speaker caches, for the kinds of which a cluster can have many thousands.
protocol CachedObject: KubernetesResource {
  associatedtype Source: KubernetesResource

  init(_ source: Source)
}

extension CachedObject {
  static var resource: ResourceKind { Source.resource }

  static var protobufDecoder: ProtobufDecoder? {
    guard let decode = Source.protobufDecoder else { return nil }
    return { Self(try decode($0)) }
  }

  init(from decoder: any Decoder) throws { self.init(try Source(from: decoder)) }

  func encode(to encoder: any Encoder) throws {
    throw EncodingError.invalidValue(
      self, .init(codingPath: [], debugDescription: "a partial object cannot be written"))
  }
}

struct CachedService: CachedObject {
  /// The state machine's copy of this value shares its storage.
  private(set) var info: ServiceInfo
  private(set) var hostPorts: [HostPort]
  private(set) var externalIPs: [String]
  let bypassablePorts: [NamedPort]
  private var uid: String?
  private var resourceVersion: String?

  init(_ service: Service) {
    info = ServiceInfo(service)
    info.labels = info.labels.withSharedKeys
    hostPorts = service.namedPorts.map(\.port)
    bypassablePorts = portLists.intern(service.bypassablePorts)
    externalIPs = service.spec?.externalIPs ?? []
    metadata = service.metadata
  }

  /// The fields by which an event refers to the Service.
  var metadata: ObjectMeta {
    get {
      ObjectMeta(
        name: info.key.name, namespace: info.key.namespace, uid: uid,
        resourceVersion: resourceVersion)
    }
    set {
      info.key = newValue.namespacedName
      uid = newValue.uid
      resourceVersion = newValue.resourceVersion
    }
  }

  func objects(with slices: [CachedEndpointSlice]) -> ServiceObjects {
    ServiceObjects(
      ports: hostPorts, externalIPs: externalIPs, bypassablePorts: bypassablePorts,
      slices: slices.map(\.backends))
  }

  mutating func dropFieldsForPing() {
    hostPorts = []
    externalIPs = []
  }
}

struct CachedEndpointSlice: CachedObject {
  let endpoints: UsableEndpoints.Slice
  let backends: BackendSlice
  private let serviceName: String?
  private var key: NamespacedName
  private var resourceVersion: String?

  init(_ slice: EndpointSlice) {
    endpoints = UsableEndpoints.Slice(slice)
    backends = BackendSlice(slice, ports: portLists.intern(slice.namedPorts))
    serviceName = slice.metadata.labels[EndpointSlice.serviceNameLabel]
    key = slice.namespacedName
    resourceVersion = slice.metadata.resourceVersion
  }

  var metadata: ObjectMeta {
    get { ObjectMeta(name: key.name, namespace: key.namespace, resourceVersion: resourceVersion) }
    set {
      key = newValue.namespacedName
      resourceVersion = newValue.resourceVersion
    }
  }

  /// The Service that the slice belongs to.
  var service: NamespacedName? {
    serviceName.map { NamespacedName(namespace: key.namespace, name: $0) }
  }
}

private let portLists = Interner<[NamedPort]>(capacity: 256)
private let labelKeys = Interner<String>(capacity: 256)

extension [String: String] {
  /// The same labels, with keys that share their storage with those of other objects.
  var withSharedKeys: Self {
    guard !isEmpty else { return self }
    return Dictionary(uniqueKeysWithValues: lazy.map { (labelKeys.intern($0.key), $0.value) })
  }
}
