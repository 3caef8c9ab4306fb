import Foundation
import Logging
import Membership
import NetworkAddresses
import PrometheusMetrics
import Synchronization
import Testing

@testable import MembershipTransport

/// A block of loopback addresses that no other test uses. All of 127.0.0.0/8 is local, so they need no setup.
struct LoopbackBlock {
  private static let allocatedBlockCount = Atomic<UInt8>(0)
  private let prefix: [UInt8]

  init() {
    let number = Self.allocatedBlockCount.wrappingAdd(1, ordering: .relaxed).newValue
    let process = ProcessInfo.processInfo.processIdentifier
    prefix = [127, UInt8(process >> 8 & 0x3f) + 64, UInt8(process & 0xff), number]
  }

  /// Returns the address of a host in the block. `number` must be between 1 and 8.
  func host(_ number: UInt8) throws -> IPAddress {
    var bytes = prefix
    bytes[3] = (bytes[3] &* 8) &+ number
    return try #require(IPAddress(bytes: bytes))
  }

  func memberAddress(_ number: UInt8, port: UInt16 = 7946) throws -> MemberAddress {
    try #require(MemberAddress(bytes: host(number).bytes, port: port))
  }
}

/// A member under test, with methods that wait for a view or an event.
final class ObservedMember: Sendable {
  private struct State {
    var view = MembershipView()
    var events: [MembershipStateMachine.Event] = []
    var waiters: [(holds: @Sendable (State) -> Bool, gate: AsyncStream<Void>.Continuation)] = []

    mutating func takeSatisfiedWaiters() -> [AsyncStream<Void>.Continuation] {
      let now = self
      waiters.removeAll { $0.holds(now) }
      return now.waiters.filter { $0.holds(now) }.map(\.gate)
    }
  }

  private final class Recorder: Sendable {
    let state = Mutex(State())

    func record(_ view: MembershipView, _ events: [MembershipStateMachine.Event]) {
      let ready = state.withLock { state in
        state.view = view
        state.events += events
        return state.takeSatisfiedWaiters()
      }
      for gate in ready { gate.finish() }
    }
  }

  let daemon: MembershipDaemon
  let registry = PrometheusRegistry()
  private let recorder: Recorder

  init(_ configuration: MembershipConfiguration) {
    let recorder = Recorder()
    self.recorder = recorder
    var logger = Logger(label: configuration.name)
    logger.logLevel = .critical
    daemon = MembershipDaemon(
      configuration, metrics: MembershipMetrics(factory: registry), logger: logger
    ) { recorder.record($0, $1) }
  }

  /// Runs a member for the duration of `body`, then stops it without leaving the cluster.
  ///
  /// - Parameter peers: The initial peers. If nil, the initial join does not start until the test sets them.
  static func run<Result: Sendable>(
    _ configuration: MembershipConfiguration, peers: Set<MemberAddress>? = [],
    _ body: (ObservedMember) async throws -> Result
  ) async throws -> Result {
    let member = ObservedMember(configuration)
    if let peers { member.daemon.setPeers(peers) }
    let running = Task { try await member.daemon.run() }
    do {
      if peers != nil { try await member.waitForView { $0.isInitialJoinComplete } }
      let result = try await body(member)
      running.cancel()
      try await running.value
      return result
    } catch {
      running.cancel()
      _ = await running.result
      throw error
    }
  }

  var view: MembershipView { recorder.state.withLock { $0.view } }
  var memberNames: Set<String> { Set(view.presentMembers.map(\.name)) }

  /// Waits until the view satisfies a condition.
  func waitForView(_ condition: @escaping @Sendable (MembershipView) -> Bool) async throws {
    try await wait { condition($0.view) }
  }

  /// Waits until a matching event has occurred since the last ``clearEvents()``.
  func waitForEvent(_ predicate: @escaping @Sendable (MembershipStateMachine.Event) -> Bool)
    async throws
  {
    try await wait { $0.events.contains(where: predicate) }
  }

  func clearEvents() {
    recorder.state.withLock { $0.events = [] }
  }

  var events: [MembershipStateMachine.Event] { recorder.state.withLock { $0.events } }

  /// Waits until the condition holds. Throws if the task is canceled, so that the test's time limit ends the wait.
  private func wait(_ condition: @escaping @Sendable (State) -> Bool) async throws {
    let (opened, gate) = AsyncStream.makeStream(of: Void.self)
    let isReady = recorder.state.withLock { state in
      if condition(state) { return true }
      state.waiters.append((condition, gate))
      return false
    }
    if isReady { return }
    for await _ in opened {}
    try Task.checkCancellation()
  }

  /// Returns the sum of all series of a metric that contain `label`.
  func metricValue(_ name: String, label: String = "") -> Double {
    registry.render().split(separator: "\n").reduce(0) { sum, line in
      guard line.hasPrefix("\(name) ") || line.hasPrefix("\(name){"),
        label.isEmpty || line.contains(label),
        let value = line.split(separator: " ").last.flatMap({ Double($0) })
      else { return sum }
      return sum + value
    }
  }
}
