internal import KubernetesAPI
import Timekeeping

/// The content of an event, excluding its timestamps and count.
struct EventFacts: Sendable, Hashable {
  var object: ObjectReference
  var type: EventType
  var reason: String
  var message: String
}

/// Decides whether a recorded event is created, counted or dropped. It never blocks or reads a clock.
///
/// - A repeated event increments the count of the existing event.
/// - Each object is rate limited to a burst of `burst` events, plus one event per `refill`.
struct EventAggregation {
  typealias Instant = ContinuousClock.Instant

  enum Decision: Sendable, Equatable {
    case create(Event)
    /// Event `name` has now happened `count` times.
    case count(EventFacts, namespace: String, name: String, count: Int, last: Timestamp)
    /// The object has exceeded its event rate limit.
    case drop
  }

  private struct Known {
    var name: String
    var count: Int
    var lastUsed: Instant
  }

  private struct Budget {
    var limiter = RateLimiter(burst: EventAggregation.burst, interval: EventAggregation.refill)
    var lastUsed: Instant
  }

  /// The idle time after which a repeated event is created anew. The API server deletes events after an hour.
  static let lifetime = Duration.seconds(10 * 60)
  static let burst = 25
  static let refill = Duration.seconds(5 * 60)
  /// The maximum number of tracked events and objects. Beyond this, the least recently used entries are evicted.
  static let capacity = 4096

  let component: String
  let host: String?
  private var known: [EventFacts: Known] = [:]
  private var budgets: [ObjectReference: Budget] = [:]
  private var counter: UInt64 = 0

  init(component: String, host: String?) {
    self.component = component
    self.host = host
  }

  mutating func decide(_ facts: EventFacts, now: Instant, wall: Timestamp) -> Decision {
    guard spend(facts.object.withoutVersion, now: now) else { return .drop }
    let facts = facts.withoutVersion
    let namespace = facts.namespace
    if var known = known[facts], known.lastUsed.duration(to: now) < Self.lifetime {
      known.count += 1
      known.lastUsed = now
      self.known[facts] = known
      return .count(
        facts, namespace: namespace, name: known.name, count: known.count, last: wall)
    }
    return .create(makeEvent(facts, now: now, wall: wall))
  }

  /// Returns a replacement for an event that the server has deleted.
  mutating func recreate(_ facts: EventFacts, now: Instant, wall: Timestamp) -> Event {
    makeEvent(facts, now: now, wall: wall)
  }

  private mutating func makeEvent(_ facts: EventFacts, now: Instant, wall: Timestamp) -> Event {
    let name = nextName(facts, wall: wall)
    if known.count >= Self.capacity { forgetOldest(now: now) }
    known[facts] = Known(name: name, count: 1, lastUsed: now)
    var event = Event(
      metadata: ObjectMeta(name: name, namespace: facts.namespace), involvedObject: facts.object)
    event.reason = facts.reason
    event.message = facts.message
    event.type = facts.type.rawValue
    event.source = .init(component: component, host: host)
    event.reportingComponent = component
    event.reportingInstance = host ?? ""
    event.firstTimestamp = wall
    event.lastTimestamp = wall
    event.count = 1
    return event
  }

  /// Returns the object's name with a unique suffix: the time in nanoseconds, as in other Kubernetes components, with a
  /// counter in the last digits.
  private mutating func nextName(_ facts: EventFacts, wall: Timestamp) -> String {
    counter += 1
    let number = UInt64(bitPattern: wall.microseconds) &* 1000 &+ counter % 1000
    let suffix = ".\(String(number, radix: 16))"
    let object = facts.object.name ?? ""
    // Names are limited to 253 characters (RFC 1123 subdomain).
    return String(object.prefix(253 - suffix.count)) + suffix
  }

  private mutating func spend(_ object: ObjectReference, now: Instant) -> Bool {
    var budget = budgets[object] ?? Budget(lastUsed: now)
    budget.lastUsed = now
    let isAllowed = budget.limiter.tryAcquire(at: now)
    if budgets[object] == nil, budgets.count >= Self.capacity {
      budgets = budgets.filter { $0.value.lastUsed.duration(to: now) < Self.refill }
      if budgets.count >= Self.capacity { budgets = [:] }
    }
    budgets[object] = budget
    return isAllowed
  }

  private mutating func forgetOldest(now: Instant) {
    known = known.filter { $0.value.lastUsed.duration(to: now) < Self.lifetime }
    guard known.count >= Self.capacity else { return }
    let times = known.values.map(\.lastUsed).sorted()
    let median = times[times.count / 2]
    known = known.filter { $0.value.lastUsed >= median }
    if known.count >= Self.capacity { known = [:] }
  }
}

extension EventFacts {
  /// The namespace of the event: that of its object, or `default` if the object is cluster-scoped.
  var namespace: String {
    object.namespace.flatMap { $0.isEmpty ? nil : $0 } ?? "default"
  }

  /// A copy without the resource version, so that events about different versions of an object compare equal.
  var withoutVersion: EventFacts {
    var facts = self
    facts.object = object.withoutVersion
    return facts
  }
}

extension ObjectReference {
  var withoutVersion: ObjectReference {
    var reference = self
    reference.resourceVersion = nil
    return reference
  }
}
