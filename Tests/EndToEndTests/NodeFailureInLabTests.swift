import Foundation
import Testing

/// Tests a node that loses its network connection while clients open connections.
extension SharedLabTests {
  @Suite struct NodeFailureTests {
    @Test(.timeLimit(.minutes(8)))
    func `New connections avoid a dead node, and its Pods become ready when it recovers`()
      async throws
    {
      try await Shell.withInstallation { shell in
        try await shell(
          """
          generation() { kubectl -n metallb-system get daemonset/speaker -o jsonpath='{.metadata.generation}'; }
          before=$(generation)
          kubectl -n metallb-system patch metallb metallb --type=merge \
            -p '{"spec":{"extensions":{"failover":{"detection":"Fast","failedNodePods":"MarkNotReady"}}}}'
          # Until the operator has updated a workload, `rollout status` reports the previous rollout.
          until [ "$(generation)" -gt $before ]; do sleep 0.2; done
          kubectl -n metallb-system wait deployment/controller --for=jsonpath='{.spec.replicas}'=2 --timeout=2m
          kubectl -n metallb-system rollout status deployment/controller --timeout=2m
          kubectl -n metallb-system rollout status daemonset/speaker --timeout=2m || exit
          # The previous controller Pod may still be terminating.
          until [ $(kubectl -n metallb-system get pods -l component=controller -o name | wc -l) = 2 ]; do sleep 0.2; done
          """)
        let controllers = try await shell.output(
          "kubectl -n metallb-system get pods -l component=controller -o jsonpath='{.items[*].spec.nodeName}'"
        )
        #expect(Set(controllers.split(separator: " ")).count == 2, "\(controllers)")
        let (node, last) = try await shell.disconnectOwner(.ours)
        try await shell("kubectl wait node/\(node) --for=condition=Ready --timeout=0")
        Benchmark.record("last failed connection after a node died", last, atMost: .seconds(8))

        let history = try await shell.output("\(try MetalLBBinary.path()) explain web --history")
        #expect(
          history.contains("\(node) has failed: new connections are no longer sent to web-"),
          "\(history)")
        try await shell.reconnect(node)
      }
    }

    @Test(.timeLimit(.minutes(10)))
    func `An address moves when its node crashes, and is reachable while its speaker is down`()
      async throws
    {
      try await Shell.withInstallation { shell in
        try await shell.runQuickStart()
        for scenario in ["crash", "speaker_interrupted"] {
          try await shell.runDisruption(scenario, .ours)
        }
      }
    }
  }
}

extension Shell {
  /// Starts a Service with three Pods, and disconnects the node that announces its address while a client opens
  /// connections.
  ///
  /// For our implementation, the node's Lease is renewed in the meantime. Kubernetes then does not notice the failure,
  /// so only MetalLB can take the node's Pods out of the Service.
  ///
  /// - Returns: The node, and the time until the last failed connection.
  func disconnectOwner(
    _ implementation: Implementation
  ) async throws -> (node: String, lastFailure: Duration) {
    try await runQuickStart()
    try await self(
      """
      kubectl scale deployment web --replicas=3
      kubectl rollout status deployment web --timeout=2m
      """)
    // Find the node that announces the address. In most runs it also hosts a controller.
    let node = try await announcingNode()
    let connections = try await runInBackground(
      "nsenter --net=$CLIENT bash -c '\(Self.connectionLoopScript)'"
    ) {
      try await self(
        """
        set -e
        while \(implementation == .ours) && sleep 2; do
          kubectl -n kube-node-lease patch lease \(node) --type=merge \
            -p "{\\"spec\\":{\\"renewTime\\":\\"$(date -u +%FT%T.%6NZ)\\"}}" || true
        done >/dev/null 2>&1 &
        trap "kill $! || true" EXIT
        date +%s%N >$HOME/cut; \(Self.setLinkCommand) \(node) down
        kubectl wait pods -l app=web --field-selector spec.nodeName=\(node) \
          --for=condition=Ready=False --timeout=2m
        # The address has moved, and kube-proxy has removed the Pod, once many connections in a row succeed.
        until nsenter --net=$CLIENT curl --silent --fail --fail-early --noproxy '*' --max-time 2 \
          --header 'Connection: close' "http://${ADDRESSES%%-*}/?[1-30]" >/dev/null; do sleep 0.1; done
        sleep \(Benchmark.isRunning ? 8 : 0) # the rest of the measurement
        """)
    }
    let cut = try #require(Int(try await output("cat $HOME/cut").trimmed))
    func starts(ending code: String) -> [Duration] {
      connections.split(separator: "\n").filter { $0.hasSuffix(" \(code)") }
        .compactMap { $0.split(separator: " ").first.flatMap { Int($0) } }
        .map { .milliseconds(($0 - cut) / 1_000_000) }.sorted()
    }
    let failures = starts(ending: "000")
    let answer = starts(ending: "200").first { $0 > failures.first ?? .zero }
    if Benchmark.isRunning {
      print(
        "result: a node died; \(implementation): the first connection succeeded after \(try #require(answer)),",
        "the last one failed after \(failures.last ?? .zero)")
    }
    return (node, failures.last ?? .zero)
  }

  func reconnect(_ node: String) async throws {
    try await self(
      """
      \(Self.setLinkCommand) \(node) up
      kubectl wait nodes --all --for=condition=Ready --timeout=2m
      kubectl wait pods -l app=web --for=condition=Ready --timeout=1m
      """)
  }

  private static let setLinkCommand = "nsenter --net=${CLIENT%client}switch ip link set"

  /// A script that opens 20 connections per second, and prints the time and result of each.
  private static let connectionLoopScript = """
    while :; do
      curl --silent --output /dev/null --noproxy "*" --max-time 0.5 --write-out "$(date +%s%N) %{http_code}\\n" \
        http://${ADDRESSES%%-*}/ &
      sleep 0.05
    done
    """
}

extension String {
  fileprivate var trimmed: String { trimmingCharacters(in: .whitespacesAndNewlines) }
}
