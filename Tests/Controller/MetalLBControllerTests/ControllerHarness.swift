import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import Logging
import MetalLBAPI
import PrometheusMetrics
import ServiceLifecycle
import Synchronization

@testable import MetalLBController

/// Runs a controller against a real API server. It uses a unique load balancer class so that it ignores other Services.
struct ControllerHarness: Sendable {
  let cluster: TestCluster
  let loadBalancerClass: String
  let metrics = PrometheusRegistry(help: MetalLBControllerService.metricHelp)

  var client: APIClient { cluster.client }

  func options(_ change: (inout ControllerOptions) -> Void = { _ in }) -> ControllerOptions {
    var options = ControllerOptions(namespace: cluster.namespace)
    options.loadBalancerClass = loadBalancerClass
    options.webhookMode = .disabled
    change(&options)
    return options
  }

  /// Returns webhooks whose warnings do not depend on how fast the API server responds.
  func webhooks(_ options: ControllerOptions? = nil, as user: APIClient? = nil)
    -> ConfigurationWebhooks
  {
    ConfigurationWebhooks(
      client: user ?? client, options: options ?? self.options(), uncachedReadTimeout: .seconds(60))
  }

  /// Runs a controller while `body` runs, then shuts it down gracefully.
  func withController<Result: Sendable>(
    _ options: ControllerOptions? = nil, as user: APIClient? = nil,
    timing: LeaseTiming = LeaseTiming(), endpoint: (any FloatingIPClient)? = nil,
    readiness: @escaping @Sendable (String?) -> Void = { _ in },
    _ body: @Sendable @escaping () async throws -> Result
  ) async throws -> Result {
    var service = MetalLBControllerService(
      options: options ?? self.options(),
      client: user
        ?? APIClient(configuration: cluster.configuration, userAgent: "metallb-controller"),
      metrics: metrics, leaseTiming: timing, logger: Self.logger, onReadinessChange: readiness)
    if let endpoint { service.makeFloatingIPClient = { endpoint } }
    let group = ServiceGroup(services: [service], logger: Self.logger)
    return try await withThrowingTaskGroup(of: Result?.self) { tasks in
      tasks.addTask {
        try await group.run()
        return nil
      }
      tasks.addTask { try await body() }
      var result: Result?
      while result == nil {
        guard let next = try await tasks.next() else { break }
        result = next
      }
      await group.triggerGracefulShutdown()
      try await tasks.waitForAll()
      guard let result else { throw HarnessError.controllerExited }
      return result
    }
  }

  static var logger: Logger {
    var logger = Logger(label: "test", factory: { _ in SwiftLogNoOpLogHandler() })
    logger.logLevel = .error
    return logger
  }

  // MARK: Objects

  @discardableResult
  func createPool(_ name: String, _ addresses: [String]) async throws -> IPAddressPool {
    try await client.create(
      IPAddressPool(
        metadata: ObjectMeta(name: name, namespace: cluster.namespace),
        spec: IPAddressPool.Spec(addresses: addresses)))
  }

  @discardableResult
  func createService(
    _ name: String, _ change: (inout KubernetesAPI.Service) -> Void = { _ in }
  ) async throws -> KubernetesAPI.Service {
    var spec = KubernetesAPI.Service.Spec(type: "LoadBalancer")
    spec.ports = [KubernetesAPI.Service.Port(port: 80)]
    spec.loadBalancerClass = loadBalancerClass
    var service = KubernetesAPI.Service(
      metadata: ObjectMeta(name: name, namespace: cluster.namespace), spec: spec)
    change(&service)
    return try await client.create(service)
  }

  /// Waits until the Service has exactly these addresses.
  @discardableResult
  func waitForService(
    _ name: String, toHave addresses: [String]
  ) async throws -> KubernetesAPI.Service {
    let service = try await cluster.eventually(
      KubernetesAPI.Service.self, name, "\(name) has \(addresses)", within: .seconds(20)
    ) { $0?.ingressIPs == addresses }
    guard let service else { throw HarnessError.gone(name) }
    return service
  }

  /// Waits for an event with this reason. The suite's time limit bounds the wait.
  func waitForEvent(_ reason: String, on name: String) async throws -> Event {
    try await cluster.firstResult(listing: Event.self) { events in
      events.first { $0.involvedObject.name == name && $0.reason == reason }
    }
  }

  func events(on name: String) async throws -> [Event] {
    try await client.list(Event.self, namespace: cluster.namespace).items
      .filter { $0.involvedObject.name == name }
  }
}

extension KubernetesAPI.Service {
  var allocatedFromPool: String? { metadata.annotations["metallb.io/ip-allocated-from-pool"] }
}

enum HarnessError: Error {
  case controllerExited
  case gone(String)
}

/// Runs `body` with a harness for a cluster that has our CRDs installed.
func withHarness<Result: Sendable>(
  isExclusive: Bool = false, _ body: (ControllerHarness) async throws -> Result
) async throws -> Result {
  try await withTestCluster(
    isExclusive: isExclusive, crds: CustomResourceDefinitions.yaml.map(\.text)
  ) { cluster in
    return try await body(
      ControllerHarness(
        cluster: cluster, loadBalancerClass: "test.metallb.io/\(cluster.namespace)"))
  }
}

/// Runs `body` with an exclusive cluster in which one field accepts any value, so that objects can be undecodable.
func withHarness(
  loosening field: [String], of kind: ResourceKind, nodes: [String] = [],
  _ body: (ControllerHarness) async throws -> Void
) async throws {
  let definitions = try CustomResourceDefinitions.yaml.map { plural, text in
    guard plural == kind.plural else { return text }
    var definition = try JSONValue(yaml: text)
    var versions = definition[path: ["spec", "versions"]]?.arrayValue ?? []
    let path = ["schema", "openAPIV3Schema"] + field.flatMap { ["properties", $0] }
    versions[0][path: path] = ["x-kubernetes-preserve-unknown-fields": true]
    definition[path: ["spec", "versions"]] = .array(versions)
    return try definition.yamlText()
  }
  try await withTestCluster(isExclusive: true, crds: definitions) { cluster in
    for name in nodes {
      _ = try await cluster.client.create(Node(metadata: ObjectMeta(name: name)))
    }
    try await body(ControllerHarness(cluster: cluster, loadBalancerClass: "test.metallb.io/test"))
  }
}

/// Runs `body` with a harness while Nodes with the given names exist.
func withHarness(nodes: [String], _ body: (ControllerHarness) async throws -> Void)
  async throws
{
  try await withHarness { harness in
    func deleteNodes() async {
      for name in nodes { try? await harness.client.delete(Node.self, name) }
    }
    do {
      for name in nodes {
        _ = try await harness.client.create(Node(metadata: ObjectMeta(name: name)))
      }
      try await body(harness)
    } catch {
      await deleteNodes()
      throw error
    }
    await deleteNodes()
  }
}
