internal import NetworkAddresses
internal import NetworkLab

/// The host outside the cluster that accesses its Services. It makes requests with curl and resolves addresses with
/// kernel ARP and arping, all of which are independent of MetalLB.
struct ClientHost: Sendable {
  let namespace: LabNamespace

  static let tools = [
    RequiredTool(name: "curl", package: "curl"),
    RequiredTool(name: "arping", package: "iputils-arping"),
  ]

  /// The timeout for one connection attempt, in seconds. It is long enough for a local network, and short enough to
  /// detect promptly when an address responds again.
  static let connectTimeout = "0.1"

  /// Runs `body` while capturing the ARP packets that the client sees.
  func watchingARP<Value: Sendable>(
    _ body: (PacketCapture) async throws -> Value
  ) async throws -> Value {
    try await namespace.withCapture(on: "eth0", filter: "arp") { try await body($0) }
  }

  /// The result of one HTTP request.
  enum Fetch: Sendable, Hashable {
    case answered(EchoAnswer)
    /// The connection was established and then broke.
    case broken
    /// No connection was established.
    case unanswered
  }

  /// Makes one HTTP request. Returns nil if it fails.
  func fetch(_ address: String, port: Int = 80) async throws -> EchoAnswer? {
    guard case .answered(let answer) = try await attempt(address, port: port) else { return nil }
    return answer
  }

  /// Makes one HTTP request.
  func attempt(_ address: String, port: Int = 80) async throws -> Fetch {
    let host = address.contains(":") ? "[\(address)]" : address
    let result = try await namespace.attempt([
      "curl", "--silent", "--noproxy", "*", "--connect-timeout", Self.connectTimeout, "--max-time",
      "1",
      "--write-out", "%{stderr}%{time_connect}", "http://\(host):\(port)/",
    ])
    try Task.checkCancellation()
    if result.status.isSuccess, let answer = EchoAnswer(result.output) { return .answered(answer) }
    return Self.hasConnected(curl: result.error) ? .broken : .unanswered
  }

  /// Parses curl's connect time, such as `0.000642`. Zero means that no connection was established.
  static func hasConnected(curl text: String) -> Bool {
    (Double(text.split(whereSeparator: \.isWhitespace).last ?? "") ?? 0) > 0
  }

  /// Repeats the request until it succeeds. Returns the response, its arrival time, and the number of failed attempts.
  func fetchUntilSuccess(
    _ address: String, port: Int = 80, limit: Duration = .stepTimeout
  ) async throws -> (answer: EchoAnswer, at: ContinuousClock.Instant, failures: Int) {
    let end = ContinuousClock.now.advanced(by: limit)
    var failures = 0
    while ContinuousClock.now < end {
      if let answer = try await fetch(address, port: port) { return (answer, .now, failures) }
      failures += 1
    }
    throw JourneyError.timedOut(
      what: "a response from http://\(address):\(port)/", after: limit,
      last: "\(failures) requests failed")
  }

  /// Returns the MAC address in the client's neighbor table, or nil if there is none.
  func neighbor(_ address: String) async throws -> MACAddress? {
    let output = try await Tool.run(
      ["ip", "-n", namespace.name, "neighbor", "show", "to", address, "dev", "eth0"])
    return Self.hardwareAddress(inNeighbor: output)
  }

  /// Flushes an address from the client's neighbor table, as the kernel eventually does by itself.
  func forget(_ address: String) async throws {
    try await namespace.ip(["neighbor flush to \(address) dev eth0"])
  }

  static func hardwareAddress(inNeighbor line: String) -> MACAddress? {
    let words = line.split(whereSeparator: \.isWhitespace)
    guard let index = words.firstIndex(of: "lladdr"), index + 1 < words.endIndex else {
      return nil
    }
    return MACAddress(words[index + 1])
  }

  /// Sends up to three ARP requests for an address, and returns the MAC address of every host that replies.
  func resolve(_ address: String) async throws -> Set<MACAddress> {
    let result = try await namespace.attempt([
      "arping", "-c", "3", "-w", "2", "-I", "eth0", address,
    ])
    return Self.repliers(inArping: result.output)
  }

  /// Finds the bracketed addresses in `Unicast reply from 192.0.2.1 [02:00:00:00:00:01]  0.7ms`.
  static func repliers(inArping output: String) -> Set<MACAddress> {
    var result: Set<MACAddress> = []
    for line in output.split(separator: "\n") where line.contains("reply from") {
      guard let open = line.firstIndex(of: "["), let close = line.firstIndex(of: "]"), open < close
      else { continue }
      if let address = MACAddress(line[line.index(after: open)..<close].lowercased()) {
        result.insert(address)
      }
    }
    return result
  }
}
