import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import Synchronization
import Timekeeping

/// Reports the parts of the configuration that this node cannot satisfy in the speaker's `ConfigurationState`.
///
/// It also emits an event if the node has none of an advertisement's interfaces, if another process uses the port
/// that a peer needs, or if a peer's password Secret is empty. A single missing interface is not an error, because
/// nodes differ. The controller reports other likely mistakes once for all nodes.
final class ConfigurationCheck: Sendable {
  let queue: WorkQueue<SingleKey>
  private let node: String
  private let nodes: Store<Node>
  private let recorder: EventRecorder
  private let time: TimeSource
  private let logger: Logger
  /// Receives every assessment, with this node's findings as its warnings.
  private let stateWriter: ConfigurationStateWriter
  private let state = Mutex(State())

  private struct State {
    var assessment: ConfigurationAssessment?
    var delayedWarnings = DelayedWarnings()
    /// The last reported problems of advertisers.
    var problems: [ConfigurationProblem] = []
  }

  init(
    node: String, nodes: Store<Node>, stateWriter: ConfigurationStateWriter,
    recorder: EventRecorder, time: TimeSource, logger: Logger
  ) {
    self.node = node
    self.nodes = nodes
    self.recorder = recorder
    self.time = time
    self.logger = logger
    self.stateWriter = stateWriter
    queue = WorkQueue(time: time)
  }

  /// Repeats the check after a change of this node's interfaces or ports.
  func schedule() { queue.add(SingleKey("configuration")) }

  /// Records a new assessment of the configuration and schedules a check.
  func note(_ assessment: ConfigurationAssessment) {
    state.withLock { $0.assessment = assessment }
    schedule()
  }

  /// Runs the check and reports the results.
  ///
  /// - Parameter others: Warnings from other components of the speaker, which log them separately.
  func reconcile(
    _ advertisers: [any Advertiser], and others: [ConfigurationWarning] = []
  ) -> ReconcileResult {
    guard var assessment = state.withLock({ $0.assessment }) else { return .done }
    let labels = nodes[NamespacedName(namespace: "", name: node)]?.metadata.labels
    let warnings =
      labels.map { labels in
        advertisers.flatMap { $0.warnings(about: assessment.configuration, labels: labels) }
      } ?? []
    assessment.warnings = warnings + others
    let problems = advertisers.flatMap(\.problems)
    assessment.problems += problems
    stateWriter.report(assessment)
    tell(problems)
    let (due, isWaiting) = state.withLock { state in
      (
        state.delayedWarnings.due(warnings, now: time.now),
        state.delayedWarnings.isWaiting
      )
    }
    for warning in due {
      let message: Logger.Message =
        switch warning.reason {
        case .portTaken: "another process is using a port required by a BGPPeer"
        case .emptyPassword: "the password Secret of a BGPPeer is empty"
        default: "an advertisement lists interfaces that this node cannot announce on"
        }
      logger.warning(message, metadata: [LogKey.problem: "\(warning)"])
      guard [.noInterface, .portTaken, .emptyPassword].contains(warning.reason) else { continue }
      recorder.record(
        .warning, reason: warning.reason.rawValue, "\(warning)", on: warning.object.reference)
    }
    return isWaiting ? .requeue(after: DelayedWarnings.delay) : .done
  }

  /// Reports problems that only this node can detect.
  private func tell(_ problems: [ConfigurationProblem]) {
    let news = state.withLock { state in
      defer { state.problems = problems }
      return problems.filter { !state.problems.contains($0) }
    }
    for problem in news {
      logger.error(
        "part of the configuration was not applied", metadata: [LogKey.problem: "\(problem)"])
      recorder.record(
        .warning, reason: problem.fault.reason.rawValue, "node \"\(node)\": \(problem)",
        on: problem.object.reference)
    }
  }
}
