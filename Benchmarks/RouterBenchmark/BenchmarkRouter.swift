import Foundation
import NamespaceTesting
import NetworkAddresses
import NetworkLab

/// A version of a BGP daemon (FRR, BIRD or GoBGP) that is either installed on the host or unpacked in a directory.
struct BenchmarkRouter: Sendable {
  enum Daemon: String, CaseIterable {
    case frr, bird, gobgp
  }

  let daemon: Daemon
  /// The root of the router's files, or `/` for the installed release.
  let root: String

  /// Parses a router argument, such as `bird` or `bird=/directory`.
  init?(_ text: String) {
    let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
    guard let daemon = Daemon(rawValue: parts.first ?? "") else { return nil }
    self.daemon = daemon
    root = parts.count > 1 ? parts[1] : "/"
  }

  /// Returns the name and version, such as `BIRD 2.0.12`.
  func version() async throws -> String {
    let (title, command) =
      switch daemon {
      case .frr: ("FRR", ["/usr/lib/frr/bgpd", "--version"])
      case .bird: ("BIRD", ["/usr/sbin/bird", "--version"])
      case .gobgp: ("GoBGP", ["/usr/bin/gobgpd", "--version"])
      }
    let output = try await TestProcess.run("chroot", [root] + command)
    let number = output.split(whereSeparator: \.isWhitespace).first { $0.contains(".") }
    return "\(title) \(number ?? "")"
  }

  /// Runs the router in a namespace as a neighbor of ``Topology/nodeAddress`` while `body` runs.
  func run<Result: Sendable>(
    in namespace: TestNamespace, usesBFD: Bool,
    _ body: @Sendable @escaping () async throws -> Result
  ) async throws -> Result {
    // `directory` is the path inside the router's chroot, and `outside` is the same directory as seen from the host.
    let directory = "/tmp/\(namespace.name)"
    let outside = root == "/" ? directory : root + directory
    try FileManager.default.createDirectory(
      atPath: outside, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: outside) }
    try configuration(usesBFD: usesBFD).write(
      toFile: "\(outside)/conf", atomically: true, encoding: .utf8)
    let enter = ["ip", "netns", "exec", namespace.name, "chroot", root]
    switch daemon {
    case .bird:
      return try await TestProcess.run(
        enter + ["/usr/sbin/bird", "-f", "-c", "\(directory)/conf", "-s", "\(directory)/socket"],
        while: body)
    case .gobgp:
      return try await TestProcess.run(
        enter + ["/usr/bin/gobgpd", "-f", "\(directory)/conf", "--api-hosts", "127.0.0.1:50051"],
        while: body)
    case .frr:
      try "".write(toFile: "\(outside)/empty", atomically: true, encoding: .utf8)
      // An unpacked release runs as root.
      if root == "/" { try await TestProcess.run("chown", "-R", "frr:frr", directory) }
      func command(_ daemon: String, _ more: String...) -> [String] {
        enter + [
          "/usr/lib/frr/\(daemon)", "-A", "127.0.0.1", "-P", "0", "--vty_socket", directory, "-z",
          "\(directory)/zserv", "-i", "\(directory)/\(daemon).pid", "-f",
          "\(directory)/\(daemon == "bgpd" ? "conf" : "empty")",
        ] + more
      }
      // FRR 10.7 has removed the BFD control socket, and fails to start if `--bfdctl` is passed.
      let help = try await TestProcess.run("chroot", root, "/usr/lib/frr/bfdd", "--help")
      let control = help.contains("--bfdctl") ? ["--bfdctl", "\(directory)/bfdd.sock"] : []
      let (bfdd, bgpd) = (command("bfdd") + control, command("bgpd"))
      return try await TestProcess.run(command("zebra")) {
        try await TestProcess.waitUntil("zebra's socket") {
          FileManager.default.fileExists(atPath: "\(outside)/zserv")
        }
        return try await TestProcess.run(bgpd) { try await TestProcess.run(bfdd, while: body) }
      }
    }
  }

  private func configuration(usesBFD: Bool) throws -> String {
    let software: RouterSoftware
    switch daemon {
    case .frr: software = .frr
    case .bird: software = .bird
    case .gobgp:
      return """
        [global.config]
          as = 64513
          router-id = "\(Topology.router)"
        [[neighbors]]
          [neighbors.config]
            neighbor-address = "\(Topology.nodeAddress)"
            peer-as = 64512
          [neighbors.graceful-restart.config]
            enabled = true
            restart-time = 120
          \(usesBFD ? "[neighbors.bfd.config]\n    enabled = true" : "")
        """
    }
    let text = try RouterConfiguration(
      address: Topology.router, asn: 64513,
      neighbors: [.init(address: .v4(Topology.nodeAddress), asn: 64512)]
    ).text(for: software)
    return text.split(separator: "\n").filter { usesBFD || !$0.contains("bfd") }.map { "\($0)\n" }
      .joined()
  }

  /// Monitors the Service's route in the kernel or, if the router installs no kernel routes, in the router's own table.
  func monitor<Result: Sendable>(
    _ timeline: RouteTimeline, in namespace: TestNamespace,
    while body: @Sendable @escaping () async throws -> Result
  ) async throws -> Result {
    guard daemon == .gobgp else {
      return try await timeline.monitor(
        ["ip", "-n", namespace.name, "monitor", "route"], while: body)
    }
    let cliCommand = ["ip", "netns", "exec", namespace.name, "chroot", root, "/usr/bin/gobgp"]
    try await TestProcess.waitUntil("GoBGP") {
      _ = try await TestProcess.run(cliCommand[0], Array(cliCommand.dropFirst()) + ["global"])
      return true
    }
    return try await timeline.monitor(cliCommand + ["monitor", "global", "rib"], while: body)
  }
}
