internal import KubernetesAPI
internal import KubernetesClient
internal import LabCluster
internal import MetalLBAPI
internal import NetworkAddresses
internal import NetworkLab
private import Synchronization

/// Switches the BGP backend one node at a time, while sending client requests and capturing packets on the router's
/// link.
extension LabScenario {
  /// Switches the BGP backend to FRR and back to native, and returns the results of both switches.
  func switchBackends(
    address: IPAddress, router: LabRouter
  ) async throws -> [RouterResults.BackendSwitch] {
    var switches: [RouterResults.BackendSwitch] = []
    for backend in ["frr", "native"] {
      try await timeline.perform("switch backend to \(backend)") {
        let results = try await measureBackendSwitch(to: backend, address: address, router: router)
        switches.append(results)
        return .init(results.text, results.measurements)
      }
    }
    return switches
  }

  private func measureBackendSwitch(
    to backend: String, address: IPAddress, router: LabRouter
  ) async throws -> RouterResults.BackendSwitch {
    let load = LoadGenerator()
    let routes = RouteMonitor()
    let routerAddress = session.topology.router.address
    return try await router.namespace.withCapture(on: "eth0", filter: "tcp port 179") { capture in
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { [clientHost] in try await load.run(clientHost, "\(address)") }
        group.addTask { try await routes.run(router, address) }
        defer { group.cancelAll() }
        _ = try await load.takeCountsAfterResponse()
        let begin = ContinuousClock.now
        try await setBackend(backend)
        _ = try await waitForNextHops(
          of: address, on: router, nodes: session.topology.nodes.map(\.name))
        // A route does not prove that a node has reconnected, because the router keeps routes during a graceful restart.
        try await poll(for: "a new BGP session from each node", every: .milliseconds(100)) {
          let count = CapturedSessions(in: capture.frames, with: routerAddress)
            .sessionCounts.count
          return count == session.topology.nodes.count ? nil : "\(count) nodes have connected"
        }
        let elapsed = ContinuousClock.now - begin
        let requests = try await load.takeCountsAfterResponse()
        let sessions = CapturedSessions(in: capture.frames, with: routerAddress)
        guard sessions.overlappingNodes.isEmpty else {
          throw ScenarioError.failed(
            "expected one BGP session at a time from each node, but these nodes had overlapping sessions: "
              + sessions.overlappingNodes.sorted().map(\.description).joined(separator: ", "))
        }
        return RouterResults.BackendSwitch(
          backend: backend, duration: elapsed, timeWithoutRoute: routes.longestOutage,
          requests: requests)
      }
    }
  }

  /// Sets the backend and waits until all speakers use it.
  private func setBackend(_ backend: String) async throws {
    let metalLB = objects.metalLB.metadata
    let changed = try await client.patch(
      MetalLB.self, metalLB.name, namespace: metalLB.namespace,
      .merge(["spec": ["bgpBackend": .string(backend)]]))
    @Sendable func hasCondition(_ type: String, _ status: ConditionStatus, _ object: MetalLB?)
      -> Bool
    {
      object?.status?.conditions?.contains {
        $0.type == type && $0.status == status
          && $0.observedGeneration == changed.metadata.generation
      } ?? false
    }
    try await client.wait(
      for: MetalLB.self, metalLB.name, namespace: metalLB.namespace,
      until: "become available with the \(backend) backend"
    ) { hasCondition("Available", .true, $0) && hasCondition("Progressing", .false, $0) }
  }
}

/// Polls the router's route to an address.
private final class RouteMonitor: Sendable {
  /// The longest period during which the router had no next hop for the address.
  var longestOutage: Duration { longestOutageStorage.withLock { $0 } }
  private let longestOutageStorage = Mutex(Duration.zero)

  /// Runs until the task is canceled.
  func run(_ router: LabRouter, _ address: IPAddress) async throws {
    var lastSeen = ContinuousClock.now
    while !Task.isCancelled {
      let now = ContinuousClock.now
      if try await router.nextHops(of: address).isEmpty {
        longestOutageStorage.withLock { $0 = max($0, now - lastSeen) }
      } else {
        lastSeen = now
      }
      try await Task.sleep(for: .milliseconds(20))
    }
  }
}
