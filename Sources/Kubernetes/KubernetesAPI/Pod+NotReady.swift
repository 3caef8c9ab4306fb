/// Explains why a Pod is not ready.
extension Pod {
  /// The statuses of the init containers, followed by those of the other containers.
  package var allContainerStatuses: [ContainerStatus] {
    (status?.initContainerStatuses ?? []) + (status?.containerStatuses ?? [])
  }

  package func condition(_ type: String) -> PodCondition? {
    status?.conditions?.first { $0.type == type }
  }

  private var schedulingFailure: PodCondition? {
    condition("PodScheduled").flatMap { $0.status == .false ? $0 : nil }
  }

  /// The reason why a container is not running, such as `CrashLoopBackOff`. Nil during a normal start or exit.
  package var containerError: String? {
    allContainerStatuses.filter { !$0.ready }
      .flatMap { [$0.state?["waiting"], $0.state?["terminated"]] }
      .compactMap { $0?["reason"]?.stringValue }
      .first { !["PodInitializing", "ContainerCreating", "Completed"].contains($0) }
  }

  /// A short reason, taken from a container's state. Falls back to the scheduling condition.
  package var notReadyReason: String {
    if let containerError { return containerError }
    if metadata.deletionTimestamp != nil { return "terminating" }
    if let failure = schedulingFailure {
      return failure.message ?? failure.reason ?? "not scheduled"
    }
    return status?.phase == .running
      ? "not ready" : (status?.phase?.rawValue ?? "not started").lowercased()
  }

  /// A sentence with the scheduler's or the kubelet's message.
  package var notReadyExplanation: String {
    let name = metadata.name
    if metadata.deletionTimestamp != nil { return "Pod \(name) is still terminating" }
    if hasExited { return "Pod \(name) has exited" + (status?.message.map { ": \($0)" } ?? "") }
    if let message = schedulingFailure?.message {
      return "Pod \(name) cannot be scheduled: \(message)"
    }
    let messages = allContainerStatuses.compactMap { $0.state?["waiting"]?["message"]?.stringValue }
    if let message = messages.first ?? status?.message {
      return "Pod \(name) cannot start: \(message)"
    }
    return "Pod \(name) is not ready" + (condition("Ready")?.message.map { ": \($0)" } ?? "")
  }
}
