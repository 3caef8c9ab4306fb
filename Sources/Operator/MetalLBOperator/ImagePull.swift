import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering
import Timekeeping

/// Tracks the progress of pulling a new speaker image onto the nodes. The speakers keep running the old image
/// meanwhile.
struct ImagePull: Sendable {
  enum Progress: Sendable, Hashable {
    /// The speakers' image has not changed, or their nodes have pulled it.
    case finished
    case running
    /// No node can pull the image, for the given reason.
    case failed(String)
  }

  let settings: OperatorSettings
  let objects: OwnedObjects
  let client: APIClient
  let time: TimeSource

  /// - Parameter running: The DaemonSet of the running speakers.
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

  /// The timeout after which the speakers restart even if some nodes lack the image, because those nodes may be down.
  static let limit = Duration.seconds(300)

  private static let refusals: Set = [
    "ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull",
    "RegistryUnavailable",
  ]

  /// - Parameters:
  ///   - states: The states of the containers that use the new image.
  ///   - speakers: The number of ready speakers.
  static func progress(states: [JSONValue], speakers: Int, elapsed: Duration) -> Progress {
    let waiting = states.compactMap { $0["waiting"] }
    let refused = waiting.filter { refusals.contains($0["reason"]?.stringValue ?? "") }
    let creating = waiting.filter { $0["reason"]?.stringValue == "ContainerCreating" }
    // A container that started and then failed must also have pulled the image.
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
