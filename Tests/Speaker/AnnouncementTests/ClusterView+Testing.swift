import Announcement
import KubernetesAPI
import NetworkAddresses

extension ClusterView {
  /// Creates a view in which the speakers with metadata are the members.
  init(nodes: [String: NodeState], metadata: [String: SpeakerMetadata]) {
    self.init(nodes: nodes, members: Set(metadata.keys))
    for (name, metadata) in metadata { self.nodes[name]?.metadata = metadata }
    summarizeMetadata()
  }

  /// The address families of each node's interfaces. A node that is omitted has no interface.
  var interfaces: [String: [String: Set<AddressFamily>]] {
    get {
      nodes.compactMapValues(\.metadata).mapValues { metadata in
        Dictionary(uniqueKeysWithValues: metadata.interfaces.map { ($0.name, $0.families) })
      }
    }
    set {
      for name in nodes.keys {
        nodes[name]?.metadata = SpeakerMetadata(
          interfaces: newValue[name, default: [:]].map { .init(name: $0.key, families: $0.value) })
      }
    }
  }

  /// The nodes that do not serve traffic.
  var failingNodes: Set<String> {
    get { Set(nodes.filter { !$0.value.unservedTraffic.isEmpty }.keys) }
    set {
      for name in nodes.keys {
        nodes[name]?.unservedTraffic = newValue.contains(name) ? [.all] : []
      }
    }
  }
}

extension SpeakerMetadata.Interface {
  /// Returns an IPv4 interface with the given address in a /24 subnet.
  static func ethernet(_ address: String, name: String = "eth0") -> Self {
    let address = IPAddress(address) ?? .v4(.unspecified)
    return Self(
      name: name, macAddress: MACAddress(bytes: [2, 0] + address.bytes) ?? .zero, families: [.ipv4],
      links: [LinkAddress(address, prefixLength: 24)].compactMap(\.self))
  }
}

extension Node {
  static func ready(_ name: String, labels: [String: String] = [:]) -> Node {
    var status = Node.Status()
    status.conditions = [NodeCondition(type: "Ready", status: "True")]
    return Node(metadata: ObjectMeta(name: name, labels: labels), status: status)
  }
}
