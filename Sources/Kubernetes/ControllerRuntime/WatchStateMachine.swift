internal import CompactCollections
internal import KubernetesAPI
internal import KubernetesClient
internal import Timekeeping

/// Keeps a copy of a collection up to date by listing it, watching from the list's version, and recovering from every
/// kind of watch failure.
///
/// ```
///            ┌────────────── listed ──────────────┐
///  start ─▶ listing ◀─┐                           ▼
///            │        │ 410            ┌──▶ watching ──┐ ended, failed, timed out
///    failed  ▼        │                │               ▼
///         waitingToList          waitingToWatch ◀── (version kept)
/// ```
///
/// If the server supports streaming lists (Kubernetes 1.27 and later), `streaming` replaces `listing`: a single watch
/// delivers all existing objects and then their changes. If the server rejects a streaming list, regular lists are used
/// from then on. If a streaming list fails, only the next attempt is a regular list. This covers an API server whose
/// etcd is too old, which accepts streaming lists and then fails each of them.
///
/// | Condition | Response |
/// |---|---|
/// | 410, or a version that the server has not reached | Relist, keeping the old copy until the list is complete |
/// | 401 | Renew the credentials and retry, immediately the first time |
/// | 409, 429 | Retry after `Retry-After` or the backoff |
/// | 429 while the server's watch cache initializes | Retry within milliseconds, without warnings, for about a second |
/// | Timeout, malformed data | Resume from the last version after the backoff |
/// | The connection of a healthy watch breaks, as after a load balancer's idle timeout | Check the server's version immediately, then resume or relist |
/// | 5xx, other connection errors | After the backoff, check the server's version, then resume or relist |
/// | The server cannot be reached to resume the watch | Relist after the backoff |
/// | The server closed the watch | Resume from the last version immediately |
/// | The watch is silent, or ends without any event | Check the server's version, then resume on a new connection or relist |
///
/// The rules for outages and silence cover a restore of etcd, which sets resource versions back. The server accepts a watch from a
/// version that it has not reached and then sends nothing, not even bookmarks. Once the server has passed that version,
/// the restore can no longer be detected, so an outage of the server always leads to a relist. That costs little,
/// because a restarted server would answer 410 anyway. A process that was paused or is behind a proxy may see only a
/// broken connection or a 5xx, so it checks the version first. Silence alone does not justify a relist, because a
/// server without a watch cache sends no bookmarks.
///
/// A complete list replaces the copy atomically, so the copy is never temporarily empty. The state machine maps events
/// to actions and never blocks or reads a clock.
struct WatchStateMachine<R: KubernetesResource> {
  typealias Instant = ContinuousClock.Instant

  /// An input from the driver, `Reflector`.
  enum Event: Sendable {
    case start
    case listed(WatchSnapshot<R>)
    /// A list or watch failed, either when opening or midstream.
    case failed(KubernetesError)
    case watchOpened
    case received(DecodedWatchEvent<R>)
    /// The server closed the watch.
    case watchEnded
    /// The watch was silent for too long, or stayed open for longer than the requested timeout.
    case watchTimedOut
    /// The result of `checkVersion`.
    case versionChecked(serverVersion: String?)
    /// The delay of the last `wait` action has elapsed.
    case waitFinished
  }

  /// An instruction to the driver. Actions are performed in order. Unless the current watch continues, the last action
  /// of a step is a list, watch, version check or wait.
  enum Action: Sendable, Equatable {
    case list
    /// Open a watch, and report `watchTimedOut` if it is still open after `timeout` or is silent for
    /// ``WatchStateMachine/maximumSilence``.
    case watch(WatchOptions, timeout: Duration)
    /// Read the server's current resource version.
    case checkVersion
    case wait(Duration)
    case renewCredentials
    /// Replace the contents of the store.
    case replace(WatchSnapshot<R>)
    case upsert(R)
    case markUndecodable(UndecodableObject)
    case remove(NamespacedName)
    /// Log an error. `retry` is the delay before the next attempt, or `nil` if the retry is almost immediate.
    case report(KubernetesError, retry: Duration?)
  }

  private enum State {
    case idle
    case listing
    /// A list is being read into `partialSnapshot`.
    case streaming
    case watching(WatchState)
    case checking(version: String)
    case waitingToList
    case waitingToCheck(version: String)
    case waitingToWatch(version: String)
  }

  private struct WatchState {
    var version: String
    var openedAt: Instant?
    var hasReceivedEvent = false

    func hasLasted(until now: Instant) -> Bool {
      openedAt.map { now - $0 >= minimumWatchDuration } ?? false
    }
  }

  /// The minimum lifetime of a healthy watch. A watch that closes sooner without delivering an event counts as a
  /// failure. This avoids a busy loop when the server accepts watches and immediately closes them.
  static var minimumWatchDuration: Duration { .seconds(1) }
  /// How long a watch may stay open past its requested timeout before the client closes it.
  static var timeoutMargin: Duration { .seconds(5) }
  /// How long a watch may be silent. A healthy watch gets a bookmark every minute.
  static var maximumSilence: Duration { .seconds(75) }

  /// The backoff while the server initializes its watch cache, for example after a CRD is created. The server requests
  /// a delay of one second but needs only milliseconds.
  private static var watchCacheBackoff: Backoff {
    Backoff(initial: .milliseconds(20), cap: .milliseconds(640), jitter: 0)
  }
  /// The number of attempts that use `watchCacheBackoff`. Later attempts honor `Retry-After`.
  private static var maximumWatchCacheAttempts: Int { 6 }

  /// The number of consecutive failures after which a list replaces the version check.
  private static var maximumCheckFailures: Int { 3 }

  private let backoff: Backoff
  /// The range of the timeouts that watches request, in seconds.
  private let watchSeconds: ClosedRange<Int>
  private var usesStreamingLists: Bool
  /// Whether the next attempt uses a regular list, for example because the last streaming list failed.
  private var needsRegularList: Bool
  private var state = State.idle
  /// The objects of an incomplete streaming list. They are stored outside `state` so that they can be mutated in place.
  private var partialSnapshot = WatchSnapshot<R>()
  private var failureCount = 0
  /// The number of consecutive 401 responses.
  private var unauthorizedCount = 0

  init(
    usesStreamingLists: Bool = true, startsWithRegularList: Bool = false, isUrgent: Bool = false,
    backoff: Backoff = Backoff(initial: .milliseconds(500), cap: .seconds(30), jitter: 0.5)
  ) {
    self.usesStreamingLists = usesStreamingLists
    needsRegularList = startsWithRegularList
    self.backoff = backoff
    watchSeconds = isUrgent ? 25...30 : 240...360
  }

  /// The resource version of the cached collection, or `nil` if the collection must be listed first.
  var resourceVersion: String? {
    switch state {
    case .watching(let watching): watching.version
    case .waitingToCheck(let version), .waitingToWatch(let version), .checking(let version): version
    case .idle, .listing, .streaming, .waitingToList: nil
    }
  }

  /// Whether the current watch is still delivering the existing objects.
  var isStreamingList: Bool { if case .streaming = state { true } else { false } }

  mutating func step(
    _ event: Event, now: Instant, using generator: inout some RandomNumberGenerator
  ) -> [Action] {
    switch (state, event) {
    case (.idle, .start): return [startListing(&generator)]
    case (.waitingToList, .waitFinished): return [startListing(&generator)]
    case (.waitingToCheck(let version), .waitFinished):
      state = .checking(version: version)
      return [.checkVersion]
    case (.waitingToWatch(let version), .waitFinished):
      return [startWatching(from: version, &generator)]

    case (.listing, .listed(let snapshot)):
      (failureCount, unauthorizedCount) = (0, 0)
      return [.replace(snapshot), startWatching(from: snapshot.version, &generator)]
    case (.listing, .failed(let error)): return handleFailure(error, version: nil, &generator)

    case (.streaming, .watchOpened): return []
    case (.streaming, .received(let watchEvent)):
      return handleInitialEvent(watchEvent, now: now, &generator)
    case (.streaming, .failed(let error)): return handleStreamingListFailure(error, &generator)
    case (.streaming, .watchEnded), (.streaming, .watchTimedOut):
      let error = KubernetesError(
        .connection, detail: "the watch closed before all initial objects were received")
      return handleStreamingListFailure(error, &generator)

    case (.watching(var watching), .watchOpened):
      watching.openedAt = now
      unauthorizedCount = 0
      state = .watching(watching)
      return []
    case (.watching(let watching), .received(let watchEvent)):
      return handleEvent(watchEvent, watching, &generator)
    case (.watching(let watching), .failed(let error)):
      if error.failure == .connection, watching.hasLasted(until: now) {
        failureCount = 0
        state = .checking(version: watching.version)
        return [.report(error, retry: nil), .checkVersion]
      }
      let isOutage = watching.openedAt == nil && error.failure == .connection
      return handleFailure(error, version: isOutage ? nil : watching.version, &generator)
    case (.watching(let watching), .watchEnded):
      return handleWatchEnd(watching, now: now, &generator)
    case (.watching(let watching), .watchTimedOut):
      state = .checking(version: watching.version)
      return [.checkVersion]

    case (.checking(let version), .versionChecked(let serverVersion)):
      guard let server = serverVersion.flatMap({ UInt64($0) }), let own = UInt64(version),
        server < own
      else { return [startWatching(from: version, &generator)] }
      return [startListing(&generator)]
    case (.checking(let version), .failed(let error)):
      // A watch never resumes without a successful check. Checks have a short timeout, so they are not repeated forever.
      let isBusy = [.timeout, .tooManyRequests, .serverError].contains(error.failure)
      let repeatsCheck = isBusy && failureCount < Self.maximumCheckFailures
      let actions = handleFailure(error, version: repeatsCheck ? version : nil, &generator)
      if case .waitingToWatch = state { state = .waitingToCheck(version: version) }
      return actions

    case (.idle, _), (.listing, _), (.streaming, _), (.watching, _), (.checking, _),
      (.waitingToList, _), (.waitingToCheck, _),
      (.waitingToWatch, _):
      assertionFailure("the watch event is not valid in the current state")
      return []
    }
  }

  private mutating func startListing(_ generator: inout some RandomNumberGenerator) -> Action {
    guard usesStreamingLists, !needsRegularList else {
      needsRegularList = false
      state = .listing
      return .list
    }
    state = .streaming
    partialSnapshot = WatchSnapshot()
    return watchAction(version: nil, &generator)
  }

  private mutating func startWatching(
    from version: String, _ generator: inout some RandomNumberGenerator
  ) -> Action {
    state = .watching(WatchState(version: version))
    return watchAction(version: version, &generator)
  }

  /// Returns a watch action with a random timeout, so that clients do not all reconnect at the same time.
  private func watchAction(
    version: String?, _ generator: inout some RandomNumberGenerator
  ) -> Action {
    let seconds = Int.random(in: watchSeconds, using: &generator)
    return .watch(
      WatchOptions(
        resourceVersion: version, timeoutSeconds: seconds, sendsInitialEvents: version == nil),
      timeout: .seconds(seconds) + Self.timeoutMargin)
  }

  private mutating func handleInitialEvent(
    _ watchEvent: DecodedWatchEvent<R>, now: Instant, _ generator: inout some RandomNumberGenerator
  ) -> [Action] {
    switch watchEvent {
    case .upsert(let object, let version):
      partialSnapshot.objects[object.namespacedName] = object
      partialSnapshot.undecodable[object.namespacedName] = nil
      partialSnapshot.version = version
    case .remove(let key, let version):
      partialSnapshot.objects[key] = nil
      partialSnapshot.undecodable[key] = nil
      partialSnapshot.version = version
    case .undecodable(let object, let version):
      partialSnapshot.objects[object.key] = nil
      partialSnapshot.undecodable[object.key] = object
      partialSnapshot.version = version
    case .bookmark(let version, let isEndOfInitialEvents):
      partialSnapshot.version = version
      guard isEndOfInitialEvents else { break }
      (failureCount, unauthorizedCount) = (0, 0)
      state = .watching(WatchState(version: version, openedAt: now, hasReceivedEvent: true))
      defer { partialSnapshot = WatchSnapshot() }
      return [.replace(partialSnapshot)]
    case .error(let status):
      return handleStreamingListFailure(KubernetesError(status, request: "watch"), &generator)
    }
    return []
  }

  private mutating func handleStreamingListFailure(
    _ error: KubernetesError, _ generator: inout some RandomNumberGenerator
  ) -> [Action] {
    switch error.failure {
    case .badRequest, .invalid:
      // Streaming lists are disabled, or the server predates them.
      usesStreamingLists = false
      return [startListing(&generator)]
    case .serverError, .timeout, .malformedResponse:
      needsRegularList = true
      guard failureCount == 0, error.retryAfter == nil else { break }
      failureCount = 1
      return [.report(error, retry: nil), startListing(&generator)]
    case .connection: needsRegularList = true
    case .unauthorized, .forbidden, .notFound, .methodNotAllowed, .gone, .alreadyExists, .conflict,
      .tooManyRequests, .credentials, .invalidRequest, .writeRefused:
      break
    }
    return handleFailure(error, version: nil, &generator)
  }

  private mutating func handleEvent(
    _ watchEvent: DecodedWatchEvent<R>, _ watching: WatchState,
    _ generator: inout some RandomNumberGenerator
  ) -> [Action] {
    var watching = watching
    watching.hasReceivedEvent = true
    let action: Action?
    switch watchEvent {
    case .upsert(let object, let version):
      watching.version = version
      action = .upsert(object)
    case .remove(let key, let version):
      watching.version = version
      action = .remove(key)
    case .undecodable(let object, let version):
      watching.version = version
      action = .markUndecodable(object)
    case .bookmark(let version, _):
      watching.version = version
      action = nil
    case .error(let status):
      return handleFailure(
        KubernetesError(status, request: "watch"), version: watching.version, &generator)
    }
    failureCount = 0
    state = .watching(watching)
    return action.map { [$0] } ?? []
  }

  private mutating func handleWatchEnd(
    _ watching: WatchState, now: Instant, _ generator: inout some RandomNumberGenerator
  ) -> [Action] {
    if watching.hasReceivedEvent || watching.hasLasted(until: now) {
      failureCount = 0
      if watching.hasReceivedEvent { return [startWatching(from: watching.version, &generator)] }
      state = .checking(version: watching.version)
      return [.checkVersion]
    }
    let error = KubernetesError(.connection, detail: "the server closed the watch immediately")
    return handleFailure(error, version: watching.version, &generator)
  }

  /// Chooses the next actions after an error. `version` is the version to resume from, or `nil` if there is no complete
  /// list yet.
  private mutating func handleFailure(
    _ error: KubernetesError, version: String?, _ generator: inout some RandomNumberGenerator
  ) -> [Action] {
    failureCount += 1
    var resume = version
    var actions: [Action] = []
    switch error.failure {
    case .gone:
      resume = nil
      // A single 410 is normal after a long period without events, so relist immediately.
      if failureCount == 1 { return [.report(error, retry: nil), startListing(&generator)] }
    case .unauthorized:
      unauthorizedCount += 1
      actions.append(.renewCredentials)
      if unauthorizedCount == 1 {
        return [.report(error, retry: nil)] + actions + [retryAction(from: resume, &generator)]
      }
    case .badRequest, .forbidden, .notFound, .methodNotAllowed, .alreadyExists, .conflict,
      .invalid, .tooManyRequests, .serverError, .timeout, .connection, .malformedResponse,
      .credentials, .invalidRequest, .writeRefused:
      if error.isVersionTooLarge { resume = nil }
    }
    if error.isWatchCacheInitializing, failureCount <= Self.maximumWatchCacheAttempts {
      state = resume.map { .waitingToWatch(version: $0) } ?? .waitingToList
      let delay = Self.watchCacheBackoff.delay(afterFailures: failureCount, using: &generator)
      return [.report(error, retry: nil), .wait(delay)]
    }
    let delay = max(backoff.delay(afterFailures: failureCount, using: &generator), error.retryDelay)
    let mayHaveRestarted = [.connection, .serverError].contains(error.failure)
    state =
      resume.map { mayHaveRestarted ? .waitingToCheck(version: $0) : .waitingToWatch(version: $0) }
      ?? .waitingToList
    return [.report(error, retry: delay)] + actions + [.wait(delay)]
  }

  private mutating func retryAction(
    from version: String?, _ generator: inout some RandomNumberGenerator
  ) -> Action {
    guard let version else { return startListing(&generator) }
    return startWatching(from: version, &generator)
  }
}

extension KubernetesError {
  /// Whether the requested resource version is ahead of the server's, for example after a restore from backup.
  /// Without a relist, the store would hold stale objects until the server catches up.
  var isVersionTooLarge: Bool {
    status?.details?.causes?.contains { $0.reason == "ResourceVersionTooLarge" } ?? false
  }
}
