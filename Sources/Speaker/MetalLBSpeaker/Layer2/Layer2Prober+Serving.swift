import Announcement
import ControllerRuntime
import KubernetesAPI
import Layer2
import Layer2Transport
import NetworkAddresses
import Synchronization
import Timekeeping

/// Sends TCP probes to check that address owners still serve traffic while their speaker is down. Owners that
/// fail the check are reported through gossip.
extension Layer2Prober {
  func updateUnavailableSpeakers() {
    let speakers = gossip.servingSummary?.unavailableSpeakers ?? [:]
    enqueue(updateServingProbes { $0.updateUnavailableSpeakers(speakers) }, isUrgent: true)
  }

  /// Adds probes to the backlog and wakes the workers that send them.
  func enqueue(_ probes: [Probe], isUrgent: Bool) {
    for probe in probes {
      state.withLock { $0.backlog.add(probe, isUrgent: isUrgent) }
      for worker in 0..<(probe.kind == .syn ? 1 : Self.healthCheckWorkers) {
        queue.add(.send(probe.kind, worker: worker))
      }
    }
  }

  /// Sends the next probe of a kind and records its result. Returns false if no such probe is waiting.
  func sendNextProbe(_ kind: Probe.Kind) async -> Bool {
    guard let probe = state.withLock({ $0.backlog.takeNext(kind) }) else { return false }
    defer { state.withLock { $0.backlog.finish(probe) } }
    guard state.withLock({ $0.servingProbes.isNeeded(probe) }) else { return true }
    var result = await send(probe)
    // Discard the result if the Service has changed since the target was recorded, because a probe of a stale target is
    // expected to fail.
    if !isCurrent(probe.target) { result = .notSent }
    let now = time.now
    let owner = probe.target.owner
    let (delay, hasFailed) = updateServingProbes { probes in
      let hadFailed = probes.failedOwners.contains(owner)
      let delay = probes.record(result, of: probe, now: now)
      return (delay, !hadFailed && probes.failedOwners.contains(owner))
    }
    if hasFailed {
      events.recordNodeNotServing(probe.target, on: informers.node(named: owner))
    }
    if let delay { queue.add(.due(probe), after: delay) }
    return true
  }

  /// Modifies the probe policy and, if the set of failed owners changes, publishes it through gossip.
  private func updateServingProbes<Value: Sendable>(_ change: (inout ServingProbePolicy) -> Value)
    -> Value
  {
    state.withLock { state in
      let before = state.servingProbes.failedOwners
      let value = change(&state.servingProbes)
      let failed = state.servingProbes.failedOwners
      // Hold the lock so that changes are published in order.
      if failed != before { gossip.updateMetadata { $0.servingStatus.setFailedOwners(failed) } }
      return value
    }
  }

  private func isCurrent(_ target: ServingProbePolicy.Target) -> Bool {
    guard let view = viewStore.current else { return false }
    let snapshot = informers.snapshot(of: target.service, in: view)
    return ServingProbePolicy.Target(snapshot, owner: target.owner) == target
  }

  private func send(_ probe: Probe) async -> ProbeResult {
    let target = probe.target
    switch probe.kind {
    case .healthCheck:
      let addresses = viewStore.current?.cluster.nodes[target.owner]?.addresses ?? []
      guard let address = addresses.first(where: { $0.family == target.address.family }) else {
        return .notSent
      }
      return await runProbe(TCPProbe(address: address, port: probe.port, path: "/healthz"))
    case .syn:
      guard let links = gossip.metadata(of: target.owner)?.interfaceMACAddresses else {
        return .notSent
      }
      var request = LinkProbeRequest(
        addresses: [target.address], ports: [probe.port], interfaces: target.interfaces)
      request.targetNode = links
      let results = await backend.probeLinks(request).connections.map { connection -> ProbeResult in
        switch connection.outcome {
        case .open: .success
        case .refused: .refused
        case .timedOut: .timedOut
        }
      }
      // There is one result per link.
      return [.success, .refused, .timedOut].first(where: results.contains) ?? .notSent
    }
  }
}

/// The TCP probes that are due. Urgent probes are sent first. At most one instance of each probe is in flight.
struct ProbeBacklog {
  private var urgentProbes: [ServingProbePolicy.Probe] = []
  private var routineProbes: [ServingProbePolicy.Probe] = []
  private var inFlightProbes: [ServingProbePolicy.Probe] = []

  mutating func add(_ probe: ServingProbePolicy.Probe, isUrgent: Bool) {
    guard !urgentProbes.contains(probe) else { return }
    if isUrgent {
      routineProbes.removeAll { $0 == probe }
      urgentProbes.append(probe)
    } else if !routineProbes.contains(probe) {
      routineProbes.append(probe)
    }
  }

  /// Removes and returns the next probe of a kind. Call ``finish(_:)`` once its result has been recorded.
  mutating func takeNext(_ kind: ServingProbePolicy.Probe.Kind) -> ServingProbePolicy.Probe? {
    let isReady = { [inFlightProbes] (probe: ServingProbePolicy.Probe) in
      probe.kind == kind && !inFlightProbes.contains(probe)
    }
    let probe =
      urgentProbes.firstIndex(where: isReady).map { urgentProbes.remove(at: $0) }
      ?? routineProbes.firstIndex(where: isReady).map { routineProbes.remove(at: $0) }
    if let probe { inFlightProbes.append(probe) }
    return probe
  }

  mutating func finish(_ probe: ServingProbePolicy.Probe) {
    inFlightProbes.removeAll { $0 == probe }
  }
}
