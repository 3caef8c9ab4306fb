import Announcement
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import ServiceLifecycle

/// The reconciler of one protocol, which announces the addresses of Services from this node.
///
/// ``AnnouncementCoordinator`` queues the Services that have changed. Pass them to
/// ``AnnouncementCoordinator/reconcile(_:with:isInitial:)``, which applies the rules that are common to all protocols
/// and then calls ``reconcile(_:in:)``. Every advertiser has its own queue and workers, so advertisers never block each
/// other.
///
/// ```
/// apply, reconcile … ─▶ didCompleteInitialSync ─▶ apply, reconcile … ─▶ beginShutdown ─▶ finishShutdown
/// ```
protocol Advertiser: Reconciler {
  /// Returns the key that identifies a Service in the advertiser's queue.
  static func key(for service: NamespacedName) -> Key

  /// The name of the protocol in log lines, events and metrics.
  var protocolName: String { get }

  var coordinator: AnnouncementCoordinator { get }

  /// The advertiser's background services, such as its daemon and informers. They start before any Service is
  /// reconciled, and stop in reverse order after ``finishShutdown(within:cause:)``.
  var backgroundServices: [any ServiceLifecycle.Service] { get }

  /// Returns once addresses can be announced. Throws `CancellationError`.
  func waitUntilBackendIsReady() async throws

  /// Records a change to a Service without blocking. The Service is queued afterward.
  func prepare(for change: Change<KubernetesAPI.Service>)

  /// Applies a new view of the cluster and configuration without blocking. All Services are queued afterward.
  func apply(_ view: SpeakerView)

  /// Reconciles the announcement of one Service with the view.
  func reconcile(_ service: ServiceSnapshot, in view: SpeakerView) -> AnnouncementResult

  /// Performs low-priority checks for a Service. It is called some time after the Service or the view changes, and
  /// must not block.
  func performDeferredChecks(for service: ServiceSnapshot, in view: SpeakerView)

  /// Called once every Service in the initial list has been reconciled. At that point, the set of announced
  /// Services is complete.
  func didCompleteInitialSync()

  /// Returns warnings about configured settings that cannot take effect on this node.
  ///
  /// - Parameter labels: This node's labels.
  func warnings(
    about configuration: ValidatedConfiguration, labels: [String: String]
  ) -> [ConfigurationWarning]

  /// The parts of a valid configuration that are not applied on this node. Call
  /// ``SpeakerViewStore/scheduleConfigurationCheck()`` when these problems or the warnings change.
  var configurationProblems: [ConfigurationProblem] { get }

  /// Adds this protocol's information to the response to a user's query. This may send packets.
  ///
  /// - Parameter target: The Service in the query, or nil if the query is not about a Service.
  func respond(
    to query: SpeakerQuery, about target: QueryTarget?, in view: SpeakerView,
    into response: inout SpeakerResponse
  ) async

  /// Stops making new announcements because the process is shutting down. Does not block.
  ///
  /// - Parameters:
  ///   - timeout: How long other speakers have to take over. Zero if there are no other speakers.
  ///   - cause: Why the process is shutting down, which determines whether other speakers take over.
  func beginShutdown(within timeout: Duration, cause: ShutdownCause)

  /// Waits until other speakers have taken over or the timeout expires. The advertiser announces nothing afterward.
  func finishShutdown(within timeout: Duration, cause: ShutdownCause) async
}

extension Advertiser {
  func waitUntilReady() async throws { try await coordinator.performInitialSync(of: self) }
  func waitUntilBackendIsReady() async throws {}
  func prepare(for change: Change<KubernetesAPI.Service>) {}
  func performDeferredChecks(for service: ServiceSnapshot, in view: SpeakerView) {}
  var configurationProblems: [ConfigurationProblem] { [] }
}

/// Indicates whether this node announces a Service and, if not, why.
enum AnnouncementResult: Sendable, Hashable {
  enum Reason: Sendable, Hashable {
    case layer2(Layer2WithholdReason)
    /// This node was elected for layer 2, but has no suitable interface.
    case interfacesMissing
    /// A node that is not a gossip member is replying to ARP or NDP requests for the addresses.
    case splitBrain
    case bgp(BGPWithholdReason)
    case shuttingDown
  }

  case announced
  case notAnnounced(Reason)
}
