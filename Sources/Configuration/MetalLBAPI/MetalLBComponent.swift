package import KubernetesAPI

/// A part of a MetalLB installation that runs in its own Pods.
package enum MetalLBComponent: String, CaseIterable, Sendable {
  case `operator`
  case controller
  case speaker
  case frrK8s = "frr-k8s"
  case webhookServer = "webhook-server"
  case statusCleaner = "statuscleaner"
  /// The Pods that pull a new image onto the nodes before the speakers restart.
  case speakerImage = "speaker-image"

  /// Identifies a Pod, a Pod template or a workload by the labels that manifests, operators and charts set.
  ///
  /// The object is assumed to be in MetalLB's namespace, which other applications may share. When searching other
  /// namespaces, also require `ObjectMeta.mentionsMetalLB`.
  package init?(_ metadata: ObjectMeta) {
    let labels = metadata.labels
    var names = ["component", "app.kubernetes.io/component"].compactMap { labels[$0] }
    // Upstream's operator has no component label.
    if labels["control-plane"] == "controller-manager" { names.append(Self.operator.rawValue) }
    guard let component = names.compactMap(Self.init(label:)).first,
      !component.hasGenericName || metadata.mentionsMetalLB
    else { return nil }
    self = component
  }

  private init?(label: String) {
    let isOlderStatusCleaner = label == "frr-k8s-webhook-server"
    self.init(rawValue: isOlderStatusCleaner ? Self.statusCleaner.rawValue : label)
  }

  /// Whether many other applications have a component with this name.
  private var hasGenericName: Bool {
    switch self {
    case .operator, .controller, .webhookServer: true
    case .speaker, .frrK8s, .statusCleaner, .speakerImage: false
    }
  }

  /// The names that distributions give to the component's container.
  fileprivate var containerNames: [String] {
    switch self {
    case .operator: ["manager"]
    case .controller, .speaker: [rawValue, "metallb-\(rawValue)"]
    case .frrK8s: ["controller", rawValue]
    case .webhookServer, .speakerImage: [rawValue]
    case .statusCleaner: ["frr-k8s-statuscleaner", "frr-k8s-webhook-server"]
    }
  }
}

extension ObjectMeta {
  /// Whether the name of the object, its application or its chart contains `metallb`.
  package var mentionsMetalLB: Bool {
    let names = ["app", "app.kubernetes.io/name", "helm.sh/chart"].compactMap { labels[$0] }
    return (names + [name]).contains { $0.contains("metallb") }
  }
}

extension Pod {
  /// The component that a Pod in MetalLB's namespace runs, or nil if it runs something else.
  package var component: MetalLBComponent? {
    if let component = MetalLBComponent(metadata) { return component }
    // The chart's `nameOverride` can remove every mention of MetalLB from the controller's metadata.
    let variables = spec?.containers?.flatMap { $0.env ?? [] } ?? []
    let isRenamedController =
      metadata.labels["app.kubernetes.io/component"] == MetalLBComponent.controller.rawValue
      && variables.contains { $0.name == "METALLB_DEPLOYMENT" }
    return isRenamedController ? .controller : nil
  }
}

extension PodSpec {
  /// Returns the container that runs the component, as opposed to FRR or an injected sidecar.
  package func container(of component: MetalLBComponent) -> Container? {
    containers?.first { component.containerNames.contains($0.name) }
  }

  /// The container that runs the component, in a Pod that is known to be one of MetalLB's.
  package var componentContainer: Container? {
    // A sidecar can have a generic name such as `manager`, so those come last.
    MetalLBComponent.allCases.reversed().compactMap(container(of:)).first
  }

  /// The BGP backend of a speaker or a controller, as set in `METALLB_BGP_TYPE`. Nil and empty mean native.
  package var bgpType: String? {
    containers?.flatMap { $0.env ?? [] }.first { $0.name == "METALLB_BGP_TYPE" }?.value
  }
}
