import Announcement
import ControllerRuntime
import KubernetesAPI
import Logging
import MetalLBAPI
import Synchronization
import Timekeeping

/// Reports Services that no node announces, naming the label, object or endpoint that is the cause.
///
/// The first member in alphabetical order reports for the whole cluster. It waits for a second check, because related
/// objects are rarely created at the same time. Events expire after an hour, so a persistent problem is reported again.
final class UnannouncedServices: Sendable {
  static let reason = EventReason.notAnnounced.rawValue
  private static let delay = Duration.seconds(5)
  private static let repetition = Duration.seconds(2700)

  private let informers: SpeakerInformers
  private let recorder: EventRecorder
  private let time: TimeSource
  private let logger: Logger
  private let told = Mutex<[NamespacedName: Telling]>([:])

  private struct Telling {
    var obstacle: AnnouncementObstacle
    var since: ContinuousClock.Instant
    /// The time of the last report, or nil before the second check.
    var at: ContinuousClock.Instant?
  }

  init(informers: SpeakerInformers, recorder: EventRecorder, time: TimeSource, logger: Logger) {
    self.informers = informers
    self.recorder = recorder
    self.time = time
    self.logger = logger
  }

  /// Records why no node announces a Service, or nil if a node does. Returns the delay until the next check.
  func note(_ obstacle: AnnouncementObstacle?, of key: NamespacedName) -> Duration? {
    let now = time.now
    let (isDue, next) = told.withLock { told -> (Bool, Duration?) in
      guard let obstacle else {
        told[key] = nil
        return (false, nil)
      }
      var telling = told[key] ?? Telling(obstacle: obstacle, since: now)
      defer { told[key] = telling }
      if telling.obstacle != obstacle { telling = Telling(obstacle: obstacle, since: now) }
      guard now >= telling.since + Self.delay else { return (false, Self.delay) }
      if let last = telling.at, now < last + Self.repetition {
        return (false, last + Self.repetition - now)
      }
      telling.at = now
      return (true, Self.repetition)
    }
    if isDue, let obstacle, let service = informers.services.store[key] {
      logger.warning(
        "no node is announcing the Service",
        metadata: [LogKey.service: "\(key)", LogKey.reason: "\(obstacle)"])
      recorder.record(
        .warning, reason: Self.reason, "no node is announcing the Service: \(obstacle)", on: service
      )
    }
    return next
  }
}
