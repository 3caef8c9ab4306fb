internal import KubernetesAPI
internal import KubernetesClient
internal import LabCluster
internal import MetalLBAPI
internal import NetworkAddresses
internal import NetworkLab

/// Injects network faults and checks that no speaker exits and no Service loses its address.
extension LabScenario {
  /// The delay between the end of a fault and the check that everything still works.
  private static let recoveryTime = Duration.seconds(5)
  /// The gossip port on all nodes.
  private static let gossipPort = 7946

  func runFaultTrial(
    _ fault: FailoverResults.Fault, address: String, owner: String
  ) async throws -> RequestCounts {
    let services = try await serviceAddresses()
    var speakers = try speakerProcesses()
    let requests = try await clientHost.withLoad(on: address) { load in
      _ = load.takeCounts()
      switch fault {
      case .linkDown:
        try await session.cluster.setLink(of: owner, up: false)
        try await Task.sleep(for: .milliseconds(700))
        try await session.cluster.setLink(of: owner, up: true)
      case .refusal:
        try await withGossipBlocked(on: owner) { try await Task.sleep(for: .seconds(3)) }
      case .otherFamily:
        let node = session.topology.nodes.first { $0.name != owner }?.name ?? owner
        try await withIPv6Gossip(on: node) { try await Task.sleep(for: Self.recoveryTime) }
        speakers[node] = nil
      case .lateInterface: try await addInterfaceAfterAssignment()
      }
      try await Task.sleep(for: Self.recoveryTime)
      return try await load.takeCountsAfterResponse()
    }
    let now = try speakerProcesses()
    for (node, process) in speakers where now[node] != process {
      throw ScenarioError.failed("the speaker on \(node) exited")
    }
    for (name, before) in services {
      let after = try await serviceAddresses()[name]
      guard after == before else {
        throw ScenarioError.failed(
          "the address of Service \(name) changed from \(before) to \(after ?? "<none>")")
      }
    }
    try await requireSingleARPResponder(for: address)
    return requests
  }

  // MARK: Faults

  /// Runs `body` while an nftables rule drops a node's outgoing gossip packets.
  private func withGossipBlocked(on node: String, _ body: () async throws -> Void) async throws {
    guard let namespace = session.network.nodes[node] else { return }
    try await namespace.nft(
      """
      table inet lab-refusal {
        chain output {
          type filter hook output priority 0
          meta l4proto { tcp, udp } th dport \(Self.gossipPort) drop
        }
      }

      """)
    try await body()
    try await namespace.nft("delete table inet lab-refusal\n")
  }

  /// Restarts a node's speaker with an IPv6 address and runs `body`. Then restarts the speaker with its original
  /// address.
  private func withIPv6Gossip(on node: String, _ body: () async throws -> Void) async throws {
    guard let namespace = session.network.nodes[node], let ip = IPAddress("fd4c:4200::6") else {
      return
    }
    try await namespace.addAddress(LabAddress(ip, prefixLength: 64), to: "eth0")
    try await session.cluster.setAddress(of: node, to: ip)
    try await replaceSpeaker(on: node)
    try await waitForSpeakers()
    try await body()
    try await session.cluster.setAddress(of: node, to: nil)
    try await replaceSpeaker(on: node)
    try await waitForSpeakers()
    try await namespace.removeAddress(LabAddress(ip, prefixLength: 64), from: "eth0")
  }

  /// Assigns an address whose advertisement is limited to a nonexistent interface, and then adds that interface to all
  /// nodes.
  private func addInterfaceAfterAssignment() async throws {
    let late = objects.lateInterfaceObjects
    _ = try await client.create(late.pool)
    _ = try await client.create(late.advertisement)
    let service = try await client.create(late.service)
    let assigned = try await client.waitForAddress(of: service).address.description
    try await withThrowingTaskGroup(of: Void.self) { group in
      for (name, namespace) in session.network.nodes {
        group.addTask { [session] in
          try await session.lab.connect(
            LinkEnd(session.network.switchNamespace, "x-\(name)", bridge: "lan"),
            LinkEnd(namespace, "ext0"))
        }
      }
      try await group.waitForAll()
    }
    try await Task.sleep(for: Self.recoveryTime)
    let kept = try await client.get(
      Service.self, service.metadata.name, namespace: service.metadata.namespace
    ).firstAddress
    guard kept == assigned else {
      throw ScenarioError.failed(
        "the address of the Service changed from \(assigned) to \(kept ?? "<none>") when the interface appeared"
      )
    }
    _ = try await clientHost.fetchUntilSuccess(assigned)
    try await requireSingleARPResponder(for: assigned)
    try await client.delete(service)
    try await client.delete(late.advertisement)
    try await client.delete(late.pool)
    for namespace in session.network.nodes.values {
      try await namespace.ip(["link delete dev ext0"])
    }
  }

  // MARK: Invariants

  private func requireSingleARPResponder(for address: String) async throws {
    let responders = try await clientHost.arpResponders(for: address)
    guard responders.count == 1 else {
      throw ScenarioError.failed(
        "expected ARP replies for \(address) from one host, but received them from \(responders.map(\.description).sorted())"
      )
    }
  }

  private func serviceAddresses() async throws -> [String: String] {
    let services = try await client.list(Service.self).items
    return Dictionary(
      services.compactMap { service in
        service.firstAddress.map { ("\(service.namespacedName)", $0) }
      }
    ) { first, _ in first }
  }

  private func speakerProcesses() throws -> [String: Int32] {
    var processes: [String: Int32] = [:]
    for node in session.topology.nodes {
      processes[node.name] = try speakerProcessID(on: node.name)
    }
    return processes
  }
}
