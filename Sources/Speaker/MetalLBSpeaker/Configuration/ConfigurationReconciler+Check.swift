import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import Logging
import Timekeeping

extension ConfigurationReconciler {
  /// The inputs and the state of ``Key/configurationCheck``.
  struct ConfigurationCheck {
    let layer2: Layer2Reconciler
    let bgp: BGPReconciler?
    let nodeRules: NodeRulesReporter
    /// Writes the result of each configuration check to the `ConfigurationState`, including problems specific to this
    /// node.
    let stateWriter: ConfigurationStateWriter
    var isEnabled = false
    var delayedWarnings = DelayedWarnings()
    /// The BGP problems that were last reported.
    var reportedProblems: [ConfigurationProblem] = []
  }

  /// Starts checking the configuration. Call this once the layer 2 backend has read this node's interfaces.
  func enableConfigurationCheck() {
    configurationCheck.isEnabled = true
    queue.add(.configurationCheck)
  }

  /// Updates the speaker's `ConfigurationState` with the parts of the configuration that this node cannot satisfy.
  ///
  /// This method also emits an event in these cases:
  /// - The node has none of an advertisement's interfaces. Missing only some of them is not an error, because nodes
  ///   can have different interfaces.
  /// - Another process uses the port that a peer needs.
  /// - A peer's password Secret is empty.
  /// - frr-k8s discards a setting of a peer.
  /// - Replies cannot be sent through a gateway or a peer.
  ///
  /// The controller reports other likely mistakes once for the whole cluster.
  func checkConfiguration() {
    guard configurationCheck.isEnabled, var assessment = configuration.current else { return }
    let (layer2, bgp, valid) = (
      configurationCheck.layer2, configurationCheck.bgp, assessment.configuration
    )
    let ruleWarnings = configurationCheck.nodeRules.warnings
    let warnings =
      informers.node(named: options.nodeName).map { node -> [ConfigurationWarning] in
        let labels = node.metadata.labels
        let returnPaths =
          options.hasReturnPaths
          ? ruleWarnings.filter { $0.reason == .noReturnPath }
          : valid.disabledReturnPathWarnings(nodeLabels: labels)
        return layer2.warnings(about: valid, labels: labels)
          + (bgp?.warnings(about: valid, labels: labels) ?? []) + returnPaths
      } ?? []
    let problems = bgp?.backend.configurationProblems ?? []
    // The other warnings about the rules are logged with the status of their feature.
    assessment.warnings =
      warnings + ruleWarnings.filter { $0.reason != .noReturnPath } + unreadableInputWarnings
    assessment.problems += problems
    configurationCheck.stateWriter.report(assessment)
    for problem in problems where !configurationCheck.reportedProblems.contains(problem) {
      record(problem)
    }
    configurationCheck.reportedProblems = problems
    for warning in configurationCheck.delayedWarnings.takeDueReports(from: warnings, now: time.now)
    {
      record(warning)
    }
    if configurationCheck.delayedWarnings.hasPendingReports {
      queue.add(.configurationCheck, after: DelayedWarnings.delay)
    }
  }

  /// The warnings about unreadable Services, EndpointSlices and Nodes. They are limited, because the number of objects
  /// is not.
  private var unreadableInputWarnings: [ConfigurationWarning] {
    let kinds: [any AnyInformer] = [informers.services, informers.endpointSlices, informers.nodes]
    return kinds.flatMap { $0.readFailures.prefix(5) }.compactMap { UnreadableSource($0) }.map {
      ConfigurationWarning(object: $0.object, reason: .unreadableInput, "\($0.error)")
    }
  }

  private func record(_ warning: ConfigurationWarning) {
    let message: Logger.Message =
      switch warning.reason {
      case .portInUse: "cannot open a port required by a BGPPeer"
      case .emptyPassword: "the password Secret of a BGPPeer is empty"
      case .noReturnPath: "a return path does not work on this node"
      case .unsupportedByBackend: "frr-k8s discards a setting of a BGPPeer"
      default: "an advertisement lists interfaces that this node cannot announce on"
      }
    logger.warning(message, metadata: [LogKey.problem: "\(warning)"])
    let withEvents: [ConfigurationWarning.Reason] = [
      .noInterface, .portInUse, .emptyPassword, .noReturnPath, .unsupportedByBackend,
    ]
    guard withEvents.contains(warning.reason) else { return }
    recorder.record(
      .warning, reason: warning.reason.rawValue, "\(warning)", on: warning.object.reference)
  }

  private func record(_ problem: ConfigurationProblem) {
    logger.error(
      "part of the configuration was not applied", metadata: [LogKey.problem: "\(problem)"])
    recorder.record(
      .warning, reason: problem.error.reason.rawValue, "node \"\(options.nodeName)\": \(problem)",
      on: problem.object.reference)
  }
}
