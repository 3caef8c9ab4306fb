import Announcement
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Checks whether kube-proxy works on this node, and whether it has programmed the rules for new addresses.
///
/// This is the I/O layer around `KubeProxyHealth` and `KubeProxySyncGate`. ``NodeStateReconciler`` runs the checks.
final class KubeProxyProber: Sendable {
  /// The Service whose endpoints are the API servers.
  static let kubernetesService = NamespacedName(namespace: "default", name: "kubernetes")
  private static let livenessProbe = TCPProbe(
    address: .v4(IPv4Address(rawValue: 0x7f00_0001)), port: KubeProxyStartup.healthPort,
    path: "/healthz")
  /// The polling interval while addresses are waiting for rules.
  private static let pollInterval = Duration.milliseconds(50)

  private struct State {
    var syncGate: KubeProxySyncGate
    var health = KubeProxyHealth()
    /// The result of the last complete health check.
    var failure: KubeProxyFailure?
  }

  private let node: String
  private let queue: WorkQueue<NodeStateReconciler.Key>
  private let informers: SpeakerInformers
  private let fetchSyncStatus: @Sendable () async -> KubeProxySyncStatus?
  private let runProbe: TCPProbe.Runner
  private let time: TimeSource
  /// Opens when the first health check starts. Service changes before then, such as the initial list, are not recorded.
  private let healthChecksStarted = Latch()
  private let state: Mutex<State>

  /// - Parameter fetchSyncStatus: Returns kube-proxy's sync state, or nil if kube-proxy does not respond.
  init(
    node: String, queue: WorkQueue<NodeStateReconciler.Key>, informers: SpeakerInformers,
    time: TimeSource, fetchSyncStatus: @escaping @Sendable () async -> KubeProxySyncStatus?,
    runProbe: @escaping TCPProbe.Runner
  ) {
    self.node = node
    self.queue = queue
    self.informers = informers
    self.time = time
    self.fetchSyncStatus = fetchSyncStatus
    self.runProbe = runProbe
    state = Mutex(State(syncGate: KubeProxySyncGate(node: node)))
    queue.add(.kubeProxyHealth)
    informers.services.onChange { [self] change in
      guard healthChecksStarted.isOpen, let new = change.new, new.status != nil,
        new.spec != change.old?.spec || new.status != change.old?.status
      else { return }
      state.withLock { $0.health.recordChange(of: change.key) }
    }
    informers.endpointSlices.onChange { [self] in recordChange(from: $0.old, to: $0.new) }
  }

  // MARK: Rules for new addresses

  /// Returns the Service's addresses that kube-proxy has not yet programmed on this node.
  ///
  /// - Parameter isInitial: Whether the Service existed before this process started.
  func addressesWithoutRules(of service: ServiceSnapshot, isInitial: Bool) -> Set<IPAddress> {
    let (now, wallTime) = (time.now, time.timeSinceEpoch)
    let addresses = state.withLock {
      $0.syncGate.pendingAddresses(
        of: service, isPreexisting: isInitial, now: now, wallTime: wallTime)
    }
    if !addresses.isEmpty { queue.add(.kubeProxyRules) }
    return addresses
  }

  /// Polls kube-proxy if addresses are waiting for rules, and returns the Services that may now be announced.
  func pollForReadyServices() async -> [NamespacedName] {
    guard !state.withLock(\.syncGate.isEmpty) else { return [] }
    let status = await fetchSyncStatus()
    let (now, wallTime) = (time.now, time.timeSinceEpoch)
    let (ready, isDone) = state.withLock {
      ($0.syncGate.handle(status, now: now, wallTime: wallTime), $0.syncGate.isEmpty)
    }
    if !isDone { queue.add(.kubeProxyRules, after: Self.pollInterval) }
    return ready
  }

  // MARK: Health

  /// The current kube-proxy failure on this node, or nil if kube-proxy is healthy.
  var failure: KubeProxyFailure? { state.withLock(\.failure) }

  private func recordChange(from old: EndpointSlice?, to new: EndpointSlice?) {
    guard let key = (new ?? old)?.service else { return }
    if key == Self.kubernetesService {
      let now = time.now
      // Ignore newly listed slices, because the initial list does not indicate an API server change.
      if old != nil { state.withLock { $0.health.recordAPIServerChange(now: now) } }
      return
    }
    guard healthChecksStarted.isOpen, let service = informers.services.store[key],
      service.status != nil
    else { return }
    if service.spec?.externalTrafficPolicy == .local {
      let local = [old, new].map { ($0?.endpoints ?? []).filter { $0.nodeName == node } }
      guard local[0] != local[1] else { return }
    }
    state.withLock { $0.health.recordChange(of: key) }
  }

  /// Probes kube-proxy once. Returns whether ``failure`` has changed, and the delay until the next check.
  ///
  /// - Parameter isAnnounced: Returns whether this node announces a Service over any protocol.
  func checkHealth(
    isAnnounced: (NamespacedName) -> Bool
  ) async -> (hasChanged: Bool, interval: Duration) {
    healthChecksStarted.open()
    await probeKubernetesService()
    await checkLiveness(isAnnounced: isAnnounced)
    return state.withLock { state in
      let old = exchange(&state.failure, with: state.health.failure)
      return (old != state.failure, state.health.nextProbeDelay)
    }
  }

  private func probeKubernetesService() async {
    guard let probe = informers.kubernetesService.store[Self.kubernetesService]?.clusterIPProbe
    else { return }
    let result = await runProbe(probe)
    var direct: [ProbeResult] = []
    if result != .success, state.withLock({ $0.health.needsDirectProbes }) {
      let slices = informers.endpointSlices.store.values(
        index: SpeakerInformers.serviceIndex, key: "\(Self.kubernetesService)")
      direct = await slices.flatMap(\.endpointProbes).runConcurrently(using: runProbe)
    }
    let now = time.now
    state.withLock { $0.health.recordClusterIPProbe(result, directResults: direct, now: now) }
  }

  private func checkLiveness(isAnnounced: (NamespacedName) -> Bool) async {
    let result = await runProbe(Self.livenessProbe)
    let now = time.now
    let services = state.withLock { state in
      state.health.recordLivenessProbe(result, now: now)
      return state.health.servicesToProbe
    }
    for service in services where isAnnounced(service) {
      guard let probe = makeProbe(for: service) else { continue }
      let result = await runProbe(probe)
      return state.withLock { $0.health.recordProbe(result, of: service) }
    }
  }

  /// Returns a probe that checks whether a Service works on this node. The Service may work without kube-proxy, for
  /// example if another service proxy has replaced kube-proxy.
  private func makeProbe(for key: NamespacedName) -> TCPProbe? {
    guard let service = informers.services.store[key] else { return nil }
    guard let port = ServiceInfo(service).ports.healthCheck else { return service.clusterIPProbe }
    // Probe the health check node port, because the cluster IP ignores the `Local` policy and also reaches Pods on
    // other nodes.
    return informers.node(named: node).flatMap { NodeInfo($0).addresses.first }
      .map { TCPProbe(address: $0, port: port, path: "/healthz") }
  }
}

extension KubernetesAPI.Service {
  fileprivate var clusterIPProbe: TCPProbe? {
    guard let address = spec?.clusterIP.flatMap({ IPAddress($0) }),
      let port = ServiceInfo(self).ports.tcp
    else { return nil }
    return TCPProbe(address: address, port: port)
  }
}

extension EndpointSlice {
  fileprivate var endpointProbes: [TCPProbe] {
    guard let port = ports?.first?.port.flatMap({ UInt16(exactly: $0) }) else { return [] }
    return (endpoints ?? []).flatMap(\.addresses).compactMap { IPAddress($0) }
      .map { TCPProbe(address: $0, port: port) }
  }
}
