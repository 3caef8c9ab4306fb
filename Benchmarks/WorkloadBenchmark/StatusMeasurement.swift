import KubernetesAPI
import KubernetesClient
import MetalLBAPI

/// Measures how long `metallb status` takes in a cluster where a hundred nodes announce Services on layer 2.
struct StatusMeasurement: Sendable {
  private static let nodeCount = 100
  private static let rounds = 5

  /// The run time of the process in the median round.
  var medianTime: Duration
  var maximumTime: Duration

  init(_ count: Int, _ cluster: BenchmarkCluster) async throws {
    try await Self.prepare(count, cluster)
    var times: [Duration] = []
    for _ in 0..<Self.rounds {
      let start = ContinuousClock.now
      try await cluster.executable.run(["status", "--kubeconfig", cluster.kubeconfig])
      times.append(ContinuousClock.now - start)
    }
    times.sort()
    medianTime = times[times.count / 2]
    maximumTime = times[times.count - 1]
  }

  /// Creates nodes with one speaker each, and Services that are each announced by one of the nodes.
  private static func prepare(_ count: Int, _ cluster: BenchmarkCluster) async throws {
    let client = cluster.client
    try await cluster.concurrentForEach(0..<nodeCount) { index in
      let address = "192.0.2.\(index + 1)"
      try await cluster.createNode(nodeName(index), address: address)
      try await cluster.createSpeaker(on: nodeName(index), address: address)
    }
    try await createComponents(client)
    try await cluster.createAdvertisement()
    try await cluster.createServices(count)
    try await cluster.assignAddresses(count)
    try await cluster.concurrentForEach(0..<count) { index in
      let (name, node) = ("web-\(index)", nodeName(index % nodeCount))
      var status = try await client.create(
        ServiceL2Status(
          metadata: ObjectMeta(
            name: "l2-\(index)", namespace: BenchmarkCluster.namespace,
            labels: [
              "metallb.io/node": node, "metallb.io/service-name": name,
              "metallb.io/service-namespace": BenchmarkCluster.serviceNamespace,
            ])))
      status.status = .init(
        node: node, serviceName: name, serviceNamespace: BenchmarkCluster.serviceNamespace,
        interfaces: [.init(name: "eth0")])
      _ = try await client.updateStatus(status)
    }
  }

  /// Creates the objects that represent a running controller and running speakers.
  private static func createComponents(_ client: APIClient) async throws {
    func metadata(_ component: String) -> ObjectMeta {
      ObjectMeta(
        name: component, namespace: BenchmarkCluster.namespace,
        labels: ["app": "metallb", "component": component])
    }
    func template(_ component: String) -> PodTemplateSpec {
      var pod = PodSpec()
      pod.containers = [Container(name: component, image: "metallb:v1")]
      return PodTemplateSpec(metadata: ObjectMeta(labels: ["component": component]), spec: pod)
    }
    func selector(_ component: String) -> LabelSelector {
      LabelSelector(matchLabels: ["component": component])
    }
    var deployment = try await client.create(
      Deployment(
        metadata: metadata("controller"),
        spec: .init(selector: selector("controller"), template: template("controller"))))
    deployment.status = Deployment.Status()
    deployment.status?.replicas = 1
    deployment.status?.readyReplicas = 1
    _ = try await client.updateStatus(deployment)
    var daemonSet = try await client.create(
      DaemonSet(
        metadata: metadata("speaker"),
        spec: .init(selector: selector("speaker"), template: template("speaker"))))
    daemonSet.status = .init(
      currentNumberScheduled: nodeCount, numberMisscheduled: 0, desiredNumberScheduled: nodeCount,
      numberReady: nodeCount)
    _ = try await client.updateStatus(daemonSet)
  }

  private static func nodeName(_ index: Int) -> String { "node-\(index)" }
}
