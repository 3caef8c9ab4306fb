import ControllerRuntime
import KubernetesAPI
import Logging
import MetalLBAPI
import OperatorPlanning
import OperatorRendering

/// Writes the status of MetalLB resources, and reports status changes as Kubernetes events and log messages.
struct MetalLBStatusReporter: Sendable {
  let statusWriter: StatusWriter
  let recorder: EventRecorder
  let logger: Logger

  /// Updates the conditions of a MetalLB resource, and returns whether they changed.
  @discardableResult
  func report(_ conditions: MetalLBConditions, on metalLB: MetalLB) async throws -> Bool {
    let change = try await statusWriter.update(
      metalLB, conditions: metalLB.status?.conditions,
      observedGeneration: metalLB.metadata.generation,
      field: .init("extensions", old: metalLB.status?.extensions, new: conditions.release)
    ) {
      conditions.conditions(generation: metalLB.metadata.generation, previous: $0, now: $1)
    }
    guard let change else { return false }
    for event in change.events(about: metalLB) {
      recorder.record(
        event.isWarning ? .warning : .normal, reason: event.reason, event.message, on: metalLB)
    }
    let trueTypes = change.conditions.filter { $0.status == .true }.map(\.type)
    logger.info("updated status", metadata: ["conditions": "\(trueTypes.joined(separator: ","))"])
    return true
  }
}
