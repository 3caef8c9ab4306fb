import Logging
import MetalLBOperator
import ServiceLifecycle
import Testing

@Suite(.timeLimit(.minutes(3))) struct RestartingServiceGroupTests {
  private struct Failure: Error {}

  private struct RecordingService: Service {
    var settings: Int
    var recordEvent: @Sendable (String) -> Void

    func run() async throws {
      if settings < 0 { throw Failure() }
      recordEvent("start \(settings)")
      try? await gracefulShutdown()
      recordEvent("stop \(settings)")
    }
  }

  private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

  @Test func `Each change stops the running services before starting new ones`() async throws {
    let (settings, change) = AsyncStream.makeStream(of: Int.self)
    let (events, continuation) = AsyncStream.makeStream(of: String.self)
    let restarting = RestartingServiceGroup(settings, logger: logger) { settings in
      [RecordingService(settings: settings) { continuation.yield($0) }]
    }
    let group = ServiceGroup(services: [restarting], logger: logger)
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask {
        try await group.run()
        continuation.finish()
      }
      // Two changes arrive before the first service has started.
      change.yield(1)
      change.yield(2)
      var seen: [String] = []
      for await event in events {
        seen.append(event)
        if event == "start 2" { change.yield(3) }
        if event == "start 3" { await group.triggerGracefulShutdown() }
      }
      #expect(
        seen.filter { $0 != "start 1" && $0 != "stop 1" } == [
          "start 2", "stop 2", "start 3", "stop 3",
        ])
      try await tasks.waitForAll()
    }
  }

  @Test func `Shuts down even if it never received settings`() async throws {
    let (settings, change) = AsyncStream.makeStream(of: Int.self)
    defer { change.finish() }
    let (events, continuation) = AsyncStream.makeStream(of: String.self)
    let restarting = RestartingServiceGroup(settings, logger: logger) { settings in
      [RecordingService(settings: settings) { continuation.yield($0) }]
    }
    let other = RecordingService(settings: 0) { continuation.yield($0) }
    let group = ServiceGroup(services: [restarting, other], logger: logger)
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await group.run() }
      for await _ in events { break }
      await group.triggerGracefulShutdown()
      try await tasks.waitForAll()
    }
  }

  @Test func `A failing service stops the whole group`() async throws {
    let (settings, change) = AsyncStream.makeStream(of: Int.self)
    change.yield(-1)
    let restarting = RestartingServiceGroup(settings, logger: logger) { settings in
      [RecordingService(settings: settings) { _ in }]
    }
    await #expect(throws: Failure.self) { try await restarting.run() }
  }
}
