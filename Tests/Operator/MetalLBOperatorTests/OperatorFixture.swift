import ControllerRuntime
import Foundation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import Logging
import MetalLBAPI
import MetalLBOperator
import OperatorPlanning
import OperatorRendering
import OperatorTesting
import PrometheusMetrics
import Synchronization
import Testing
import Timekeeping

/// A test fixture that runs the operator against a test cluster, in the test's namespace.
struct OperatorFixture {
  let cluster: TestCluster
  let writeCounter = WriteCounter()
  /// The registry to which all operators started by this fixture report their metrics.
  let metrics = PrometheusRegistry(help: [Operator.metricHelp])
  /// How long Pods must be missing before the operator reports why.
  var podDiagnosisInterval = Duration.seconds(10)
  var platformScanInterval = Duration.seconds(600)
  var progressDeadline = Duration.seconds(600)

  var client: APIClient { cluster.client }
  var namespace: String { cluster.namespace }

  /// Counts the write requests of all operators started by this fixture.
  final class WriteCounter: Sendable {
    private let writes = Atomic(0)
    var count: Int { writes.load(ordering: .sequentiallyConsistent) }
    func increment() { writes.add(1, ordering: .sequentiallyConsistent) }
  }

  /// Returns the operator's environment, with `variables` added to the required ones.
  func environment(_ variables: [String: String]) throws -> OperatorEnvironment {
    try OperatorEnvironment(
      variables: [
        "OPERATOR_NAMESPACE": namespace, "CONTROLLER_IMAGE": TestImages.own,
        "SPEAKER_IMAGE": TestImages.own,
      ].merging(variables) { $1 })
  }

  /// Runs an operator while `body` runs, either with the manifest's permissions or with the given client.
  func withOperator<Result>(
    _ variables: [String: String] = [:], identity: String = "one", usesLeaderElection: Bool = false,
    as user: APIClient? = nil,
    onTLSChange: @escaping @Sendable (OperatorEnvironment.TLSOptions) -> Void = { _ in },
    _ body: () async throws -> Result
  ) async throws -> Result {
    var options = OperatorOptions(
      environment: try environment(variables), usesLeaderElection: usesLeaderElection,
      leaseTiming: LeaseTiming(
        duration: .seconds(15), renewDeadline: .seconds(10), retryPeriod: .milliseconds(200)),
      identity: identity)
    options.platformScanInterval = platformScanInterval
    options.reconcile.restartsWebhookServers = true
    options.reconcile.podDiagnosisInterval = podDiagnosisInterval
    options.reconcile.progressDeadline = progressDeadline
    let user = if let user { user } else { try await operatorClient() }
    let counting = user.guardingWrites { [writeCounter] in writeCounter.increment() }
    let service = Operator(
      // With leader election, the operator installs its own write guard.
      client: usesLeaderElection ? user : counting,
      options: options, metrics: metrics,
      logger: Logger(label: "operator") { _ in SwiftLogNoOpLogHandler() })
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await service.run() }
      group.addTask { for await options in service.tlsUpdates { onTLSChange(options) } }
      defer { group.cancelAll() }
      return try await body()
    }
  }

  @discardableResult
  func createMetalLB(
    _ name: String = "metallb", namespace: String? = nil,
    _ change: (inout MetalLB.Spec) -> Void = { _ in }
  ) async throws -> MetalLB {
    var spec = MetalLB.Spec()
    change(&spec)
    return try await client.create(
      MetalLB(
        metadata: ObjectMeta(name: name, namespace: namespace ?? self.namespace), spec: spec))
  }

  /// Creates a MetalLB resource that replaces existing workloads even if their settings would be lost.
  func forceTakeover() async throws {
    _ = try await client.create(
      MetalLB(
        metadata: ObjectMeta(
          name: "metallb", namespace: namespace,
          annotations: [WorkloadTakeover.forceAnnotation: "true"])))
  }

  /// Creates a MetalLB resource and reports its workloads as ready.
  func installMetalLB() async throws {
    try await createMetalLB()
    try await eventuallyCondition("Progressing", "True")
    try await reportWorkloadsReady()
    try await eventuallyCondition("Available", "True")
  }

  @discardableResult
  func createPool(
    _ name: String, _ addresses: [String], namespace: String? = nil,
    _ change: (inout AddressPool.Spec) -> Void = { _ in }
  ) async throws -> AddressPool {
    var spec = AddressPool.Spec(protocol: "layer2", addresses: addresses)
    change(&spec)
    return try await client.create(
      AddressPool(
        metadata: ObjectMeta(name: name, namespace: namespace ?? self.namespace), spec: spec))
  }

  /// Writes the status that kubelets and workload controllers would report once all Pods run. Cancels the test on an
  /// external cluster, where real controllers write the status.
  func reportWorkloadsReady() async throws {
    try await reportControllerReady()
    try await reportDaemonSetReady("speaker")
  }

  func reportControllerReady() async throws {
    if cluster.kind == .external { try Test.cancel("the cluster itself says what is ready") }
    let deployment = try await client.get(Deployment.self, "controller", namespace: namespace)
    try await patchStatus(
      Deployment.self, "controller",
      [
        "observedGeneration": .integer(deployment.metadata.generation ?? 0), "replicas": 1,
        "readyReplicas": 1, "updatedReplicas": 1, "availableReplicas": 1,
      ])
  }

  /// Writes the status that the DaemonSet controller would report once the Pods run.
  private func reportDaemonSetReady(_ name: String) async throws {
    let daemonSet = try await eventuallyExists(DaemonSet.self, name)
    try await patchStatus(
      DaemonSet.self, name,
      [
        "observedGeneration": .integer(daemonSet.metadata.generation ?? 0),
        "desiredNumberScheduled": 2, "currentNumberScheduled": 2, "numberReady": 2,
        "updatedNumberScheduled": 2, "numberMisscheduled": 0,
      ])
  }

  /// Creates a Pod as the DaemonSet controller would, with its only container in the given state.
  func createPod(_ name: String, of owner: DaemonSet, state: JSONValue) async throws {
    guard let template = owner.spec?.template else { return }
    var metadata = template.metadata
    (metadata.name, metadata.namespace) = (name, namespace)
    _ = try await client.create(Pod(metadata: metadata, spec: template.spec))
    try await setContainerState(of: name, state)
  }

  func setContainerState(of pod: String, _ state: JSONValue) async throws {
    let status: JSONValue = [
      "name": "speaker-image", "image": "", "imageID": "", "ready": false, "restartCount": 0,
      "state": state,
    ]
    try await patchStatus(Pod.self, pod, ["containerStatuses": [status]])
  }

  /// Reports the frr-k8s workloads as ready.
  func reportFRRK8sReady() async throws {
    let cleaner = try await eventuallyExists(Deployment.self, "statuscleaner")
    try await reportDaemonSetReady("frr-k8s")
    try await patchStatus(
      Deployment.self, "statuscleaner",
      [
        "observedGeneration": .integer(cleaner.metadata.generation ?? 0), "replicas": 1,
        "readyReplicas": 1, "updatedReplicas": 1, "availableReplicas": 1,
      ])
  }

  /// Returns the YAML of a CRD for a third-party kind, with a schema that accepts any object.
  static func schemalessCRD(for kind: ResourceKind) -> String {
    """
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata:
      name: \(kind.plural).\(kind.group)
    spec:
      group: \(kind.group)
      names:
        kind: \(kind.kind)
        listKind: \(kind.kind)List
        plural: \(kind.plural)
        singular: \(kind.kind.lowercased())
      scope: \(kind.isNamespaced ? "Namespaced" : "Cluster")
      versions:
      - name: \(kind.version)
        served: true
        storage: true
        schema:
          openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
    """
  }

  /// Installs OpenShift's CRDs, so that the operator detects the cluster as OpenShift.
  func installOpenShiftCRDs() async throws {
    for kind in [
      SecurityContextConstraints.resource, TLSProfile.resource,
      NetworkOperator.clusterOperatorResource,
      NetworkOperator.networkResource,
    ] {
      try await cluster.installCRDs(yaml: Self.schemalessCRD(for: kind))
    }
  }

  func patchStatus<R: KubernetesResource>(
    _ type: R.Type, _ name: String, _ status: JSONValue
  ) async throws {
    _ = try await client.patch(
      R.resource, name, namespace: namespace, .merge(["status": status]), subresource: "status",
      options: WriteOptions(fieldManager: "kube-controller-manager"))
  }

  /// Waits until an object exists in the test's namespace, and returns it.
  @discardableResult
  func eventuallyExists<R: KubernetesResource>(_ type: R.Type, _ name: String) async throws -> R {
    let object = try await cluster.eventually(R.self, name) { $0 != nil }
    return try #require(object)
  }

  /// Waits until the ConfigMap contains the given text or, for `nil`, does not exist.
  func eventuallyConfig(_ text: String?, _ description: String = "") async throws {
    try await cluster.eventually(ConfigMap.self, "config", description) { configMap in
      configMap?.data?["config"] == text
    }
  }

  @discardableResult
  func eventuallyCondition(
    _ type: String, _ status: ConditionStatus, reason: String? = nil,
    of metalLB: String = "metallb",
    namespace: String? = nil
  ) async throws -> Condition {
    let object = try await cluster.eventually(
      MetalLB.self, metalLB, namespace: namespace, "\(type)=\(status) \(reason ?? "")"
    ) { object in
      object?.status?.conditions?.contains {
        $0.type == type && $0.status == status && (reason == nil || $0.reason == reason)
      } ?? false
    }
    return try #require(object?.status?.conditions?.first { $0.type == type })
  }

  @discardableResult
  func eventuallyPool(
    _ name: String, namespace: String? = nil, accepted status: ConditionStatus, reason: String
  ) async throws -> Condition {
    let pool = try await cluster.eventually(
      AddressPool.self, name, namespace: namespace, "Ready=\(status) \(reason)"
    ) { pool in
      pool?.status?.conditions?.contains {
        $0.type == "Ready" && $0.status == status && $0.reason == reason
      } ?? false
    }
    return try #require(pool?.status?.conditions?.first)
  }

  /// Waits for a Kubernetes event with the given reason about the named object.
  func eventuallyEvent(_ reason: String, about name: String) async throws {
    let exists = try await TimeSource.system.withTimeout(.seconds(30)) { [client, namespace] in
      while true {
        let list = try await client.list(Event.self, namespace: namespace)
        if list.items.contains(where: { $0.reason == reason && $0.involvedObject.name == name }) {
          return true
        }
        let changes = try await client.watch(
          Event.resource, namespace: namespace,
          options: WatchOptions(resourceVersion: list.metadata.resourceVersion))
        for try await _ in changes { break }
      }
    }
    #expect(exists == true, "no event \(reason) about \(name)")
  }
}

/// Runs `body` with a cluster that has MetalLB's CRDs and the service accounts of its Pods.
func withOperatorFixture(
  withoutCRD plural: String? = nil, isExclusive: Bool = false,
  _ body: (OperatorFixture) async throws -> Void
) async throws {
  let crds = CustomResourceDefinitions.yaml.filter { $0.plural != plural }.map(\.text)
  try await withTestCluster(isExclusive: isExclusive, crds: crds) { cluster in
    // The installation manifest normally creates these service accounts, and Pods are not admitted without them.
    for name in [ComponentName.speaker, ComponentName.controller] {
      _ = try await cluster.client.create(
        ServiceAccount(metadata: ObjectMeta(name: name, namespace: cluster.namespace)))
    }
    try await body(OperatorFixture(cluster: cluster))
  }
}
