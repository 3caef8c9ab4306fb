internal import NetworkAddresses
internal import NetworkLab

/// The external host that accesses the cluster's Services. It makes requests with curl and resolves addresses with
/// kernel ARP and arping, all of which are independent of MetalLB.
struct ClientHost: Sendable {
  let namespace: LabNamespace

  static let requiredTools = [
    RequiredTool(name: "curl", package: "curl"),
    RequiredTool(name: "arping", package: "iputils-arping"),
  ]

  /// The timeout for one connection attempt, in seconds. It is long enough for a local network, and short enough to
  /// detect promptly when an address becomes reachable again.
  static let connectTimeout = "0.1"

  /// Runs `body` while capturing the ARP packets that the client sees.
  func withARPCapture<Value: Sendable>(
    _ body: (PacketCapture) async throws -> Value
  ) async throws -> Value {
    try await namespace.withCapture(on: "eth0", filter: "arp") { try await body($0) }
  }

  /// Sends requests to an address continuously while `body` runs. `body` starts after the first response.
  func withLoad<Value: Sendable>(
    on address: String, _ body: (LoadGenerator) async throws -> Value
  ) async throws -> Value {
    let load = LoadGenerator()
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await load.run(self, address) }
      defer { group.cancelAll() }
      try await load.waitForResponse()
      return try await body(load)
    }
  }

  /// The result of one HTTP request.
  enum RequestResult: Sendable, Hashable {
    case succeeded(EchoResponse)
    /// The connection was established and then broke.
    case interrupted
    /// No connection was established.
    case failedToConnect
  }

  /// Makes one HTTP request. Returns nil if it fails.
  func fetch(_ address: String) async throws -> EchoResponse? {
    guard case .succeeded(let response) = try await sendRequest(address) else { return nil }
    return response
  }

  /// Makes one HTTP request.
  func sendRequest(_ address: String) async throws -> RequestResult {
    let host = address.contains(":") ? "[\(address)]" : address
    let result = try await namespace.runUnchecked([
      "curl", "--silent", "--noproxy", "*", "--connect-timeout", Self.connectTimeout, "--max-time",
      "1",
      "--write-out", "%{stderr}%{time_connect}", "http://\(host):80/",
    ])
    try Task.checkCancellation()
    if result.status.isSuccess, let response = EchoResponse(result.output) {
      return .succeeded(response)
    }
    return Self.didConnect(curlOutput: result.error) ? .interrupted : .failedToConnect
  }

  /// Returns whether curl established a connection, based on its `time_connect` output, such as `0.000642`.
  static func didConnect(curlOutput text: String) -> Bool {
    (Double(text.split(whereSeparator: \.isWhitespace).last ?? "") ?? 0) > 0
  }

  /// Repeats the request until it succeeds. Returns the response, its arrival time, and the number of failed attempts.
  func fetchUntilSuccess(_ address: String) async throws -> (
    response: EchoResponse, at: ContinuousClock.Instant, failures: Int
  ) {
    let deadline = ContinuousClock.now.advanced(by: .stepTimeout)
    var failures = 0
    while ContinuousClock.now < deadline {
      if let response = try await fetch(address) { return (response, .now, failures) }
      failures += 1
    }
    throw ScenarioError.timedOut(
      what: "a response from http://\(address):80/", after: .stepTimeout,
      last: "\(failures) requests failed")
  }

  /// Repeats the request until so many succeed in a row that all Pods must be reachable. Returns the time at which the
  /// first of them started, and the total number of requests and failures.
  func fetchUntilStable(_ address: String) async throws -> (
    since: ContinuousClock.Instant, requests: Int, failures: Int
  ) {
    let deadline = ContinuousClock.now.advanced(by: .stepTimeout)
    var since = ContinuousClock.now
    var requests = 0
    var failures = 0
    var successesInARow = 0
    while successesInARow < 50 {
      guard ContinuousClock.now < deadline else {
        throw ScenarioError.timedOut(
          what: "all requests to http://\(address):80/ to succeed", after: .stepTimeout,
          last: "\(failures) of \(requests) requests failed")
      }
      requests += 1
      if try await fetch(address) == nil {
        failures += 1
        successesInARow = 0
        since = .now
      } else {
        successesInARow += 1
      }
    }
    return (since, requests, failures)
  }

  /// Returns the MAC address in the client's neighbor table, or nil if there is none.
  func neighborMACAddress(of address: String) async throws -> MACAddress? {
    let output = try await CommandRunner.run(
      ["ip", "-n", namespace.name, "neighbor", "show", "to", address, "dev", "eth0"])
    return MACAddress(after: "lladdr", in: output)
  }

  /// Flushes an address from the client's neighbor table, as if the entry had expired.
  func flushNeighbor(_ address: String) async throws {
    try await namespace.ip(["neighbor flush to \(address) dev eth0"])
  }

  /// Sends up to three ARP requests for an address, and returns the MAC address of every host that replies.
  func arpResponders(for address: String) async throws -> Set<MACAddress> {
    let result = try await namespace.runUnchecked([
      "arping", "-c", "3", "-w", "2", "-I", "eth0", address,
    ])
    return Self.responders(inArpingOutput: result.output)
  }

  /// Extracts the MAC addresses from lines such as `Unicast reply from 192.0.2.1 [02:00:00:00:00:01]  0.7ms`.
  static func responders(inArpingOutput output: String) -> Set<MACAddress> {
    let matches = output.matches(of: /reply from [^\[\n]*\[([^\]\n]*)\]/)
    return Set(matches.compactMap { MACAddress($0.1.lowercased()) })
  }
}
