package import NetworkAddresses

/// An FRR or BIRD router in a lab namespace. The router has its own root file system, so it can use the default
/// paths for configuration, sockets and PID files without affecting a router on the host.
package struct LabRouter: Sendable {
  package let software: RouterSoftware
  package let namespace: LabNamespace
  /// The contents of the configuration file.
  private let configuration: String
  /// The path of the router's root file system. The log file has the same path with a `.log` suffix.
  private let rootDirectory: String

  package init(
    _ software: RouterSoftware, in namespace: LabNamespace, of lab: Lab,
    configuration: String
  ) {
    self.software = software
    self.namespace = namespace
    self.configuration = configuration
    rootDirectory = "\(lab.directory)/\(namespace.label)"
  }

  package var logPath: String { "\(rootDirectory).log" }

  /// Applies the router's sysctls to the namespace.
  package func applySysctls() async throws {
    let interfaces = try await namespace.run(["ls", "/proc/sys/net/ipv4/conf"])
      .split(whereSeparator: \.isWhitespace)
    for (pattern, value) in try RouterConfiguration.sysctls() {
      for key in Set(interfaces.map { pattern.replacing("*", with: $0) }) {
        try await namespace.setSysctl(key, value)
      }
    }
  }

  /// Runs the router until the task is canceled. Throws if the router exits on its own.
  package func run() async throws {
    let status = try await command.run()
    try Task.checkCancellation()
    throw LabError.commandFailed(
      command: software.title, status: "\(status)", message: LabFiles.lastLines(of: logPath))
  }

  /// Waits until the router is running, and returns the command prefix that enters its namespaces, for use with
  /// ``RouterSoftware/showCommands``.
  package func nsenterPrefix() async throws -> String {
    while true {
      if let process = try await namespace.processes().first {
        return "nsenter --target=\(process) --mount --net"
      }
      try await Task.sleep(for: .milliseconds(20))
    }
  }

  // MARK: Routes

  /// Returns the next hops of the kernel's route to an address, or an empty set if there is no route.
  package func nextHops(of address: IPAddress) async throws -> Set<IPAddress> {
    let family = address.family == .ipv4 ? "-4" : "-6"
    return Self.nextHops(
      inRoutes: try await CommandRunner.run([
        "ip", "-n", namespace.name, family, "-o", "route", "show", "to", "match", "\(address)",
        "proto", software == .frr ? "bgp" : "bird",
      ]))
  }

  /// Parses the addresses that follow `via` in the output of `ip -o route`.
  static func nextHops(inRoutes text: String) -> Set<IPAddress> {
    let words = text.split { $0.isWhitespace || $0 == "\\" }
    return Set(zip(words, words.dropFirst()).compactMap { $0 == "via" ? IPAddress($1) : nil })
  }

  // MARK: The process

  private var command: LabCommand {
    var sandbox = Sandbox(root: rootDirectory)
    switch software {
    case .frr:
      sandbox.files = RouterSoftware.frrUserFiles.merging([
        "/etc/frr/bgpd.conf": configuration, "/etc/frr/vtysh.conf": "", "/etc/frr/zebra.conf": "",
        "/etc/frr/bfdd.conf": "",
      ]) { $1 }
      sandbox.directories = ["/run/frr", "/var/tmp"]
    case .bird:
      sandbox.files = ["/etc/bird/bird.conf": configuration]
      sandbox.directories = ["/run/bird"]
    }
    return LabCommand(
      in: namespace, arguments, environment: ["PATH": "/usr/sbin:/usr/bin:/sbin:/bin"],
      sandbox: sandbox, logPath: logPath)
  }

  private var arguments: [String] {
    switch software {
    case .frr:
      // The router exits when any of its daemons exits. The daemons start in watchfrr's order, because a bgpd that
      // starts after bfdd may never request a BFD session.
      [
        "bash", "-c",
        """
        trap 'kill $(jobs -p)' EXIT
        for daemon in zebra bgpd bfdd; do
          "$0/$daemon" -A 127.0.0.1 --log stdout --log-level informational &
          until [ -S "/run/frr/$daemon.vty" ] || ! kill -0 $!; do sleep 0.02; done
        done
        wait -n
        """, RouterSoftware.frrDirectory,
      ]
    case .bird: ["bird", "-f", "-c", "/etc/bird/bird.conf"]
    }
  }
}
