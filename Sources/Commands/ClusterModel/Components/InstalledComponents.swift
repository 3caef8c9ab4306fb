package import Announcement
package import ClusterConfiguration
package import KubernetesAPI
package import MetalLBAPI
import OperatorRendering

/// The workloads of an installation, and their settings.
package struct InstalledComponents: Sendable, Hashable {
  /// The Deployment or DaemonSet of a component.
  package struct Component: Sendable, Hashable {
    package var name: MetalLBComponent
    package var readyCount: Int
    package var desiredCount: Int
    /// The image tag or, without a tag, the abbreviated digest. Nil if the image has neither.
    package var version: String?
    /// The workload's kind: `Deployment` or `DaemonSet`.
    package var kind: String
    package var objectName: String
  }

  package private(set) var all: [Component] = []
  /// Whether all workloads could be read.
  package private(set) var isComplete = true
  /// The required components (`controller` and `speaker`) that have no workload.
  package private(set) var missingComponents: [MetalLBComponent] = []
  /// The load balancer class that the controller handles, or nil if it is unknown.
  package private(set) var loadBalancerClass: String?
  /// The nodes that announce despite the exclusion label.
  package private(set) var exemptNodes = ExemptNodes.noNodes
  /// The states that drain a node.
  package private(set) var drainOn: Set<DrainTrigger> = []
  /// The speakers' gossip port, or nil if it is not set explicitly.
  private(set) var gossipPort: String?
  /// The node selector and the affinity of the speakers, in a Pod that tolerates every taint.
  private(set) var speakerPlacement = PodSpec()
  /// The tolerations of the speakers, or nil if their DaemonSet is unknown.
  private(set) var speakerTolerations: [Toleration]?
  /// The form in which the controller marks the Pods of failed nodes, and the operator's reason for leaving it off.
  package private(set) var podMarking: PodMarking?
  private(set) var podMarkingObstacle: PodMarking.Obstacle?
  /// The Helm release that has installed the operator, if any.
  package private(set) var helmRelease: String?
  private var recordedVersion: String?

  /// - Parameters:
  ///   - deployments: The Deployments, or nil if the user may not read them.
  ///   - daemonSets: The DaemonSets, or nil if the user may not read them.
  ///   - isPartial: Whether workloads that could not be decoded are missing from the lists.
  package init(deployments: [Deployment]?, daemonSets: [DaemonSet]?, isPartial: Bool = false) {
    speakerPlacement.tolerations = [Toleration(operator: .exists)]
    for deployment in (deployments ?? []).sortedByName() {
      let containers = deployment.spec?.template.spec.containers ?? []
      guard let name = MetalLBComponent(deployment.metadata),
        [.operator, .controller].contains(name)
      else { continue }
      if name == .operator {
        recordedVersion = deployment.metadata.labels[ProductVersion.label]
        helmRelease = deployment.metadata.helmRelease
      }
      if name == .controller {
        loadBalancerClass = containers.optionValue("lb-class") ?? ""
        podMarking = PodMarking(controller: deployment)
        podMarkingObstacle = deployment.metadata.annotations[PodMarking.Obstacle.annotation].flatMap
        { .init(rawValue: $0) }
      }
      all.append(
        Component(
          name: name, readyCount: deployment.status?.readyReplicas ?? 0,
          desiredCount: deployment.spec?.replicas ?? 1,
          version: deployment.spec?.template.spec.componentVersion,
          kind: "Deployment", objectName: deployment.metadata.name))
    }
    for daemonSet in (daemonSets ?? []).sortedByName() {
      let containers = daemonSet.spec?.template.spec.containers ?? []
      guard let name = MetalLBComponent(daemonSet.metadata), [.speaker, .frrK8s].contains(name)
      else { continue }
      if name == .speaker {
        let speaker = daemonSet.spec?.template.spec.componentContainer
        gossipPort =
          containers.optionValue("ml-bindport")
          ?? speaker?.env?.first { $0.name == "METALLB_ML_BIND_PORT" }?.value
        drainOn = DrainTrigger.parse(
          speaker?.env?.first { $0.name == ExtensionVariable.drainOn }?.value ?? "")
        exemptNodes = ExemptNodes(
          ignoresLabel: containers.hasFlag("ignore-exclude-lb"),
          exemptsControlPlane: daemonSet.exemptsControlPlane)
        speakerPlacement.nodeSelector = daemonSet.spec?.template.spec.nodeSelector
        speakerPlacement.affinity = daemonSet.spec?.template.spec.affinity
        speakerTolerations = daemonSet.spec?.template.spec.tolerations ?? []
      }
      all.append(
        Component(
          name: name, readyCount: daemonSet.status?.numberReady ?? 0,
          desiredCount: daemonSet.status?.desiredNumberScheduled ?? 0,
          version: daemonSet.spec?.template.spec.componentVersion, kind: "DaemonSet",
          objectName: daemonSet.metadata.name))
    }
    isComplete = deployments != nil && daemonSets != nil && !isPartial
    if deployments != nil, self[.controller] == nil { missingComponents.append(.controller) }
    if daemonSets != nil, self[.speaker] == nil { missingComponents.append(.speaker) }
    if isPartial { missingComponents = [] }
    let order = MetalLBComponent.allCases
    all.sort {
      (order.firstIndex(of: $0.name) ?? 0, $0.objectName)
        < (order.firstIndex(of: $1.name) ?? 0, $1.objectName)
    }
  }

  /// Stops treating the absence of speakers as a problem.
  mutating func expectNoSpeakers() { missingComponents.removeAll { $0 == .speaker } }

  /// Updates the settings to reflect a migration to this version.
  package mutating func simulateMigration(loadBalancerClass: String, ignoresExclusionLabel: Bool) {
    self.loadBalancerClass = loadBalancerClass
    exemptNodes = ExemptNodes(
      ignoresLabel: ignoresExclusionLabel, exemptsControlPlane: exemptNodes == .controlPlane)
  }

  /// The workload of a component, or nil if it is missing or cannot be read.
  package subscript(name: MetalLBComponent) -> Component? { all.first { $0.name == name } }

  /// The version to display. Upstream's installations record none, so their image tag stands in for it.
  package var version: String? {
    recordedVersion ?? self[.speaker]?.version ?? self[.controller]?.version
  }
}

extension Container {
  /// The tag of the image, without the `v` before a version number. Falls back to the abbreviated digest.
  fileprivate var imageVersion: String? {
    let path = (image ?? "").split(separator: "@", maxSplits: 1).first ?? ""
    let nameAndTag = (path.split(separator: "/").last ?? "").split(separator: ":")
    guard let tag = nameAndTag.dropFirst().first else {
      return image?.split(separator: "@").dropFirst().first.map {
        String($0.prefix("sha256:".count + 12))
      }
    }
    let isNumbered = tag.first == "v" && tag.dropFirst().first?.isNumber == true
    return String(isNumbered ? tag.dropFirst() : tag)
  }
}

extension [Container] {
  /// The value of `--name=value`, with one or two dashes.
  fileprivate func optionValue(_ name: String) -> String? {
    for argument in flatMap({ ($0.command ?? []) + ($0.args ?? []) }) {
      let components = argument.split(separator: "=", maxSplits: 1)
      if components.count == 2, components[0] == "--\(name)" || components[0] == "-\(name)" {
        return String(components[1])
      }
    }
    return nil
  }

  fileprivate func hasFlag(_ name: String) -> Bool {
    optionValue(name) == "true"
      || contains { ($0.args ?? []).contains { $0 == "--\(name)" || $0 == "-\(name)" } }
  }
}

extension PodSpec {
  /// The version of the container that runs a MetalLB component.
  var componentVersion: String? { (componentContainer ?? containers?.first)?.imageVersion }
}
