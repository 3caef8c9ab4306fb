internal import KubernetesAPI
internal import KubernetesClient
internal import LabCluster
internal import MetalLBAPI
internal import NetworkAddresses
internal import NetworkLab
private import Synchronization

/// Switches the BGP backend on one node after another, while a client sends requests and the router's link is captured.
extension Journey {
  /// - Returns: The results of switching to FRR and of switching back.
  func switchBackends(
    _ address: IPAddress, _ router: LabRouter
  ) async throws -> [RouterFigures.Switch] {
    var switches: [RouterFigures.Switch] = []
    for backend in ["frr", "native"] {
      switches.append(
        try await timeline.step("switch backend to \(backend)") {
          let figures = try await change(to: backend, address, router)
          return (figures, .init(figures.text, figures.figures))
        })
    }
    return switches
  }

  private func change(
    to backend: String, _ address: IPAddress, _ router: LabRouter
  ) async throws -> RouterFigures.Switch {
    let load = FetchLoad()
    let routes = RouteWatch()
    return try await router.namespace.withCapture(on: "eth0", filter: "tcp port 179") { capture in
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { [host] in try await load.run(host, "\(address)") }
        group.addTask { try await routes.run(router, address) }
        defer { group.cancelAll() }
        try await load.answers()
        _ = load.takeCounts()
        let begin = ContinuousClock.now
        try await setBackend(backend)
        _ = try await awaitNextHops(
          of: address, router, nodes: session.topology.nodes.map(\.name))
        let took = ContinuousClock.now - begin
        try await load.answers()
        let (attempts, losses) = load.takeCounts()
        let sessions = CapturedSessions(in: capture.frames, with: router.configuration.address)
        guard sessions.doubled.isEmpty, sessions.counts.count == session.topology.nodes.count else {
          throw JourneyError.failed(
            "expected one BGP session at a time from each node, but \(sessions.counts.count) nodes connected; nodes with overlapping sessions: "
              + sessions.doubled.sorted().map(\.description).joined(separator: ", "))
        }
        return RouterFigures.Switch(
          backend: backend, took: took, withoutRoute: routes.longestAbsence, attempts: attempts,
          losses: losses)
      }
    }
  }

  /// Sets the backend and waits until all speakers use it.
  private func setBackend(_ backend: String) async throws {
    let metalLB = objects.metalLB.metadata
    let changed = try await client.patch(
      MetalLB.self, metalLB.name, namespace: metalLB.namespace,
      .merge(["spec": ["bgpBackend": .string(backend)]]))
    @Sendable func holds(_ type: String, _ status: ConditionStatus, _ object: MetalLB?) -> Bool {
      object?.status?.conditions?.contains {
        $0.type == type && $0.status == status
          && $0.observedGeneration == changed.metadata.generation
      } ?? false
    }
    _ = try await client.wait(
      for: MetalLB.self, metalLB.name, namespace: metalLB.namespace,
      until: "become available with the \(backend) backend"
    ) { holds("Available", .true, $0) && holds("Progressing", .false, $0) }
  }
}

/// Polls the router's route to an address.
private final class RouteWatch: Sendable {
  /// The longest time without any next hop.
  var longestAbsence: Duration { state.withLock { $0 } }
  private let state = Mutex(Duration.zero)

  /// Runs until the task is cancelled.
  func run(_ router: LabRouter, _ address: IPAddress) async throws {
    var lastSeen = ContinuousClock.now
    while !Task.isCancelled {
      let now = ContinuousClock.now
      if try await router.nextHops(of: address).isEmpty {
        state.withLock { $0 = max($0, now - lastSeen) }
      } else {
        lastSeen = now
      }
      try await Task.sleep(for: .milliseconds(20))
    }
  }
}
