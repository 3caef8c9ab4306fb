import Announcement
package import KubernetesAPI

/// Distinguishes a Pod that is being replaced from a Pod that fails.
extension Pod {
  /// Returns whether the Pod is within its termination grace period, or is new and is starting without errors.
  package func isStartingOrStopping(now: Timestamp) -> Bool {
    if let deadline = metadata.deletionTimestamp {
      // The kubelet resets the deadline to the time of the deletion once the containers have exited.
      return now.duration(since: deadline) < OwnershipTiming.restartTimeout
    }
    guard let created = metadata.creationTimestamp else { return false }
    let hasFailed = containerError != nil || lastRestart != nil
    return !isReady && !hasFailed && now.duration(since: created) < OwnershipTiming.restartTimeout
  }

  /// Whether a container has failed, or the scheduler has found no node. Other Pods that are not ready may only be slow.
  package var hasStartupError: Bool {
    containerError != nil || lastRestart != nil || condition("PodScheduled")?.status == .false
  }

  /// The restarts of one container.
  package struct Restart {
    package var container: String
    /// The number of times that the container has restarted.
    package var count: Int
    /// The reason for the last exit, such as `OOMKilled` or `exit code 1`.
    package var cause: String
    package var exitTime: Timestamp

    /// Returns the text that follows "has" in a message about the Pod.
    package func text(now: Timestamp) -> String {
      "restarted \(count.counted("time")), and last exited \(now.duration(since: exitTime).ageText) ago (\(cause))"
    }
  }

  /// The restarts of the container that exited last, or nil if no container has restarted.
  package var lastRestart: Restart? {
    (status?.containerStatuses ?? []).compactMap { container -> Restart? in
      guard container.restartCount > 0, let exit = container.lastExit,
        let time = exit["finishedAt"]?.stringValue.flatMap({ Timestamp($0) })
      else { return nil }
      let reason = exit["reason"]?.stringValue ?? "Error"
      // The container runtime reports this reason after a reboot of the node.
      guard reason != "Unknown" else { return nil }
      // frr-k8s's status cleaner exits once on purpose, after it has issued its webhook certificate.
      let isIntended =
        container.name == "frr-k8s-statuscleaner" && reason == "Completed"
        && container.restartCount == 1
      guard !isIntended else { return nil }
      let isGeneric = ["Error", "Completed"].contains(reason)
      let cause = isGeneric ? "exit code \(exit["exitCode"]?.integerValue ?? 0)" : reason
      return Restart(
        container: container.name, count: container.restartCount, cause: cause, exitTime: time)
    }.max { $0.exitTime < $1.exitTime }
  }

  /// Returns the text that follows "is not ready" in a message about one of MetalLB's Pods.
  package func failureSuffix(now: Timestamp) -> String {
    notReadyReasonSuffix + (lastRestart.map { "; it has \($0.text(now: now))" } ?? "")
      + (terminationMessage.map { "; last error: \($0)" } ?? "")
  }

  /// The text that follows "is not ready" in a message. Empty if the Pod's status gives no reason.
  package var notReadyReasonSuffix: String {
    notReadyReason == "not ready" ? "" : ": \(notReadyReason)"
  }

  /// The last line of an unready container's termination message.
  var terminationMessage: String? {
    for status in status?.containerStatuses ?? [] where !status.ready {
      // Another application's output can contain its secrets, and people share reports.
      if spec?.sidecarNames.contains(status.name) == true { continue }
      guard
        let line = status.lastExit?["message"]?.stringValue?.split(whereSeparator: \.isNewline).last
      else { continue }
      return String(line.prefix(300))
    }
    return nil
  }

  /// The time at which the Pod last became ready or unready.
  package var readinessTransitionTime: Timestamp? { condition("Ready")?.lastTransitionTime }

  /// The version of the component's image.
  package var imageVersion: String? { spec?.componentVersion }

  /// Returns whether the Pod has terminated, for example after an eviction. Kubernetes can keep such a Pod for months.
  func isLeftover(now: Timestamp) -> Bool {
    let isStopping = metadata.deletionTimestamp != nil && isStartingOrStopping(now: now)
    return hasExited && !isStopping
  }

  /// The images that cannot be pulled.
  var unavailableImages: [String] {
    allContainerStatuses.filter {
      ContainerStatus.pullErrorReasons.contains($0.state?["waiting"]?["reason"]?.stringValue ?? "")
    }.map(\.image)
  }
}

extension ContainerStatus {
  var lastExit: JSONValue? { state?["terminated"] ?? lastState?["terminated"] }
}
