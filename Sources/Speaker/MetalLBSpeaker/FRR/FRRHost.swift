import ClusterConfiguration
import FRR
import FRRControl

/// An interface for configuring the FRR instance on this node.
protocol FRRHost: Sendable {
  typealias Outcome = FRRHandover.Outcome

  var keeper: IntegratedConfiguration.Keeper { get }
  /// The minimum interval between two configurations. Changes in between are batched.
  var pace: Duration { get }
  /// How long after being accepted a configuration may still be rejected.
  var judgementTime: Duration { get }
  /// The object to report problems against if no other object caused them.
  var subject: ConfigurationObject { get }
  /// The state of the sessions. Nil where it is unknown.
  var sessions: [FRRSessionState]? { get }

  /// Waits until a configuration can be applied.
  func waitUntilReady() async throws

  /// Monitors FRR and reports its changes until graceful shutdown.
  func run(_ changes: AsyncStream<FRRChange>.Continuation) async throws

  /// Applies a configuration. Returns once the outcome is known.
  func take(_ configuration: IntegratedConfiguration) async throws -> Outcome

  /// Removes the configuration of this node from FRR, as MetalLB is being uninstalled.
  func forget() async throws
}

/// A change at an ``FRRHost``.
enum FRRChange: Sendable {
  /// ``FRRHost/sessions`` may have changed.
  case sessions
  /// FRR may have lost the last configuration, or may have accepted or rejected it since.
  case configuration
}
