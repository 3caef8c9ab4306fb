internal import KubernetesClient

/// The API servers of this process: one shared by all tests, and a few for tests that need exclusive access. Each
/// server starts on first use.
actor ControlPlanes {
  static let shared = ControlPlanes()

  /// A server that is used by one test at a time.
  struct Exclusive: Sendable {
    let plane: ControlPlane
    fileprivate var baseline: StorageBaseline
  }

  /// The maximum number of exclusive servers. More would starve each other on machines with few cores.
  private static let limit = 2

  private var common: Task<ControlPlane, any Error>?
  /// The CRD installations on the shared server, keyed by the text of the definitions.
  private var definitions: [String: Task<Void, any Error>] = [:]
  private var count = 0
  private var free: [Exclusive] = []
  private var waiting: [CheckedContinuation<Void, Never>] = []

  /// Returns the server that tests share. Each test has its own namespace on it.
  func sharedPlane() async throws -> ControlPlane {
    // All tests await the same startup task, which must not be canceled along with the first test.
    let start = common ?? Task { try await ControlPlane.start() }
    common = start
    return try await start.value
  }

  /// Runs `install` once per text. All callers wait for it to finish.
  func define(_ text: String, _ install: @escaping @Sendable () async throws -> Void) async throws {
    let task = definitions[text] ?? Task { try await install() }
    definitions[text] = task
    try await task.value
  }

  /// Returns a server that contains no objects from other tests, waiting until one is available.
  func takeExclusive() async throws -> Exclusive {
    while free.isEmpty, count == Self.limit {
      await withCheckedContinuation { waiting.append($0) }
    }
    if let exclusive = free.popLast() { return exclusive }
    count += 1
    do {
      let plane = try await ControlPlane.start()
      return Exclusive(plane: plane, baseline: try await StorageBaseline(of: plane))
    } catch {
      count -= 1
      wakeNext()
      throw error
    }
  }

  /// Returns a server to the pool and removes what the test left in it.
  func giveBack(_ exclusive: Exclusive) async {
    var exclusive = exclusive
    do {
      try await exclusive.baseline.restore()
      free.append(exclusive)
    } catch {
      // The next test gets a new server.
      count -= 1
    }
    wakeNext()
  }

  private func wakeNext() {
    if !waiting.isEmpty { waiting.removeFirst().resume() }
  }
}
