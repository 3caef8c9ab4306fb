import KubernetesAPI
import MetalLBAPI
import OperatorRendering

/// The progress of pre-pulling a new speaker image onto the nodes while the speakers still run the old
/// image.
struct ImagePull: Sendable {
  enum Progress: Sendable, Hashable {
    /// There is nothing to wait for: the speaker image is unchanged, the nodes have pulled it, or the wait has timed
    /// out.
    case finished
    case running
    /// No node can pull the image, for the given reason.
    case failed(String)
  }

  private(set) var progress = Progress.finished
  /// The warning to record if the wait has timed out. The speakers then restart before every node has the image.
  private(set) var timeoutMessage: String?

  init() {}

  /// Determines the progress of the image pull. It compares the images that the operator applied, because admission
  /// policies can rewrite the images in stored objects.
  init(
    _ snapshot: ReconcileSnapshot, runningSpeakers running: DaemonSet?,
    in cluster: any InstallationCluster
  ) async throws {
    let images = snapshot.environment.images
    let image = images.speaker.description
    // Upstream's image cannot be pre-pulled, because it has no idle command for the pull Pods to run.
    guard !images.areUpstreamImages, let running, let status = running.status,
      status.desiredNumberScheduled > 0, let old = snapshot.appliedImage(of: running), old != image
    else { return }
    // Wait for at least one node even if no speaker is ready. A speaker that is only restarting must still be able to
    // start from the old image.
    let speakers = max(status.numberReady, 1)
    let name = ComponentName.speakerImage
    guard let pull = snapshot.objects[snapshot.key(DaemonSet.resource, name)],
      snapshot.daemonSets[name].flatMap(snapshot.appliedImage) == image
    else {
      self.progress = .running
      return
    }
    if let workload = snapshot.workload(name), workload.isRolledOut, workload.desiredCount == 0 {
      return
    }
    // Measure from the last apply, because the DaemonSet may be left over from an attempt with another image.
    let begin =
      ManagedFields(pull.value).lastApplyTime(by: FieldManager.renderedObjects)
      ?? pull.metadata.creationTimestamp
    let pods = try await cluster.pods(matching: "component=\(name)")
      .filter { $0.metadata.annotations[AppliedImage.annotation, default: image] == image }
    // Select the container by name, because an admission policy can inject other containers.
    let states = pods.compactMap { $0.status?.containerStatuses?.first { $0.name == name }?.state }
    let elapsed = begin.map { snapshot.wallClock.duration(since: $0) } ?? Self.timeout
    func progress(after elapsed: Duration) -> Progress {
      Self.progress(
        containerStates: states, speakerCount: speakers, elapsed: elapsed,
        isImageInUse: snapshot.isSpeakerImageInUse)
    }
    self.progress = progress(after: elapsed)
    if self.progress == .finished, progress(after: .zero) != .finished {
      timeoutMessage = """
        not every node has pulled the speaker image \(image) within five minutes; restarting the \
        speakers anyway
        """
    }
    guard case .failed(let reason) = self.progress else { return }
    self.progress = .failed(
      """
      no node can pull the speaker image \(image): \(reason); the speakers continue to run \
      \(old); check the operator's SPEAKER_IMAGE variable and the imagePullSecrets of \
      ServiceAccount \(snapshot.environment.nameAffixes(ComponentName.speaker))
      """)
  }

  /// The timeout for the image pull. When it expires, the speakers restart even if some nodes lack the image,
  /// because those nodes may be down.
  static let timeout = Duration.seconds(300)

  /// Derives the progress from the container states of the image pull Pods.
  ///
  /// - Parameters:
  ///   - containerStates: The states of the containers that use the new image.
  ///   - speakerCount: The number of ready speakers.
  ///   - isImageInUse: Whether other Pods show that nodes can pull the image.
  static func progress(
    containerStates: [JSONValue], speakerCount: Int, elapsed: Duration, isImageInUse: Bool = false
  )
    -> Progress
  {
    let waiting = containerStates.compactMap { $0["waiting"] }
    let failed = waiting.filter {
      ContainerStatus.pullErrorReasons.contains($0["reason"]?.stringValue ?? "")
    }
    let creating = waiting.filter {
      ["ContainerCreating", "PodInitializing"].contains($0["reason"]?.stringValue ?? "")
    }
    // Count every other state as pulled, because even a container that started and then failed must have the image.
    let pulled = containerStates.count - failed.count - creating.count
    if pulled >= speakerCount { return .finished }
    // If no Pod has a container state, the cluster is not running the image pull Pods at all.
    if containerStates.isEmpty { return isImageInUse && elapsed >= timeout ? .finished : .running }
    if pulled == 0, failed.count >= speakerCount || elapsed >= timeout {
      let error = failed.first.flatMap { $0["message"]?.stringValue ?? $0["reason"]?.stringValue }
      return .failed(error ?? "no pull has finished within five minutes")
    }
    return elapsed < timeout ? .running : .finished
  }
}

extension ReconcileSnapshot {
  /// Whether the controller runs the speaker image, which shows that nodes can pull it. The registry is not
  /// compared, because an admission policy may rewrite it.
  var isSpeakerImageInUse: Bool {
    let images = environment.images
    guard images.controller == images.speaker, let controller = workload(ComponentName.controller),
      controller.isRolledOut
    else { return false }
    let name = images.speaker.description.split(separator: "/").last
    return (controller.template?.spec.containers ?? []).contains {
      $0.image?.split(separator: "/").last == name
    }
  }

  /// Returns the image that the operator applied to a DaemonSet's main container. The stored image can differ,
  /// because admission policies can rewrite images.
  fileprivate func appliedImage(of daemonSet: DaemonSet) -> String? {
    let key = ObjectKey(DaemonSet.resource, daemonSet.namespacedName)
    // Fall back to the apply history and then to the stored image, in case an admission policy removed the annotation.
    return daemonSet.metadata.annotations[AppliedImage.annotation]
      ?? lastApplied[key].flatMap(AppliedAnnotations.image)
      ?? daemonSet.spec?.template.spec.containers?.first { $0.name == daemonSet.metadata.name }?
      .image
  }
}
