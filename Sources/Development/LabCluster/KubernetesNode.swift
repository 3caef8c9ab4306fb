internal import NetworkLab
private import Synchronization

/// A node that runs containerd, kubelet and kube-proxy, and that can be powered on and off.
final class KubernetesNode: Sendable {
  /// The files that a node's components read at startup.
  enum Setting: String {
    case address
    case proxyMode = "proxy-mode"

    /// The component that reads the file.
    var program: String {
      switch self {
      case .address: "kubelet"
      case .proxyMode: "kube-proxy"
      }
    }
  }

  let plan: ClusterTopology.Node
  let namespace: LabNamespace
  /// The directory that serves as the node's disk.
  private let folder: String
  private let command: LabCommand
  private let state = Mutex(State())

  private struct State {
    var process: LabProcess?
    var isOn = true
    /// Wakes ``run()``.
    var switched: CheckedContinuation<Void, Never>?
  }

  /// - Parameter environment: The environment of ``NodeScript``, without the node-specific variables.
  init(
    _ plan: ClusterTopology.Node, in namespace: LabNamespace, folder: String, proxyMode: ProxyMode,
    environment: [String: String]
  ) throws {
    self.plan = plan
    self.namespace = namespace
    self.folder = "\(folder)/\(plan.name)"
    var environment = environment
    environment["NODE"] = plan.name
    environment["PODS"] = "\(plan.pods)"
    let blocks = [plan.pods] + (plan.second.map { [$0.pods] } ?? [])
    environment["POD_RANGES"] = blocks.map { "[{\"subnet\": \"\($0)\"}]" }.joined(separator: ", ")
    environment["POD_ROUTES"] = ["0.0.0.0/0", "::/0"].prefix(blocks.count)
      .map { "{\"dst\": \"\($0)\"}" }.joined(separator: ", ")
    environment["STATE"] = self.folder
    command = LabCommand(
      in: namespace,
      [
        "sh", "-c",
        // The node's boot time clock starts at zero when the node starts.
        """
        exec unshare --mount --uts --ipc --pid --time --boottime="-$(cut -d. -f1 /proc/uptime)" --fork --kill-child \
          --mount-proc --propagation private bash -c "$0"
        """, NodeScript.text,
      ], environment: environment, logPath: "\(self.folder)/node.log")
    try LabFiles.makeDirectory(self.folder)
    try write(plan.addresses, to: .address)
    try write(proxyMode.rawValue, to: .proxyMode)
  }

  /// Runs the node whenever it is powered on, until the task is canceled. Throws if the node cannot start.
  func run() async throws {
    var failures = 0
    while !Task.isCancelled {
      if state.withLock(\.isOn) {
        let begin = ContinuousClock.now
        _ = try await command.run { process in state.withLock { $0.process = process } }
        state.withLock { $0.process = nil }
        if !state.withLock(\.isOn) || Task.isCancelled { continue }
        failures = ContinuousClock.now - begin > .seconds(60) ? 0 : failures + 1
        guard failures < 3 else {
          throw LabError.commandFailed(
            command: plan.name, status: "exited three times in a row",
            message: lastLines(of: "node", count: 5))
        }
        try await Task.sleep(for: .milliseconds(200))
      } else {
        await waitForPower()
      }
    }
  }

  private func waitForPower() async {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let isOver = state.withLock { state in
          guard !state.isOn, !Task.isCancelled else { return true }
          state.switched = continuation
          return false
        }
        if isOver { continuation.resume() }
      }
    } onCancel: {
      wake()
    }
  }

  private func wake() {
    state.withLock { state in
      defer { state.switched = nil }
      return state.switched
    }?.resume()
  }

  /// Kills everything on the node immediately. Returns once all of its processes have exited and its kernel rules have
  /// been cleared.
  func cutPower() async throws {
    try await namespace.setLink("eth0", up: false)
    state.withLock { state in
      state.isOn = false
      return state.process
    }?.send(.kill)
    try await namespace.killProcesses()
    try await namespace.nft("flush ruleset\n")
    _ = try await namespace.attempt(["conntrack", "--flush"])
  }

  /// Starts the node again with its disk unchanged.
  func restorePower() {
    state.withLock { $0.isOn = true }
    wake()
  }

  // MARK: Processes

  /// Changes a setting and restarts the component that reads it.
  func set(_ setting: Setting, to value: String) async throws {
    try write(value, to: setting)
    for process in processes
    where LabFiles.arguments(ofProcess: process).first == setting.program {
      try await Tool.run(["kill", "\(process)"])
    }
  }

  private func write(_ value: String, to setting: Setting) throws {
    try LabFiles.write("\(value)\n", to: "\(folder)/\(setting.rawValue)")
  }

  /// All processes on the node, including those in Pods.
  var processes: [Int32] { state.withLock(\.process)?.descendants() ?? [] }

  /// Returns the last log lines of a component: `node` itself, `containerd`, `kubelet` or `kube-proxy`.
  func lastLines(of program: String, count: Int) -> String {
    let text = (try? LabFiles.read("\(folder)/\(program).log")) ?? ""
    return text.split(separator: "\n").suffix(count).joined(separator: "\n")
  }
}
