package import KubernetesAPI
package import MetalLBAPI
import OperatorRendering

/// Conditions before and after a write.
package struct StatusChange: Sendable, Hashable {
  package var previous: [Condition]
  package var conditions: [Condition]

  package init(previous: [Condition], conditions: [Condition]) {
    self.previous = previous
    self.conditions = conditions
  }

  /// Returns the new condition of the given type if its status or reason changed, or `nil` otherwise.
  package func transition(of type: String) -> Condition? {
    guard let new = conditions.first(where: { $0.type == type }) else { return nil }
    let old = previous.first { $0.type == type }
    return old?.status == new.status && old?.reason == new.reason ? nil : new
  }
}

extension StatusChange {
  package struct Event {
    package var isWarning: Bool
    package var reason: String
    package var message: String
  }

  /// Returns the Kubernetes events to record for a change to the status of a MetalLB resource.
  package func events(about metalLB: MetalLB) -> [Event] {
    var events: [Event] = []
    if let degraded = transition(of: MetalLB.ConditionType.degraded.rawValue),
      degraded.status == .true
    {
      events.append(Event(isWarning: true, reason: degraded.reason, message: degraded.message))
    }
    if let platform = transition(of: MetalLB.ConditionType.platformSupported.rawValue),
      platform.status != .true || platform.metalLBReason?.isInformational != true
    {
      events.append(Event(isWarning: true, reason: platform.reason, message: platform.message))
    }
    if let available = transition(of: MetalLB.ConditionType.available.rawValue),
      available.status == .true
    {
      events.append(
        Event(
          isWarning: false, reason: EventReason.available.rawValue,
          message: metalLB.runsSpeakers
            ? "the controller and speakers are running" : "the controller is running"))
    }
    return events
  }
}
