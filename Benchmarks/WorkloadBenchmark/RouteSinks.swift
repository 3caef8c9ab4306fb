import BGPMessages
import Glibc
import LinuxNetwork
import NetworkAddresses
import Synchronization

/// Minimal routers that only record when they receive routes, so that their cost is negligible compared with the
/// speaker under test.
final class RouteSinks: Sendable {
  static let asNumber = ASNumber(64513)
  /// The timeout for receiving routes.
  static let timeout = Duration.seconds(60)

  /// One session and its socket.
  fileprivate struct Session {
    var socket: Int32
    var stream = MessageStream()
    /// One bit for each host route in 10.0.0.0/8. A set would take longer to fill than the fastest speaker takes to send.
    var routeBitmap = [UInt64](repeating: 0, count: 1 << 18)
    var routeCount = 0
    var isEstablished = false
  }

  private let sessions: Mutex<[Session]>

  private init(_ sockets: [(Int32, IPv4Address)]) throws {
    for (socket, address) in sockets { try Self.sendOpen(socket, as: address) }
    sessions = Mutex(sockets.map { Session(socket: $0.0) })
  }

  deinit {
    sessions.withLock { sessions in
      for session in sessions { close(session.socket) }
    }
  }

  /// Connects from each address to a speaker, which may still be starting.
  static func openSessions(
    to speaker: IPv4Address, from addresses: [IPv4Address]
  ) async throws -> RouteSinks {
    var sockets: [(Int32, IPv4Address)] = []
    for address in addresses {
      while true {
        let socket = try makeBoundSocket(at: address, port: 0)
        if try withSocketAddress(speaker, port: 179, { connect(socket, $0, $1) }) == 0 {
          sockets.append((socket, address))
          break
        }
        close(socket)
        try await Task.sleep(for: .milliseconds(20))
      }
    }
    return try RouteSinks(sockets)
  }

  /// Listens on port 179 at each address, and blocks until each listener has accepted a connection.
  static func acceptSessions(at addresses: [IPv4Address]) throws -> RouteSinks {
    let listeners = try addresses.map { address in
      let listener = try makeBoundSocket(at: address, port: 179)
      try checkSystemCall(listen(listener, 1))
      return listener
    }
    return try RouteSinks(
      zip(listeners, addresses).map { listener, address in
        defer { close(listener) }
        return (try checkSystemCall(accept(listener, nil, nil)), address)
      })
  }

  private static func sendOpen(_ socket: Int32, as address: IPv4Address) throws {
    var bytes: [UInt8] = []
    OpenMessage(
      asNumber: Self.asNumber, holdTime: 3600, identifier: address,
      capabilities: [.multiprotocol(RouteFamily(.ipv4))]
    ).encode(into: &bytes)
    try send(bytes, to: socket)
  }

  // MARK: Routes

  /// Blocks until every router has `count` prefixes. Returns the arrival time of the last prefix, or nil after
  /// ``timeout``.
  ///
  /// - Parameter sendsKeepalives: Whether to send a KEEPALIVE after every idle millisecond. An idle BIRD sends its last
  ///   UPDATE only when it handles its next event.
  func waitForRoutes(_ count: Int, sendsKeepalives: Bool = false) throws -> ContinuousClock.Instant?
  {
    try read(sendsKeepalives: sendsKeepalives) { $0.routeCount >= count }
  }

  /// Blocks until every router has the route to an address, or until none has it. Returns the time at which the last
  /// router recorded the change.
  func waitForRoute(_ address: IPv4Address, isPresent: Bool) throws -> ContinuousClock.Instant {
    guard
      let end = try read(
        sendsKeepalives: false, until: { $0.hasRoute(to: address.rawValue) == isPresent })
    else { throw BenchmarkError(description: "no UPDATE for \(address)") }
    return end
  }

  private func read(
    sendsKeepalives: Bool, until isDone: (Session) -> Bool
  ) throws -> ContinuousClock.Instant? {
    let deadline = ContinuousClock.now + Self.timeout
    return try sessions.withLock { sessions in
      while !sessions.allSatisfy(isDone) {
        guard .now < deadline else { return nil }
        if try Self.read(&sessions, milliseconds: sendsKeepalives ? 1 : 1000) { continue }
        for session in sessions where session.isEstablished {
          try Self.sendKeepalive(to: session.socket)
        }
      }
      return .now
    }
  }

  private static func sendKeepalive(to socket: Int32) throws {
    var bytes: [UInt8] = []
    KeepaliveMessage.encode(into: &bytes)
    try send(bytes, to: socket)
  }

  /// Waits for data on any session. Returns whether data arrived in time.
  private static func read(_ sessions: inout [Session], milliseconds: Int32) throws -> Bool {
    var polled = sessions.map { pollfd(fd: $0.socket, events: Int16(POLLIN), revents: 0) }
    guard poll(&polled, nfds_t(polled.count), milliseconds) > 0 else { return false }
    for index in polled.indices where polled[index].revents != 0 {
      let bytes = try [UInt8](unsafeUninitializedCapacity: 1 << 18) { buffer, count in
        count = recv(sessions[index].socket, buffer.baseAddress, buffer.count, 0)
        guard count > 0 else {
          count = 0
          throw BenchmarkError(description: "the speaker closed a BGP session")
        }
      }
      sessions[index].stream.append(bytes)
      while let message = try sessions[index].stream.next(MessageFormat()) {
        switch message.type {
        case .open, .keepalive:
          try sendKeepalive(to: sessions[index].socket)
          sessions[index].isEstablished = true
        case .update: sessions[index].apply(Array(message.body))
        case .notification:
          throw BenchmarkError(
            description: "the speaker rejected the session: \(Array(message.body))")
        case .routeRefresh: break
        }
      }
    }
    return true
  }

  // MARK: Sockets

  private static func makeBoundSocket(at address: IPv4Address, port: UInt16) throws -> Int32 {
    let socket = try checkSystemCall(
      Glibc.socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0))
    var yes: Int32 = 1
    setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, 4)
    setsockopt(socket, Int32(IPPROTO_TCP), TCP_NODELAY, &yes, 4)
    _ = try withSocketAddress(address, port: port) { try checkSystemCall(bind(socket, $0, $1)) }
    return socket
  }

  private static func send(_ bytes: [UInt8], to socket: Int32) throws {
    guard Glibc.send(socket, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count else {
      throw BenchmarkError(description: "the speaker closed a BGP session")
    }
  }

  private static func withSocketAddress<Result>(
    _ address: IPv4Address, port: UInt16,
    _ body: (UnsafePointer<sockaddr>, socklen_t) throws -> Result
  ) throws -> Result {
    var raw = sockaddr_in()
    raw.sin_family = sa_family_t(AF_INET)
    raw.sin_port = port.bigEndian
    raw.sin_addr.s_addr = address.rawValue.bigEndian
    return try withUnsafePointer(to: &raw) { pointer in
      try pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        try body($0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
  }

  @discardableResult
  private static func checkSystemCall(_ result: Int32) throws -> Int32 {
    guard result >= 0 else {
      throw BenchmarkError(description: "a socket: \(String(cString: strerror(errno)))")
    }
    return result
  }
}

extension RouteSinks.Session {
  /// Processes the body of an UPDATE (RFC 4271 §4.3): withdrawn routes, path attributes and NLRI. The first two are
  /// preceded by their length in bytes.
  fileprivate mutating func apply(_ body: [UInt8]) {
    func length(at index: Int) -> Int { Int(body[index]) << 8 | Int(body[index + 1]) }
    let attributes = 2 + length(at: 0)
    apply(body[2..<attributes], isPresent: false)
    apply(body[(attributes + 2 + length(at: attributes))...], isPresent: true)
  }

  fileprivate func hasRoute(to address: UInt32) -> Bool {
    routeBitmap[Int(address & 0xff_ffff) / 64] >> (address % 64) & 1 == 1
  }

  /// Each host route consists of the prefix length, 32, and four address bytes.
  private mutating func apply(_ prefixes: ArraySlice<UInt8>, isPresent: Bool) {
    for start in stride(from: prefixes.startIndex, to: prefixes.endIndex, by: 5) {
      let address = (1...4).reduce(UInt32(0)) { $0 << 8 | UInt32(prefixes[start + $1]) }
      guard hasRoute(to: address) != isPresent else { continue }
      routeBitmap[Int(address & 0xff_ffff) / 64] ^= 1 << UInt64(address % 64)
      routeCount += isPresent ? 1 : -1
    }
  }
}
