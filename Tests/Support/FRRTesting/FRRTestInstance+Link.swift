internal import FRRControl
internal import Foundation
internal import NamespaceTesting

extension FRRTestInstance {
  /// Runs FRR on a node and on a router that share a link. The node has `up0`, 192.0.2.1, 2001:db8::1 and AS 64512. The
  /// router has `down0`, 192.0.2.2, 2001:db8::2 and AS 64513.
  ///
  /// - Parameter lines: Additional lines for the router's `router bgp` block.
  package static func withLink(
    router lines: String,
    _ body: (_ node: FRRTestInstance, _ router: FRRTestInstance) async throws -> Void
  ) async throws {
    try await TestNamespace.with(2) { namespaces in
      let (node, router) = (namespaces[0], namespaces[1])
      try await TestNamespace.connect(
        (node, "up0", "02:00:00:00:00:01"), (router, "down0", "02:00:00:00:00:02"))
      for (namespace, interface, host) in [(node, "up0", 1), (router, "down0", 2)] {
        try await namespace.ip("address", "add", "192.0.2.\(host)/24", "dev", interface)
        try await namespace.ip(
          "address", "add", "2001:db8::\(host)/64", "dev", interface, "nodad")
      }
      try await FRRTestInstance.with(in: router, listens: true) { router in
        try await router.configure(
          "router bgp 64513\n no bgp ebgp-requires-policy\n no bgp default ipv4-unicast\n" + lines)
        try await FRRTestInstance.with(in: node) { try await body($0, router) }
      }
    }
  }

  /// Emulates the reloader container while `body` runs: applies each configuration and reports the session states.
  ///
  /// The files are in ``directory``: `frr.conf` and `reloader.pid`.
  package func withReloader(_ body: @escaping @Sendable () async throws -> Void) async throws {
    let script = directory.appending(path: "frr-reload.sh")
    try """
    cd \(directory.path)
    trap 'echo >> asked' HUP
    echo $$ > reloader.pid
    while true; do sleep 0.01; done
    """.write(to: script, atomically: true, encoding: .utf8)
    try await TestProcess.run(["bash", script.path]) { [self] in
      try await TestProcess.waitUntil("the reloader runs") {
        // The shell creates the file before it writes its PID to it.
        FileManager.default.contents(atPath: directory.appending(path: "reloader.pid").path)?.last
          == UInt8(ascii: "\n")
      }
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await runReloadLoop() }
        group.addTask { try await body() }
        // The reload loop runs until it is canceled, so this waits for `body`.
        try await group.next()
        group.cancelAll()
      }
    }
  }

  private func runReloadLoop() async throws {
    var reload = reloader
    var report = FRRSessionStateFile(directory: directory.path, sockets: directory.path)
    let requestFile = directory.appending(path: "asked").path
    var (count, rounds) = (0, 0)
    while !Task.isCancelled {
      let size = (try? Data(contentsOf: URL(filePath: requestFile)).count) ?? 0
      let now = Int64(Date().timeIntervalSince1970)
      if size > count {
        count = size
        _ = try await reload.run(now: now)
      }
      if rounds % 20 == 0 { try? await report.refresh(now: now) }
      rounds += 1
      try? await Task.sleep(for: .milliseconds(10))
    }
  }
}
