internal import CompactCollections
internal import ErrorText
internal import KubernetesAPI
internal import KubernetesClient
internal import Logging
internal import Timekeeping

/// Drives a `WatchStateMachine`: sends its requests, decodes the responses, updates the store and calls handlers. All
/// of this runs on one actor, so handlers see changes in order.
actor Reflector<R: KubernetesResource> {
  typealias Action = WatchStateMachine<R>.Action

  struct Selection: Sendable {
    var kind: ResourceKind
    var namespace: String?
    var labelSelector: String?
    var fieldSelector: String?
    /// Whether the selectors include an ``InformerFilter``.
    var isFiltered = false

    var listOptions: ListOptions {
      ListOptions(labelSelector: labelSelector, fieldSelector: fieldSelector)
    }

    /// Returns the selection with the filter added to its selectors.
    func adding(_ filter: InformerFilter?) -> Selection {
      var selection = self
      switch filter {
      case .fields(let text):
        selection.fieldSelector = fieldSelector.map { "\($0),\(text)" } ?? text
      case .labels(let text):
        selection.labelSelector = labelSelector.map { "\($0),\(text)" } ?? text
      case nil: return self
      }
      selection.isFiltered = true
      return selection
    }
  }

  /// The server or a proxy has rejected a request because of the ``InformerFilter``.
  struct FilterRejectedError: Error {
    var cause: KubernetesError
  }

  /// A notification to the informer.
  enum Notification: Sendable {
    case changed(Change<R>)
    /// The availability of the kind or the set of undecodable objects has changed.
    case readabilityChanged(previous: Availability)
    case list(ListEvent)
  }

  /// The pause between batches of watch events while this process has a backlog of writes.
  private static var batchInterval: Duration { .milliseconds(100) }
  /// The maximum label selector length, in bytes, that every proxy is assumed to accept.
  private static var safeSelectorLength: Int { 256 }
  /// The number of consecutive connection resets needed to treat a long filter as rejected.
  private static var maximumConnectionResets: Int { 3 }
  /// The timeout for checking a version or a missing kind. It is short because the connection may be dead.
  private static var checkTimeout: Duration { .seconds(5) }

  private let client: APIClient
  private let selection: Selection
  private let ownWrites: Informer<R>.OwnWriteCallbacks?
  private let transform: (@Sendable (inout R) -> Void)?
  private let store: Store<R>
  private let time: TimeSource
  private let logger: Logger
  private let notify: @Sendable (Notification) -> Void
  private let policy: ListPolicy
  private var stateMachine: WatchStateMachine<R>
  /// The last resource version seen by the previous reflector. Only the first list request uses it.
  private var inheritedVersion: String?
  /// Whether the last list request succeeded. If so, the next list is a relist.
  private var hasListed = false
  /// Whether the next list is compressed. A truncated or oversized response is indistinguishable from a lost connection,
  /// so compression is toggled after either error.
  private var acceptsGzip: Bool
  /// The number of connection resets since the last watch was opened. A reset counts only if the server is
  /// otherwise reachable.
  private var connectionResetCount = 0
  /// The 403 or 404 error that caused the next wait.
  private var rejection: KubernetesError?
  /// The time at which the current watch was requested or last delivered an event.
  private var lastActivity: ContinuousClock.Instant
  private var generator = SystemRandomNumberGenerator()
  private let representation = Representation(of: R.self)

  init(
    client: APIClient, selection: Selection, policy: ListPolicy, inheritedVersion: String?,
    ownWrites: Informer<R>.OwnWriteCallbacks?,
    transform: (@Sendable (inout R) -> Void)?,
    store: Store<R>, time: TimeSource, logger: Logger,
    notify: @escaping @Sendable (Notification) -> Void
  ) {
    self.client = client
    self.selection = selection
    self.policy = policy
    acceptsGzip = policy.isCompressed
    self.inheritedVersion = inheritedVersion
    stateMachine = WatchStateMachine(
      usesStreamingLists: !policy.isCompressed, startsWithRegularList: inheritedVersion != nil,
      isUrgent: policy.isUrgent)
    lastActivity = time.now
    self.ownWrites = ownWrites
    self.transform = transform
    self.store = store
    self.time = time
    self.logger = logger
    self.notify = notify
  }

  /// The resource version of the store, or `nil` if the next list must be a consistent read.
  var resourceVersion: String? { stateMachine.resourceVersion ?? inheritedVersion }

  /// Lists and watches until the task is canceled, then throws `CancellationError`. Also throws ``FilterRejectedError``.
  func run() async throws {
    var operation = perform(step(.start))
    while true {
      try Task.checkCancellation()
      if hasListed, operation == .list || stateMachine.isStreamingList {
        hasListed = false
        let jitter = policy.relistJitter()
        if jitter > .zero { try await time.sleep(for: jitter * Double.random(in: 0...1)) }
      }
      switch operation {
      case .list:
        operation = try await withTaskExecutorPreference(listExecutor) {
          perform(step(try await list()))
        }
        inheritedVersion = nil
      case .watch(let options, let timeout):
        operation = try await watch(options, timeout: timeout)
      case .checkVersion:
        operation = perform(step(try await checkVersion()))
      case .wait(let delay):
        if let rejection = rejection.take() { try await record(rejection) }
        try await time.sleep(for: delay)
        operation = perform(step(.waitFinished))
      case .renewCredentials, .replace, .upsert, .markUndecodable, .remove, .report, nil:
        assertionFailure("the step has no next operation")
        return
      }
    }
  }

  /// Lists are decoded on the global executor, in parallel and without delaying the event loop. If this process also
  /// writes the objects, they are decoded on the loop instead. Their updated versions are allocated on that thread, and
  /// malloc reuses freed memory only within the same thread's arena.
  private var listExecutor: any TaskExecutor {
    ownWrites == nil ? globalConcurrentExecutor : EventLoopTaskExecutor.shared
  }

  private func step(_ event: WatchStateMachine<R>.Event) -> [Action] {
    lastActivity = time.now
    let couldResume = stateMachine.resourceVersion != nil
    let actions = stateMachine.step(event, now: lastActivity, using: &generator)
    if couldResume, stateMachine.resourceVersion == nil { notify(.list(.watchLost)) }
    return actions
  }

  /// Performs the synchronous actions, such as store updates. Returns the request or wait to run next, or
  /// `nil` if the current watch continues.
  @discardableResult
  private func perform(_ actions: [Action]) -> Action? {
    var operation: Action?
    for action in actions {
      switch action {
      case .replace(let snapshot):
        updateStore { $0.replace(snapshot) }
        notify(.list(.listed))
        logger.debug("listed", metadata: ["objects": "\(snapshot.objects.count)"])
        (hasListed, acceptsGzip) = (true, policy.isCompressed)
      case .upsert(let object): updateStore { $0.upsert(object).map { [$0] } ?? [] }
      case .remove(let key): updateStore { $0.remove(key).map { [$0] } ?? [] }
      case .markUndecodable(let object):
        updateStore { contents in
          contents.markUndecodable(object)
          return []
        }
      case .report(let error, let retry):
        if error.isNotFound || error.isForbidden { rejection = error }
        logFailure(error, retry: retry)
      case .renewCredentials: client.renewCredentials()
      case .list, .watch, .checkVersion, .wait: operation = action
      }
    }
    return operation
  }

  private func updateStore(_ body: (inout StoreContents<R>) -> [Change<R>]) {
    let previous = store.availability
    let (changes, affectsReadability) = store.update(body)
    for change in changes { notify(.changed(change)) }
    if affectsReadability { notify(.readabilityChanged(previous: previous)) }
  }

  private func setAvailability(_ availability: Availability) {
    updateStore { contents in
      contents.availability = availability
      return []
    }
  }

  /// Records a 403 or 404 response. The API server checks permissions first, so either can mean that a CRD is missing.
  private func record(_ rejection: KubernetesError) async throws {
    if rejection.isNotFound, store.availability == .notInstalled { return }
    if rejection.isForbidden, selection.kind.group.isEmpty {
      return setAvailability(.rejected(rejection))
    }
    let isMissing = await client.withTimeout(Self.checkTimeout).isConfirmedMissing(selection.kind)
    try Task.checkCancellation()
    setAvailability(isMissing ? .notInstalled : .rejected(rejection))
  }

  private func list() async throws -> WatchStateMachine<R>.Event {
    do {
      var options = selection.listOptions
      options.representation = representation
      options.acceptsGzip = acceptsGzip
      options.minimumResourceVersion = inheritedVersion
      let list = try await client.list(
        selection.kind, namespace: selection.namespace, options: options, as: { decode($0) })
      var snapshot = WatchSnapshot<R>(version: list.metadata.resourceVersion ?? "")
      for item in list.items {
        switch item {
        case .upsert(let object, _): snapshot.objects[object.namespacedName] = object
        case .undecodable(let object, _): snapshot.undecodable[object.key] = object
        case .remove, .bookmark, .error: break
        }
      }
      return .listed(snapshot)
    } catch let error as KubernetesError {
      try await throwIfFilterRejected(error)
      if policy.isCompressed, [.connection, .malformedResponse].contains(error.failure) {
        acceptsGzip.toggle()
      }
      return .failed(error)
    }
  }

  private func checkVersion() async throws -> WatchStateMachine<R>.Event {
    // Other selectors could make the server scan all objects. RBAC rules with `resourceNames` need this selector.
    let name = selection.fieldSelector.flatMap { $0.hasPrefix("metadata.name=") ? $0 : nil }
    do {
      return .versionChecked(
        serverVersion: try await client.withTimeout(Self.checkTimeout)
          .currentResourceVersion(
            of: selection.kind, namespace: selection.namespace, fieldSelector: name))
    } catch let error as KubernetesError {
      return .failed(error)
    }
  }

  /// Throws if the filter is the cause of an error.
  ///
  /// Some proxies reset the connection instead of rejecting a long URL. That looks like an outage of the API server, so
  /// a reset counts only if a request with a short URL succeeds.
  private func throwIfFilterRejected(_ error: KubernetesError) async throws {
    guard selection.isFiltered else { return }
    if error.failure == .connection,
      selection.labelSelector?.utf8.count ?? 0 > Self.safeSelectorLength
    {
      let isReachable = (try? await client.getJSON("/version")) != nil
      connectionResetCount = isReachable ? connectionResetCount + 1 : 0
    }
    if error.failure == .badRequest || connectionResetCount >= Self.maximumConnectionResets {
      throw FilterRejectedError(cause: error)
    }
  }

  /// Reads a watch until the state machine requests another operation, `timeout` has elapsed or the watch is silent.
  private func watch(_ options: WatchOptions, timeout: Duration) async throws -> Action? {
    lastActivity = time.now
    let deadline = lastActivity + timeout
    let operation = try await withThrowingTaskGroup(of: Action?.self) { group in
      group.addTask { try await self.readWatch(options) }
      group.addTask {
        try await self.waitForSilence(until: deadline)
        return nil
      }
      var operation = try await group.next() ?? nil
      group.cancelAll()
      // If the watch and the timer finish at the same time, the result of the watch takes precedence.
      while let result = await group.nextResult() {
        if case .success(let action?) = result { operation = action }
      }
      return operation
    }
    if let operation { return operation }
    try Task.checkCancellation()
    return perform(step(.watchTimedOut))
  }

  private func waitForSilence(until deadline: ContinuousClock.Instant) async throws {
    while true {
      let end = min(deadline, lastActivity + WatchStateMachine<R>.maximumSilence)
      guard time.now < end else { return }
      try await time.sleep(until: end)
    }
  }

  private func readWatch(_ options: WatchOptions) async throws -> Action? {
    var options = options
    options.labelSelector = selection.labelSelector
    options.fieldSelector = selection.fieldSelector
    options.representation = representation
    do {
      let stream = try await client.watch(
        selection.kind, namespace: selection.namespace, options: options)
      connectionResetCount = 0
      perform(step(.watchOpened))
      // A watch that was temporarily forbidden resumes without a new list.
      if !stateMachine.isStreamingList { setAvailability(.listed) }
      let (operation, rest) = try await withTaskExecutorPreference(listExecutor) {
        var events = stream.makeAsyncIterator()
        return (try await readInitialEvents(&events), events)
      }
      if let operation { return operation }
      return try await readChanges(rest)
    } catch let error as KubernetesError {
      try Task.checkCancellation()
      // A rejected streaming list is retried as a regular list, because the server may not support streaming lists.
      if !stateMachine.isStreamingList { try await throwIfFilterRejected(error) }
      return perform(step(.failed(error)))
    }
  }

  /// Reads the initial events of a streaming list. Returns immediately for a regular watch.
  private func readInitialEvents(_ events: inout WatchStream.Iterator) async throws -> Action? {
    while stateMachine.isStreamingList {
      guard let event = try await events.next(isolation: self) else { return try handleWatchEnd() }
      if let operation = perform(step(.received(decodeEvent(event)))) { return operation }
    }
    return nil
  }

  private func readChanges(_ events: WatchStream.Iterator) async throws -> Action? {
    var (events, idleSince) = (events, time.now)
    while let event = try await events.next(isolation: self) {
      let hasWaited = time.now - idleSince > .milliseconds(1)
      if let operation = perform(step(.received(decodeEvent(event)))) { return operation }
      if hasWaited, ownWrites?.hasBacklog() == true {
        try await time.sleep(for: Self.batchInterval)
      }
      idleSince = time.now
    }
    return try handleWatchEnd()
  }

  private func handleWatchEnd() throws -> Action? {
    try Task.checkCancellation()
    return perform(step(.watchEnded))
  }

  private func decodeEvent(_ event: WatchEvent) -> DecodedWatchEvent<R> {
    switch event {
    case .added(let object), .modified(let object):
      guard let ownWrites, !stateMachine.isStreamingList else { return decode(object) }
      let (key, version) = object.identity
      guard let written = ownWrites.lastWrite(key) else { return decode(object) }
      if written.metadata.resourceVersion == version { return .upsert(written, version: version) }
      guard
        ObjectMeta(resourceVersion: version).numericResourceVersion
          < written.metadata.numericResourceVersion
      else {
        return decode(object)
      }
      // Skip this version: the event for our own, newer write will follow.
      return .bookmark(version: version, isEndOfInitialEvents: false)
    case .deleted(let object):
      let (key, version) = object.identity
      return .remove(key, version: version)
    case .bookmark(let version, let isEnd):
      return .bookmark(version: version, isEndOfInitialEvents: isEnd)
    case .error(let status): return .error(status)
    }
  }

  private nonisolated func decode(_ value: EncodedObject) -> DecodedWatchEvent<R> {
    do {
      var object = try value.decode(R.self)
      transform?(&object)
      return .upsert(object, version: object.metadata.resourceVersion ?? "")
    } catch {
      let object = UndecodableObject(value, kind: selection.kind, reason: error.plainText)
      logger.warning(
        "cannot decode an object; keeping its last valid version, if any",
        metadata: ["object": "\(object.key)", "reason": "\(object.reason)"])
      return .undecodable(object, version: value.identity.version)
    }
  }

  private func logFailure(_ error: KubernetesError, retry: Duration?) {
    var metadata: Logger.Metadata = ["error": "\(error.plainText)"]
    metadata["retryIn"] = retry.map { "\($0)" }
    // Errors that are retried immediately are routine for a watch, so they are logged at debug level.
    let level: Logger.Level =
      retry == nil || error.isNotFound || error.isForbidden ? .debug : .warning
    logger.log(level: level, "watch failed", metadata: metadata)
  }
}
