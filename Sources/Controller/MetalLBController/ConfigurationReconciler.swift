import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import Logging
import MetalLBAPI
import Synchronization
import Timekeeping

/// Keeps the active configuration in sync with the configuration resources, and reports invalid resources.
final class ConfigurationReconciler: Sendable {
  let queue: WorkQueue<SingleKey>
  private let key = SingleKey("configuration")
  private let follower: ConfigurationFollower
  private let recorder: EventRecorder
  private let metrics: ControllerMetrics
  private let time: TimeSource
  private let logger: Logger
  /// Called with every new configuration.
  private let apply: @Sendable (ConfigurationAssessment) -> Void
  /// Called with every assessment.
  private let report: @Sendable (ConfigurationAssessment) -> Void
  private let warnings = Mutex(DelayedWarnings())

  init(
    follower: ConfigurationFollower, recorder: EventRecorder,
    metrics: ControllerMetrics, time: TimeSource,
    logger: Logger, apply: @escaping @Sendable (ConfigurationAssessment) -> Void,
    report: @escaping @Sendable (ConfigurationAssessment) -> Void
  ) {
    self.follower = follower
    self.recorder = recorder
    self.metrics = metrics
    self.time = time
    self.logger = logger
    self.apply = apply
    self.report = report
    queue = WorkQueue(time: time)
  }

  /// Schedules an assessment after a configuration source changes.
  func schedule() { queue.add(key) }

  var current: ConfigurationAssessment? { follower.current }

  func reconcile() -> ReconcileResult {
    // The controller records events for all problems, but its own state shows only the problems that affect it.
    let step = follower.step()
    let assessment = step.assessment.affecting(.controller)
    if step.isNew {
      logger.info(
        "configuration applied",
        metadata: ["pools": "\(assessment.configuration.pools.map(\.name))"])
      apply(assessment)
    }
    metrics.configured(isStale: !assessment.isValid)
    let isWaiting = tell(step)
    report(assessment)
    return isWaiting ? .requeue(after: DelayedWarnings.delay) : .done
  }

  /// Logs and records new problems. Returns whether other problems are still pending and may need reporting later.
  private func tell(_ step: ConfigurationFollower.Step) -> Bool {
    let (due, isWaiting) = warnings.withLock { warnings in
      (warnings.due(step.assessment.warnings, now: time.now), warnings.isWaiting)
    }
    for problem in step.problems {
      // The MetalLB documentation quotes this message.
      logger.error("failed to parse the configuration", metadata: ["problem": "\(problem)"])
      recorder.record(
        .warning, reason: problem.fault.reason.rawValue, "\(problem)", on: problem.object.reference)
    }
    for warning in due {
      logger.warning("possible configuration mistake", metadata: ["warning": "\(warning)"])
      recorder.record(
        .warning, reason: warning.reason.rawValue, "\(warning)", on: warning.object.reference)
    }
    return isWaiting || step.isWaiting
  }
}
