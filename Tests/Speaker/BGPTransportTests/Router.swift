import Foundation
import NamespaceTesting
import Testing

/// A BGP daemon from Debian at the other end of a link, with methods to configure and query it.
struct Router: Sendable, CustomTestStringConvertible {
  enum Program: String, Sendable, CaseIterable {
    case bird = "BIRD"
    case frr = "FRR"
    case gobgp = "GoBGP"
    case openbgpd = "OpenBGPD"
    case exabgp = "ExaBGP"
  }

  var program: Program
  /// The router's AS.
  var asNumber: UInt32 = 64513
  var peerAS: UInt32 = 64512
  /// The speaker's address, or nil for an unnumbered link.
  var peer: String? = "10.99.0.1"
  var address = "10.99.0.2"
  var password: String?
  var hasTTLSecurity = false
  var isMultihop = false
  /// The hold time in seconds. A session uses the shorter hold time of its two peers.
  var holdTime = 9
  /// The directory for the router's files and sockets.
  let folder = FileManager.default.temporaryDirectory.appending(path: "router-\(UUID().uuidString)")

  var testDescription: String { program.rawValue }

  /// One router for each daemon. Every access creates routers with new directories, because tests run in parallel.
  static var all: [Router] { Program.allCases.map { Router(program: $0) } }

  private func path(_ file: String) -> String { folder.appending(path: file).path }

  // MARK: Lifecycle

  /// Runs the router in a namespace until `body` returns.
  func run<Result: Sendable>(
    in namespace: TestNamespace, _ body: @Sendable @escaping () async throws -> Result
  ) async throws -> Result {
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    try Data(configuration.utf8).write(to: folder.appending(path: "conf"))
    try FileManager.default.setAttributes(
      [.posixPermissions: 0o600], ofItemAtPath: path("conf"))
    let enter = ["ip", "netns", "exec", namespace.name]
    switch program {
    case .bird:
      return try await TestProcess.run(
        enter + ["bird", "-f", "-c", path("conf"), "-s", path("socket")], while: body)
    case .gobgp:
      return try await TestProcess.run(
        enter + ["gobgpd", "-f", path("conf"), "--api-hosts", "127.0.0.1:50051"], while: body)
    case .openbgpd:
      // OpenBGPD's chroot directory.
      try await TestProcess.run("mkdir", "-p", "/run/openbgpd")
      return try await TestProcess.run(
        enter + ["/usr/sbin/bgpd", "-d", "-f", path("conf")], while: body)
    case .exabgp:
      let watch =
        "import sys\nf = open(sys.argv[1], 'w', 1)\nfor line in sys.stdin: f.write(line)\n"
      try Data(watch.utf8).write(to: folder.appending(path: "watch.py"))
      return try await TestProcess.run(
        enter + [
          "env", "exabgp.daemon.user=root", "exabgp.api.cli=false", "exabgp.tcp.port=179",
          "exabgp.tcp.bind=\(address)", "PYTHONUNBUFFERED=1", "exabgp", path("conf"),
        ], while: body)
    case .frr:
      try Data().write(to: folder.appending(path: "zebra.conf"))
      try await TestProcess.run("chown", "-R", "frr:frr", folder.path)
      @Sendable func command(_ daemon: String, _ file: String) -> [String] {
        enter + [
          "/usr/lib/frr/\(daemon)", "-f", path(file), "--vty_socket", folder.path, "-z",
          path("zserv"), "-i", path("\(daemon).pid"), "-A", "127.0.0.1", "-P", "0",
        ]
      }
      return try await TestProcess.run(command("zebra", "zebra.conf")) {
        try await TestProcess.until("zebra's socket") {
          FileManager.default.fileExists(atPath: path("zserv"))
        }
        return try await TestProcess.run(command("bgpd", "conf"), while: body)
      }
    }
  }

  // MARK: Queries

  /// Returns the router's output about the route for a prefix, or an empty string if there is no route.
  func route(_ prefix: String, in namespace: TestNamespace) async throws -> String {
    let family = prefix.contains(":") ? "ipv6" : "ipv4"
    switch program {
    case .bird:
      return try await ask("birdc", "-s", path("socket"), "show route all \(prefix)")
    case .frr:
      return try await ask(
        "vtysh", "--vty_socket", folder.path, "-c", "show bgp \(family) unicast \(prefix)")
    case .gobgp:
      return try await namespace.run("gobgp", "global", "rib", "-a", family, prefix)
    case .openbgpd:
      return try await ask("bgpctl", "-s", path("socket"), "show", "rib", "detail", prefix)
    case .exabgp:
      guard FileManager.default.fileExists(atPath: path("updates")) else { return "" }
      let text = try String(contentsOfFile: path("updates"), encoding: .utf8)
      let last = text.split(separator: "\n").last { $0.contains("\"\(prefix)\"") }
      return last.map { $0.contains("\"withdraw\"") ? "" : String($0) } ?? ""
    }
  }

  private func ask(_ command: String, _ arguments: String...) async throws -> String {
    try await TestProcess.run(command, arguments)
  }

  /// Waits until the router has a route whose description contains all of the given strings.
  func awaitRoute(
    _ prefix: String, _ texts: [String] = ["64512"], in namespace: TestNamespace
  ) async throws {
    try await TestProcess.until(
      "\(texts) at \(program.rawValue) for \(prefix)", within: .seconds(40)
    ) {
      let route = try await route(prefix, in: namespace)
      return texts.allSatisfy(route.contains)
    }
  }

  func awaitNoRoute(_ prefix: String, in namespace: TestNamespace) async throws {
    try await TestProcess.until(
      "no route at \(program.rawValue) for \(prefix)", within: .seconds(40)
    ) {
      let address = prefix.split(separator: "/").first ?? ""
      do {
        let answer = try await route(prefix, in: namespace)
        return !answer.contains("\(address)") || answer.contains("not in table")
      } catch let failure as TestProcess.Failure
        where failure.description.contains("Network not found")
      {
        // birdc reports a missing route as an error.
        return true
      }
    }
  }
}
