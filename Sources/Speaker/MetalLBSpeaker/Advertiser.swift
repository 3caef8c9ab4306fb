import Announcement
import ClusterConfiguration
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import ServiceLifecycle
import Timekeeping

/// A protocol implementation that announces the addresses of Services from this node.
///
/// The speaker core watches the cluster, makes the decisions that are common to all protocols, and asks each advertiser
/// to reconcile each Service. Every advertiser has its own work queue and worker (``AdvertiserLane``), so advertisers
/// never block each other.
///
/// ```
/// waitUntilReady ─▶ follow, reconcile … ─▶ finishFirstPass ─▶ follow, reconcile … ─▶ leave ─▶ finish
/// ```
protocol Advertiser: Sendable {
  /// The name of the protocol in log lines, events and metrics.
  var protocolName: String { get }

  /// The advertiser's background services, such as links, sessions and status writers. They start before any Service is
  /// reconciled, and stop in reverse order after ``finish(within:because:)``.
  var services: [any ServiceLifecycle.Service] { get }

  /// Returns once Services can be reconciled; throws `CancellationError`.
  func waitUntilReady() async throws

  /// Applies a new view without blocking. All Services are reconciled afterward.
  func follow(_ view: SpeakerView)

  /// Reconciles the announcement of one Service with the view.
  func reconcile(
    _ service: ServiceSituation, in view: SpeakerView
  ) async throws -> AdvertiserAnswer

  /// Does less urgent work for a Service, some time after it or the view has changed.
  func review(_ service: ServiceSituation, in view: SpeakerView)

  /// Called once every Service in the initial list has been reconciled, so that the set of announced Services is
  /// complete.
  func finishFirstPass()

  /// Returns the parts of the configuration that this node cannot satisfy.
  ///
  /// - Parameter labels: This node's labels.
  func warnings(
    about configuration: ValidatedConfiguration, labels: [String: String]
  ) -> [ConfigurationWarning]

  /// The parts of a valid configuration that are not applied on this node. Schedule ``AdvertiserContext/check`` when
  /// they change.
  var problems: [ConfigurationProblem] { get }

  /// Adds this protocol's information to the response to a user's query. This may send packets.
  ///
  /// - Parameter subject: The Service in the query, or nil if the query is not about a Service.
  func answer(
    _ question: SpeakerQuestion, about subject: QuestionSubject?, in view: SpeakerView,
    into answer: inout SpeakerAnswer
  ) async

  /// Stops making new announcements because the process is shutting down. Does not block.
  ///
  /// - Parameters:
  ///   - duration: How long other speakers have to take over. Zero if there are none.
  ///   - cause: Why the process is shutting down, which determines whether other speakers take over.
  func leave(within duration: Duration, because cause: SpeakerEnding.Cause)

  /// Waits until other speakers have taken over or the timeout expires. The advertiser announces nothing afterward.
  func finish(within duration: Duration, because cause: SpeakerEnding.Cause) async
}

extension Advertiser {
  func review(_ service: ServiceSituation, in view: SpeakerView) {}
  var problems: [ConfigurationProblem] { [] }

  func answer(
    _ question: SpeakerQuestion, about subject: QuestionSubject?, in view: SpeakerView,
    into answer: inout SpeakerAnswer
  ) async {}
}

/// The result of an advertiser for a Service.
enum AdvertiserAnswer: Sendable, Hashable {
  case announced
  /// The Service is not announced. `reason` is one of the advertiser's fixed reason codes, as used in logs.
  case withheld(reason: String)
}

/// The dependencies from which an advertiser and its backend are built. They pass on to each of their components only
/// the dependencies that it uses.
struct AdvertiserContext: Sendable {
  let options: SpeakerOptions
  let client: APIClient
  let informers: SpeakerInformers
  let gossip: SpeakerGossip
  let view: ViewFollower
  /// The Pod that owns this node's status objects.
  let pod: OwnPod
  let recorder: EventRecorder
  let metrics: SpeakerMetrics
  let metricsFactory: any MetricsFactory
  let time: TimeSource
  let logger: Logger
  let changes: AnnouncementChanges
  /// The Services that this advertiser reconciles next.
  let queue: WorkQueue<NamespacedName>
  /// The check to schedule when ``Advertiser/warnings(about:labels:)`` or ``Advertiser/problems`` may have changed.
  let check: ConfigurationCheck
  let runProbe: TCPProbe.Runner
}
