import CLinuxNetwork

/// A descriptor that becomes readable when a link or an address of one of the ``HostInterfaces`` changes.
///
/// Each Pod causes several notifications, and waking up for them costs more than reading them. After a change that
/// concerned only Pods, a thread therefore waits for this signal instead of its ``InterfaceMonitor``, for at most
/// ``batchInterval``.
package struct HostChangeSignal: ~Copyable {
  /// The longest delay before a new host interface is noticed while Pods start or stop.
  package static let batchInterval = Duration.seconds(1)

  private let socket: OwnedDescriptor
  private var watchedIndexes: Set<Int32>?

  package init() throws(LinuxError) {
    self.init(socket: try InterfaceMonitor.openSubscribedSocket())
  }

  private init(socket: consuming OwnedDescriptor) { self.socket = socket }

  package var descriptor: Int32 { socket.rawValue }

  /// Clears the signal, and applies the monitor's pending notifications to the host interfaces.
  ///
  /// - Returns: The changes of host interfaces, and whether the thread may now wait for this signal instead of the monitor.
  package mutating func processNotifications(
    of monitor: inout InterfaceMonitor, updating interfaces: inout HostInterfaces
  ) throws(LinuxError) -> (changes: [InterfaceTable.Change], concernsOnlyPods: Bool) {
    // If the signal was set, the monitor may receive its copy of the notification a moment later.
    let wasSet = try reset(watching: interfaces)
    let changes = interfaces.apply(try monitor.processNotifications())
    return (changes, changes.isEmpty && !wasSet)
  }

  /// Clears the signal and returns whether it was set.
  package mutating func reset(watching interfaces: HostInterfaces) throws(LinuxError) -> Bool {
    let indexes = interfaces.indexes
    var wasSet = indexes != watchedIndexes
    if wasSet {
      let filter = PacketFilter.routeNotifications(about: indexes)
      try LinuxError.check(
        cln_attach_filter(descriptor, filter, UInt16(filter.count)), "filter route socket")
      watchedIndexes = indexes
    }
    var byte: UInt8 = 0
    while case let result = cln_route_receive(descriptor, &byte, 1), result != -EAGAIN {
      if result != -ENOBUFS { try LinuxError.check(result, "read route socket") }
      wasSet = true
    }
    return wasSet
  }
}
