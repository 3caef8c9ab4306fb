package import ClusterConfiguration
import ClusterModel
package import KubernetesAPI
package import MetalLBAPI

/// What a finding is about, affects or depends on.
package enum FindingSubject: Sendable, Hashable {
  /// The set of objects that were installed.
  case installation
  case object(kind: String, name: String)
  /// An object of the configuration, or an entry of the legacy ConfigMap.
  case configuration(ConfigurationObject)
  case image(String)
  /// All Pods of a component. It is affected if none of them is ready.
  case component(MetalLBComponent)
  /// The operator's ability to update the conditions of the MetalLB resource.
  case conditions
  case allPools
  case pool(String)
  case address(String)
  case service(NamespacedName)
  /// The path from the Service that is being explained to its clients.
  case servicePath
  case allNodes
  case node(String)
  case speaker(node: String)
  case bgpSessions(node: String)
  case gossip

  static let metalLB = object(kind: MetalLB.resource.kind, name: MetalLB.singletonName)

  static func pod(_ name: String) -> Self { .object(kind: Pod.resource.kind, name: name) }

  /// Returns whether this is the pool or the object that defines it.
  package func isPool(_ name: String) -> Bool {
    guard case .configuration(let object) = self else { return self == .pool(name) }
    return object.reference.name == name
      && [IPAddressPool.resource.kind, AddressPool.resource.kind].contains(object.reference.kind)
  }

  var node: String? {
    switch self {
    case .node(let name), .speaker(let name), .bgpSessions(let name): name
    case .installation, .object, .configuration, .image, .component, .conditions, .allPools, .pool,
      .address, .service, .servicePath, .allNodes, .gossip:
      nil
    }
  }
}

extension FindingSubject: CustomStringConvertible {
  /// The value of `object` in JSON output, such as `service shop/web` or `IPAddressPool gold`.
  package var description: String {
    switch self {
    case .installation: "MetalLB"
    case .object(let kind, let name): "\(kind) \(name)"
    case .configuration(let object): object.reference.kindAndName
    case .image(let name): "image \(name)"
    case .component(let component): component.rawValue
    case .conditions: Self.metalLB.description
    case .allPools: IPAddressPool.resource.kind
    case .pool(let name): "pool \(name)"
    case .address(let address): address
    case .service(let name): "service \(name)"
    case .servicePath: "service"
    case .allNodes, .gossip: "nodes"
    case .node(let name), .speaker(let name), .bgpSessions(let name): "node \(name)"
    }
  }
}
