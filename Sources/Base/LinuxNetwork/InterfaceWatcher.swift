import Synchronization

/// Publishes the complete list of a network namespace's interfaces and their addresses after each change to its
/// ``HostInterfaces``.
///
/// A dedicated thread reads the kernel's notifications and starts over after an error.
package final class InterfaceWatcher: Sendable {
  /// A stream of interface lists for a single consumer. Only the latest list is buffered. The stream finishes when
  /// ``run()`` returns.
  package let changes: AsyncStream<[NetworkInterface]>
  private let continuation: AsyncStream<[NetworkInterface]>.Continuation
  private let namespace: NetworkNamespace?
  private let stopSignal: ThreadSignal

  private static let retryInterval = Duration.seconds(10)

  package init(namespace: NetworkNamespace? = nil) throws(LinuxError) {
    (changes, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    self.namespace = namespace
    stopSignal = try ThreadSignal()
  }

  /// Watches the interfaces until the calling task is canceled. Call this method only once.
  package func run() async throws {
    defer { continuation.finish() }
    try await NetworkThread.run(name: "addresses", in: namespace, signal: stopSignal) { [self] in
      while !stopSignal.isStopped {
        do throws(LinuxError) {
          try watch()
        } catch {
          let pause = try Poller()
          try pause.add(stopSignal.descriptor, token: 0)
          var tokens: [UInt64] = []
          try pause.wait(timeout: Self.retryInterval, into: &tokens)
        }
      }
    }
  }

  private func watch() throws(LinuxError) {
    let poller = try Poller()
    var monitor = try InterfaceMonitor()
    try poller.add(stopSignal.descriptor, token: 0)
    try poller.add(monitor.descriptor, token: 1)
    var hostChange = try HostChangeSignal()
    let batchPoller = try Poller()
    try batchPoller.add(stopSignal.descriptor, token: 0)
    try batchPoller.add(hostChange.descriptor, token: 1)
    var hostInterfaces = HostInterfaces()
    _ = hostInterfaces.apply(try monitor.resynchronize())
    continuation.yield(monitor.interfaces)
    var tokens: [UInt64] = []
    while !stopSignal.isStopped {
      try poller.wait(timeout: nil, into: &tokens)
      let (changes, concernsOnlyPods) = try hostChange.processNotifications(
        of: &monitor, updating: &hostInterfaces)
      if !changes.isEmpty {
        continuation.yield(monitor.interfaces)
      } else if concernsOnlyPods {
        try batchPoller.wait(timeout: HostChangeSignal.batchInterval, into: &tokens)
      }
    }
  }
}
