import Announcement
import ClusterConfiguration
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering

/// The workloads that the operator would run in place of the existing workloads.
struct MigrationPreview: Sendable {
  let takeover: WorkloadTakeover
  private(set) var brokenReferences: [BrokenReference] = []
  /// A message for each kind that could not be checked for references.
  private(set) var readFailures: [String] = []
  private var suggestedSpec: MetalLB.Spec
  /// Nil unless the migration replaces upstream's chart with this project's chart.
  private(set) var chartSwitch: ChartSwitch?
  private var renderingInput: RenderingInput
  private let existingSpeakerPodSpec: PodSpec?
  /// Whether the migration removes a node affinity from another installation's speakers.
  private var losesAffinity: Bool

  /// - Parameters:
  ///   - deployments: The Deployments in MetalLB's namespace.
  ///   - daemonSets: The DaemonSets in MetalLB's namespace.
  ///   - excludedInterfaces: The ConfigMap that the speakers read their excluded interfaces from.
  init(
    metalLB: MetalLB, platform: Platform, deployments: [JSONValue], daemonSets: [JSONValue],
    excludedInterfaces: ConfigMap?
  ) throws {
    let namespace = metalLB.metadata.namespace ?? ""
    let environment = try Self.environment(of: deployments, namespace: namespace)
    let daemonSet = Self.findWorkloadObject(ComponentName.speaker, in: daemonSets)
    let backend = BGPBackend.effective(
      for: metalLB, environment: environment, speaker: try daemonSet?.decode(DaemonSet.self))
    renderingInput = RenderingInput(
      metalLB: metalLB, environment: environment, platform: platform, backend: backend)
    let speaker = Self.workload(ComponentName.speaker, in: daemonSets)
    let controller = Self.workload(ComponentName.controller, in: deployments)
    existingSpeakerPodSpec = speaker?.template.spec
    let hasCustomAffinity =
      speaker?.isManaged == false && speaker?.template.spec.affinity?["nodeAffinity"] != nil
    losesAffinity = hasCustomAffinity && metalLB.spec?.speakerConfig?.affinity == nil
    var takeover = try WorkloadTakeover(
      of: [speaker, controller].compactMap(\.self), excludedInterfaces: excludedInterfaces,
      by: renderingInput)
    takeover.recordImageDowngrades(in: try daemonSets.map { try $0.decode(DaemonSet.self) })
    if let controller, daemonSet == nil { takeover.recordMissingSpeakers(of: controller) }
    self.takeover = takeover
    suggestedSpec = takeover.suggestedSpec
  }

  var lostSettings: [WorkloadTakeover.LostSetting] {
    chartSwitch?.lostSettings ?? takeover.lostSettings
  }

  /// A MetalLB resource that preserves settings that the migration would otherwise drop. Nil if no such setting can
  /// be preserved.
  var suggestedResource: JSONValue? {
    guard suggestedSpec != (renderingInput.metalLB.spec ?? MetalLB.Spec()) else {
      return nil
    }
    let metadata = ObjectMeta(
      name: MetalLB.singletonName, namespace: renderingInput.environment.namespace)
    return try? MetalLB(metadata: metadata, spec: suggestedSpec).jsonValue()
  }

  /// Returns the cluster snapshot with its post-migration settings and speakers.
  func applied(to cluster: ClusterSnapshot) throws -> ClusterSnapshot {
    var result = cluster
    result.speakerIdentities = SpeakerIdentities()
    result.components?.simulateMigration(
      loadBalancerClass: renderingInput.metalLB.spec?.loadBalancerClass ?? "",
      ignoresExclusionLabel: renderingInput.ignoresExclusionLabel)
    let rendered = try Workloads.render(renderingInput).first {
      $0.resource == DaemonSet.resource && $0.name.name == ComponentName.speaker
    }
    guard let template = try rendered?.value.decode(DaemonSet.self).spec?.template
    else {
      result.pods = []
      return result
    }
    let members = cluster.liveSpeakerNodes
    result.pods = (cluster.nodes ?? []).compactMap { node in
      guard
        wouldRunSpeaker(
          on: node, podSpec: template.spec, isMember: members.contains(node.metadata.name))
      else { return nil }
      var pod = Pod(metadata: template.metadata, spec: PodSpec(), status: PodStatus())
      pod.spec?.nodeName = node.metadata.name
      pod.status?.conditions = [PodCondition(type: "Ready", status: .true)]
      return pod
    }
    return result
  }

  /// Returns whether a node would run a ready speaker after the migration. Only changes to the node selector and
  /// tolerations are considered. Affinity is ignored.
  private func wouldRunSpeaker(on node: Node, podSpec new: PodSpec, isMember: Bool) -> Bool {
    guard let old = existingSpeakerPodSpec else { return new.canBeScheduled(on: node) }
    return old.canBeScheduled(on: node) == new.canBeScheduled(on: node) && !losesAffinity
      ? isMember : new.canBeScheduled(on: node)
  }

  static func workload(_ component: String, in objects: [JSONValue]) -> ExistingWorkload? {
    findWorkloadObject(component, in: objects).flatMap { ExistingWorkload(component, $0) }
  }

  /// Finds a component's workload by label. Recognizes the labels of both the plain manifests and the Helm chart.
  private static func findWorkloadObject(_ component: String, in objects: [JSONValue]) -> JSONValue?
  {
    objects.first { object in
      let labels = object[path: ["spec", "template", "metadata", "labels"]]
      return [("app", "component"), ("app.kubernetes.io/name", "app.kubernetes.io/component")]
        .contains { labels?[$0.0] == "metallb" && labels?[$0.1]?.stringValue == component }
    }
  }

  /// Returns the environment of the installed operator, or the default environment if there is no operator.
  private static func environment(
    of deployments: [JSONValue], namespace: String
  ) throws -> OperatorEnvironment {
    let containers = try deployments.flatMap {
      try $0.decode(Deployment.self).spec?.template.spec.containers ?? []
    }
    let manager = containers.first { $0.env?.contains { $0.name == "SPEAKER_IMAGE" } == true }
    var variables: [String: String] = [:]
    for variable in manager?.env ?? [] { variables[variable.name] = variable.value }
    variables["OPERATOR_NAMESPACE"] = namespace
    // The preview always assumes this version's image, so the actual image name is irrelevant.
    (variables["CONTROLLER_IMAGE"], variables["SPEAKER_IMAGE"]) = ("metallb", "metallb")
    variables["UPSTREAM_IMAGES"] = nil
    return try OperatorEnvironment(variables: variables)
  }
}

extension MigrationPreview {
  /// Reads the workloads from the cluster, and the objects that can refer to them.
  ///
  /// - Parameter proposed: The MetalLB resource to preview. The default is the cluster's resource, the resource that the
  ///   chart would render in place of upstream's chart, or an empty one.
  /// - Throws: ``InspectionError`` if the user may not read the workloads.
  init(_ reader: ClusterReader, cluster: ClusterSnapshot, proposed: MetalLB?) async throws {
    let namespace = cluster.location.namespace
    func list(_ kind: ResourceKind) async throws -> [JSONValue] {
      try await reader.read(kind, in: namespace) {
        try await reader.client.list(kind, namespace: namespace).items
      }.items
    }
    let deployments = try await list(Deployment.resource)
    let daemonSets = try await list(DaemonSet.resource)
    var cluster = cluster
    cluster.copyReadFailures(from: reader)
    try cluster.requireReadable(Deployment.resource, DaemonSet.resource)
    var configMap: ConfigMap?
    if let speaker = Self.workload(ComponentName.speaker, in: daemonSets), !speaker.isManaged,
      let name = speaker.excludedInterfacesConfigMap
    {
      configMap = try await reader.client.find(ConfigMap.self, name, namespace: namespace)
    }
    let groups = try await reader.client.getJSON("/apis").elements("groups").compactMap {
      $0["name"]?.stringValue
    }
    var metalLB =
      proposed ?? cluster.metalLB ?? MetalLB(metadata: ObjectMeta(name: MetalLB.singletonName))
    metalLB.metadata.namespace = namespace
    try self.init(
      metalLB: metalLB,
      platform: Platform(apiGroups: groups),
      deployments: deployments, daemonSets: daemonSets, excludedInterfaces: configMap)
    let running = [
      Self.workload(ComponentName.controller, in: deployments),
      Self.workload(ComponentName.speaker, in: daemonSets),
    ]
    guard running.contains(where: { $0?.isManaged == false }) else { return }
    let workloads =
      deployments.map { RenderedObject(resource: Deployment.resource, value: $0) }
      + daemonSets.map { RenderedObject(resource: DaemonSet.resource, value: $0) }
    let controller = SelectableObjects(workloads, namespace: namespace)[ComponentName.controller]
    let canUseChart =
      proposed == nil && cluster.metalLB == nil && renderingInput.platform != .openshift
    if canUseChart, let controller, controller.isFromUpstreamChart {
      let chart = ChartSwitch(
        takeover, metricsPort: controller.metricsPorts.first?.containerPort,
        usesBGP: try await mayUseBGP(reader.client))
      chartSwitch = chart
      renderingInput = chart.input
      losesAffinity = false
    }
    try await checkReferences(to: workloads, reader: reader, apiGroups: groups)
  }

  /// Returns false only if there is no BGP peer, and nothing but the speakers configures frr-k8s.
  private func mayUseBGP(_ client: APIClient) async throws -> Bool {
    do {
      let peers = try await client.list(
        BGPPeer.resource, namespace: renderingInput.environment.namespace
      ).items
      guard peers.isEmpty else { return true }
      guard renderingInput.backend == .frrK8s else { return false }
      return try await !client.list(FRRConfiguration.self).items.allSatisfy(\.isWrittenBySpeaker)
    } catch let error as KubernetesError where error.isForbidden || error.isNotFound {
      return true
    }
  }

  private mutating func checkReferences(
    to workloads: [RenderedObject], reader: ClusterReader, apiGroups: [String]
  ) async throws {
    let namespace = renderingInput.environment.namespace
    let labels = try await reader.client.find(Namespace.self, namespace, namespace: nil)?.metadata
      .labels
    var objects = workloads
    for kind in ReferenceChecker.localKinds + ReferenceChecker.clusterWideKinds {
      // The API server checks permissions first, so it forbids even a kind that it does not serve.
      guard kind.group.isEmpty || apiGroups.contains(kind.group) else { continue }
      let scope = ReferenceChecker.localKinds.contains(kind) ? namespace : nil
      let result = try await reader.read(kind, in: scope) {
        try await reader.client.list(kind, namespace: scope).items
      }
      switch result {
      case .found(let items): objects += items.map { RenderedObject(resource: kind, value: $0) }
      case .notServed: break
      case .forbidden: readFailures.append(ReadFailure.forbidden.message(kind.plural))
      case .failed(let reason):
        readFailures.append(ReadFailure.failed(reason: reason).message(kind.plural))
      }
    }
    for object in objects where object.resource == Monitors.prometheusRule {
      let isDeleted = object.name.namespace == namespace && object.belongsToInstaller
      if isDeleted { chartSwitch?.recordLostRules(in: object) }
    }
    let checker = try ReferenceChecker(
      objects, namespaceLabels: labels ?? [:], input: renderingInput, usesChart: chartSwitch != nil)
    brokenReferences = checker.brokenReferences
    checker.keepScrapeAnnotations(in: &suggestedSpec)
  }
}

extension PodSpec {
  /// Ignores the affinity, and the built-in taints that reflect a temporary state of the node.
  fileprivate func canBeScheduled(on node: Node) -> Bool {
    var (spec, node) = (self, node)
    spec.affinity = nil
    node.spec?.taints?.removeAll { $0.key.hasPrefix("node.kubernetes.io/") }
    node.metadata.labels.merge(["kubernetes.io/os": "linux"]) { actual, _ in actual }
    return spec.fits(node)
  }
}
