import Layer2Transport
import ServiceLifecycle
import Timekeeping

/// Runs the announcer and forwards its interface changes and reports.
struct AnnouncingLinks: ServiceLifecycle.Service {
  let announcer: any AddressAnnouncing
  let serviceAnnouncer: ServiceAnnouncer
  let publisher: InterfacePublisher
  let time: TimeSource
  let check: ConfigurationCheck
  let view: ViewFollower
  let reporter: NodeAddressReporter
  private let known = Gate()

  /// Returns once the interfaces have been read.
  func waitUntilKnown() async throws { try await known.wait() }

  func run() async throws {
    try await withGracefulShutdownHandler {
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          for await _ in announcer.interfaceChanges {
            let kernel = announcer.kernelAddresses
            view.update(kernel)
            reporter.report(kernel.configured)
            known.open()
            publisher.publish(now: time.now)
            check.schedule()
            serviceAnnouncer.noteInterfaceChange()
          }
        }
        group.addTask {
          for await report in announcer.reports { serviceAnnouncer.handle(report) }
        }
        try await announcer.run()
        group.cancelAll()
      }
    } onGracefulShutdown: {
      announcer.stop()
    }
  }
}
