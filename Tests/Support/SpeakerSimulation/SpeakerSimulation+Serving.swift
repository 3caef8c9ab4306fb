import Announcement
import KubernetesAPI
import Membership
import MetalLBAPI
import NetworkAddresses

/// The state of the Pods and of kube-proxy on the simulated nodes. Every node runs a Pod of every Service, and all
/// Services have the `Local` policy.
package struct SimulatedWorkloads: Sendable {
  /// The nodes whose Pods have exited, although their endpoints are still ready.
  package var nodesWithStoppedPods: Set<Int> = []
  /// The nodes on which all processes hang, while the kernel still accepts connections.
  package var hungNodes: Set<Int> = []
  /// The nodes on which kube-proxy's rules have been flushed.
  package var nodesWithoutProxyRules: Set<Int> = []
  /// Whether a firewall rejects probes between nodes.
  package var rejectsProbes = false
  package var isAPIServerDown = false

  package init() {}
}

/// The state that one speaker process keeps to detect nodes that do not serve traffic.
struct SimulatedServingChecks {
  enum Step {
    /// A probe is due. The step is ignored if the probe has since been rescheduled with a higher number.
    case send(ServingProbePolicy.Probe, number: Int)
    case receive(ProbeResult, ServingProbePolicy.Probe)
    case checkProxy
  }

  var probePolicy = ServingProbePolicy()
  var kubeProxyHealth = KubeProxyHealth()
  var status = ServingStatus()
  var suspects: Set<String> = []
  var sequenceNumbers: [ServingProbePolicy.Probe: Int] = [:]
  var inFlightProbes: Set<ServingProbePolicy.Probe> = []
}

/// Runs the real probe logic against ``SimulatedWorkloads``. Nothing happens unless `workloads` is set before the nodes
/// boot.
extension SpeakerSimulation {
  /// Stops all containers of a node, including the speaker. The kernel keeps running.
  package mutating func stopContainers(_ index: Int, gracefully: Bool) {
    workloads?.nodesWithStoppedPods.insert(index)
    if gracefully { terminate(index, after: .milliseconds(300)) } else { kill(index) }
  }

  /// Freezes or thaws all processes of a node.
  package mutating func setHung(_ index: Int, _ isHung: Bool) {
    if isHung {
      workloads?.hungNodes.insert(index)
      pause(index)
    } else {
      workloads?.hungNodes.remove(index)
      resume(index)
    }
  }

  /// Whether the client sends the traffic of every Service to a node that serves it.
  package var isEverythingServed: Bool {
    let broken =
      workloads.map { $0.nodesWithStoppedPods.union($0.hungNodes).union($0.nodesWithoutProxyRules) }
      ?? []
    return services.values.allSatisfy { service in
      nodeCachedByClient(for: service.address).map { !broken.contains($0) } ?? false
    }
  }

  /// Records the members that a speaker suspects. Gossip reports no event when a suspicion is refuted.
  mutating func updateSuspects(_ index: Int) {
    guard workloads != nil else { return }
    let members = speakers[index].membership?.members ?? []
    let suspects = Set(members.filter { $0.state == .suspect }.map(\.name))
    guard suspects != speakers[index].servingChecks.suspects else { return }
    speakers[index].servingChecks.suspects = suspects
    speakers[index].hasMembershipChanges = true
  }

  mutating func updateSilentMembers(_ index: Int, metadata: [String: [UInt8]]) {
    guard workloads != nil else { return }
    let summary = ServingSummary(
      metadata.mapValues { SpeakerMetadata(decoding: $0) }, absentMembers: absentMembers(of: index),
      suspects: speakers[index].servingChecks.suspects)
    let due = speakers[index].servingChecks.probePolicy.updateUnavailableSpeakers(
      summary.unavailableSpeakers)
    for probe in due { send(probe, from: index, after: .zero) }
    // Publish a recovery in a separate step, because the caller is in the middle of an update.
    schedule(.reconcile([]), at: index, after: .zero)
  }

  mutating func updateProbeTarget(_ snapshot: ServiceSnapshot, _ view: ClusterView, _ index: Int) {
    guard workloads != nil else { return }
    let owner = speakers[index].ownership.ownerToMonitor(of: snapshot, cluster: view, now: now)
    let target = owner.flatMap { ServingProbePolicy.Target(snapshot, owner: $0) }
    let due = speakers[index].servingChecks.probePolicy.updateTarget(target, of: snapshot.key)
    for probe in due { send(probe, from: index, after: .zero) }
  }

  /// Publishes a speaker's serving status through gossip if it has changed.
  mutating func publishServingStatus(_ index: Int) {
    guard workloads != nil else { return }
    var status = ServingStatus()
    status.setFailedOwners(speakers[index].servingChecks.probePolicy.failedOwners)
    status.proxyFailure = speakers[index].servingChecks.kubeProxyHealth.failure
    guard status != speakers[index].servingChecks.status else { return }
    speakers[index].servingChecks.status = status
    speakers[index].hasMembershipChanges = true
    let metadata = metadata(of: index)
    updateMembership(index) { membership, now, generator in
      (try? membership.setMetadata(metadata, now: now, using: &generator)) ?? []
    }
  }

  mutating func perform(_ step: SimulatedServingChecks.Step, at index: Int) {
    guard let workloads else { return }
    switch step {
    case .send(let probe, let number):
      guard speakers[index].servingChecks.sequenceNumbers[probe] == number,
        speakers[index].servingChecks.inFlightProbes.insert(probe).inserted
      else { return }
      let result = result(of: probe, from: index, workloads)
      let duration: Duration =
        switch result {
        case .timedOut: ProbeResult.connectTimeout
        case .stalled: ProbeResult.responseTimeout
        case .success, .refused, .notSent: .milliseconds(20)
        }
      schedule(.serving(.receive(result, probe)), at: index, after: duration)
    case .receive(var result, let probe):
      speakers[index].servingChecks.inFlightProbes.remove(probe)
      // A node that has recovered in the meantime responds late.
      if result == .stalled { result = self.result(of: probe, from: index, workloads) }
      guard
        let delay = speakers[index].servingChecks.probePolicy.record(result, of: probe, now: now)
      else {
        return
      }
      send(probe, from: index, after: delay)
    case .checkProxy:
      let isDown = workloads.isAPIServerDown || network.apiDisconnectedNodes.contains(index)
      speakers[index].servingChecks.kubeProxyHealth.recordClusterIPProbe(
        isDown || workloads.nodesWithoutProxyRules.contains(index) ? .timedOut : .success,
        directResults: [isDown ? .timedOut : .success], now: now)
      schedule(
        .serving(.checkProxy), at: index,
        after: speakers[index].servingChecks.kubeProxyHealth.nextProbeDelay)
    }
  }

  private mutating func send(
    _ probe: ServingProbePolicy.Probe, from index: Int, after delay: Duration
  ) {
    let number = speakers[index].servingChecks.sequenceNumbers[probe, default: 0] + 1
    speakers[index].servingChecks.sequenceNumbers[probe] = number
    schedule(.serving(.send(probe, number: number)), at: index, after: delay)
  }

  private func result(
    of probe: ServingProbePolicy.Probe, from index: Int, _ workloads: SimulatedWorkloads
  ) -> ProbeResult {
    guard let owner = speakers.firstIndex(where: { $0.name == probe.target.owner }),
      speakers[owner].runState != .off,
      !network.blockedGossip.contains(SimulatedNetwork.Pair(from: index, to: owner)),
      !network.blockedGossip.contains(SimulatedNetwork.Pair(from: owner, to: index))
    else { return .timedOut }
    guard !workloads.rejectsProbes else { return .refused }
    switch probe.kind {
    case .healthCheck: return workloads.hungNodes.contains(owner) ? .stalled : .success
    case .syn:
      guard !workloads.nodesWithoutProxyRules.contains(owner) else { return .timedOut }
      return workloads.nodesWithStoppedPods.contains(owner) ? .refused : .success
    }
  }
}
