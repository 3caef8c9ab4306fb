import Announcement
import ControllerRuntime
import CoreMetrics
import KubernetesAPI
import Layer2Transport
import Metrics
import NetworkAddresses
import Synchronization
import Timekeeping

/// Probes the addresses for which this node is next in the election order, and counts those that get no reply. This is
/// the I/O layer around ``OwnerWatch``.
final class OwnerWatcher: Sendable {
  /// The approximate maximum number of addresses in one batch of probes.
  private static let batch = 32

  let queue: WorkQueue<SingleKey>
  private let announcer: any AddressAnnouncing
  private let factory: any MetricsFactory
  private let time: TimeSource
  private let watch = Mutex(OwnerWatch())

  init(announcer: any AddressAnnouncing, metrics factory: any MetricsFactory, time: TimeSource) {
    self.announcer = announcer
    self.factory = factory
    self.time = time
    queue = WorkQueue(time: time)
  }

  /// - Parameter owner: the owner of the Service when this node is next in the election, else nil.
  func follow(_ situation: ServiceSituation, owner: String?) {
    var subject: OwnerWatch.Subject?
    if let owner, let service = try? situation.eligibility.get() {
      subject = OwnerWatch.Subject(
        owner: owner, addresses: service.addresses, interfaces: service.layer2Interfaces)
    }
    let now = time.now
    watch.withLock { $0.follow(situation.key, subject, now: now) }
    if subject != nil { queue.add(SingleKey("owners")) }
  }

  func reconcile() async -> ReconcileResult {
    let due = watch.withLock { $0.due(Self.batch, now: time.now) }
    if let interfaces = due.first?.subject.interfaces {
      var question = LinkQuestion(
        addresses: due.flatMap { $0.subject.addresses }, ports: [], interfaces: interfaces)
      question.isSparing = true
      question.hosts = due.reduce(into: [:]) { $0.merge($1.hosts) { first, _ in first } }
      let testimony = await announcer.inquire(question)
      let hosts = Dictionary(testimony.replies.map { ($0.address, $0.hardwareAddress) }) {
        first, _ in first
      }
      let now = time.now
      for (service, subject, _) in due {
        let silent = watch.withLock { watch -> [IPAddress] in
          guard !testimony.interfaces.isEmpty else {
            watch.postpone(service, now: now)
            return []
          }
          return watch.note(
            hosts.filter { subject.addresses.contains($0.key) }, for: service, subject, now: now)
        }
        for address in silent { count(address) }
      }
    }
    let next = watch.withLock { $0.next }
    return next.map { .requeue(after: max(.milliseconds(1), $0 - time.now)) } ?? .done
  }

  private func count(_ address: IPAddress) {
    Counter(
      label: "metallb_layer2_unanswered_total", dimensions: [("ip", "\(address)")],
      factory: factory
    ).increment()
  }
}
