import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering
import Timekeeping

/// Follows how nodes pull a new image for their speakers, which go on with the old one until then.
struct ImagePull: Sendable {
  enum Progress: Sendable, Hashable {
    /// The speakers need no other image, or their nodes have it.
    case finished
    case running
    /// No node can pull it, for this reason.
    case failed(String)
  }

  let settings: OperatorSettings
  let objects: OwnedObjects
  let client: APIClient
  let time: TimeSource

  /// - Parameter running: the running speakers.
  func progress(over running: DaemonSet?) async throws -> Progress {
    let (images, namespace) = (settings.environment.images, settings.namespace)
    let image = images.speaker.description
    // Upstream's image has no command that only waits.
    guard !images.areUpstreams, let running, let speakers = running.status?.numberReady,
      speakers > 0, let old = running.image(of: ComponentName.speaker), old != image
    else { return .finished }
    let pull: DaemonSet? = try objects.object(ComponentName.speakerImage, namespace: namespace)
    guard let pull, pull.image(of: ComponentName.speakerImage) == image,
      let begin = pull.metadata.creationTimestamp
    else { return .running }
    let pods = try await client.list(
      Pod.self, namespace: namespace,
      options: ListOptions(labelSelector: "component=\(ComponentName.speakerImage)")
    ).items.filter { $0.spec?.containers?.first?.image == image }
    let progress = Self.progress(
      states: pods.compactMap { $0.status?.containerStatuses?.first?.state }, speakers: speakers,
      elapsed: time.wall.duration(since: begin))
    guard case .failed(let reason) = progress else { return progress }
    return .failed(
      """
      no node can pull the speaker image \(image): \(reason); the speakers continue to run \
      \(old); check the operator's SPEAKER_IMAGE variable and the imagePullSecrets of \
      ServiceAccount \(settings.environment.names(ComponentName.speaker))
      """)
  }

  /// The time after which speakers restart although some nodes have no image: these may be down.
  static let limit = Duration.seconds(300)

  private static let refusals: Set = [
    "ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull",
    "RegistryUnavailable",
  ]

  /// - Parameters:
  ///   - states: of the containers that have the new image.
  ///   - speakers: the number of ready speakers.
  static func progress(states: [JSONValue], speakers: Int, elapsed: Duration) -> Progress {
    let waiting = states.compactMap { $0["waiting"] }
    let refused = waiting.filter { refusals.contains($0["reason"]?.stringValue ?? "") }
    let creating = waiting.filter { $0["reason"]?.stringValue == "ContainerCreating" }
    // A container that ran and failed needed the image for that, too.
    let present = states.count - refused.count - creating.count
    if present >= speakers { return .finished }
    if present == 0, refused.count >= speakers, let first = refused.first {
      return .failed(first["message"]?.stringValue ?? first["reason"]?.stringValue ?? "")
    }
    return elapsed < limit ? .running : .finished
  }
}

extension DaemonSet {
  fileprivate func image(of container: String) -> String? {
    spec?.template.spec.containers?.first { $0.name == container }?.image
  }
}
