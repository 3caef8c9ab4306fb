import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import OperatorTesting
import Testing

@testable import OperatorPlanning

/// Runs a `Reconciliation` on objects in memory, without an API server.
///
/// The fixture stores the object of each write unchanged. Admission, defaults and field ownership are tested with
/// `OperatorFixture`.
final class PlanFixture {
  enum Read: Equatable {
    case object(ObjectKey)
    case pods, node, nodeLabels, daemonSets, quotas, frrConfigurations, clusterOwner
    case admission(JSONValue)
    case dryRun(ObjectKey)
  }

  static let namespace = "metallb-system"
  static let newImage = "example.org/metallb:v2"

  var metalLB: MetalLB? = MetalLB(
    metadata: ObjectMeta(name: "metallb", namespace: namespace, uid: "metallb", generation: 1))
  var platform = Platform.kubernetes
  var platformInfo = PlatformInfo()
  var unservedKinds: Set<ResourceKind> = []
  var objects: [ObjectKey: LiveObject] = [:]
  var pods: [Pod] = []
  var quotas: [JSONValue] = []
  /// The kinds that the operator may not list.
  var forbiddenKinds: Set<ResourceKind> = []
  var unreadyNodes: Set<String> = []
  /// The number of Pods that ``setStatus(of:_:)`` reports for a DaemonSet.
  var nodeCount: JSONValue = 2
  /// The labels of each node.
  var nodes: [[String: String]] = []
  var configurationStates: [ConfigurationState] = []
  /// Returns the error with which a write fails, if any.
  var writeError: (ClusterWrite) -> KubernetesError? = { _ in nil }
  /// Returns the error with which a read fails, if any.
  var readError: (Read) -> KubernetesError? = { _ in nil }
  /// Returns the message with which a Pod's dry run is rejected, if any.
  var podRejection: (Pod) -> String? = { _ in nil }
  /// Returns the message with which an object's dry run is rejected, if any.
  var objectRejection: (RenderedObject) -> String? = { _ in nil }
  /// The requests of the last reconcile.
  private(set) var writes: [ClusterWrite] = []
  private(set) var reads: [Read] = []
  /// The reasons of all events about status changes.
  private(set) var events: [String] = []
  private var variables: [String: String] = [:]
  private var history = ReconcileHistory()
  private let start = ContinuousClock.now
  private var elapsed = Duration.zero
  private var wallClock: Timestamp { Timestamp(seconds: 1000).advanced(by: elapsed) }

  /// Simulates a restart of the operator with additional environment variables.
  func restart(_ variables: [String: String] = [:]) {
    self.variables = variables
    history = ReconcileHistory()
  }

  func snapshot() throws -> ReconcileSnapshot {
    let required = [
      "OPERATOR_NAMESPACE": Self.namespace, "CONTROLLER_IMAGE": TestImages.own,
      "SPEAKER_IMAGE": TestImages.own,
    ]
    let environment = try OperatorEnvironment(variables: required.merging(variables) { $1 })
    var snapshot = ReconcileSnapshot(
      options: ReconcileOptions(environment: environment),
      cluster: ClusterInfo(platform: platform, apiServerPorts: [6443]), now: start + elapsed,
      wallClock: wallClock)
    snapshot.metalLB = metalLB.map(Presence.present) ?? .absent
    snapshot.platformInfo = platformInfo
    snapshot.speakerReports = SpeakerReports(states: configurationStates)
    for kind in unservedKinds { snapshot.availability[kind] = .notInstalled }
    for kind in forbiddenKinds {
      snapshot.availability[kind] = .rejected(KubernetesError(.forbidden, detail: ""))
    }
    for key in objects.keys where !forbiddenKinds.contains(key.resource) {
      try snapshot.setObject(ownedObject(key), for: key)
    }
    return snapshot
  }

  /// Advances the time, reconciles, and stores the conditions in ``metalLB``.
  ///
  /// - Parameter outdated: A snapshot to use instead of the current state, as if the informers lagged behind.
  @discardableResult
  func reconcile(after delay: Duration = .zero, from outdated: ReconcileSnapshot? = nil)
    async throws -> Reconciliation
  {
    elapsed += delay
    writes = []
    reads = []
    let reconciliation = Reconciliation(try outdated ?? snapshot(), history: history, cluster: self)
    await reconciliation.run()
    history = reconciliation.history
    if let current = metalLB, let reported = reconciliation.conditions {
      let previous = current.status?.conditions ?? []
      let conditions = reported.conditions(
        generation: current.metadata.generation, previous: previous, now: wallClock)
      events += StatusChange(previous: previous, conditions: conditions).events(about: current).map(
        \.reason)
      metalLB?.status = .init(conditions: conditions)
      metalLB?.status?.extensions = reported.release
    }
    return reconciliation
  }
}

extension PlanFixture: InstallationCluster {
  private func ownedObject(_ key: ObjectKey) -> LiveObject? {
    objects[key]?.metadata.labels[Inventory.label] == nil ? nil : objects[key]
  }

  private func record(_ read: Read) throws {
    defer { reads.append(read) }
    if let error = readError(read) { throw error }
  }

  func object(_ key: ObjectKey) throws -> LiveObject? {
    try record(.object(key))
    return try key.resource == MetalLB.resource
      ? metalLB.map { try LiveObject($0.jsonValue()) } : objects[key]
  }

  func pods(matching selector: String) throws -> [Pod] {
    try record(.pods)
    return pods.filter { pod in
      selector.split(separator: ",").allSatisfy { term in
        pod.metadata.labels.contains { "\($0.key)=\($0.value)" == term }
      }
    }
  }

  func node(_ name: String) throws -> Node? {
    try record(.node)
    let condition: JSONValue = [
      "type": "Ready", "status": unreadyNodes.contains(name) ? "Unknown" : "True",
    ]
    let node: JSONValue = [
      "metadata": ["name": .string(name)], "status": ["conditions": [condition]],
    ]
    return try node.decode(Node.self)
  }

  func nodeLabels() throws -> [[String: String]] {
    try record(.nodeLabels)
    return nodes
  }

  func daemonSets() throws -> [DaemonSet] {
    try record(.daemonSets)
    return try list(in: Self.namespace)
  }

  func resourceQuotas() throws -> [JSONValue] {
    try record(.quotas)
    return quotas
  }

  func frrConfigurations(in namespace: String) throws -> [FRRConfiguration] {
    try record(.frrConfigurations)
    return try list(in: namespace)
  }

  func clusterOwner() throws -> OwnerReference? {
    try record(.clusterOwner)
    return nil
  }

  func admit(pod: JSONValue) throws {
    try record(.admission(pod))
    if let message = podRejection(try pod.decode(Pod.self)) {
      throw KubernetesError(.forbidden, detail: message)
    }
  }

  func admit(_ object: RenderedObject) throws {
    try record(.dryRun(ObjectKey(object)))
    if let message = objectRejection(object) { throw KubernetesError(.forbidden, detail: message) }
  }

  private func list<R: KubernetesResource>(in namespace: String) throws -> [R] {
    try objects.filter { $0.key.resource == R.resource && $0.key.name.namespace == namespace }.map {
      try $0.value.value.decode(R.self)
    }
  }

  func perform(_ write: ClusterWrite, updating snapshot: inout ReconcileSnapshot) throws {
    if let error = writeError(write) { throw error }
    writes.append(write)
    switch write.action {
    case .apply(let object): objects[write.key] = try stored(object, replacing: objects[write.key])
    case .prune, .delete: objects[write.key] = nil
    case .installCRD(let definition): objects[write.key] = try LiveObject(definition)
    case .createGossipSecret: try add(Secret(metadata: ObjectMeta(name: write.key.name.name)))
    case .adoptGossipSecret(let owner):
      try set(["metadata", "ownerReferences"], of: write.key, to: JSONValue(encoding: [owner]))
    case .enableFRRK8s, .retryPodCreation, .recordImagePullTimeout: break
    }
    try snapshot.setObject(ownedObject(write.key), for: write.key)
  }

  private func stored(_ object: RenderedObject, replacing old: LiveObject?) throws -> LiveObject {
    func fields(of value: JSONValue?) -> JSONValue {
      .object(JSONObject((value?.objectValue ?? [:]).map { ("f:\($0.key)", [:]) }))
    }
    var value = object.value
    var owned = fields(of: value)
    owned["f:metadata"] = fields(of: value["metadata"])
    let entry: JSONValue = [
      "manager": .string(FieldManager.renderedObjects), "operation": "Apply", "fieldsV1": owned,
      "time": try JSONValue(encoding: wallClock),
    ]
    let generation = (old?.metadata.generation ?? 0) + (old?.value["spec"] == value["spec"] ? 0 : 1)
    value[path: ["metadata", "managedFields"]] = [entry]
    value[path: ["metadata", "generation"]] = .integer(generation)
    value[path: ["metadata", "uid"]] = .string(
      old?.metadata.uid ?? String(UInt64.random(in: 0 ... .max)))
    value["status"] = old?.value["status"]
    return try LiveObject(value)
  }
}

// MARK: Changing and inspecting the cluster

extension PlanFixture {
  subscript(kind: ResourceKind, name: String) -> LiveObject? {
    objects[ObjectKey(kind, name, namespace: Self.namespace)]
  }

  var workloads: [ObjectKey] {
    objects.keys.filter { $0.resource == DaemonSet.resource || $0.resource == Deployment.resource }
  }
  var speakers: DaemonSet? {
    try? self[DaemonSet.resource, "speaker"]?.value.decode(DaemonSet.self)
  }
  var speakerPod: PodSpec? { speakers?.spec?.template.spec }
  var backend: BGPBackend? { speakers.flatMap { BGPBackend(speaker: $0) } }
  var frrConfigurations: [String] {
    objects.keys.filter { $0.resource == FRRConfiguration.resource }.map(\.name.name).sorted()
  }
  var isAvailable: Bool { active(.available) != nil }

  /// Returns a condition of the MetalLB resource if its status is `True`.
  func active(_ type: MetalLB.ConditionType) -> Condition? {
    metalLB?.condition(type).flatMap { $0.status == .true ? $0 : nil }
  }

  /// Returns the message of a condition whose status is `True`, and otherwise an empty string.
  func message(_ type: MetalLB.ConditionType) -> String { active(type)?.message ?? "" }

  /// Replaces the given top-level fields of the spec, and reconciles.
  func update(_ fields: JSONObject) async throws {
    var spec = try JSONValue(encoding: metalLB?.spec ?? MetalLB.Spec())
    for (name, value) in fields { spec[name] = value }
    metalLB?.spec = try spec.decode(MetalLB.Spec.self)
    metalLB?.metadata.generation? += 1
    try await reconcile()
  }

  /// Updates the spec and finishes the rollout.
  func install(_ fields: JSONObject = [:]) async throws {
    try await update(fields)
    try await reportReady()
    try #require(isAvailable)
  }

  /// Reports the named workloads as ready, or all workloads by default, and reconciles.
  func reportReady(_ names: [String]? = nil) async throws {
    for name in names ?? workloads.map(\.name.name) { try setStatus(of: name) }
    try await reconcile()
  }

  /// Sets the status of a workload to that of a finished rollout, except for the given fields.
  func setStatus(of name: String, _ fields: JSONObject = [:]) throws {
    let key = try #require(workloads.first { $0.name.name == name })
    let replicas = objects[key]?.value[path: ["spec", "replicas"]] ?? 1
    var status: JSONValue = [
      "replicas": replicas, "readyReplicas": replicas, "updatedReplicas": replicas,
    ]
    if key.resource == DaemonSet.resource {
      status = [
        "desiredNumberScheduled": nodeCount, "currentNumberScheduled": nodeCount,
        "numberReady": nodeCount,
        "updatedNumberScheduled": nodeCount, "numberMisscheduled": 0,
      ]
    }
    status["observedGeneration"] = objects[key]?.metadata.generation.map(JSONValue.integer)
    for (field, value) in fields { status[field] = value }
    try set(["status"], of: key, to: status)
  }

  func set(_ path: [String], of key: ObjectKey, to new: JSONValue?) throws {
    var value = try #require(objects[key]).value
    value[path: path] = new
    objects[key] = try LiveObject(value)
  }

  /// Adds an object, by default to the operator's namespace.
  func add<R: KubernetesResource>(_ object: R) throws {
    var object = object
    object.metadata.namespace = object.metadata.namespace ?? Self.namespace
    objects[ObjectKey(R.resource, object.namespacedName)] = try LiveObject(object.jsonValue())
  }

  /// Adds or replaces a workload's Pods on the given nodes.
  func setPods(of name: String, on nodes: [String] = ["a", "b"], status: JSONValue) throws {
    let workload = self[DaemonSet.resource, name] ?? self[Deployment.resource, name]
    var pod = try #require(workload?.value[path: ["spec", "template"]]).decode(Pod.self)
    pod.status = try status.decode(PodStatus.self)
    for node in nodes {
      pod.metadata.name = "\(name)-\(node)"
      pod.spec?.nodeName = node
      pods.removeAll { $0.metadata.name == pod.metadata.name }
      pods.append(pod)
    }
  }

  /// Adds the speaker DaemonSet of another installation.
  func addUnmanagedSpeakers(bgpType: String? = nil) throws {
    let labels = ["app": "metallb", "component": "speaker"]
    var pod = PodSpec()
    pod.containers = [Container(name: "speaker", image: "example.org/speaker")]
    pod.containers?[0].env = bgpType.map { [EnvVar(name: "METALLB_BGP_TYPE", value: $0)] }
    let template = PodTemplateSpec(metadata: ObjectMeta(labels: labels), spec: pod)
    try add(
      DaemonSet(
        metadata: ObjectMeta(name: "speaker"),
        spec: .init(selector: LabelSelector(matchLabels: labels), template: template)))
  }

  /// Adds two FRRConfigurations that belong to speakers and one that belongs to a user.
  func addFRRConfigurations(in namespace: String = PlanFixture.namespace) throws {
    for (name, node) in [("metallb-a", "a"), ("metallb-b", "b"), ("metallb-mine", "c")] {
      let selector = LabelSelector(matchLabels: ["kubernetes.io/hostname": node])
      try add(
        FRRConfiguration(
          metadata: ObjectMeta(name: name, namespace: namespace),
          spec: .init(nodeSelector: selector)))
    }
  }
}
