import Announcement
import ClusterConfiguration
package import ClusterModel
package import KubernetesAPI
package import MetalLBAPI
package import OperatorRendering

/// The workloads that the operator would run in place of the existing workloads.
package struct MigrationPreview: Sendable {
  let takeover: WorkloadTakeover
  package private(set) var brokenReferences: [BrokenReference] = []
  /// A message for each kind that could not be checked for references.
  package var readFailures: [String] = []
  /// The settings of Flux or Argo CD that endanger the switch of the chart.
  package private(set) var installerSettings: [InstallerSetting] = []
  private var suggestedSpec: MetalLB.Spec
  /// Nil unless the migration replaces upstream's chart with this project's chart.
  private(set) var chartSwitch: ChartSwitch?
  package private(set) var renderingInput: RenderingInput
  private let existingSpeakerPodSpec: PodSpec?
  /// Whether the migration removes a node affinity from another installation's speakers.
  private var losesAffinity: Bool

  /// - Parameters:
  ///   - deployments: The Deployments in MetalLB's namespace.
  ///   - daemonSets: The DaemonSets in MetalLB's namespace.
  ///   - excludedInterfaces: The ConfigMap that the speakers read their excluded interfaces from.
  package init(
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

  package var lostSettings: [WorkloadTakeover.LostSetting] {
    chartSwitch?.lostSettings ?? takeover.lostSettings
  }

  /// A MetalLB resource that preserves settings that the migration would otherwise drop. Nil if no such setting can
  /// be preserved.
  package var suggestedResource: JSONValue? {
    guard suggestedSpec != (renderingInput.metalLB.spec ?? MetalLB.Spec()) else {
      return nil
    }
    let metadata = ObjectMeta(
      name: MetalLB.singletonName, namespace: renderingInput.environment.namespace)
    return try? MetalLB(metadata: metadata, spec: suggestedSpec).jsonValue()
  }

  /// Previews a switch to this project's chart, if the workloads come from upstream's chart.
  ///
  /// - Parameter usesBGP: Whether the cluster may have a BGP peer.
  package mutating func assumeChartSwitch(of workloads: [RenderedObject], usesBGP: Bool) {
    let objects = SelectableObjects(workloads, namespace: renderingInput.environment.namespace)
    guard renderingInput.platform != .openshift, let controller = objects[ComponentName.controller],
      controller.isFromUpstreamChart
    else { return }
    let chart = ChartSwitch(
      takeover, metricsPort: controller.metricsPorts.first?.containerPort, usesBGP: usesBGP)
    chartSwitch = chart
    renderingInput = chart.input
    losesAffinity = false
  }

  /// The kinds that ``checkInstaller(in:)`` needs in addition to the workloads.
  package var installerKinds: [ResourceKind] { chartSwitch == nil ? [] : InstallerSetting.kinds }

  /// Finds the settings to change in the HelmRelease or the Application that has installed the controller.
  package mutating func checkInstaller(in objects: [RenderedObject]) {
    let controller = objects.first { SelectableWorkload($0)?.component == ComponentName.controller }
    guard let controller else { return }
    installerSettings = objects.flatMap { InstallerSetting.all(in: $0, controller: controller) }
  }

  /// Finds the references to MetalLB that the migration would break.
  ///
  /// - Parameter objects: The workloads, and the objects of the kinds that ``ReferenceChecker`` lists.
  package mutating func checkReferences(
    in objects: [RenderedObject], namespaceLabels: [String: String]
  ) throws {
    let namespace = renderingInput.environment.namespace
    for object in objects where object.resource == Monitors.prometheusRule {
      let isDeleted = object.name.namespace == namespace && object.belongsToInstaller
      if isDeleted { chartSwitch?.recordLostRules(in: object) }
    }
    let checker = try ReferenceChecker(
      objects, namespaceLabels: namespaceLabels, input: renderingInput,
      usesChart: chartSwitch != nil)
    brokenReferences = checker.brokenReferences
    checker.keepScrapeAnnotations(in: &suggestedSpec)
  }

  /// Returns the cluster snapshot with its post-migration settings and speakers.
  package func applied(to cluster: ClusterSnapshot) throws -> ClusterSnapshot {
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
      result.setPods([])
      return result
    }
    let members = cluster.liveSpeakerNodes
    let pods = cluster.knownNodes.compactMap { node -> Pod? in
      guard
        wouldRunSpeaker(
          on: node, podSpec: template.spec, isMember: members.contains(node.metadata.name))
      else { return nil }
      var pod = Pod(metadata: template.metadata, spec: PodSpec(), status: PodStatus())
      pod.spec?.nodeName = node.metadata.name
      pod.status?.conditions = [PodCondition(type: "Ready", status: .true)]
      return pod
    }
    result.setPods(pods)
    return result
  }

  /// Returns whether a node would run a ready speaker after the migration. Only changes to the node selector and
  /// tolerations are considered. Affinity is ignored.
  private func wouldRunSpeaker(on node: Node, podSpec new: PodSpec, isMember: Bool) -> Bool {
    guard let old = existingSpeakerPodSpec else { return new.canBeScheduled(on: node) }
    return old.canBeScheduled(on: node) == new.canBeScheduled(on: node) && !losesAffinity
      ? isMember : new.canBeScheduled(on: node)
  }

  package static func workload(_ component: String, in objects: [JSONValue]) -> ExistingWorkload? {
    findWorkloadObject(component, in: objects).flatMap { ExistingWorkload(component, $0) }
  }

  /// Finds a component's workload by label. Recognizes the labels of both the plain manifests and the Helm chart.
  private static func findWorkloadObject(_ component: String, in objects: [JSONValue]) -> JSONValue?
  {
    objects.first { object in
      let template = try? object[path: ["spec", "template", "metadata"]]?.decode(ObjectMeta.self)
      return template.flatMap { MetalLBComponent($0) }?.rawValue == component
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
