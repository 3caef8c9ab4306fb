import Announcement
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import Layer2
import Layer2Transport
import LinuxNetwork
import NetworkAddresses
import Synchronization
import Timekeeping

/// Runs the slow checks for ``Layer2Reconciler``, so that they never delay an announcement.
///
/// This node probes each Service that it would take over if the current owner failed. `OwnerProbeSchedule`
/// schedules ARP and NDP probes of the current owners. `ServingProbePolicy` schedules TCP probes, which check that
/// an owner still serves traffic while its speaker is down.
final class Layer2Prober: Reconciler {
  typealias Probe = ServingProbePolicy.Probe

  enum Key: Hashable, Sendable {
    /// Send the ARP or NDP probes that are due.
    case ownerProbes
    /// Refresh the set of unavailable speakers from gossip.
    case unavailableSpeakers
    /// Add a TCP probe to the backlog once its delay has passed.
    case due(Probe)
    /// Send the next backlogged TCP probe of the given kind. There is one key per worker, which limits the number of
    /// concurrent probes of each kind.
    case send(Probe.Kind, worker: Int)
    /// Check whether the kernel answers ARP requests for Service addresses.
    case strictARP
    /// Publish the addresses at which other speakers can probe this node.
    case linkAddresses
  }

  struct State {
    var ownerProbes = OwnerProbeSchedule()
    var servingProbes = ServingProbePolicy()
    var backlog = ProbeBacklog()
  }

  /// The number of concurrent health checks. The backend sends only one SYN probe at a time.
  static let healthCheckWorkers = 8
  /// The approximate maximum number of addresses in one batch of ARP and NDP probes.
  private static let ownerProbeBatchSize = 32
  /// The polling interval for the kernel's addresses. Polling is needed because some address changes trigger no
  /// event.
  private static let kernelPollInterval = Duration.seconds(60)

  let queue: WorkQueue<Key>
  /// Each key has its own worker, so that no check waits for another. `due` keys need no dedicated worker, because they
  /// do not block.
  let concurrency = ReconcileConcurrency(workers: healthCheckWorkers + 5)
  let backend: any Layer2Backend
  let informers: SpeakerInformers
  let gossip: SpeakerGossip
  let viewStore: SpeakerViewStore
  let events: Layer2EventRecorder
  let runProbe: TCPProbe.Runner
  let time: TimeSource
  let state = Mutex(State())
  private let interfacesLoaded: Latch
  private let node: String
  private let gossipAddress: IPAddress?

  init(
    manager: Manager, backend: any Layer2Backend, interfacesLoaded: Latch, options: SpeakerOptions,
    informers: SpeakerInformers, gossip: SpeakerGossip, viewStore: SpeakerViewStore,
    events: Layer2EventRecorder, runProbe: @escaping TCPProbe.Runner
  ) {
    self.backend = backend
    self.interfacesLoaded = interfacesLoaded
    self.informers = informers
    self.gossip = gossip
    self.viewStore = viewStore
    self.events = events
    self.runProbe = runProbe
    queue = manager.makeQueue()
    time = manager.time
    node = options.nodeName
    gossipAddress = options.gossip?.bindAddress
  }

  var watches: [Watch<Key>] {
    [Watch { [gossip] enqueue in gossip.onChange { enqueue(.unavailableSpeakers) } }]
  }

  func waitUntilReady() async throws {
    try await informers.waitForSync()
    try await interfacesLoaded.wait()
    queue.add(.strictARP)
  }

  /// Starts, updates or stops the probes of a Service.
  ///
  /// - Parameter owner: The owner of the Service if this node is next in the election order, and nil otherwise.
  func monitor(_ snapshot: ServiceSnapshot, owner: String?, in cluster: ClusterView) {
    var ownerTarget: OwnerProbeSchedule.ProbeTarget?
    if let owner, let service = try? snapshot.eligibility.get() {
      ownerTarget = OwnerProbeSchedule.ProbeTarget(
        owner: owner, addresses: service.addresses, interfaces: service.layer2Interfaces)
    }
    // Serving probes are needed only with graceful restart, because otherwise addresses move as soon as a speaker
    // stops.
    let isNeeded = cluster.extensions.isSuperset(of: [.gracefulRestart, .servingChecks])
    let target = isNeeded ? owner.flatMap { ServingProbePolicy.Target(snapshot, owner: $0) } : nil
    let now = time.now
    let probes = state.withLock { state in
      state.ownerProbes.setTarget(for: snapshot.key, to: ownerTarget, now: now)
      return state.servingProbes.updateTarget(target, of: snapshot.key)
    }
    if ownerTarget != nil { queue.add(.ownerProbes) }
    enqueue(probes, isUrgent: false)
  }

  func reconcile(_ key: Key) async throws -> ReconcileResult {
    switch key {
    case .ownerProbes: return await probeOwners()
    case .unavailableSpeakers: updateUnavailableSpeakers()
    case .due(let probe): enqueue([probe], isUrgent: false)
    case .send(let kind, _): if await sendNextProbe(kind) { queue.add(key) }
    case .strictARP: return checkStrictARP()
    case .linkAddresses: return try publishLinkAddresses()
    }
    return .done
  }

  /// Probes one batch of owners, and counts the addresses that get no reply.
  private func probeOwners() async -> ReconcileResult {
    let due = state.withLock {
      $0.ownerProbes.dueProbes(limit: Self.ownerProbeBatchSize, now: time.now)
    }
    if let interfaces = due.first?.target.interfaces {
      var request = LinkProbeRequest(
        addresses: due.flatMap { $0.target.addresses }, ports: [], interfaces: interfaces)
      request.stopsAtFirstReply = true
      request.knownMACAddresses = due.reduce(into: [:]) { $0.merge($1.hosts) { first, _ in first } }
      let result = await backend.probeLinks(request)
      let hosts = Dictionary(result.replies.map { ($0.address, $0.macAddress) }) {
        first, _ in first
      }
      let now = time.now
      for (service, ownerTarget, _) in due {
        guard !result.interfaces.isEmpty else {
          state.withLock { $0.ownerProbes.postpone(service, now: now) }
          continue
        }
        let replies = hosts.filter { ownerTarget.addresses.contains($0.key) }
        state.withLock {
          $0.ownerProbes.recordReplies(replies, for: service, target: ownerTarget, now: now)
        }
        .forEach(events.recordUnansweredProbe)
      }
    }
    let next = state.withLock(\.ownerProbes.nextDeadline)
    return next.map { .requeue(after: max(.milliseconds(1), $0 - time.now)) } ?? .done
  }

  /// Records a one-time warning if this node's kernel answers ARP requests for Service addresses. Its replies compete
  /// with those of the announcing node, and clients reach whichever node replies first. The check does not change any
  /// settings.
  private func checkStrictARP() -> ReconcileResult {
    guard let object = informers.node(named: node) else {
      return .requeue(after: Self.kernelPollInterval)
    }
    let kernel = backend.kernelAddresses
    for service in informers.services.store.values where service.spec?.type == .loadBalancer {
      for address in informers.handledAddresses(of: service) {
        guard let exposure = kernel.arpExposure(of: address) else { continue }
        events.record(exposure, of: address, service: service.namespacedName, on: object)
        return .done
      }
    }
    return .requeue(after: Self.kernelPollInterval)
  }

  /// Updates the `AnnouncedLinks` in this node's gossip metadata.
  private func publishLinkAddresses() throws -> ReconcileResult {
    guard let gossipAddress, let view = viewStore.current else { return .done }
    // The addresses of a VRRP interface move between hosts, so they do not show that this node is alive.
    let usable = Set(
      backend.interfaces.filter { $0.responderInterface?.requiresExplicitSelection == false }.map(
        \.name))
    var interfaces: [String: [LinkAddress]] = [:]
    for interface in try NetworkInterface.all() where usable.contains(interface.name) {
      interfaces[interface.name] = interface.addresses
        .filter { $0.isUsable && !$0.flags.contains(.secondary) }
        .compactMap { LinkAddress($0.address, prefixLength: $0.prefixLength) }
    }
    gossip.setAnnouncedLinks(
      AnnouncedLinks(
        interfaces: interfaces, pools: view.configuration.pools,
        labels: view.cluster.nodes[view.node]?.labels ?? [:], gossipAddress: gossipAddress))
    return .requeue(after: Self.kernelPollInterval)
  }
}
