internal import KubernetesAPI
internal import KubernetesClient
internal import LabCluster
internal import NetworkAddresses
internal import NetworkLab
private import Glibc
private import Synchronization

/// Repeatedly disrupts the node or speaker that owns an address, and measures the failover with a packet capture on the
/// client.
///
/// The client sends requests continuously, one connection at a time, with a connect timeout of 100 ms. A request that
/// exceeds the timeout counts as lost. Another node has taken over when its first gratuitous ARP packet reaches the
/// client. Only a node crash moves the address. While a speaker is restarting or paused, another speaker responds on
/// its behalf.
extension LabScenario {
  /// How long to keep a speaker paused after another speaker has taken over.
  private static let pauseDuration = Duration.seconds(4)

  /// Installs MetalLB, exposes a Service, and triggers `rounds` failovers for each cause. Then injects each fault
  /// `rounds` times. The faults do not move the address.
  package func measureFailovers(
    rounds: Int, causes: [FailoverResults.Cause], faults: [FailoverResults.Fault]
  ) async throws -> FailoverResults {
    let (address, owner) = try await installAndExpose()
    try await waitForSpeakers()
    var results = FailoverResults()
    for cause in causes {
      for round in 1...max(1, rounds) {
        try await timeline.perform("\(cause.rawValue) \(round) of \(rounds)") {
          let trial = try await self.runFailoverTrial(cause, address: address, owner: owner)
          results.trials[cause, default: []].append(trial)
          return .init(
            "announced after \(trial.timeToAnnouncement.millisecondsText), response after \(trial.timeToResponse.millisecondsText)\nfailover: \(trial.failover.text)\nfailback: \(trial.failback.lossText)"
          )
        }
      }
    }
    for fault in faults {
      for round in 1...max(1, rounds) {
        try await timeline.perform("\(fault.rawValue) \(round) of \(rounds)") {
          let requests = try await runFaultTrial(fault, address: address, owner: owner)
          results.faultTrials[fault, default: []].append(requests)
          return .init("no speaker exited; \(requests.text)")
        }
      }
    }
    return results
  }

  /// Installs MetalLB and exposes a Service, as every measurement scenario does first. Returns the Service's address
  /// and the node that owns it.
  func installAndExpose() async throws -> (address: String, owner: String) {
    var summary = ScenarioSummary()
    try await waitForNodes()
    try await installOperator()
    _ = try await createMetalLB(&summary)
    try await addPool()
    try await deployEchoServer()
    let (address, assigned) = try await exposeService(&summary)
    return (address, try await verifyReachability(address, since: assigned, &summary))
  }

  private func runFailoverTrial(
    _ cause: FailoverResults.Cause, address: String, owner: String
  ) async throws -> FailoverResults.Trial {
    let macAddress = try await self.owner(of: address).macAddress
    let trial = try await clientHost.withARPCapture { capture in
      try await clientHost.withLoad(on: address) { load in
        let speaker = try self.speakerProcessID(on: owner)
        let (wall, begin) = (Self.wallTime, ContinuousClock.now)
        switch cause {
        case .crash: try await session.cluster.crash(owner)
        case .termination: try await replaceSpeaker(on: owner)
        case .pause: kill(speaker, SIGSTOP)
        }
        let announced =
          cause == .crash
          ? try await waitForAnnouncement(of: address, in: capture, after: wall) {
            $0 != macAddress
          } : wall
        try await load.waitForResponse()
        let timeToResponse = load.lastResponseTime - begin
        var failover = load.takeCounts()
        switch cause {
        // Until its endpoint is removed, the dead echo Pod still receives requests, regardless of which node owns the
        // address.
        case .crash: try await waitForEndpoints { !$0.contains(owner) }
        // Include the requests lost while the old speaker exits.
        case .termination: try await waitForExit(of: speaker)
        case .pause: try await Task.sleep(for: Self.pauseDuration)
        }
        let late = try await load.takeCountsAfterResponse()
        if cause != .crash { failover += late }
        let back = Self.wallTime
        switch cause {
        case .crash: try await powerOnAndWait(for: owner)
        case .termination: break
        case .pause: kill(speaker, SIGCONT)
        }
        _ = try await waitForAnnouncement(of: address, in: capture, after: back) {
          $0 == macAddress
        }
        try await waitForSpeakers()
        if cause == .crash { try await waitForEndpoints { $0.contains(owner) } }
        // Give the other speakers time to hand the address back to its owner before the next trial triggers another
        // failover.
        try await Task.sleep(for: .seconds(2))
        return FailoverResults.Trial(
          timeToAnnouncement: announced - wall, timeToResponse: timeToResponse, failover: failover,
          failback: try await load.takeCountsAfterResponse())
      }
    }
    let responders = try await clientHost.arpResponders(for: address)
    guard responders == [macAddress] else {
      throw ScenarioError.failed(
        "expected ARP replies for \(address) only from \(macAddress), but received them from \(responders.map(\.description).sorted())"
      )
    }
    return trial
  }

  /// Waits for a gratuitous ARP for the address from a MAC address that satisfies `predicate`, and returns its
  /// timestamp.
  private func waitForAnnouncement(
    of address: String, in capture: PacketCapture, after wall: Duration,
    by predicate: @escaping @Sendable (MACAddress) -> Bool
  ) async throws -> Duration {
    let error = ScenarioError.timedOut(
      what: "a gratuitous ARP packet for \(address)", after: .stepTimeout, last: "")
    let timeout: BackgroundTask = {
      try await Task.sleep(for: .stepTimeout)
      throw error
    }
    return try await withBackgroundTasks([timeout]) {
      let frame = await capture.first { $0.time >= wall && $0.announces(address, from: predicate) }
      guard let frame else { throw error }
      return frame.time
    }
  }

  /// Waits until `predicate` is true for the set of nodes that host the Service's endpoints.
  private func waitForEndpoints(_ predicate: (Set<String>) -> Bool) async throws {
    try await poll(for: "the endpoints of the Service to change", every: .milliseconds(100)) {
      let slices = try await client.list(EndpointSlice.self, namespace: ScenarioObjects.namespace)
      let ready = slices.items.flatMap { $0.endpoints ?? [] }.filter {
        $0.conditions?.ready != false
      }
      return predicate(Set(ready.compactMap(\.nodeName))) ? nil : ""
    }
    // Give kube-proxy on each node time to apply the EndpointSlices.
    try await Task.sleep(for: .milliseconds(200))
  }

  // MARK: Speakers

  /// Returns the process ID of a node's speaker.
  func speakerProcessID(on node: String) throws -> Int32 {
    let speaker = session.cluster.processes(on: node).first {
      LabFiles.arguments(ofProcess: $0).first == "/speaker"
    }
    guard let speaker else { throw ScenarioError.failed("no speaker is running on \(node)") }
    return speaker
  }

  private func waitForExit(of process: Int32) async throws {
    for _ in 0..<1500 {
      if LabFiles.hasExited(process: process) { return }
      try await Task.sleep(for: .milliseconds(20))
    }
    throw ScenarioError.timedOut(
      what: "the speaker to exit", after: .seconds(30), last: "process \(process) is still running")
  }

  /// Deletes a node's speaker Pod so that the DaemonSet replaces it. This avoids the kubelet's growing restart backoff.
  func replaceSpeaker(on node: String) async throws {
    for pod in try await speakerPods(on: node) { try await client.delete(pod) }
  }

  func speakerPods(on node: String) async throws -> [Pod] {
    try await client.list(Pod.self, namespace: objects.operatorNamespace).items
      .filter { $0.spec?.nodeName == node && $0.metadata.labels["component"] == "speaker" }
  }

  func waitForSpeakers() async throws {
    let wanted = session.topology.nodes.count
    try await client.wait(
      for: DaemonSet.self, "speaker", namespace: objects.operatorNamespace,
      until: "become ready on all nodes"
    ) { $0?.status?.numberReady == wanted }
  }
}

/// A client that sends requests continuously.
final class LoadGenerator: Sendable {
  private struct State {
    var counts = RequestCounts()
    var lastResponseTime = ContinuousClock.now
    var lastLossTime: ContinuousClock.Instant?
    var waiters: [(after: ContinuousClock.Instant, signal: AsyncStream<Void>.Continuation)] = []
    var hasEnded = false
  }

  private let state = Mutex(State())

  /// Sends requests until the task is canceled.
  ///
  /// - Parameter pause: The delay between requests.
  func run(_ host: ClientHost, _ address: String, pause: Duration = .zero) async throws {
    defer { finish() }
    while !Task.isCancelled {
      let begin = ContinuousClock.now
      let outcome = (try? await host.sendRequest(address)) ?? .failedToConnect
      if Task.isCancelled { return }
      state.withLock { state in
        state.counts.attempts += 1
        switch outcome {
        case .succeeded:
          state.lastResponseTime = .now
          for waiter in state.waiters where waiter.after <= begin { waiter.signal.finish() }
          state.waiters.removeAll { $0.after <= begin }
          return
        case .interrupted: state.counts.interrupted += 1
        case .failedToConnect: state.counts.failedToConnect += 1
        }
        state.lastLossTime = .now
      }
      if pause > .zero { try await Task.sleep(for: pause) }
    }
  }

  private func finish() {
    state.withLock { state in
      state.hasEnded = true
      for waiter in state.waiters { waiter.signal.finish() }
    }
  }

  /// Waits for a response to a request that started after this call.
  func waitForResponse() async throws {
    let (completion, signal) = AsyncStream.makeStream(of: Void.self)
    state.withLock { state in
      if state.hasEnded { signal.finish() } else { state.waiters.append((.now, signal)) }
    }
    let timeout: BackgroundTask = {
      try await Task.sleep(for: .stepTimeout)
      throw ScenarioError.timedOut(
        what: "a response from the Service", after: .stepTimeout, last: "")
    }
    try await withBackgroundTasks([timeout]) { for await _ in completion {} }
    try Task.checkCancellation()
  }

  var lastResponseTime: ContinuousClock.Instant { state.withLock { $0.lastResponseTime } }
  /// The time of the last failed request.
  var lastLossTime: ContinuousClock.Instant? { state.withLock { $0.lastLossTime } }

  /// Returns the number of requests and losses since the last call.
  func takeCounts() -> RequestCounts { state.withLock { exchange(&$0.counts, with: .init()) } }

  /// Waits for a successful request and then returns the counts, so that an outage in progress is counted in full.
  func takeCountsAfterResponse() async throws -> RequestCounts {
    try await waitForResponse()
    return takeCounts()
  }
}
