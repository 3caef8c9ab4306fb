import KubernetesAPI
import Testing

@testable import ControllerRuntime

@Suite struct EventCorrelatorTests {
  private let start = ContinuousClock.now
  private let wallClockTime = Timestamp(seconds: 1_800_000_000)

  private func makeContent(
    _ message: String = "hello", object: String = "svc", namespace: String? = "ns",
    version: String? = nil, type: EventType = .normal, reason: String = "Greeted"
  ) -> EventContent {
    EventContent(
      object: ObjectReference(
        apiVersion: "v1", kind: "Service", namespace: namespace, name: object, uid: "u-\(object)",
        resourceVersion: version), type: type, reason: reason, message: message)
  }

  private func createdEvent(in decision: EventCorrelator.Decision) -> Event? {
    if case .create(let event) = decision { event } else { nil }
  }

  @Test func `a new event has all its fields set`() {
    var correlator = EventCorrelator(component: "metallb-controller", host: "node1")
    let event = createdEvent(
      in: correlator.decide(makeContent(type: .warning), now: start, wallTime: wallClockTime))
    #expect(event?.metadata.namespace == "ns")
    #expect(event?.metadata.name.hasPrefix("svc.") == true)
    #expect(event?.involvedObject.name == "svc")
    #expect(event?.involvedObject.uid == "u-svc")
    #expect(event?.type == "Warning")
    #expect(event?.reason == "Greeted")
    #expect(event?.message == "hello")
    #expect(event?.source == Event.Source(component: "metallb-controller", host: "node1"))
    #expect(event?.reportingComponent == "metallb-controller")
    #expect(event?.count == 1)
    #expect(event?.firstTimestamp == wallClockTime)
    #expect(event?.lastTimestamp == wallClockTime)
  }

  @Test func `a repeated event increments the count, and a different event is created`() {
    var correlator = EventCorrelator(component: "c", host: nil)
    let name =
      createdEvent(in: correlator.decide(makeContent(), now: start, wallTime: wallClockTime))?
      .metadata
      .name ?? ""
    let later = wallClockTime.advanced(by: .seconds(3))
    #expect(
      correlator.decide(makeContent(version: "8"), now: start, wallTime: later)
        == .count(makeContent(), namespace: "ns", name: name, count: 2, last: later))
    #expect(
      correlator.decide(makeContent(version: "9"), now: start, wallTime: later)
        == .count(makeContent(), namespace: "ns", name: name, count: 3, last: later))
    var names: Set<String> = [name]
    for other in [
      makeContent("other"), makeContent(object: "svc2"), makeContent(type: .warning),
      makeContent(reason: "Left"),
    ] {
      let event = createdEvent(in: correlator.decide(other, now: start, wallTime: wallClockTime))
      #expect(event?.count == 1)
      names.insert(event?.metadata.name ?? "")
    }
    #expect(names.count == 5)
  }

  @Test func `a repeat after ten minutes creates a new event`() {
    var correlator = EventCorrelator(component: "c", host: nil)
    _ = correlator.decide(makeContent(), now: start, wallTime: wallClockTime)
    let late = start.advanced(by: .seconds(600))
    #expect(
      createdEvent(in: correlator.decide(makeContent(), now: late, wallTime: wallClockTime)) != nil)
  }

  @Test func `each object has its own rate limit`() {
    var correlator = EventCorrelator(component: "c", host: nil)
    for index in 0..<25 {
      #expect(
        correlator.decide(makeContent("\(index)"), now: start, wallTime: wallClockTime) != .drop)
    }
    #expect(
      correlator.decide(makeContent("one more"), now: start, wallTime: wallClockTime) == .drop)
    #expect(correlator.decide(makeContent("0"), now: start, wallTime: wallClockTime) == .drop)
    #expect(
      correlator.decide(makeContent(object: "b"), now: start, wallTime: wallClockTime) != .drop)
    let later = start.advanced(by: .seconds(300))
    #expect(
      correlator.decide(makeContent("one more"), now: later, wallTime: wallClockTime) != .drop)
    #expect(
      correlator.decide(makeContent("and more"), now: later, wallTime: wallClockTime) == .drop)
  }

  @Test func `memory is bounded`() throws {
    var correlator = EventCorrelator(component: "c", host: nil)
    for index in 0..<(EventCorrelator.capacity * 2 + 10) {
      _ = correlator.decide(makeContent(object: "o\(index)"), now: start, wallTime: wallClockTime)
    }
    for name in ["entries", "budgets"] {
      let dictionary = try #require(Mirror(reflecting: correlator).descendant(name))
      #expect(Mirror(reflecting: dictionary).children.count <= EventCorrelator.capacity)
    }
  }

  @Test func `cluster-scoped events go to the default namespace, and long names are truncated`() {
    var correlator = EventCorrelator(component: "c", host: nil)
    let name = String(repeating: "x", count: 253)
    let event = createdEvent(
      in: correlator.decide(
        makeContent(object: name, namespace: nil), now: start, wallTime: wallClockTime))
    #expect(event?.metadata.namespace == "default")
    #expect(event?.metadata.name.count == 253)
  }
}
