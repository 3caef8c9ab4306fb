import CoreMetrics
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Logging
import MetalLBAPI
import MetalLBOperator
import OperatorRendering
import Synchronization

/// A running operator that has installed MetalLB on a dedicated API server.
final class OperatorLoad: Sendable {
  private static let namespace = "metallb-system"
  private static let current = Mutex<OperatorLoad?>(nil)

  private let client: APIClient
  /// Keeps the API server running until the task is canceled.
  private let server: Task<Void, Never>
  private let reconciles: ReconcileCounter
  private let writes: WriteCounter
  /// Runs the operator until ``stop()`` cancels the task.
  private let operatorTask: Task<Void, any Error>

  struct Sample: Sendable {
    var duration: Duration
    var writes: Int
  }

  /// Counts the operator's write requests.
  private final class WriteCounter: Sendable {
    private let value = Atomic(0)
    var count: Int { value.load(ordering: .sequentiallyConsistent) }
    func increment() { value.add(1, ordering: .sequentiallyConsistent) }
  }

  private init(server: Task<Void, Never>, cluster: TestCluster) throws {
    self.server = server
    client = APIClient(configuration: cluster.configuration, userAgent: "benchmark")
    let (writes, reconciles) = (WriteCounter(), ReconcileCounter())
    let image = try ImageReference("example.org/metallb:v1")
    let service = Operator(
      client: client.guardingWrites { writes.increment() },
      options: OperatorOptions(
        environment: OperatorEnvironment(
          namespace: Self.namespace, images: .init(controller: image, speaker: image)),
        identity: "benchmark"),
      metrics: reconciles, logger: Logger(label: "operator") { _ in SwiftLogNoOpLogHandler() })
    self.writes = writes
    self.reconciles = reconciles
    operatorTask = Task { try await service.run() }
  }

  static func start(pools: Int) async throws -> OperatorLoad {
    let (clusters, started) = AsyncThrowingStream.makeStream(of: TestCluster.self)
    let server = Task {
      do {
        let crds = CustomResourceDefinitions.yaml.map(\.text)
        try await withTestCluster(isExclusive: true, crds: crds) { cluster in
          started.yield(cluster)
          try await Task.sleep(for: .seconds(1_000_000))
        }
      } catch {
        started.finish(throwing: error)
      }
    }
    for try await cluster in clusters {
      let load = try OperatorLoad(server: server, cluster: cluster)
      current.withLock { $0 = load }
      try await load.install(pools: pools)
      return load
    }
    throw CancellationError()
  }

  static func stop() async {
    let load = current.withLock { load in
      defer { load = nil }
      return load
    }
    load?.operatorTask.cancel()
    _ = await load?.operatorTask.result
    load?.server.cancel()
    _ = await load?.server.result
  }

  private func install(pools: Int) async throws {
    // The operator repeats its dry runs for as long as the API server rejects its Pods.
    let labels = ["pod-security.kubernetes.io/enforce": "privileged"]
    _ = try await client.create(
      Namespace(metadata: ObjectMeta(name: Self.namespace, labels: labels)))
    for name in [ComponentName.controller, ComponentName.speaker] {
      _ = try await client.create(
        ServiceAccount(metadata: ObjectMeta(name: name, namespace: Self.namespace)))
    }
    for pool in RenderedPools.make(pools) { _ = try await client.create(pool) }
    _ = try await client.create(
      MetalLB(metadata: ObjectMeta(name: MetalLB.singletonName, namespace: Self.namespace)))
    try await settle()
  }

  /// Waits until the workloads are ready and a reconcile makes no writes.
  private func settle() async throws {
    for _ in 0..<500 {
      let isReady = try await markWorkloadsReady()
      if try await reconcile().writes == 0, isReady { return }
    }
    throw NotSettledError()
  }

  /// Reports the workloads as running, as kube-controller-manager would. Until then, each reconcile looks for the cause
  /// of the delay with dry runs. Returns whether the workloads exist.
  private func markWorkloadsReady() async throws -> Bool {
    let daemonSetCounts = [
      "desiredNumberScheduled", "currentNumberScheduled", "numberReady", "numberAvailable",
      "updatedNumberScheduled",
    ]
    let deploymentCounts = ["replicas", "readyReplicas", "availableReplicas", "updatedReplicas"]
    for (kind, name, counts) in [
      (DaemonSet.resource, ComponentName.speaker, daemonSetCounts),
      (Deployment.resource, ComponentName.controller, deploymentCounts),
    ] {
      do {
        let object = try await client.get(kind, name, namespace: Self.namespace)
        var status: JSONValue = ["observedGeneration": object["metadata"]?["generation"] ?? 0]
        for field in counts { status[field] = 1 }
        _ = try await client.patch(
          kind, name, namespace: Self.namespace, .merge(["status": status]), subresource: "status")
      } catch let error as KubernetesError where error.isNotFound {
        return false
      }
    }
    return true
  }

  /// Triggers a full reconcile by changing an unused label.
  private func touch() async throws {
    _ = try await client.patch(
      MetalLB.self, MetalLB.singletonName, namespace: Self.namespace,
      .merge(["metadata": ["labels": ["touched": .string("\(UInt32.random(in: 0 ... .max))")]]]))
  }

  /// Triggers one reconcile of the MetalLB object, and measures the time from sending the change to the end of the
  /// reconcile.
  func reconcile() async throws -> Sample {
    let (seen, before) = (reconciles.count, writes.count)
    let begin = ContinuousClock.now
    try await touch()
    let end = await reconciles.wait(beyond: seen)
    return Sample(duration: end - begin, writes: writes.count - before)
  }

  /// Deletes the speakers' DaemonSet.
  ///
  /// - Returns: The time until it was recreated.
  func repair() async throws -> Duration {
    guard let old = try await speaker() else { throw MissingDaemonSetError() }
    let changes = try await client.watch(
      DaemonSet.resource, namespace: Self.namespace,
      options: WatchOptions(resourceVersion: old.metadata.resourceVersion))
    try await client.delete(old)
    let begin = ContinuousClock.now
    for try await change in changes {
      if case .added(let object) = change,
        object.identity.key.name == ComponentName.speaker
      {
        return ContinuousClock.now - begin
      }
    }
    throw MissingDaemonSetError()
  }

  private func speaker() async throws -> DaemonSet? {
    try await client.find(DaemonSet.self, ComponentName.speaker, namespace: Self.namespace)
  }

  struct MissingDaemonSetError: Error {}
  struct NotSettledError: Error {}
}
