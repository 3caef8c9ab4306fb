import KubernetesAPI

/// Distinguishes a Pod that is being replaced from a Pod that fails.
extension Pod {
  /// How long a restart may take before it is a problem. Other speakers answer for a restarting speaker this long.
  static let restartTimeout = Duration.seconds(30)

  /// Returns whether the Pod is within its termination grace period, or is new and is starting without errors.
  func isStartingOrStopping(now: Timestamp) -> Bool {
    if let deadline = metadata.deletionTimestamp {
      // The kubelet resets the deadline to the time of the deletion once the containers have exited.
      return now.duration(since: deadline) < Self.restartTimeout
    }
    guard let created = metadata.creationTimestamp else { return false }
    let hasFailed = containerError != nil || lastRestart != nil
    return !isReady && !hasFailed && now.duration(since: created) < Self.restartTimeout
  }

  struct Restart {
    var container: String
    /// The number of times that the container has restarted.
    var count: Int
    /// The reason for the last exit, such as `OOMKilled` or `exit code 1`.
    var cause: String
    var exitTime: Timestamp

    func text(now: Timestamp) -> String {
      "restarted \(count.counted("time")), and last exited \(now.duration(since: exitTime).ageText) ago (\(cause))"
    }
  }

  /// The restarts of the container that exited last, or nil if no container has restarted.
  var lastRestart: Restart? {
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
  func failureSuffix(now: Timestamp) -> String {
    notReadyReasonSuffix + (lastRestart.map { "; it has \($0.text(now: now))" } ?? "")
      + (terminationMessage.map { "; last error: \($0)" } ?? "")
  }
}

extension ContainerStatus {
  var lastExit: JSONValue? { state?["terminated"] ?? lastState?["terminated"] }
}
