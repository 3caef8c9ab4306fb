import CompactCollections
import Layer2
import Metrics
import NetworkAddresses
import Synchronization

/// Counts frames per address, using upstream's metric names. Only one thread uses this type.
struct Layer2Metrics {
  /// The counters of one address. They are created lazily, because most addresses in a large cluster get no requests.
  /// A `Counter` around each handler would take another 200 bytes.
  private struct Counters {
    var requestsReceived: (any CounterHandler)?
    var responsesSent: (any CounterHandler)?
    var gratuitousSent: (any CounterHandler)?
    let frameTally: SentFrameCounters.Tally
  }

  private let factory: any MetricsFactory
  private let sentFrameCounters: SentFrameCounters
  private var counters: CompactDictionary<IPAddress, Counters> = [:]
  private var ignoredFrameCounters: [FrameIgnoreReason: Counter] = [:]
  private let failureCounter: Counter

  /// Creates the metrics.
  ///
  /// - Parameter sentFrameCounters: The counts of sent frames, which are shared with other threads.
  init(factory: any MetricsFactory, sentFrameCounters: SentFrameCounters) {
    self.factory = factory
    self.sentFrameCounters = sentFrameCounters
    failureCounter = Counter(label: "metallb_layer2_failures_total", factory: factory)
    failureCounter.increment(by: 0)
  }

  /// Counts a failed operation on a link, which will be retried.
  func countFailure() { failureCounter.increment() }

  /// Counts a request for an announced address, and its reply if one was sent.
  mutating func countRequest(for address: IPAddress, didReply: Bool) {
    let factory = factory
    updateCounters(for: address) { counters in
      counters.requestsReceived.add(
        1, metricName: "metallb_layer2_requests_received", address: address, factory: factory)
      guard didReply else { return }
      counters.responsesSent.add(
        1, metricName: "metallb_layer2_responses_sent", address: address, factory: factory)
      counters.frameTally.replies.add(1, ordering: .relaxed)
    }
  }

  mutating func countGratuitousFrames(_ frames: Int, for address: IPAddress) {
    let factory = factory
    updateCounters(for: address) { counters in
      counters.gratuitousSent.add(
        frames, metricName: "metallb_layer2_gratuitous_sent", address: address, factory: factory)
      counters.frameTally.gratuitousFrames.add(frames, ordering: .relaxed)
    }
  }

  /// Counts a frame that got no reply. The `reason` label has low cardinality.
  mutating func countIgnoredFrame(_ reason: FrameIgnoreReason) {
    if let existing = ignoredFrameCounters[reason] {
      existing.increment()
      return
    }
    let counter = Counter(
      label: "metallb_layer2_frames_ignored_total", dimensions: [("reason", reason.rawValue)],
      factory: factory)
    counter.increment()
    ignoredFrameCounters[reason] = counter
  }

  mutating func removeCounters(of address: IPAddress) {
    guard let removed = counters.removeValue(forKey: address) else { return }
    for case let counter? in [
      removed.requestsReceived, removed.responsesSent, removed.gratuitousSent,
    ] {
      factory.destroyCounter(counter)
    }
    sentFrameCounters.removeTally(for: address)
  }

  private mutating func updateCounters(for address: IPAddress, _ body: (inout Counters) -> Void) {
    let sent = sentFrameCounters
    body(&counters[address, default: Counters(frameTally: sent.tally(for: address))])
  }
}

extension Optional where Wrapped == any CounterHandler {
  /// Increments the counter, creating it on first use.
  fileprivate mutating func add(
    _ amount: Int, metricName name: String, address: IPAddress, factory: any MetricsFactory
  ) {
    if self == nil {
      self = factory.makeCounter(label: name, dimensions: [("ip", address.description)])
    }
    self?.increment(by: Int64(amount))
  }
}
