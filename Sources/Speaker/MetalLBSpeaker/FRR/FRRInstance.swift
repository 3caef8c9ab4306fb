import ClusterConfiguration
import ControllerRuntime
import FRR
import FRRControl
import ServiceLifecycle

/// The FRR instance on this node, which is either ``FRRSidecar`` or ``FRRK8sInstance``.
protocol FRRInstance: Sendable {
  typealias Outcome = FRRReloaderClient.Outcome

  var mode: IntegratedConfiguration.Consumer { get }
  /// The minimum interval between configuration updates. Changes in between are batched.
  var minimumApplyInterval: Duration { get }
  /// How long FRR may take to report a rejected configuration after ``apply(_:)`` has succeeded.
  var rejectionWindow: Duration { get }
  /// The fallback object for errors that cannot be attributed to a specific resource.
  var defaultProblemObject: ConfigurationObject { get }
  /// The interval at which to call ``readSessions()``, or nil if ``watches`` report every session change.
  var sessionPollInterval: Duration? { get }
  /// The informers that ``watches`` depend on.
  var backgroundServices: [any ServiceLifecycle.Service] { get }
  var watches: [Watch<FRRReconciler.Key>] { get }
  /// The settings that were discarded from the last configuration, which otherwise took effect.
  var discardedSettings: [ConfigurationWarning] { get }

  /// Returns the state of the sessions, or nil if it is unknown.
  func readSessions() async throws -> [FRRSessionState]?

  /// Returns the configuration that FRR has been given, or nil if it is unknown.
  func currentConfiguration() -> InheritedConfiguration.Content?

  /// Applies a configuration. Returns once the outcome is known.
  func apply(_ configuration: IntegratedConfiguration) async throws -> Outcome

  /// Removes this node's configuration from FRR. Called when MetalLB is uninstalled.
  func removeConfiguration() async throws
}

extension FRRInstance {
  var discardedSettings: [ConfigurationWarning] { [] }
}
