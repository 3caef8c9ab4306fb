internal import ClusterAccess
internal import ClusterModel
internal import KubernetesAPI
internal import KubernetesClient
internal import LabCluster
internal import MetalLBAPI
internal import NetworkAddresses
internal import NetworkLab

/// Announces a Service to a router, and then crashes one node and drains another. Each step is verified with the
/// router's kernel routes and the responses that the client receives.
extension LabScenario {
  private var routedObjects: RoutedObjects {
    RoutedObjects(namespace: objects.operatorNamespace, topology: session.topology)
  }

  /// Runs the steps that need a router. Afterward, all nodes are running again, and the BGP configuration stays in
  /// place.
  func runRouterSteps(_ router: LabRouter) async throws -> RouterResults {
    let (address, timeToRoutes) = try await advertiseService(to: router)
    try await verifyECMP(address)
    let nodes = session.topology.nodes.map(\.name)
    let crash = try await measureNodeLoss(
      nodes[0], address: address, router: router, cause: "crash", session.cluster.crash,
      restore: session.cluster.restart)
    let last = nodes[nodes.count - 1]
    let drain = try await measureNodeLoss(last, address: address, router: router, cause: "drain") {
      node in
      try await setCordoned(node, to: true)
    } restore: { node in
      try await setCordoned(node, to: false)
    }
    return RouterResults(
      address: address, timeToRoutes: timeToRoutes, crash: crash, drain: drain,
      backendSwitches: settingSwitches.contains(.backend)
        ? try await switchBackends(address: address, router: router) : [])
  }

  func advertiseService(to router: LabRouter) async throws -> (IPAddress, Duration) {
    try await timeline.step("advertise to \(router.software.title)") {
      let objects = routedObjects
      _ = try await create(objects.bfdProfile)
      _ = try await create(objects.peer)
      _ = try await create(objects.pool)
      _ = try await create(objects.advertisement)
      let service = try await client.create(objects.service(basedOn: self.objects.service))
      let (address, assigned) = try await client.waitForAddress(of: service)
      let elapsed =
        try await waitForNextHops(
          of: address, on: router, nodes: session.topology.nodes.map(\.name))
        - assigned
      try await waitForBFD()
      return (
        (address, elapsed),
        .init(
          "the route to \(address) has \(session.topology.nodes.count) next hops \(elapsed.secondsText) after the address was assigned",
          ["address": .string("\(address)"), "routesSeconds": .double(elapsed.roundedSeconds)])
      )
    }
  }

  /// Waits until the BFD sessions between the nodes and the router are up. They come up a few seconds after the BGP
  /// sessions.
  private func waitForBFD() async throws {
    try await poll(for: "BFD sessions to come up on all nodes", every: .milliseconds(500)) {
      let inspector = Inspector(
        client: client, sendsProbes: false, metalLBNamespace: objects.operatorNamespace)
      let upCount = try await inspector.sessions().report.sessions.count(where: \.isBFDUp)
      return upCount == session.topology.nodes.count ? nil : "sessions that are up: \(upCount)"
    }
  }

  /// Sends requests until every node has responded.
  private func verifyECMP(_ address: IPAddress) async throws {
    try await timeline.perform("send requests over ECMP") {
      var responses: [String: Int] = [:]
      try await poll(for: "a response from every node", every: .zero) {
        if let response = try await clientHost.fetch("\(address)") {
          responses[response.node ?? "unknown", default: 0] += 1
        }
        let isComplete = responses.count >= session.topology.nodes.count
        return isComplete ? nil : "nodes that responded: \(responses.keys.sorted())"
      }
      let counts = responses.sorted { $0.key < $1.key }
      return .init(
        "responses: " + counts.map { "\($0.value) from \($0.key)" }.joined(separator: ", "),
        ["answers": .object(JSONObject(counts.map { ($0.key, .integer(Int64($0.value))) }))])
    }
  }

  /// Takes one node out of service while the client sends requests continuously.
  private func measureNodeLoss(
    _ node: String, address: IPAddress, router: LabRouter, cause: String,
    _ leave: (String) async throws -> Void, restore: (String) async throws -> Void
  ) async throws -> RouterResults.NodeLoss {
    let all = session.topology.nodes.map(\.name)
    let loss = try await timeline.step("\(cause) \(node)") {
      let loss = try await clientHost.withLoad(on: "\(address)") { load in
        _ = load.takeCounts()
        let begin = ContinuousClock.now
        try await leave(node)
        let gone = try await waitForNextHops(
          of: address, on: router, nodes: all.filter { $0 != node })
        // Allow for connections that were already in flight to the node.
        try await Task.sleep(for: .seconds(1))
        try await load.waitForResponse()
        let lastLoss = load.lastLossTime.map { max(.zero, $0 - begin) } ?? .zero
        return RouterResults.NodeLoss(
          timeToWithdrawal: gone - begin, requests: load.takeCounts(), lossDuration: lastLoss)
      }
      return (loss, .init(loss.text, loss.measurements))
    }
    try await timeline.perform("restore \(node)") {
      let begin = ContinuousClock.now
      try await restore(node)
      let back = try await waitForNextHops(of: address, on: router, nodes: all)
      return .init("next hop restored after \((back - begin).secondsText)")
    }
    return loss
  }

  /// Cordons or uncordons a node, like `kubectl cordon`.
  private func setCordoned(_ node: String, to isCordoned: Bool) async throws {
    _ = try await client.patch(
      Node.self, node, .merge(["spec": ["unschedulable": isCordoned ? true : nil]]))
  }

  /// Waits until the router sends packets for an address to exactly these nodes.
  func waitForNextHops(
    of address: IPAddress, on router: LabRouter, nodes: [String]
  ) async throws -> ContinuousClock.Instant {
    let wanted = Set(
      session.topology.nodes.filter { nodes.contains($0.name) }.map(\.address.address))
    let what =
      nodes.isEmpty
      ? "the route to \(address) to be withdrawn"
      : "a route to \(address) through \(nodes.joined(separator: ", "))"
    try await poll(for: what, every: .milliseconds(20)) {
      let present = try await router.nextHops(of: address)
      if present == wanted { return nil }
      return present.isEmpty ? "the router has no route" : "the next hops are \(present.sorted())"
    }
    return .now
  }

  /// Waits until the router has removed the route after MetalLB was uninstalled.
  func verifyRouteWithdrawn(_ address: IPAddress, from router: LabRouter) async throws {
    try await timeline.perform("check the router") {
      let begin = ContinuousClock.now
      let gone = try await waitForNextHops(of: address, on: router, nodes: [])
      return .init("the route to \(address) was withdrawn after \((gone - begin).secondsText)")
    }
  }
}
