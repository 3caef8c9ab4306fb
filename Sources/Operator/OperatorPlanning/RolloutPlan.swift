import OperatorRendering

/// The steps of a rollout that the observed state allows.
///
/// Speakers are replaced only after everything that the new speakers need is in place. Anything that the old speakers
/// need is removed only after the last of them is gone.
struct RolloutPlan: Sendable, Hashable {
  /// How far the Pods of a workload match its current template.
  enum Phase: Sendable, Hashable, CaseIterable {
    case absent
    /// Some Pods may still use an earlier template.
    case outdated
    /// No Pod uses an earlier template, but some Pods are missing or not ready.
    case starting
    case rolledOut
  }

  /// The availability of the speaker image on the nodes.
  enum Image: Sendable, Hashable, CaseIterable {
    case available
    case pulling
    /// The API server rejects the DaemonSet that pulls the image.
    case pullRejected
  }

  /// A group of objects that a workload or a permission depends on.
  enum Prerequisite: Sendable, Hashable, CaseIterable {
    /// The admission policy that restricts the controller's updates of Pod status.
    case admissionPolicy
    /// The ConfigMaps and the SecurityContextConstraints, without which new speakers might not start.
    case speakerObjects
  }

  struct State: Sendable, Hashable {
    /// The backend that the speakers should use.
    var backend: BGPBackend
    /// The backend in the template of the speaker DaemonSet, if there is one.
    var runningBackend: BGPBackend?
    var speakers = Phase.absent
    var controller = Phase.absent
    var frrK8s = Phase.absent
    var image: Image
    /// Whether the controller already runs the new speaker image, which shows that nodes can pull it.
    var isImageInUse = false
    /// Whether the speakers are being restarted because their ServiceAccount was recreated.
    var isRestarting: Bool
    var usesUpstreamImages: Bool
    /// The prerequisites that could not be applied.
    var missing: Set<Prerequisite> = []
  }

  /// A reason to leave the speaker DaemonSet unchanged.
  enum Hold: String, Sendable, Hashable {
    case restart = "DaemonSet speaker: the update waits for the restart"
    case prerequisite = "DaemonSet speaker: the update waits for the objects that the Pods need"
    case image = "DaemonSet speaker-image: pulling the new image"
    case frrK8s = "DaemonSet speaker: the update waits for frr-k8s"
  }

  /// A group of objects that is no longer rendered, but that running Pods may still need.
  enum Leftover: Sendable, Hashable, CaseIterable {
    /// The DaemonSet that pulls the image. Without it, the next reconcile would start pulling the image again.
    case imagePull
    case frrStartupFiles
    case frrK8s
    /// The objects that only upstream's operator creates.
    case upstreamObjects
    /// The bindings that grant permissions to the Pods of a previous installation.
    case supersededBindings
  }

  /// The reason to leave the speakers unchanged, or `nil` if their DaemonSet is applied.
  let speakerHold: Hold?
  /// Whether to grant the controller permission to update Pod status.
  let bindsNodeFailureRole: Bool
  /// The groups of objects that must not be deleted yet.
  let kept: Set<Leftover>

  init(_ state: State) {
    let hold = Self.speakerHold(in: state)
    let hasOldSpeakers = hold != nil || state.speakers == .outdated
    let areSpeakersRolledOut = hold == nil && state.speakers == .rolledOut
    // Upstream's speakers do not stop frr-k8s from announcing, so frr-k8s must be removed before they start.
    let needsFRRK8s =
      state.backend != .frrK8s && state.frrK8s != .absent && !areSpeakersRolledOut
      && !state.usesUpstreamImages
    speakerHold = hold
    bindsNodeFailureRole = !state.missing.contains(.admissionPolicy)
    kept = Set(Leftover.allCases).filter { leftover in
      switch leftover {
      case .imagePull: hold != nil
      case .frrStartupFiles: hasOldSpeakers
      case .frrK8s: needsFRRK8s
      case .upstreamObjects: hasOldSpeakers || needsFRRK8s
      case .supersededBindings:
        !areSpeakersRolledOut || state.controller != .rolledOut || state.usesUpstreamImages
      }
    }
  }

  private static func speakerHold(in state: State) -> Hold? {
    guard state.speakers != .absent else { return nil }
    if state.isRestarting { return .restart }
    if state.missing.contains(.speakerObjects) { return .prerequisite }
    if state.image == .pulling || state.image == .pullRejected && !state.isImageInUse {
      return .image
    }
    let switchesToFRRK8s = state.backend == .frrK8s && (state.runningBackend ?? .frrK8s) != .frrK8s
    return switchesToFRRK8s && state.frrK8s != .rolledOut ? .frrK8s : nil
  }
}
