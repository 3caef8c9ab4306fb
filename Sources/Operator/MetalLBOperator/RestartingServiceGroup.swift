internal import ControllerRuntime
package import Logging
package import ServiceLifecycle
internal import Timekeeping

/// Runs services that read their settings only at startup, such as servers with TLS settings. When the settings change,
/// the services are shut down gracefully and replaced.
package struct RestartingServiceGroup<Settings: Sendable>: ServiceLifecycle.Service {
  private let settings: AsyncStream<Settings>
  private let logger: Logger
  private let makeServices: @Sendable (Settings) throws -> [any ServiceLifecycle.Service]

  /// - Parameters:
  ///   - settings: The stream of settings, whose first element starts the services. It must have no other consumer.
  ///   - makeServices: Creates at least one service, which runs until graceful shutdown.
  package init(
    _ settings: AsyncStream<Settings>, logger: Logger,
    makeServices: @escaping @Sendable (Settings) throws -> [any ServiceLifecycle.Service]
  ) {
    self.settings = settings
    self.logger = logger
    self.makeServices = makeServices
  }

  /// Runs until graceful shutdown or cancellation. Rethrows any error from the services.
  package func run() async throws {
    var next = await nextSettings()
    while let settings = next { next = try await serve(settings) }
  }

  /// Runs the services with `settings` until new settings arrive or the process shuts down.
  ///
  /// - Returns: The next settings, or `nil` on shutdown.
  private func serve(_ settings: Settings) async throws -> Settings? {
    let started = Latch()
    let group = ServiceGroup(
      running: [StartSignal(startLatch: started)] + (try makeServices(settings)), logger: logger)
    return try await withThrowingTaskGroup(of: Settings?.self) { tasks in
      tasks.addTask {
        try await group.run()
        return nil
      }
      tasks.addTask {
        guard let next = await nextSettings() else { return nil }
        // Wait until the group has started, because it cannot be shut down before then.
        try await started.wait()
        logger.info("restarting servers to apply new settings")
        await group.triggerGracefulShutdown()
        return next
      }
      var next: Settings?
      for try await found in tasks { next = found ?? next }
      return next
    }
  }

  private func nextSettings() async -> Settings? {
    await cancelWhenGracefulShutdown { [settings] in
      for await next in settings { return next }
      return nil
    }
  }

  /// Signals that its service group has started.
  private struct StartSignal: ServiceLifecycle.Service {
    let startLatch: Latch

    func run() async throws {
      startLatch.open()
      try? await gracefulShutdown()
    }
  }
}
