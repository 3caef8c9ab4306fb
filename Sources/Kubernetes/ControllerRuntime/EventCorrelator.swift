internal import CompactCollections
internal import KubernetesAPI
import Timekeeping

/// The content of an event, excluding its timestamps and count.
struct EventContent: Sendable, Hashable {
  var object: ObjectReference
  var type: EventType
  var reason: String
  var message: String
  var annotations: [String: String] = [:]
}

/// Decides whether a recorded event creates an Event, increments an existing Event's count or is dropped. It never
/// blocks or reads a clock.
///
/// - A repeated event increments the count of the existing event.
/// - Each object is rate limited to a burst of `burst` events, plus one event per `refillInterval`.
struct EventCorrelator {
  typealias Instant = ContinuousClock.Instant

  enum Decision: Sendable, Equatable {
    case create(Event)
    /// Update the existing event `name`, which has now occurred `count` times.
    case count(EventContent, namespace: String, name: String, count: Int, last: Timestamp)
    /// The object has exceeded its event rate limit.
    case drop
  }

  private struct Entry {
    /// The number in the Event's name.
    var number: UInt64
    var count: Int
    var lastUsed: Instant
  }

  private struct Budget {
    var limiter = RateLimiter(
      burst: EventCorrelator.burst, interval: EventCorrelator.refillInterval)
    var lastUsed: Instant
  }

  /// The idle timeout for deduplicating an event. After the timeout, a repeat creates a new Event instead of
  /// incrementing the count. The API server deletes events after an hour.
  static let entryLifetime = Duration.seconds(10 * 60)
  static let burst = 25
  static let refillInterval = Duration.seconds(5 * 60)
  /// The maximum number of tracked events and objects. Beyond this, the least recently used entries are evicted.
  static let capacity = 4096

  let component: String
  let host: String?
  // Both tables are keyed by randomly seeded 64-bit hash values. Strings would outlive their objects, and keep pages
  // all over the heap from returning to the kernel.
  private var entries: CompactDictionary<Int, Entry> = [:]
  private var budgets: CompactDictionary<Int, Budget> = [:]
  private var nameCounter: UInt64 = 0

  init(component: String, host: String?) {
    self.component = component
    self.host = host
  }

  mutating func decide(_ content: EventContent, now: Instant, wallTime: Timestamp) -> Decision {
    var content = content
    // Events about different versions of an object must compare equal.
    content.object.resourceVersion = nil
    guard tryConsumeBudget(for: content.object, now: now) else { return .drop }
    let namespace = content.namespace
    if var entry = entries[content.hashValue], entry.lastUsed.duration(to: now) < Self.entryLifetime
    {
      entry.count += 1
      entry.lastUsed = now
      self.entries[content.hashValue] = entry
      return .count(
        content, namespace: namespace, name: content.eventName(number: entry.number),
        count: entry.count, last: wallTime)
    }
    return .create(makeEvent(content, now: now, wallTime: wallTime))
  }

  /// Returns a new event and starts counting its repetitions. This is also used to replace an event that the server has
  /// deleted.
  mutating func makeEvent(_ content: EventContent, now: Instant, wallTime: Timestamp)
    -> Event
  {
    let number = nextNumber(wallTime: wallTime)
    let name = content.eventName(number: number)
    if entries.count >= Self.capacity { evictOldest(now: now) }
    entries[content.hashValue] = Entry(number: number, count: 1, lastUsed: now)
    var event = Event(
      metadata: ObjectMeta(name: name, namespace: content.namespace), involvedObject: content.object
    )
    event.metadata.annotations = content.annotations
    event.reason = content.reason
    event.message = content.message
    event.type = content.type.rawValue
    event.source = .init(component: component, host: host)
    event.reportingComponent = component
    event.reportingInstance = host ?? ""
    event.firstTimestamp = wallTime
    event.lastTimestamp = wallTime
    event.count = 1
    return event
  }

  /// Returns a unique number for the name of a new Event. As in other Kubernetes components, it is the time in
  /// nanoseconds. A counter fills in the sub-microsecond part.
  private mutating func nextNumber(wallTime: Timestamp) -> UInt64 {
    nameCounter += 1
    return UInt64(bitPattern: wallTime.microseconds) &* 1000 &+ nameCounter % 1000
  }

  private mutating func tryConsumeBudget(for object: ObjectReference, now: Instant) -> Bool {
    let key = object.hashValue
    var budget = budgets[key] ?? Budget(lastUsed: now)
    budget.lastUsed = now
    let isAllowed = budget.limiter.tryAcquire(at: now)
    if budgets[key] == nil, budgets.count >= Self.capacity {
      budgets = budgets.filter { $0.value.lastUsed.duration(to: now) < Self.refillInterval }
      if budgets.count >= Self.capacity { budgets = [:] }
    }
    budgets[key] = budget
    return isAllowed
  }

  private mutating func evictOldest(now: Instant) {
    entries = entries.filter { $0.value.lastUsed.duration(to: now) < Self.entryLifetime }
    guard entries.count >= Self.capacity else { return }
    let times = entries.values.map(\.lastUsed).sorted()
    let median = times[times.count / 2]
    entries = entries.filter { $0.value.lastUsed >= median }
    if entries.count >= Self.capacity { entries = [:] }
  }
}

extension EventContent {
  /// Returns the involved object's name with the number as a suffix.
  fileprivate func eventName(number: UInt64) -> String {
    let suffix = ".\(String(number, radix: 16))"
    // Names are limited to 253 characters (RFC 1123 subdomain).
    return String((object.name ?? "").prefix(253 - suffix.count)) + suffix
  }

  /// The event's namespace, which is the involved object's namespace, or `default` if the object is cluster-scoped.
  var namespace: String {
    object.namespace.flatMap { $0.isEmpty ? nil : $0 } ?? "default"
  }
}
