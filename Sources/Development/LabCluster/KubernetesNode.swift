internal import NetworkLab
private import Synchronization

/// A node with containerd, kubelet and kube-proxy, and with a power switch.
final class KubernetesNode: Sendable {
  /// The files of a node that its programs read when they start.
  enum Setting: String {
    case address
    case proxyMode = "proxy-mode"

    /// The program that reads it.
    var program: String {
      switch self {
      case .address: "kubelet"
      case .proxyMode: "kube-proxy"
      }
    }
  }

  let plan: ClusterTopology.Node
  let namespace: LabNamespace
  /// The node's disk.
  private let folder: String
  private let command: LabCommand
  private let state = Mutex(State())

  private struct State {
    var process: LabProcess?
    var isOn = true
    /// Wakes ``run()``.
    var switched: CheckedContinuation<Void, Never>?
  }

  /// - Parameter environment: of ``NodeScript``, without what is the node's own.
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
        // The clock of the node begins when the node does.
        """
        exec unshare --mount --uts --ipc --pid --time --boottime="-$(cut -d. -f1 /proc/uptime)" --fork --kill-child \
          --mount-proc --propagation private bash -c "$0"
        """, NodeScript.text,
      ], environment: environment, logPath: "\(self.folder)/node.log")
    try LabFiles.makeDirectory(self.folder)
    try write(plan.addresses, to: .address)
    try write(proxyMode.rawValue, to: .proxyMode)
  }

  /// Lives whenever there is power, until cancellation. Throws when the node cannot start.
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

  /// Ends everything on the node at once. Returns when nothing of it runs any more, and its kernel has forgotten all rules.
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

  /// Starts the node again. Its disk is as it was.
  func restorePower() {
    state.withLock { $0.isOn = true }
    wake()
  }

  // MARK: Programs

  /// Changes a setting and starts the program again that reads it.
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

  /// All that runs on the node, also in Pods.
  var processes: [Int32] { state.withLock(\.process)?.descendants() ?? [] }

  /// What a program of the node wrote last: `node` itself, `containerd`, `kubelet` or `kube-proxy`.
  func lastLines(of program: String, count: Int) -> String {
    let text = (try? LabFiles.read("\(folder)/\(program).log")) ?? ""
    return text.split(separator: "\n").suffix(count).joined(separator: "\n")
  }
}
