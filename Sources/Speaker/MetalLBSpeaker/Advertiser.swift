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

/// One protocol that announces the addresses of Services from this node.
///
/// The frame reads the cluster, decides what all protocols have in common, and has each advertiser reconcile each
/// Service. An advertiser has a work queue and a worker of its own (``AdvertiserLane``), so no advertiser waits for
/// another one.
///
/// ```
/// waitUntilReady ─▶ follow, reconcile … ─▶ finishFirstPass ─▶ follow, reconcile … ─▶ leave ─▶ finish
/// ```
protocol Advertiser: Sendable {
  /// The name of the protocol in log lines, events and metrics.
  var protocolName: String { get }

  /// Links, sessions, writers of status objects. They start before Services are reconciled, and stop after
  /// ``finish(within:because:)``, in reverse order.
  var services: [any ServiceLifecycle.Service] { get }

  /// Returns once Services can be reconciled; throws `CancellationError`.
  func waitUntilReady() async throws

  /// Takes a new view. All Services are reconciled afterwards. Returns at once.
  func follow(_ view: SpeakerView)

  /// Brings what is announced for one Service in line with the view.
  func reconcile(
    _ service: ServiceSituation, in view: SpeakerView
  ) async throws -> AdvertiserAnswer

  /// Does less urgent work for a Service, some time after it or the view has changed.
  func review(_ service: ServiceSituation, in view: SpeakerView)

  /// Every Service of the first complete list has been reconciled once: the announced Services are complete now.
  func finishFirstPass()

  /// The parts of the configuration that this node cannot fulfil.
  ///
  /// - Parameter labels: of this node.
  func warnings(
    about configuration: ValidatedConfiguration, labels: [String: String]
  ) -> [ConfigurationWarning]

  /// The parts of a valid configuration that are not in force on this node. ``AdvertiserContext/check`` reads them again.
  var problems: [ConfigurationProblem] { get }

  /// Adds the facts of this protocol to the answer for a user, and may send packets to find them.
  ///
  /// - Parameter subject: nil when the question is about no Service.
  func answer(
    _ question: SpeakerQuestion, about subject: QuestionSubject?, in view: SpeakerView,
    into answer: inout SpeakerAnswer
  ) async

  /// Stops announcing anything new, as the process ends and other speakers may take over. Returns at once.
  ///
  /// - Parameters:
  ///   - duration: the time for the other speakers; zero without any.
  ///   - cause: why the process ends, which decides whether they take over.
  func leave(within duration: Duration, because cause: SpeakerEnding.Cause)

  /// Returns once other speakers have taken over, or the time is up. This advertiser announces nothing afterwards.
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
  /// The reason is the word in log lines, from a closed list of the advertiser.
  case withheld(reason: String)
}

/// The parts of the frame from which an advertiser and its backend are built. They give each of their own parts only what it
/// uses.
struct AdvertiserContext: Sendable {
  let options: SpeakerOptions
  let client: APIClient
  let informers: SpeakerInformers
  let gossip: SpeakerGossip
  let view: ViewFollower
  /// Owns the status objects of this node.
  let pod: OwnPod
  let recorder: EventRecorder
  let metrics: SpeakerMetrics
  let metricsFactory: any MetricsFactory
  let time: TimeSource
  let logger: Logger
  let changes: AnnouncementChanges
  /// The Services that this advertiser reconciles next.
  let queue: WorkQueue<NamespacedName>
  /// Is scheduled when ``Advertiser/warnings(about:labels:)`` or ``Advertiser/problems`` may have changed.
  let check: ConfigurationCheck
}
