import CompactCollections
import KubernetesClient
import SeededRandomness
import Testing
import Timekeeping

@testable import ControllerRuntime
@testable import KubernetesAPI

/// A `WatchStateMachine` with a simulated clock, a seeded random number generator and a jitter-free backoff.
private struct WatchDriver {
  typealias Machine = WatchStateMachine<ConfigMap>

  var machine: Machine
  var now = ContinuousClock.now
  var generator = SeededGenerator(seed: 1)

  init(streamsLists: Bool) {
    machine = Machine(
      usesStreamingLists: streamsLists,
      backoff: Backoff(initial: .seconds(1), cap: .seconds(8), jitter: 0))
  }

  mutating func step(_ event: Machine.Event, after delay: Duration = .zero) -> [Machine.Action] {
    now = now.advanced(by: delay)
    return machine.step(event, now: now, using: &generator)
  }

  /// Ends the wait after a failure, and reopens the watch on a server that has not gone back.
  mutating func resume() {
    _ = step(.waitFinished)
    _ = step(.versionChecked(serverVersion: "100"))
    _ = step(.watchOpened)
  }

  /// Returns a driver whose state machine has an open watch that started at resource version `version`.
  static func watching(from version: String = "10") -> WatchDriver {
    var driver = WatchDriver(streamsLists: false)
    _ = driver.step(.start)
    _ = driver.step(.listed(WatchSnapshot(version: version)))
    _ = driver.step(.watchOpened)
    return driver
  }
}

@Suite struct WatchStateMachineTests {
  private func configMap(_ name: String, version: String) -> ConfigMap {
    ConfigMap(metadata: ObjectMeta(name: name, namespace: "ns", resourceVersion: version))
  }

  private func key(_ name: String) -> NamespacedName { NamespacedName(namespace: "ns", name: name) }

  private func snapshot(_ version: String, _ objects: ConfigMap...) -> WatchSnapshot<ConfigMap> {
    var snapshot = WatchSnapshot<ConfigMap>(version: version)
    for object in objects { snapshot.objects[object.namespacedName] = object }
    return snapshot
  }

  private func error(_ code: Int, retryAfter: Duration? = nil) -> KubernetesError {
    KubernetesError(
      APIStatus(message: "message", code: code), retryAfter: retryAfter, request: "request")
  }

  /// Returns the resource version from which the last action starts a watch, or `""` for a streaming list.
  private func watchStartVersion(in actions: [WatchStateMachine<ConfigMap>.Action]) -> String? {
    guard case .watch(let options, _) = actions.last else { return nil }
    return options.resourceVersion ?? ""
  }

  // MARK: Normal operation

  @Test func `a list is followed by a watch from the list's resource version`() {
    var driver = WatchDriver(streamsLists: false)
    #expect(driver.step(.start) == [.list])
    let list = snapshot("10", configMap("a", version: "7"))
    let actions = driver.step(.listed(list))
    #expect(actions.first == .replace(list))
    guard case .watch(let options, let idleTimeout) = actions.last else {
      Issue.record("\(actions)")
      return
    }
    #expect(options.resourceVersion == "10")
    #expect(!options.sendsInitialEvents)
    let seconds = options.timeoutSeconds ?? 0
    #expect(240...360 ~= seconds)
    #expect(idleTimeout == .seconds(seconds + 5))
  }

  @Test func `events update the store, and bookmarks update only the resource version`() throws {
    var driver = WatchDriver.watching()
    let a = configMap("a", version: "11")
    #expect(driver.step(.received(.upsert(a, version: "11"))) == [.upsert(a)])
    #expect(driver.step(.received(.remove(key("a"), version: "12"))) == [.remove(key("a"))])
    let b = try undecodableObject(key("b"))
    #expect(driver.step(.received(.undecodable(b, version: "13"))) == [.markUndecodable(b)])
    #expect(watchStartVersion(in: driver.step(.watchEnded)) == "13")
    _ = driver.step(.watchOpened)
    let bookmark = DecodedWatchEvent<ConfigMap>.bookmark(version: "20", isEndOfInitialEvents: false)
    #expect(driver.step(.received(bookmark)) == [])
    #expect(watchStartVersion(in: driver.step(.watchEnded)) == "20")
  }

  @Test func `a streaming list collects objects until its bookmark, then continues as a watch`()
    throws
  {
    var driver = WatchDriver(streamsLists: true)
    let start = driver.step(.start)
    guard case .watch(let options, _) = start.last else {
      Issue.record("\(start)")
      return
    }
    #expect(options.sendsInitialEvents && options.resourceVersion == nil)
    #expect(driver.step(.watchOpened) == [])
    let (a, b, b2) = (
      configMap("a", version: "1"), configMap("b", version: "2"), configMap("b", version: "4")
    )
    #expect(driver.step(.received(.upsert(a, version: "1"))) == [])
    #expect(driver.step(.received(.upsert(b, version: "2"))) == [])
    #expect(driver.step(.received(.remove(key("a"), version: "3"))) == [])
    #expect(driver.step(.received(.upsert(b2, version: "4"))) == [])
    let c = try undecodableObject(key("c"))
    #expect(driver.step(.received(.undecodable(c, version: "5"))) == [])
    var expected = snapshot("9", b2)
    expected.undecodable = [key("c"): c]
    let end = DecodedWatchEvent<ConfigMap>.bookmark(version: "9", isEndOfInitialEvents: true)
    #expect(driver.step(.received(end)) == [.replace(expected)])
    #expect(driver.step(.received(.upsert(a, version: "10"))) == [.upsert(a)])
    #expect(watchStartVersion(in: driver.step(.watchEnded)) == "10")
  }

  @Test(arguments: [400, 422]) func `regular lists are used once streaming lists are rejected`(
    code: Int
  ) {
    var driver = WatchDriver(streamsLists: true)
    _ = driver.step(.start)
    #expect(driver.step(.failed(error(code))) == [.list])
    _ = driver.step(.listed(snapshot("10")))
    _ = driver.step(.watchOpened)
    let gone = driver.step(.received(.error(APIStatus(code: 410))))
    #expect(gone.last == .list)
  }

  @Test func `an interrupted streaming list is followed by a regular list`() {
    for event in [WatchStateMachine<ConfigMap>.Event.watchEnded, .watchTimedOut] {
      var driver = WatchDriver(streamsLists: true)
      _ = driver.step(.start)
      _ = driver.step(.watchOpened)
      _ = driver.step(.received(.upsert(configMap("a", version: "1"), version: "1")))
      #expect(driver.step(event).last == .wait(.seconds(1)))
      #expect(driver.step(.waitFinished) == [.list])
      #expect(driver.step(.listed(snapshot("9"))).first == .replace(snapshot("9")))
    }
  }

  /// With an outdated etcd, Kubernetes 1.34 accepts a streaming list request and then sends only an error.
  @Test func `a failed streaming list falls back to a regular list and is tried again later`() {
    var driver = WatchDriver(streamsLists: true)
    _ = driver.step(.start)
    _ = driver.step(.watchOpened)
    let disabled = APIStatus(
      message: "the required storage feature RequestWatchProgress is disabled", code: 500)
    #expect(driver.step(.received(.error(disabled))).last == .list)
    let list = snapshot("10", configMap("a", version: "7"))
    #expect(driver.step(.listed(list)).first == .replace(list))
    _ = driver.step(.watchOpened)
    #expect(watchStartVersion(in: driver.step(.received(.error(APIStatus(code: 410))))) == "")
    // A repeated failure causes a backoff, to avoid adding load to a struggling server.
    #expect(driver.step(.failed(error(503))).last == .wait(.seconds(2)))
    #expect(driver.step(.waitFinished) == [.list])
  }

  // MARK: Watch failures

  @Test func `410 triggers an immediate relist, and a repeated 410 backs off`() {
    var driver = WatchDriver.watching()
    let gone = error(410)
    var status = APIStatus(message: "message", code: 410)
    status.reason = "Expired"
    #expect(
      driver.step(.received(.error(status))) == [
        .report(KubernetesError(status, request: "watch"), retry: nil), .list,
      ])
    #expect(
      driver.step(.failed(gone)) == [.report(gone, retry: .seconds(2)), .wait(.seconds(2))])
    #expect(driver.step(.waitFinished) == [.list])
    #expect(driver.step(.listed(snapshot("30"))).first == .replace(snapshot("30")))
  }

  @Test func `410 as an HTTP status also triggers an immediate relist`() {
    var driver = WatchDriver.watching()
    #expect(driver.step(.failed(error(410))) == [.report(error(410), retry: nil), .list])
  }

  @Test func `a ResourceVersionTooLarge error triggers a relist`() {
    var driver = WatchDriver.watching()
    let ahead = KubernetesError(
      APIStatus(
        message: "Too large resource version",
        details: .init(causes: [.init(reason: "ResourceVersionTooLarge")], retryAfterSeconds: 1),
        code: 504), request: "watch")
    #expect(
      driver.step(.failed(ahead)) == [.report(ahead, retry: .seconds(1)), .wait(.seconds(1))])
    #expect(driver.step(.waitFinished) == [.list])
  }

  @Test func `401 renews the credentials and is retried immediately the first time`() {
    var driver = WatchDriver.watching()
    let first = driver.step(.failed(error(401)))
    #expect(first.dropLast() == [.report(error(401), retry: nil), .renewCredentials])
    #expect(watchStartVersion(in: first) == "10")
    #expect(
      driver.step(.failed(error(401))) == [
        .report(error(401), retry: .seconds(2)), .renewCredentials, .wait(.seconds(2)),
      ])
    #expect(watchStartVersion(in: driver.step(.waitFinished)) == "10")
    _ = driver.step(.watchOpened)
    // The server accepted the credentials, so the next 401 is again retried immediately.
    let again = driver.step(.failed(error(401)))
    #expect(watchStartVersion(in: again) == "10")
  }

  @Test func `quick retries are limited while the watch cache is initializing`() {
    var driver = WatchDriver(streamsLists: true)
    _ = driver.step(.start)
    let filling = KubernetesError(
      APIStatus(message: "storage is (re)initializing", code: 429), retryAfter: .seconds(1),
      request: "watch")
    for milliseconds in [20, 40, 80, 160, 320, 640] {
      #expect(
        driver.step(.failed(filling))
          == [.report(filling, retry: nil), .wait(.milliseconds(milliseconds))])
      #expect(watchStartVersion(in: driver.step(.waitFinished)) == "")
    }
    guard case .report(_, let retry?) = driver.step(.failed(filling)).first else {
      Issue.record("a cache that never fills is worth a warning")
      return
    }
    #expect(retry >= .seconds(1))
  }

  @Test(arguments: [409, 429]) func `Retry-After is honored up to a limit`(code: Int) {
    var driver = WatchDriver.watching()
    let busy = error(code, retryAfter: .seconds(7))
    #expect(driver.step(.failed(busy)) == [.report(busy, retry: .seconds(7)), .wait(.seconds(7))])
    #expect(watchStartVersion(in: driver.step(.waitFinished)) == "10")
    let excessive = error(code, retryAfter: .seconds(86_400))
    #expect(driver.step(.failed(excessive)).last == .wait(.seconds(300)))
  }

  @Test(arguments: [
    KubernetesError.Failure.timeout, .malformedResponse, .credentials,
    .forbidden, .notFound, .conflict, .tooManyRequests,
  ])
  func `other failures back off and resume from the last version`(
    failure: KubernetesError.Failure
  ) {
    var driver = WatchDriver.watching()
    _ = driver.step(.received(.upsert(configMap("a", version: "11"), version: "11")))
    let error = KubernetesError(failure)
    for seconds in [1, 2, 4, 8, 8] {
      #expect(
        driver.step(.failed(error)) == [
          .report(error, retry: .seconds(seconds)), .wait(.seconds(seconds)),
        ])
      #expect(watchStartVersion(in: driver.step(.waitFinished)) == "11")
    }
    // Receiving an event resets the backoff.
    _ = driver.step(.watchOpened)
    _ = driver.step(.received(.upsert(configMap("a", version: "12"), version: "12")))
    #expect(driver.step(.failed(error)).last == .wait(.seconds(1)))
  }

  @Test func `a failed list is retried with backoff`() {
    var driver = WatchDriver(streamsLists: false)
    _ = driver.step(.start)
    for seconds in [1, 2, 4] {
      #expect(driver.step(.failed(error(500))).last == .wait(.seconds(seconds)))
      #expect(driver.step(.waitFinished) == [.list])
    }
    _ = driver.step(.listed(snapshot("10")))
    #expect(driver.step(.failed(error(500))).last == .wait(.seconds(1)))
  }

  @Test func `an ERROR event is handled like a failed request`() {
    var driver = WatchDriver.watching()
    let status = APIStatus(message: "boom", code: 500)
    let error = KubernetesError(status, request: "watch")
    #expect(
      driver.step(.received(.error(status))) == [
        .report(error, retry: .seconds(1)), .wait(.seconds(1)),
      ])
  }

  @Test func `repeated ERROR events increase the backoff`() {
    var driver = WatchDriver.watching()
    for seconds in [1, 2, 4] {
      #expect(driver.step(.received(.error(APIStatus(code: 500)))).last == .wait(.seconds(seconds)))
      driver.resume()
    }
  }

  @Test(arguments: [KubernetesError.Failure.connection, .serverError], ["9", "10", "11"])
  func `a broken watch is resumed unless the server is behind it`(
    failure: KubernetesError.Failure, server: String
  ) {
    var driver = WatchDriver.watching()
    _ = driver.step(.failed(KubernetesError(failure)))
    #expect(driver.step(.waitFinished) == [.checkVersion])
    let actions = driver.step(.versionChecked(serverVersion: server))
    #expect(server == "9" ? actions == [.list] : watchStartVersion(in: actions) == "10")
  }

  @Test func `a load balancer's idle timeout causes no delay and no warning`() {
    var driver = WatchDriver.watching()
    let closed = KubernetesError(.connection)
    for _ in 0..<5 {
      #expect(
        driver.step(.failed(closed), after: .seconds(50))
          == [.report(closed, retry: nil), .checkVersion])
      #expect(watchStartVersion(in: driver.step(.versionChecked(serverVersion: "10"))) == "10")
      _ = driver.step(.watchOpened)
    }
    // A connection that breaks immediately is a failure.
    #expect(driver.step(.failed(closed)).last == .wait(.seconds(1)))
  }

  @Test func `an unreachable server leads to a list`() {
    var driver = WatchDriver.watching()
    _ = driver.step(.failed(KubernetesError(.connection)))
    _ = driver.step(.waitFinished)
    _ = driver.step(.failed(KubernetesError(.connection)))
    #expect(driver.step(.waitFinished) == [.list])
  }

  @Test(arguments: [false, true], ["9", "10", "11"])
  func `a silent watch is resumed unless the server is behind it`(isClosed: Bool, server: String) {
    var driver = WatchDriver.watching()
    #expect(
      driver.step(isClosed ? .watchEnded : .watchTimedOut, after: .seconds(75)) == [.checkVersion])
    let actions = driver.step(.versionChecked(serverVersion: server))
    #expect(server == "9" ? actions == [.list] : watchStartVersion(in: actions) == "10")
  }

  @Test func `watches that the server closes immediately are retried with backoff`() {
    var driver = WatchDriver.watching()
    #expect(driver.step(.watchEnded, after: .milliseconds(10)).last == .wait(.seconds(1)))
    driver.resume()
    #expect(driver.step(.watchEnded, after: .milliseconds(10)).last == .wait(.seconds(2)))
    driver.resume()
    _ = driver.step(.received(.upsert(configMap("a", version: "11"), version: "11")))
    #expect(watchStartVersion(in: driver.step(.watchEnded)) == "11")
  }

  @Test func `a watch that times out reconnects from the last resource version`() {
    var driver = WatchDriver.watching()
    _ = driver.step(.received(.upsert(configMap("a", version: "11"), version: "11")))
    #expect(driver.step(.watchTimedOut, after: .seconds(400)) == [.checkVersion])
    #expect(driver.step(.failed(KubernetesError(.timeout))).last == .wait(.seconds(1)))
    #expect(driver.step(.waitFinished) == [.checkVersion])
    #expect(watchStartVersion(in: driver.step(.versionChecked(serverVersion: "11"))) == "11")
  }

  @Test(arguments: [
    KubernetesError.Failure.timeout, .tooManyRequests, .serverError, .connection, .forbidden,
    .unauthorized, .notFound, .malformedResponse, .credentials,
  ])
  func `checks that keep failing lead to a list and never to an unchecked watch`(
    failure: KubernetesError.Failure
  ) {
    var driver = WatchDriver.watching()
    var next = driver.step(.watchTimedOut).last
    for _ in 0..<4 where next == .checkVersion {
      next = driver.step(.failed(KubernetesError(failure))).last
      if case .wait = next { next = driver.step(.waitFinished).last }
    }
    #expect(next == .list)
  }
}
