internal import KubernetesAPI
internal import KubernetesClient
internal import LabCluster
internal import NetworkAddresses
internal import NetworkLab
private import Glibc
private import Synchronization

/// Takes an address from its node again and again, and measures from packets at the client.
///
/// The client fetches all the time, one connection after the other, each with a tenth of a second to connect. Lost is what
/// did not come back within that time. When another node takes over is when its first gratuitous ARP packet reaches the client.
/// Only a crash of the node moves the address: while its speaker restarts or stands still, another one answers in its place.
extension Journey {
  /// The time for which a speaker stands still after another one has taken over.
  private static let pause = Duration.seconds(4)

  /// Installs MetalLB, exposes a Service, and takes its address away `rounds` times by each cause. Then as many times each
  /// fault happens that takes nothing away.
  package func measureFailovers(
    rounds: Int, causes: [FailoverFigures.Cause] = FailoverFigures.Cause.allCases,
    faults: [FailoverFigures.Fault] = FailoverFigures.Fault.allCases
  ) async throws -> FailoverFigures {
    let (address, owner) = try await installAndExpose()
    try await awaitSpeakers()
    var figures = FailoverFigures()
    for cause in causes {
      for round in 1...max(1, rounds) {
        let trial = try await timeline.step("\(cause.rawValue) \(round) of \(rounds)") {
          let trial = try await self.trial(cause, address, owner)
          return (
            trial,
            .init(
              "announced after \(trial.announced.millisecondsText), response after \(trial.answered.millisecondsText)\nfailover: \(trial.losses.text(of: trial.attempts))\nfailback: \(trial.lossesOnReturn.text)"
            )
          )
        }
        figures.trials.append(trial)
      }
    }
    for fault in faults {
      for round in 1...max(1, rounds) {
        let trial = try await timeline.step("\(fault.rawValue) \(round) of \(rounds)") {
          let trial = try await self.endure(fault, address, owner)
          return (
            trial,
            .init("no speaker exited; \(trial.losses.text(of: trial.attempts))")
          )
        }
        figures.faultTrials.append(trial)
      }
    }
    return figures
  }

  /// The first steps of every journey that measures an installation. Returns the address of a Service, and its node.
  func installAndExpose() async throws -> (address: String, owner: String) {
    var summary = JourneySummary()
    try await awaitNodes()
    try await installOperator()
    _ = try await createMetalLB(&summary)
    try await addPool()
    try await startEcho()
    let (address, assigned) = try await expose(&summary)
    return (address, try await reach(address, since: assigned, &summary))
  }

  private func trial(
    _ cause: FailoverFigures.Cause, _ address: String, _ owner: String
  ) async throws -> FailoverFigures.Trial {
    let hardware = try await self.owner(of: address).hardware
    return try await host.watchingARP { capture in
      let load = FetchLoad()
      return try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { [host] in try await load.run(host, address) }
        try await load.answers()
        let speaker = try self.speaker(on: owner)
        let (wall, begin) = (Self.wallTime, ContinuousClock.now)
        switch cause {
        case .crash: try await session.cluster.crash(owner)
        case .termination: kill(speaker, SIGTERM)
        case .pause: kill(speaker, SIGSTOP)
        }
        let announced =
          cause == .crash
          ? try await announcement(of: address, in: capture, after: wall) { $0 != hardware } : wall
        try await load.answers()
        let answered = load.lastAnswer - begin
        var (attempts, losses) = load.takeCounts()
        switch cause {
        // Until then the Service leads to the dead echo Pod too, whichever node has the address.
        case .crash: try await awaitEchoes { !$0.contains(owner) }
        // What would be lost when the old owner stops. Its kubelet does not start it again.
        case .termination:
          try await replaceSpeaker(on: owner)
          try await awaitEnd(of: speaker)
        case .pause: try await Task.sleep(for: Self.pause)
        }
        try await load.answers()
        let late = load.takeCounts()
        if cause != .crash { (attempts, losses) = (attempts + late.attempts, losses + late.losses) }
        let back = Self.wallTime
        switch cause {
        case .crash: try await restore(owner)
        case .termination: break
        case .pause: kill(speaker, SIGCONT)
        }
        _ = try await announcement(of: address, in: capture, after: back) { $0 == hardware }
        try await awaitSpeakers()
        if cause == .crash { try await awaitEchoes { $0.contains(owner) } }
        // The others take a moment to leave the address to its owner, and must not be asked back in between.
        try await Task.sleep(for: .seconds(2))
        try await load.answers()
        let lossesOnReturn = load.takeCounts().losses
        group.cancelAll()
        let repliers = try await host.resolve(address)
        guard repliers == [hardware] else {
          throw JourneyError.failed(
            "expected ARP replies for \(address) only from \(hardware), but received them from \(repliers.map(\.description).sorted())"
          )
        }
        return FailoverFigures.Trial(
          cause: cause, announced: announced - wall, answered: answered, attempts: attempts,
          losses: losses, lossesOnReturn: lossesOnReturn)
      }
    }
  }

  /// When a host that fits first told the network that it has the address.
  private func announcement(
    of address: String, in capture: PacketCapture, after wall: Duration,
    by fits: @escaping @Sendable (MACAddress) -> Bool
  ) async throws -> Duration {
    let frame = try await withThrowingTaskGroup(of: CapturedFrame?.self) { group in
      group.addTask {
        await capture.first { frame in
          guard frame.time >= wall, let packet = ObservedARP(frame: frame.bytes) else {
            return false
          }
          return packet.isGratuitous && packet.senderAddress.description == address
            && fits(packet.senderHardware)
        }
      }
      group.addTask {
        try await Task.sleep(for: .stepTimeout)
        return nil
      }
      defer { group.cancelAll() }
      return try await group.next() ?? nil
    }
    guard let frame else {
      throw JourneyError.timedOut(
        what: "a gratuitous ARP packet for \(address)", after: .stepTimeout, last: "")
    }
    return frame.time
  }

  /// Waits for the nodes to which the Service leads.
  private func awaitEchoes(_ fit: (Set<String>) -> Bool) async throws {
    let end = ContinuousClock.now + .stepTimeout
    while ContinuousClock.now < end {
      let slices = try await client.list(EndpointSlice.self, namespace: JourneyObjects.namespace)
      let ready = slices.items.flatMap { $0.endpoints ?? [] }.filter {
        $0.conditions?.ready != false
      }
      if fit(Set(ready.compactMap(\.nodeName))) {
        // The proxies read the same slices.
        try await Task.sleep(for: .milliseconds(200))
        return
      }
      try await Task.sleep(for: .milliseconds(100))
    }
    throw JourneyError.timedOut(
      what: "the endpoints of the Service to change", after: .stepTimeout, last: "")
  }

  // MARK: Speakers

  /// The process.
  func speaker(on node: String) throws -> Int32 {
    let speaker = session.cluster.processes(on: node).first {
      LabFiles.arguments(ofProcess: $0).first == "/speaker"
    }
    guard let speaker else { throw JourneyError.failed("no speaker is running on \(node)") }
    return speaker
  }

  private func awaitEnd(of process: Int32) async throws {
    for _ in 0..<1500 {
      guard let stat = try? LabFiles.read("/proc/\(process)/stat"), !stat.contains(") Z ") else {
        return
      }
      try await Task.sleep(for: .milliseconds(20))
    }
    throw JourneyError.timedOut(
      what: "the speaker to exit", after: .seconds(30), last: "process \(process) is still running")
  }

  /// Has the DaemonSet make a new Pod, so that no delay grows with the number of restarts.
  func replaceSpeaker(on node: String) async throws {
    let pods = try await client.list(Pod.self, namespace: objects.operatorNamespace).items
    for pod in pods
    where pod.spec?.nodeName == node && pod.metadata.labels["component"] == "speaker" {
      try await client.delete(pod)
    }
  }

  func awaitSpeakers() async throws {
    let wanted = session.topology.nodes.count
    _ = try await client.wait(
      for: DaemonSet.self, "speaker", namespace: objects.operatorNamespace,
      until: "become ready on all nodes"
    ) { $0?.status?.numberReady == wanted }
  }
}

/// A client that fetches all the time.
final class FetchLoad: Sendable {
  private struct State {
    var attempts = 0
    var losses = FailoverFigures.Losses()
    var lastAnswer = ContinuousClock.now
    var lastLoss: ContinuousClock.Instant?
    var waiters: [(after: ContinuousClock.Instant, gate: CheckedContinuation<Void, Never>)] = []
    var hasEnded = false
  }

  private let state = Mutex(State())

  /// Fetches until the task is cancelled.
  ///
  /// - Parameter pause: between two fetches.
  func run(_ host: ClientHost, _ address: String, pause: Duration = .zero) async throws {
    defer { end() }
    while !Task.isCancelled {
      let begin = ContinuousClock.now
      let outcome = (try? await host.attempt(address)) ?? .unanswered
      if Task.isCancelled { return }
      let ready: [CheckedContinuation<Void, Never>] = state.withLock { state in
        state.attempts += 1
        if case .answered = outcome {} else { state.lastLoss = .now }
        switch outcome {
        case .answered: break
        case .broken:
          state.losses.broken += 1
          return []
        case .unanswered:
          state.losses.unanswered += 1
          return []
        }
        state.lastAnswer = .now
        defer { state.waiters.removeAll { $0.after <= begin } }
        return state.waiters.filter { $0.after <= begin }.map(\.gate)
      }
      for gate in ready { gate.resume() }
      if pause > .zero { try await Task.sleep(for: pause) }
    }
  }

  private func end() {
    let waiters = state.withLock { state in
      state.hasEnded = true
      defer { state.waiters = [] }
      return state.waiters.map(\.gate)
    }
    for gate in waiters { gate.resume() }
  }

  /// Returns once a fetch that began after this call was answered.
  func answers() async throws {
    let now = ContinuousClock.now
    await withCheckedContinuation { gate in
      let hasEnded = state.withLock { state in
        if !state.hasEnded { state.waiters.append((now, gate)) }
        return state.hasEnded
      }
      if hasEnded { gate.resume() }
    }
    try Task.checkCancellation()
  }

  var lastAnswer: ContinuousClock.Instant { state.withLock { $0.lastAnswer } }
  /// The time of the last fetch that failed.
  var lastLoss: ContinuousClock.Instant? { state.withLock { $0.lastLoss } }

  /// Fetches since the last call, and what was lost of them.
  func takeCounts() -> (attempts: Int, losses: FailoverFigures.Losses) {
    state.withLock { state in
      defer { (state.attempts, state.losses) = (0, .init()) }
      return (state.attempts, state.losses)
    }
  }
}
