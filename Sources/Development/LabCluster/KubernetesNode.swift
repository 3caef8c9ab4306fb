internal import NetworkLab
private import Glibc
private import Synchronization

/// A node that runs containerd, kubelet and kube-proxy, and that can be powered on and off.
final class KubernetesNode: Sendable {
  let spec: ClusterTopology.Node
  let namespace: LabNamespace
  /// The directory that serves as the node's disk.
  private let directory: String
  private let command: LabCommand
  private let state = Mutex(State())
  /// Wakes ``run()`` when the node is powered on.
  private let powerOnEvents = AsyncStream.makeStream(of: Void.self)

  private struct State {
    var process: LabProcess?
    var isPoweredOn = true
  }

  /// Creates a node in a network namespace.
  ///
  /// - Parameter environment: The environment of ``NodeScript``, without the node-specific variables.
  init(
    _ spec: ClusterTopology.Node, in namespace: LabNamespace, directory: String,
    proxyMode: ProxyMode,
    environment: [String: String]
  ) throws {
    self.spec = spec
    self.namespace = namespace
    self.directory = "\(directory)/\(spec.name)"
    var environment = environment
    environment["NODE"] = spec.name
    environment["PODS"] = "\(spec.podCIDR)"
    let blocks = [spec.podCIDR] + (spec.ipv6.map { [$0.podCIDR] } ?? [])
    environment["POD_RANGES"] = blocks.map { "[{\"subnet\": \"\($0)\"}]" }.joined(separator: ", ")
    environment["POD_ROUTES"] = ["0.0.0.0/0", "::/0"].prefix(blocks.count)
      .map { "{\"dst\": \"\($0)\"}" }.joined(separator: ", ")
    environment["STATE"] = self.directory
    command = LabCommand(
      in: namespace,
      [
        "sh", "-c",
        // Use a time namespace so that `CLOCK_BOOTTIME` starts at zero when the node starts.
        """
        exec unshare --mount --uts --ipc --pid --time --boottime="-$(cut -d. -f1 /proc/uptime)" --fork --kill-child \
          --mount-proc --propagation private bash -c "$0"
        """, NodeScript.text,
      ], environment: environment, logPath: "\(self.directory)/node.log")
    try LabFiles.makeDirectory(self.directory)
    try write(spec.kubeletNodeIPs, to: "address")
    try write(proxyMode.rawValue, to: "proxy-mode")
  }

  /// Runs the node whenever it is powered on, until the task is canceled. Throws if the node cannot start.
  func run() async throws {
    var failures = 0
    while !Task.isCancelled {
      if state.withLock(\.isPoweredOn) {
        let begin = ContinuousClock.now
        _ = try await command.run { process in state.withLock { $0.process = process } }
        state.withLock { $0.process = nil }
        if !state.withLock(\.isPoweredOn) || Task.isCancelled { continue }
        failures = ContinuousClock.now - begin > .seconds(60) ? 0 : failures + 1
        guard failures < 3 else {
          throw LabError.commandFailed(
            command: spec.name, status: "exited three times in a row",
            message: lastLogLines(of: "node"))
        }
        try await Task.sleep(for: .milliseconds(200))
      } else {
        for await _ in powerOnEvents.stream { break }
      }
    }
  }

  /// Kills everything on the node immediately. Returns once all of its processes have exited and its kernel rules have
  /// been cleared.
  func powerOff() async throws {
    try await namespace.setLink("eth0", up: false)
    state.withLock { state in
      state.isPoweredOn = false
      return state.process
    }?.send(SIGKILL)
    try await namespace.killProcesses()
    try await namespace.nft("flush ruleset\n")
    _ = try await namespace.runUnchecked(["conntrack", "--flush"])
  }

  /// Starts the node again with its disk unchanged.
  func powerOn() {
    state.withLock { $0.isPoweredOn = true }
    powerOnEvents.continuation.yield()
  }

  // MARK: Processes

  /// Restarts kube-proxy in another mode.
  func setProxyMode(_ mode: ProxyMode) async throws {
    try write(mode.rawValue, to: "proxy-mode")
    for process in processes where LabFiles.arguments(ofProcess: process).first == "kube-proxy" {
      try await CommandRunner.run(["kill", "\(process)"])
    }
  }

  /// Stores a setting in a file that one of the node's components reads at startup.
  private func write(_ value: String, to file: String) throws {
    try LabFiles.write("\(value)\n", to: "\(directory)/\(file)")
  }

  /// All processes on the node, including those in Pods.
  var processes: [Int32] { state.withLock(\.process)?.descendants() ?? [] }

  /// Returns the last log lines of a component: `node` itself, `containerd`, `kubelet` or `kube-proxy`.
  func lastLogLines(of component: String) -> String {
    LabFiles.lastLines(of: "\(directory)/\(component).log")
  }
}
