import Foundation
import NamespaceTesting
import Testing

/// A Debian-packaged BGP daemon at the other end of a link, with methods to configure and query it.
struct Router: Sendable, CustomTestStringConvertible {
  enum Implementation: String, Sendable, CaseIterable {
    case bird = "BIRD"
    case frr = "FRR"
    case gobgp = "GoBGP"
    case openbgpd = "OpenBGPD"
    case exabgp = "ExaBGP"
  }

  var implementation: Implementation
  /// The router's AS.
  var asNumber: UInt32 = 64513
  var peerAS: UInt32 = 64512
  /// The address of the router's neighbor (the speaker), or nil for an unnumbered link.
  var neighborAddress: String? = "10.99.0.1"
  var address = "10.99.0.2"
  var password: String?
  var hasTTLSecurity = false
  var isMultihop = false
  /// The hold time in seconds. A session uses the shorter hold time of its two peers.
  var holdTime = 9
  /// The directory for the router's files and sockets.
  let directory = FileManager.default.temporaryDirectory.appending(
    path: "router-\(UUID().uuidString)")

  var testDescription: String { implementation.rawValue }

  /// One router for each daemon. Every access creates routers with new directories, because tests run in parallel.
  static var all: [Router] { Implementation.allCases.map { Router(implementation: $0) } }

  private func path(_ file: String) -> String { directory.appending(path: file).path }

  // MARK: Lifecycle

  /// Runs the router in a namespace until `body` returns.
  func run<Result: Sendable>(
    in namespace: TestNamespace, _ body: @Sendable @escaping () async throws -> Result
  ) async throws -> Result {
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    try Data(configuration.utf8).write(to: directory.appending(path: "conf"))
    try FileManager.default.setAttributes(
      [.posixPermissions: 0o600], ofItemAtPath: path("conf"))
    let enter = ["ip", "netns", "exec", namespace.name]
    switch implementation {
    case .bird:
      return try await TestProcess.run(
        enter + ["bird", "-f", "-c", path("conf"), "-s", path("socket")], while: body)
    case .gobgp:
      return try await TestProcess.run(
        enter + ["gobgpd", "-f", path("conf"), "--api-hosts", "127.0.0.1:50051"], while: body)
    case .openbgpd:
      // Create OpenBGPD's chroot directory.
      try await TestProcess.run("mkdir", "-p", "/run/openbgpd")
      return try await TestProcess.run(
        enter + ["/usr/sbin/bgpd", "-d", "-f", path("conf")], while: body)
    case .exabgp:
      let watch =
        "import sys\nf = open(sys.argv[1], 'w', 1)\nfor line in sys.stdin: f.write(line)\n"
      try Data(watch.utf8).write(to: directory.appending(path: "watch.py"))
      return try await TestProcess.run(
        enter + [
          "env", "exabgp.daemon.user=root", "exabgp.api.cli=false", "exabgp.tcp.port=179",
          "exabgp.tcp.bind=\(address)", "PYTHONUNBUFFERED=1", "exabgp", path("conf"),
        ], while: body)
    case .frr:
      try Data().write(to: directory.appending(path: "zebra.conf"))
      try await TestProcess.run("chown", "-R", "frr:frr", directory.path)
      @Sendable func command(_ daemon: String, _ file: String) -> [String] {
        namespace.frrCommand(daemon, directory: directory.path) + ["-f", path(file)]
      }
      return try await TestProcess.run(command("zebra", "zebra.conf")) {
        try await TestProcess.waitUntil("zebra's socket") {
          FileManager.default.fileExists(atPath: path("zserv.api"))
        }
        return try await TestProcess.run(command("bgpd", "conf"), while: body)
      }
    }
  }

  // MARK: Queries

  /// Returns the router's output about the route for a prefix, or an empty string if there is no route.
  func route(_ prefix: String, in namespace: TestNamespace) async throws -> String {
    let family = prefix.contains(":") ? "ipv6" : "ipv4"
    switch implementation {
    case .bird:
      return try await runCommand("birdc", "-s", path("socket"), "show route all \(prefix)")
    case .frr:
      return try await runCommand(
        "vtysh", "--vty_socket", directory.path, "-c", "show bgp \(family) unicast \(prefix)")
    case .gobgp:
      return try await namespace.run("gobgp", "global", "rib", "-a", family, prefix)
    case .openbgpd:
      return try await runCommand("bgpctl", "-s", path("socket"), "show", "rib", "detail", prefix)
    case .exabgp:
      guard FileManager.default.fileExists(atPath: path("updates")) else { return "" }
      let text = try String(contentsOfFile: path("updates"), encoding: .utf8)
      let last = text.split(separator: "\n").last { $0.contains("\"\(prefix)\"") }
      return last.map { $0.contains("\"withdraw\"") ? "" : String($0) } ?? ""
    }
  }

  private func runCommand(_ command: String, _ arguments: String...) async throws -> String {
    try await TestProcess.run(command, arguments)
  }

  /// Waits until the router has a route whose description contains all of the given strings.
  func waitForRoute(
    _ prefix: String, _ texts: [String] = ["64512"], in namespace: TestNamespace
  ) async throws {
    try await TestProcess.waitUntil(
      "\(texts) at \(implementation.rawValue) for \(prefix)", within: .seconds(40)
    ) {
      let route = try await route(prefix, in: namespace)
      return texts.allSatisfy(route.contains)
    }
  }

  func waitForWithdrawal(_ prefix: String, in namespace: TestNamespace) async throws {
    try await TestProcess.waitUntil(
      "no route at \(implementation.rawValue) for \(prefix)", within: .seconds(40)
    ) {
      let address = prefix.split(separator: "/").first ?? ""
      do {
        let output = try await route(prefix, in: namespace)
        return !output.contains("\(address)") || output.contains("not in table")
      } catch let failure as TestProcess.Failure
        where failure.description.contains("Network not found")
      {
        // birdc reports a missing route as an error.
        return true
      }
    }
  }
}
