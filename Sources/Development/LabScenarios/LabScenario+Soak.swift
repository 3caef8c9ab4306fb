internal import KubernetesAPI
internal import KubernetesClient
internal import LabCluster
internal import NetworkLab
private import Synchronization

/// Runs a soak test on an installation.
///
/// Two clients send requests continuously: one over layer 2, and one through the router if there is one. Every three
/// seconds one Service is created and another is deleted, and their Pods are started and stopped. About once a minute,
/// one of three disruptions occurs. Requests that are lost before the cluster has recovered are attributed to that
/// disruption.
extension LabScenario {
  /// The delay between a client's requests, which leaves CPU time for the system under test.
  private static let requestInterval = Duration.milliseconds(100)
  /// The duration of a disruption. Requests that are lost within `recoveryTime` afterward still count toward the
  /// disruption.
  private static let disruptionDuration = Duration.seconds(10)
  private static let recoveryTime = Duration.seconds(15)
  /// The period after recovery, during which no request may be lost.
  private static let quietPeriod = Duration.seconds(35)

  package func soak(for length: Duration) async throws -> SoakResults {
    var addresses = [try await installAndExpose().address]
    if let router = session.router {
      addresses.append("\(try await advertiseService(to: router).0)")
    }
    let loads = addresses.map { (LoadGenerator(), $0) }
    let churn = ServiceChurn(scenario: self)
    let crashing = try await crashableNodes()
    var tasks: [BackgroundTask] = [{ try await churn.run() }]
    for (load, address) in loads {
      tasks.append { try await load.run(clientHost, address, pause: Self.requestInterval) }
    }
    return try await withBackgroundTasks(tasks) {
      var results = SoakResults()
      results.stableNodes = Set(session.topology.nodes.map(\.name)).subtracting(crashing)
      func counts() async throws -> RequestCounts {
        var sum = RequestCounts()
        for (load, _) in loads { sum += try await load.takeCountsAfterResponse() }
        return sum
      }
      results.samples.append(ProcessUsage.measure(in: session))
      let causes = SoakResults.Disruption.allCases.filter { cause in
        switch cause {
        case .apiServerOutage: true
        case .nodeCrash: !crashing.isEmpty
        case .sessionReset: session.router != nil
        }
      }
      let begin = ContinuousClock.now
      var round = 0
      while ContinuousClock.now - begin < length {
        let cause = causes[round % causes.count]
        let node = crashing.isEmpty ? nil : crashing[round / causes.count % crashing.count]
        try await disrupt(cause, node: node)
        try await Task.sleep(for: Self.recoveryTime)
        let disrupted = try await counts()
        results.requestsDuringDisruptions[cause, default: .init()] += disrupted
        try await Task.sleep(for: Self.quietPeriod)
        let sample = ProcessUsage.measure(in: session)
        results.samples.append(sample)
        let quiet = try await counts()
        results.requestsBetweenDisruptions += quiet
        round += 1
        try await timeline.perform("\(round): \(cause.title)") {
          .init("during: \(disrupted.text)\nafter: \(quiet.text)\n" + Self.text(of: sample))
        }
      }
      (results.createdServiceCount, results.unassignedServiceCount) = churn.counts
      return results
    }
  }

  private static func text(of sample: [ProcessUsage]) -> String {
    sample.map {
      "\($0.binary) (\(BinaryMemoryUsage.format(bytes: $0.memory.privateBytes)) private, \($0.descriptorCount) file descriptors)"
    }.sorted().joined(separator: ", ")
  }

  /// Returns the nodes that run neither the operator nor the controller. Only these nodes may be crashed, because both
  /// processes must run for the whole test.
  private func crashableNodes() async throws -> [String] {
    let pods = try await client.list(Pod.self, namespace: objects.operatorNamespace).items
    let leaders = pods.filter { pod in
      ["controller-", "metallb-operator-controller-manager-"].contains {
        pod.metadata.name.hasPrefix($0)
      }
    }.map(\.spec?.nodeName)
    return session.topology.nodes.map(\.name).filter { !leaders.contains($0) }
  }

  // MARK: Disruptions

  private func disrupt(_ cause: SoakResults.Disruption, node: String?) async throws {
    switch cause {
    case .apiServerOutage:
      for namespace in session.network.nodes.values {
        try await namespace.nft(apiServerOutageRuleset)
      }
      try await Task.sleep(for: Self.disruptionDuration)
      for namespace in session.network.nodes.values {
        try await namespace.nft("delete table inet lab-outage\n")
      }
    case .nodeCrash:
      guard let node else { return }
      try await session.cluster.crash(node)
      try await Task.sleep(for: Self.disruptionDuration)
      try await powerOnAndWait(for: node)
    case .sessionReset: try await session.router?.resetSessions()
    }
  }

  /// An nftables ruleset that resets a node's existing and new connections to the API server.
  private var apiServerOutageRuleset: String {
    let server = session.topology.controlPlane.address
    return """
      table inet lab-outage {
        chain output {
          type filter hook output priority 0
          ip daddr \(server) meta l4proto tcp reject with tcp reset
        }
        chain forward {
          type filter hook forward priority 0
          ip daddr \(server) meta l4proto tcp reject with tcp reset
        }
      }

      """
  }

  /// Installs MetalLB and exposes a Service. Returns the Service's address and the node that owns it.
  private func installAndExpose() async throws -> (address: String, owner: String) {
    var summary = ScenarioSummary()
    try await waitForNodes()
    try await installOperator()
    _ = try await createMetalLB(&summary)
    try await addPool()
    try await deployEchoServer()
    let (address, assigned) = try await exposeService(&summary)
    return (address, try await verifyReachability(address, since: assigned, &summary))
  }
}

/// Creates and deletes Services, and starts and stops their Pods.
private final class ServiceChurn: Sendable {
  private static let name = "churn"
  /// The number of Services that exist at the same time.
  private static let concurrentServiceCount = 7
  /// The time between changes. A higher rate would overload the lab, which starts a process for every step.
  private static let interval = Duration.seconds(3)

  private let scenario: LabScenario
  private let state = Mutex((created: 0, withoutAddress: 0))

  init(scenario: LabScenario) { self.scenario = scenario }

  /// The number of Services that were created, and the number that never got an address.
  var counts: (created: Int, withoutAddress: Int) { state.withLock { $0 } }

  /// Runs until the task is canceled.
  func run() async throws {
    let client = scenario.client
    _ = try await client.create(scenario.objects.deployment(named: Self.name))
    var number = 0
    while !Task.isCancelled {
      _ = try await scenario.create(service(number))
      state.withLock { $0.created += 1 }
      if number >= Self.concurrentServiceCount {
        try await delete(service(number - Self.concurrentServiceCount))
      }
      if number.isMultiple(of: 5) {
        let replicas = number.isMultiple(of: 2) ? 1 : scenario.objects.replicas
        _ = try await client.patch(
          Deployment.self, Self.name, namespace: ScenarioObjects.namespace,
          .merge(["spec": ["replicas": .integer(Int64(replicas))]]))
      }
      number += 1
      try await Task.sleep(for: Self.interval)
    }
  }

  private func service(_ number: Int) -> Service {
    var service = scenario.objects.service
    service.metadata.name = "\(Self.name)-\(number)"
    service.spec?.selector = ["app": Self.name]
    return service
  }

  private func delete(_ service: Service) async throws {
    let present = try await scenario.client.get(
      Service.self, service.metadata.name, namespace: service.metadata.namespace)
    if present.firstAddress == nil { state.withLock { $0.withoutAddress += 1 } }
    try await scenario.client.delete(present)
  }
}
