internal import KubernetesAPI
internal import LabCluster
internal import NetworkAddresses
internal import NetworkLab

/// Changes the kube-proxy mode in the running cluster, and then repeats the steps that involve a client.
extension LabScenario {
  func switchProxyMode(_ address: String) async throws {
    let mode = session.proxyMode.otherMode
    try await timeline.perform("switch kube-proxy mode") {
      let begin = ContinuousClock.now
      try await session.cluster.setProxyMode(mode)
      for node in session.topology.nodes { try await waitForProxy(on: node.name, mode: mode) }
      let elapsed = ContinuousClock.now - begin
      return .init(
        "all nodes use only \(mode.rawValue) rules after \(elapsed.secondsText)",
        ["proxyMode": .string(mode.rawValue)])
    }
    var summary = ScenarioSummary()
    let owner = try await verifyReachability(address, since: nil, &summary)
    try await failOver(address, from: owner, &summary)
    try await restartCrashedNode(owner, serviceAddress: address)
  }

  /// Waits until a node's kube-proxy reports the given mode and no kernel rules from other modes remain.
  private func waitForProxy(on node: String, mode: ProxyMode) async throws {
    guard let namespace = session.network.nodes[node] else { return }
    let what = "kube-proxy on \(node) to switch to \(mode.rawValue) mode"
    try await poll(for: what, every: .milliseconds(200)) {
      let response = try await namespace.runUnchecked([
        "curl", "--silent", "--noproxy", "*", "--max-time", "2", "http://127.0.0.1:10249/proxyMode",
      ]).output
      let rules = try await namespace.run(["nft", "list", "ruleset"])
      let hasTable = rules.contains("table ip kube-proxy {")
      let hasChain = rules.contains("chain KUBE-SERVICES {")
      let hasOnlyNewRules = hasTable == (mode == .nftables) && hasChain == (mode == .iptables)
      return response == mode.rawValue && hasOnlyNewRules ? nil : "it reports mode \"\(response)\""
    }
  }
}
