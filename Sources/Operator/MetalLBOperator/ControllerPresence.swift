import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// The controller that uses the configuration resources, which determines who writes their status.
enum ControllerPresence: Sendable, Hashable {
  /// The operator has deployed this project's controller, or is about to. The controller writes the status.
  case own
  /// A controller runs that may never write a status: it has another image than the operator, or belongs to another installation.
  case other
  case absent

  /// - Parameter deployments: The Deployments in the operator's namespace.
  init(deployments: [Deployment], hasMetalLB: Bool, environment: OperatorEnvironment) {
    let controllers = deployments.filter(\.isMetalLBController)
    let isManaged = controllers.contains { $0.metadata.labels[Inventory.label] != nil }
    guard isManaged || controllers.isEmpty && hasMetalLB else {
      self = controllers.isEmpty ? .absent : .other
      return
    }
    // An admission policy can rewrite the images of both Deployments.
    let images = controllers.flatMap(\.images) + [environment.images.controller.description]
    let operatorImages = deployments.filter { $0.component == .operator }.flatMap(\.images)
    let hasOwnImage = operatorImages.isEmpty || operatorImages.contains(where: images.contains)
    self = hasOwnImage && !environment.images.areUpstreamImages ? .own : .other
  }

  /// Returns the status that a resource should have, as far as the operator is responsible for it.
  func status<R: ConfigurationResource>(of object: R, now: Timestamp) -> R.Status? {
    // Upstream's CRDs lack this field, and upstream's controller removes it. Deployment tools then do not wait.
    guard var status = object.status, status.observedGeneration != nil else { return object.status }
    let generation = object.metadata.generation
    switch self {
    case .own:
      if object.states.contains(where: { !$0.isVerdict }) { status.markUnobserved() }
    case .other:
      if !object.hasVerdict { status.record(.unverified, generation: generation, now: now) }
    case .absent:
      status.record(.unserved, generation: generation, now: now)
      // Nothing would update the count of a BGPPeer's sessions.
      status.conditions?.removeAll { $0.type == BGPPeer.sessionsCondition }
    }
    return status
  }
}

extension ConfigurationResource {
  /// Whether a controller has evaluated the current spec.
  var hasVerdict: Bool {
    status?.observedGeneration == metadata.generation && states.contains(where: \.isVerdict)
  }

  fileprivate var states: [Readiness.State] {
    (status?.conditions ?? []).compactMap { Readiness.State(rawValue: $0.type) }
  }
}

extension Readiness {
  static let unserved = Readiness(
    .unserved, reason: ReadinessReason.noMetalLBResource.rawValue,
    message: """
      nothing serves this resource; it takes effect when a MetalLB resource named \
      \(MetalLB.singletonName) is created
      """)

  fileprivate static let unverified = Readiness(
    .unverified, reason: ReadinessReason.otherController.rawValue,
    message: """
      the controller has another image or belongs to another installation, and has not reported whether it \
      accepts this resource; run "metallb status" to check it
      """)
}

extension Deployment {
  var isMetalLBController: Bool { component == .controller }

  fileprivate var component: MetalLBComponent? {
    spec.flatMap { MetalLBComponent($0.template.metadata) }
  }

  fileprivate var images: [String] { (spec?.template.spec.containers ?? []).compactMap(\.image) }
}
