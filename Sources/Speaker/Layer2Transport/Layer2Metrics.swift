import Layer2
import Metrics
import NetworkAddresses
import Synchronization

/// Counts frames per address, using upstream's metric names. Only one thread uses this type.
struct Layer2Metrics {
  /// The counters of one address. They are created lazily, because most addresses in a large cluster get no requests.
  private struct Counters {
    var requestsReceived: Counter?
    var responsesSent: Counter?
    var gratuitousSent: Counter?
    let tally: SentFrameCounters.Tally
  }

  private let factory: any MetricsFactory
  private let sent: SentFrameCounters
  private var counters: [IPAddress: Counters] = [:]
  private var ignored: [IgnoredFrame: Counter] = [:]
  private let failures: Counter

  /// Creates the metrics.
  ///
  /// - Parameter sent: The counts of sent frames, which are shared with other threads.
  init(factory: any MetricsFactory, sent: SentFrameCounters) {
    self.factory = factory
    self.sent = sent
    failures = Counter(label: "metallb_layer2_failures_total", factory: factory)
    failures.increment(by: 0)
  }

  /// Counts a failed operation on a link, which will be retried.
  func countFailure() { failures.increment() }

  /// Counts a request for an announced address, and its reply if one was sent.
  mutating func countRequest(_ address: IPAddress, didReply: Bool) {
    let factory = factory
    updateCounters(address) { counters in
      counters.requestsReceived.add(1, to: "metallb_layer2_requests_received", address, factory)
      guard didReply else { return }
      counters.responsesSent.add(1, to: "metallb_layer2_responses_sent", address, factory)
      counters.tally.replies.add(1, ordering: .relaxed)
    }
  }

  mutating func countGratuitous(_ address: IPAddress, frames: Int) {
    let factory = factory
    updateCounters(address) { counters in
      counters.gratuitousSent.add(frames, to: "metallb_layer2_gratuitous_sent", address, factory)
      counters.tally.gratuitous.add(frames, ordering: .relaxed)
    }
  }

  /// Counts a frame that got no reply. The `reason` label has low cardinality.
  mutating func countIgnored(_ reason: IgnoredFrame) {
    if let existing = ignored[reason] {
      existing.increment()
      return
    }
    let counter = Counter(
      label: "metallb_layer2_frames_ignored_total", dimensions: [("reason", reason.rawValue)],
      factory: factory)
    counter.increment()
    ignored[reason] = counter
  }

  private mutating func updateCounters(_ address: IPAddress, _ body: (inout Counters) -> Void) {
    let sent = sent
    body(&counters[address, default: Counters(tally: sent.tally(address))])
  }
}

extension Counter? {
  /// Increments the counter, creating it on first use.
  fileprivate mutating func add(
    _ amount: Int, to name: String, _ address: IPAddress, _ factory: any MetricsFactory
  ) {
    if self == nil {
      self = Counter(label: name, dimensions: [("ip", address.description)], factory: factory)
    }
    self?.increment(by: amount)
  }
}
