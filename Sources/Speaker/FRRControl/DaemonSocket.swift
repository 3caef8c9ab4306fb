internal import Dispatch
internal import FoundationEssentials
internal import Glibc

/// A connection to one of FRR's daemons, over the socket that `vtysh` uses.
///
/// `vtysh` takes 100 ms to start, whereas a response over this socket takes less than 0.1 ms. A command is terminated
/// by a NUL byte. The response consists of text, three NUL bytes, and a status byte that is zero on success.
struct DaemonSocket: Sendable {
  /// The timeout for one command, in seconds. It equals that of the liveness probe.
  private static let timeoutSeconds = 10
  /// The maximum output of one command, in bytes.
  private static let maximumResponseSize = 64 << 20
  /// The queue that keeps blocking I/O off Swift's cooperative thread pool.
  private static let queue = DispatchQueue(label: "metallb.frr")

  let path: String

  /// Creates a client for the named FRR daemon.
  ///
  /// - Parameter directory: The directory that contains the daemons' sockets.
  init(_ daemon: String, in directory: String) { path = "\(directory)/\(daemon).vty" }

  /// Runs commands in order and returns the output of the last command.
  ///
  /// - Throws: ``VTYShellError`` for the first command that the daemon rejects. Earlier commands remain in effect.
  @discardableResult
  func run(_ commands: [String]) async throws -> String {
    try await withCheckedThrowingContinuation { continuation in
      Self.queue.async { continuation.resume(with: Result { try execute(commands) }) }
    }
  }

  private func execute(_ commands: [String]) throws -> String {
    let socket = try openConnection()
    defer { close(socket) }
    var response = ""
    for command in commands {
      try send(Array(command.utf8) + [0], to: socket)
      let (text, status) = try receive(from: socket)
      guard status == 0 else {
        throw VTYShellError(
          command: command.redactingPasswords,
          message: text.split(separator: "\n").joined(separator: "; ").redactingPasswords)
      }
      response = text
    }
    return response
  }

  private func openConnection() throws -> Int32 {
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    let bytes = Array(path.utf8) + [0]
    guard bytes.count <= MemoryLayout.size(ofValue: address.sun_path) else {
      throw POSIXError(.ENAMETOOLONG)
    }
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: bytes) }
    let result = socket(AF_UNIX, Int32(bitPattern: SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard result >= 0 else { throw POSIXError.last }
    var timeout = timeval(tv_sec: Self.timeoutSeconds, tv_usec: 0)
    for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
      setsockopt(result, SOL_SOCKET, option, &timeout, socklen_t(MemoryLayout<timeval>.size))
    }
    let size = socklen_t(MemoryLayout<sockaddr_un>.size)
    let status = withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { connect(result, $0, size) }
    }
    guard status == 0 else {
      let error = POSIXError.last
      close(result)
      throw error
    }
    return result
  }

  private func send(_ bytes: [UInt8], to socket: Int32) throws {
    var rest = bytes[...]
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes {
        Glibc.send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
      }
      guard count >= 0 || errno == EINTR else { throw POSIXError.last }
      rest = rest.dropFirst(max(count, 0))
    }
  }

  private func receive(from socket: Int32) throws -> (text: String, status: UInt8) {
    var response: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let count = recv(socket, &buffer, buffer.count, 0)
      guard count >= 0 else {
        if errno == EINTR { continue }
        throw POSIXError.last
      }
      response += buffer[..<count]
      if response.count >= 4, response.suffix(4).prefix(3).allSatisfy({ $0 == 0 }) {
        return (String(decoding: response.dropLast(4), as: UTF8.self), response[response.count - 1])
      }
      guard count > 0, response.count < Self.maximumResponseSize else { throw POSIXError(.EPROTO) }
    }
  }
}

extension POSIXError {
  /// The error in `errno`.
  static var last: POSIXError { POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
}
