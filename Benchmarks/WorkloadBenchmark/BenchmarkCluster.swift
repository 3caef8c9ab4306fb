import FoundationEssentials
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI

/// A dedicated API server with MetalLB's CRDs, one pool, and Services.
struct BenchmarkCluster: Sendable {
  static let namespace = "metallb-system"
  /// The namespace of the benchmark's Services.
  static let serviceNamespace = "waiting"
  /// The name of the speaker's Node, which has the address of `eth0`.
  static let speakerNodeName = "node-1"
  /// The number of concurrent requests, which equals the controller's number of writers.
  static let requestConcurrency = 16

  var executable: Executable
  var client: APIClient
  var kubeconfig: String { Self.kubeconfig(executable) }

  private static func kubeconfig(_ executable: Executable) -> String {
    "\(executable.directory)/kubeconfig"
  }

  /// Starts and populates an API server, and then calls `body`.
  static func with<Result: Sendable>(
    _ executable: Executable, _ body: (Self) async throws -> Result
  ) async throws -> Result {
    try await withTestCluster(isExclusive: true, crds: CustomResourceDefinitions.yaml.map(\.text)) {
      own in
      try Data(own.kubeconfig.utf8).write(to: URL(filePath: kubeconfig(executable)))
      let cluster = Self(
        executable: executable,
        client: APIClient(configuration: own.configuration, userAgent: "benchmark"))
      try await cluster.prepare()
      return try await body(cluster)
    }
  }

  private func prepare() async throws {
    for name in [Self.namespace, Self.serviceNamespace] {
      _ = try await client.create(Namespace(metadata: ObjectMeta(name: name)))
    }
    // A controller reads its own Pod.
    var spec = PodSpec()
    spec.containers = [Container(name: "controller", image: "example.org/metallb:v1")]
    spec.serviceAccountName = "controller"
    let metadata = ObjectMeta(name: "controller", namespace: Self.namespace)
    _ = try await client.create(ServiceAccount(metadata: metadata))
    _ = try await client.create(Pod(metadata: metadata, spec: spec))
    let pool = IPAddressPool(
      metadata: ObjectMeta(name: "all", namespace: Self.namespace),
      spec: IPAddressPool.Spec(addresses: ["10.0.0.0/8"]))
    // Retry, because the API server starts serving a kind only shortly after its CRD is stored.
    while true {
      do {
        _ = try await client.create(pool)
        return
      } catch let error as KubernetesError where error.isNotFound {
        try await Task.sleep(for: .milliseconds(20))
      }
    }
  }

  /// Creates realistic LoadBalancer Services with labels, an annotation, a selector and two ports.
  func createServices(_ count: Int) async throws {
    try await concurrentForEach(0..<count) { index in
      _ = try await client.create(Self.service("web-\(index)"))
    }
  }

  var services: [Service] {
    get async throws { try await client.list(Service.self, namespace: Self.serviceNamespace).items }
  }

  var serviceWriteWatcher: WriteWatcher {
    get async throws {
      try await WriteWatcher(Service.resource, in: Self.serviceNamespace, client: client)
    }
  }

  /// Deletes objects individually, because a request that deletes thousands of them times out after a minute.
  func deleteAll<R: KubernetesResource>(_ kind: R.Type, in namespace: String) async throws {
    try await concurrentForEach(client.list(kind, namespace: namespace).items) { object in
      do { try await client.delete(object) } catch let error as KubernetesError
        where error.isNotFound
      {}
    }
  }

  func deleteStatusObjects() async throws {
    try await deleteAll(ServiceL2Status.self, in: Self.namespace)
    try await deleteAll(ServiceBGPStatus.self, in: Self.namespace)
  }

  static func service(_ name: String) -> Service {
    var spec = Service.Spec(type: "LoadBalancer")
    spec.ports = [
      Service.Port(name: "http", protocol: "TCP", port: 80, targetPort: 8080),
      Service.Port(name: "https", protocol: "TCP", port: 443, targetPort: 8443),
    ]
    spec.selector = ["app.kubernetes.io/name": name]
    // Do not allocate node ports, because there are more Services than ports.
    spec.allocateLoadBalancerNodePorts = false
    return Service(
      metadata: ObjectMeta(
        name: name, namespace: serviceNamespace,
        labels: ["app.kubernetes.io/name": name, "app.kubernetes.io/part-of": "shop"],
        annotations: ["example.com/contact": "shop@example.com"]),
      spec: spec)
  }

  /// Creates a ready Node.
  func createNode(_ name: String, address: String) async throws {
    var node = try await client.create(Node(metadata: ObjectMeta(name: name)))
    var status = Node.Status()
    status.conditions = [.init(type: "Ready", status: "True")]
    status.addresses = [.init(type: "InternalIP", address: address)]
    node.status = status
    _ = try await client.updateStatus(node)
  }

  /// Creates a ready speaker Pod on a node.
  func createSpeaker(on node: String, address: String) async throws {
    var spec = PodSpec()
    spec.nodeName = node
    spec.containers = [Container(name: "speaker", image: "example.org/metallb:v1")]
    var pod = try await client.create(
      Pod(
        metadata: ObjectMeta(
          name: "speaker-\(node)", namespace: Self.namespace,
          labels: ["app": "metallb", "component": "speaker"]), spec: spec))
    var status = PodStatus()
    (status.phase, status.podIP) = ("Running", address)
    status.conditions = [.init(type: "Ready", status: "True")]
    pod.status = status
    _ = try await client.updateStatus(pod)
  }

  /// Creates an advertisement that announces every address on layer 2.
  func createAdvertisement() async throws {
    _ = try await client.create(
      L2Advertisement(metadata: ObjectMeta(name: "all", namespace: Self.namespace), spec: .init()))
  }

  /// Creates a node with a speaker, and Services that each have an address and an endpoint on that node.
  func createAnnouncedServices(_ count: Int) async throws {
    let (node, address) = (Self.speakerNodeName, "192.0.2.1")
    try await createNode(node, address: address)
    try await createSpeaker(on: node, address: address)
    try await createServices(count)
    try await concurrentForEach(0..<count) { index in
      let name = "web-\(index)"
      var slice = EndpointSlice(
        metadata: ObjectMeta(
          name: name, namespace: Self.serviceNamespace,
          labels: [EndpointSlice.serviceNameLabel: name]),
        addressType: "IPv4")
      slice.endpoints = [
        .init(addresses: ["10.1.\(index / 250).\(index % 250 + 1)"], nodeName: node)
      ]
      _ = try await client.create(slice)
    }
    try await assignAddresses(count)
  }

  /// Runs a controller until it has assigned addresses to `count` Services.
  func assignAddresses(_ count: Int) async throws {
    var written = try await serviceWriteWatcher
    _ = try await withController { _ in try await written.waitForWrites(count) }
  }

  /// Calls `body` for every element, with ``requestConcurrency`` concurrent calls.
  func concurrentForEach<Element: Sendable>(
    _ elements: some Collection<Element>,
    _ body: @escaping @Sendable (Element) async throws -> Void
  ) async throws {
    var rest = elements.makeIterator()
    try await withThrowingTaskGroup(of: Void.self) { group in
      for _ in 0..<Self.requestConcurrency {
        guard let element = rest.next() else { break }
        group.addTask { try await body(element) }
      }
      while try await group.next() != nil {
        guard let element = rest.next() else { continue }
        group.addTask { try await body(element) }
      }
    }
  }
}
