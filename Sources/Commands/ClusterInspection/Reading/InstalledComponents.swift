import ClusterConfiguration
package import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// The workloads of an installation, and their settings.
package struct InstalledComponents: Sendable, Hashable {
  package struct Component: Sendable, Hashable {
    /// `operator`, `controller`, `speaker` or `frr-k8s`.
    package var name: String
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
  package private(set) var missingComponents: [String] = []
  /// The load balancer class that the controller handles, or nil if it is unknown.
  package private(set) var loadBalancerClass: String?
  /// Whether speakers also announce from nodes that are excluded from external load balancers.
  package private(set) var ignoresExclusionLabel = false
  /// The states that drain a node.
  private(set) var drainOn: Set<DrainTrigger> = []
  /// The speakers' gossip port, or nil if it is not set explicitly.
  private(set) var gossipPort: String?
  private var recordedVersion: String?

  /// - Parameters:
  ///   - deployments: The Deployments, or nil if the user may not read them.
  ///   - daemonSets: The DaemonSets, or nil if the user may not read them.
  package init(deployments: [Deployment]?, daemonSets: [DaemonSet]?) {
    for deployment in (deployments ?? []).sortedByName() {
      let containers = deployment.spec?.template.spec.containers ?? []
      let name: String
      if deployment.metadata.isOperator {
        name = "operator"
        recordedVersion = deployment.metadata.labels[ProductVersion.label]
      } else if deployment.metadata.isComponent("controller") {
        name = "controller"
        loadBalancerClass = containers.optionValue("lb-class") ?? ""
      } else {
        continue
      }
      all.append(
        Component(
          name: name, readyCount: deployment.status?.readyReplicas ?? 0,
          desiredCount: deployment.spec?.replicas ?? 1, version: containers.componentVersion,
          kind: "Deployment", objectName: deployment.metadata.name))
    }
    for daemonSet in (daemonSets ?? []).sortedByName() {
      let containers = daemonSet.spec?.template.spec.containers ?? []
      let isSpeaker = daemonSet.metadata.isComponent("speaker")
      guard isSpeaker || daemonSet.metadata.isComponent("frr-k8s") else { continue }
      if isSpeaker {
        let speaker = containers.first { $0.name == "speaker" || $0.name == "metallb-speaker" }
        gossipPort =
          containers.optionValue("ml-bindport")
          ?? speaker?.env?.first { $0.name == "METALLB_ML_BIND_PORT" }?.value
        drainOn = DrainTrigger.parse(
          speaker?.env?.first { $0.name == ExtensionVariable.drainOn }?.value ?? "")
        ignoresExclusionLabel = containers.hasFlag("ignore-exclude-lb")
      }
      all.append(
        Component(
          name: isSpeaker ? "speaker" : "frr-k8s", readyCount: daemonSet.status?.numberReady ?? 0,
          desiredCount: daemonSet.status?.desiredNumberScheduled ?? 0,
          version: containers.componentVersion, kind: "DaemonSet",
          objectName: daemonSet.metadata.name))
    }
    isComplete = deployments != nil && daemonSets != nil
    if deployments != nil, self["controller"] == nil { missingComponents.append("controller") }
    if daemonSets != nil, self["speaker"] == nil { missingComponents.append("speaker") }
    let order = ["operator", "controller", "speaker", "frr-k8s"]
    all.sort {
      (order.firstIndex(of: $0.name) ?? 0, $0.objectName)
        < (order.firstIndex(of: $1.name) ?? 0, $1.objectName)
    }
  }

  /// Stops treating the absence of speakers as a problem.
  mutating func expectNoSpeakers() { missingComponents.removeAll { $0 == "speaker" } }

  /// Updates the settings to reflect a migration to this version.
  mutating func simulateMigration(loadBalancerClass: String, ignoresExclusionLabel: Bool) {
    self.loadBalancerClass = loadBalancerClass
    self.ignoresExclusionLabel = ignoresExclusionLabel
  }

  package subscript(name: String) -> Component? { all.first { $0.name == name } }

  /// The version to display. Upstream's installations record none, so their image tag stands in for it.
  package var version: String? {
    recordedVersion ?? self["speaker"]?.version ?? self["controller"]?.version
  }
}

extension InstalledComponents.Component: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(column: "COMPONENT", key: "name") { .text($0.name) },
    .init(column: "READY") { .text("\($0.readyCount)/\($0.desiredCount)") },
    .init(key: "ready") { .number($0.readyCount) },
    .init(key: "desired") { .number($0.desiredCount) },
    .init(column: "VERSION", key: "version") { .text($0.version) },
  ]
}

extension ClusterReader {
  /// Returns the components in a namespace, or nil if neither Deployments nor DaemonSets can be read.
  package func components(in namespace: String) async throws -> InstalledComponents? {
    async let deployments = list(Deployment.self, in: namespace)
    async let daemonSets = list(DaemonSet.self, in: namespace)
    let (controllers, speakers) = try await (deployments, daemonSets)
    guard !controllers.isUnreadable || !speakers.isUnreadable else { return nil }
    return InstalledComponents(deployments: controllers.value, daemonSets: speakers.value)
  }
}

extension ObjectMeta {
  /// Returns whether the object belongs to the component, based on the labels set by the manifests, the operator or the
  /// Helm chart.
  fileprivate func isComponent(_ name: String) -> Bool {
    guard labels["component"] == name || labels["app.kubernetes.io/component"] == name else {
      return false
    }
    // Many other applications have a component named `controller`.
    let names = [
      self.name, labels["app"], labels["app.kubernetes.io/name"], labels["helm.sh/chart"],
    ]
    return name != "controller" || names.contains { $0?.contains("metallb") == true }
  }

  /// Whether this is the operator's Deployment or one of its Pods. Upstream's operator has only the label
  /// `control-plane`, which many other operators also use.
  var isOperator: Bool {
    labels["app"] == "metallb" && labels["component"] == "operator"
      || labels["control-plane"] == "controller-manager" && name.contains("metallb")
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
  /// The version of the container that runs a MetalLB component. An injected sidecar may come first.
  var componentVersion: String? {
    let names = ["manager", "controller", "metallb-controller", "speaker", "metallb-speaker"]
    return (first { names.contains($0.name) } ?? first)?.imageVersion
  }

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
