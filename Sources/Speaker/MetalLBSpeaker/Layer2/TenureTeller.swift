import Announcement
import ControllerRuntime
import Synchronization
import Timekeeping

/// Publishes this speaker's tenure to the other speakers.
final class TenureTeller: Sendable {
  private static let key = SingleKey("tenure")

  let queue: WorkQueue<SingleKey>
  private let gossip: SpeakerGossip
  private let time: TimeSource
  private let clock: Mutex<TenureClock>

  init(gossip: SpeakerGossip, time: TimeSource) {
    self.gossip = gossip
    self.time = time
    queue = WorkQueue(time: time)
    clock = Mutex(TenureClock(now: time.now))
    gossip.tell { $0.tenure = .starting }
    queue.add(Self.key)
  }

  /// Records whether there are other speakers.
  func note(hasCompany: Bool) {
    let now = time.now
    clock.withLock { $0.note(hasCompany: hasCompany, now: now) }
    queue.add(Self.key)
  }

  func reconcile() -> ReconcileResult {
    let now = time.now
    let (tenure, next) = clock.withLock { ($0.tenure(now: now), $0.timeToNext(now: now)) }
    gossip.tell { $0.tenure = tenure }
    return next.map { .requeue(after: $0) } ?? .done
  }
}
