import CLinuxNetwork

/// Tracks the interfaces in the network namespace of the creating thread. It reads a full dump, then applies
/// notifications, and reads another dump if the kernel drops notifications.
///
/// Use from a single thread, which waits until ``descriptor`` is readable and then calls ``processNotifications()``.
/// The kernel generates a dump synchronously, so no method blocks.
package struct InterfaceMonitor: ~Copyable {
  private var socket: OwnedDescriptor
  private var receiveBuffer: [UInt8]
  private var table = InterfaceTable()
  private var lastRequestSequence: UInt32 = 0

  /// Subscribes to notifications. The interface list is empty until the first call to ``resynchronize()``.
  package init() throws(LinuxError) {
    self.init(socket: try Self.openSubscribedSocket())
  }

  private init(socket: consuming OwnedDescriptor) {
    self.socket = socket
    // The kernel fills at most 32 KiB per dump message; a notification about a link with many virtual functions can
    // be larger than a page.
    receiveBuffer = [UInt8](repeating: 0, count: 1 << 16)
  }

  static func openSubscribedSocket() throws(LinuxError) -> OwnedDescriptor {
    let groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR
    return try OwnedDescriptor(cln_route_socket(UInt32(groups)), "open route socket")
  }

  /// Replaces a failed socket. Call ``resynchronize()`` afterward to catch up on missed changes.
  package mutating func reopen() throws(LinuxError) { socket = try Self.openSubscribedSocket() }

  /// The file descriptor, which is readable when notifications are pending.
  package var descriptor: Int32 { socket.rawValue }

  /// The interfaces and their addresses, sorted by index.
  package var interfaces: [NetworkInterface] { table.interfaces }

  /// Returns the interfaces with the given names, in no particular order.
  func interfaces(named names: Set<String>) -> [NetworkInterface] { table.interfaces(named: names) }

  /// Reads all pending notifications. A link that went down and came back up yields two changes.
  package mutating func processNotifications() throws(LinuxError) -> [InterfaceTable.Change] {
    do {
      while let messages = try receive() {
        for message in messages { table.apply(message.body) }
      }
    } catch {
      guard error.isOutOfBufferSpace else { throw error }
      return try resynchronize()
    }
    return table.takeChanges()
  }

  /// Reads all interfaces again and returns the changes. Call it occasionally to recover from lost notifications.
  package mutating func resynchronize() throws(LinuxError) -> [InterfaceTable.Change] {
    for _ in 0..<8 {
      table.beginDump()
      let linksAreConsistent = try dump(.links)
      let addressesAreConsistent = try dump(.addresses)
      if linksAreConsistent && addressesAreConsistent { break }
    }
    // After eight attempts, use the latest dump. Later notifications will correct it.
    table.endDump()
    return table.takeChanges()
  }

  /// Requests a dump and applies its messages, along with any interleaved notifications. Returns false if the dump is
  /// inconsistent or the kernel dropped notifications.
  private mutating func dump(_ request: RouteRequest) throws(LinuxError) -> Bool {
    lastRequestSequence &+= 1
    let bytes = request.encode(sequence: lastRequestSequence)
    try socket.sendNetlink(bytes, operation: "send route request")
    var isConsistent = true
    while true {
      let messages: [RouteMessage]
      do throws(LinuxError) {
        guard let received = try receive() else {
          throw LinuxError("read interfaces", code: EAGAIN)
        }
        messages = received
      } catch {
        guard error.isOutOfBufferSpace else { throw error }
        // Only notifications were dropped. The kernel writes dump messages only when the socket buffer has room.
        isConsistent = false
        continue
      }
      for message in messages {
        table.apply(message.body)
        guard message.sequence == lastRequestSequence else { continue }
        if message.isDumpInterrupted { isConsistent = false }
        switch message.body {
        case .done: return isConsistent
        case .acknowledgment(let code) where code != 0:
          throw LinuxError("read interfaces", code: code)
        case .acknowledgment, .link, .linkRemoved, .address, .addressRemoved, .neighbor, .other:
          continue
        }
      }
    }
  }

  /// Returns the messages in the next datagram, or nil if none is pending.
  private mutating func receive() throws(LinuxError) -> [RouteMessage]? {
    let length = cln_route_receive(socket.rawValue, &receiveBuffer, UInt32(receiveBuffer.count))
    if length == -EAGAIN { return nil }
    let count = Int(try LinuxError.check(length, "read route socket"))
    // Treat a truncated datagram as if the kernel had dropped it.
    guard count <= receiveBuffer.count else { throw LinuxError("read route socket", code: ENOBUFS) }
    return RouteMessage.decode(receiveBuffer.span.bytes.extracting(0..<count))
  }
}

extension NetworkInterface {
  /// Returns the interfaces in the calling thread's network namespace, sorted by index.
  package static func all() throws(LinuxError) -> [NetworkInterface] {
    var monitor = try InterfaceMonitor()
    _ = try monitor.resynchronize()
    return monitor.interfaces
  }
}
