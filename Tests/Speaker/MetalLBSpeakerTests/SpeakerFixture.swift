import Announcement
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import NetworkAddresses

/// A cluster with Nodes, a speaker Pod on each, one pool, and a Service with one endpoint.
struct SpeakerFixture {
  let cluster: TestCluster
  /// The names of the Nodes.
  let nodes: [String]
  /// An address for which the first Node wins the election, as long as all Nodes are members.
  let address: IPAddress

  var client: APIClient { cluster.client }
  var namespace: String { cluster.namespace }
  /// A load balancer class that isolates this test's Services from those of other tests.
  var loadBalancerClass: String { "test.metallb.io/\(namespace)" }
  var service: NamespacedName { NamespacedName(namespace: namespace, name: "web") }

  /// Runs `body` in a fixture with `count` ready Nodes, each of which has a ready speaker Pod.
  static func with(
    nodes count: Int = 2, advertisement: L2Advertisement.Spec? = L2Advertisement.Spec(),
    isExclusive: Bool = false, withoutCRD plural: String? = nil,
    _ body: (SpeakerFixture) async throws -> Void
  ) async throws {
    try await withTestCluster(
      isExclusive: isExclusive,
      crds: CustomResourceDefinitions.yaml.filter { $0.plural != plural }.map(\.text)
    ) { cluster in
      let nodes = (0..<count).map { _ in cluster.uniqueName("node") }
      let candidates = nodes.map { Layer2Election.Candidate(node: $0) }
      let address = (0..<256 as Range<UInt128>).lazy
        .compactMap { IPAddress(family: .ipv4, number: 0xcb00_7100 + $0) }
        .first { Layer2Election.leader(of: $0, among: candidates) == nodes.first }
      let fixture = SpeakerFixture(
        cluster: cluster, nodes: nodes, address: address ?? .v4(.unspecified))
      do {
        try await fixture.createObjects(advertisement: advertisement)
        try await body(fixture)
        try await fixture.removeNodes()
      } catch {
        try? await fixture.removeNodes()
        throw error
      }
    }
  }

  private func createObjects(advertisement: L2Advertisement.Spec?) async throws {
    for node in nodes {
      _ = try await client.create(Node(metadata: ObjectMeta(name: node)))
      try await setNode(node, ready: true)
      _ = try await client.create(speakerPod(on: node))
      try await setSpeaker(on: node, ready: true)
    }
    _ = try await client.create(
      IPAddressPool(
        metadata: ObjectMeta(name: "gold", namespace: namespace),
        spec: IPAddressPool.Spec(addresses: ["203.0.113.0/24"])))
    if let advertisement {
      _ = try await client.create(
        L2Advertisement(
          metadata: ObjectMeta(name: "gold", namespace: namespace), spec: advertisement))
    }
    try await createService()
  }

  /// Creates a Service with one endpoint.
  ///
  /// - Parameters:
  ///   - address: The Service's address, or nil to use the fixture's address.
  ///   - loadBalancerClass: The Service's class, or nil to use the fixture's class.
  func createService(
    _ name: String = "web", at address: IPAddress? = nil, loadBalancerClass: String? = nil
  ) async throws {
    var spec = Service.Spec(type: "LoadBalancer")
    spec.ports = [Service.Port(port: 80)]
    spec.loadBalancerClass = loadBalancerClass ?? self.loadBalancerClass
    let created = try await client.create(
      Service(metadata: ObjectMeta(name: name, namespace: namespace), spec: spec))
    try await setAddresses([address ?? self.address], of: created)
    _ = try await client.create(
      EndpointSlice(
        metadata: ObjectMeta(
          name: "\(name)-1", namespace: namespace,
          labels: [EndpointSlice.serviceNameLabel: name]),
        addressType: "IPv4", endpoints: [.init(addresses: ["10.1.0.1"], nodeName: nodes.first)]))
  }

  func setAddresses(_ addresses: [IPAddress], of service: Service) async throws {
    var service = service
    service.status = Service.Status(
      loadBalancer: .init(ingress: addresses.map { .init(ip: $0.description) }))
    _ = try await client.updateStatus(service)
  }

  func speakerPod(on node: String) -> Pod {
    var spec = PodSpec()
    spec.nodeName = node
    spec.containers = [Container(name: "speaker", image: "speaker")]
    return Pod(
      metadata: ObjectMeta(
        name: "speaker-\(node)", namespace: namespace, labels: ["component": "speaker"]),
      spec: spec)
  }

  func setNode(_ name: String, ready: Bool) async throws {
    try await client.retryingConflicts {
      var node = try await client.get(Node.self, name)
      var status = node.status ?? Node.Status()
      status.conditions = [NodeCondition(type: "Ready", status: ready ? "True" : "Unknown")]
      node.status = status
      _ = try await client.updateStatus(node)
    }
  }

  func labelNode(_ node: String, with labels: [String: String]) async throws {
    try await client.retryingConflicts {
      var object = try await client.get(Node.self, node)
      object.metadata.labels.merge(labels) { $1 }
      _ = try await client.update(object)
    }
  }

  func setSpeaker(on node: String, ready: Bool) async throws {
    try await client.retryingConflicts {
      var pod = try await client.get(Pod.self, "speaker-\(node)", namespace: namespace)
      var status = pod.status ?? PodStatus()
      status.conditions = [PodCondition(type: "Ready", status: ready ? "True" : "False")]
      pod.status = status
      _ = try await client.updateStatus(pod)
    }
  }

  private func removeNodes() async throws {
    for node in nodes { try await client.delete(Node.self, node) }
  }

  /// Waits until the `ServiceL2Status` objects satisfy the condition and returns them.
  func waitForL2Statuses(
    where condition: ([ServiceL2Status]) -> Bool
  ) async throws -> [ServiceL2Status] {
    try await cluster.firstResult(listing: ServiceL2Status.self) { condition($0) ? $0 : nil }
  }
}

extension APIClient {
  fileprivate func retryingConflicts(_ body: () async throws -> Void) async throws {
    while true {
      do {
        return try await body()
      } catch let error as KubernetesError where error.isConflict {
        continue
      }
    }
  }
}
