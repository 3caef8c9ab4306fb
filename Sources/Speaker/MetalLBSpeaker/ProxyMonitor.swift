import Announcement
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Checks periodically that kube-proxy works on this node. This is the I/O layer around ``ProxyHealth``.
final class ProxyMonitor: Sendable {
  /// The Service whose endpoints are the API servers.
  static let apiService = NamespacedName(namespace: "default", name: "kubernetes")
  private static let liveness = TCPProbe(
    address: .v4(IPv4Address(rawValue: 0x7f00_0001)), port: ProxyStart.port, path: "/healthz")

  let queue: WorkQueue<SingleKey>
  private let node: String
  private let informers: SpeakerInformers
  private let runProbe: TCPProbe.Runner
  private let isAnnounced: @Sendable (NamespacedName) -> Bool
  private let onChange: @Sendable (KubeProxyFailure?) -> Void
  private let time: TimeSource
  private let health = Mutex(ProxyHealth())

  /// - Parameters:
  ///   - isAnnounced: Returns whether this node announces a Service over any protocol.
  ///   - onChange: Called when kube-proxy fails or recovers.
  init(
    node: String, informers: SpeakerInformers, time: TimeSource,
    runProbe: @escaping TCPProbe.Runner,
    isAnnounced: @escaping @Sendable (NamespacedName) -> Bool,
    onChange: @escaping @Sendable (KubeProxyFailure?) -> Void
  ) {
    self.node = node
    self.informers = informers
    self.time = time
    self.runProbe = runProbe
    self.isAnnounced = isAnnounced
    self.onChange = onChange
    queue = WorkQueue(time: time)
    queue.add(SingleKey("kube-proxy"))
    informers.services.onChange { [self] change in
      guard let new = change.new, new.status != nil,
        new.spec != change.old?.spec || new.status != change.old?.status
      else { return }
      health.withLock { $0.recordChange(of: change.key) }
    }
    informers.endpointSlices.onChange { [self] in recordChange(from: $0.old, to: $0.new) }
  }

  private func recordChange(from old: EndpointSlice?, to new: EndpointSlice?) {
    guard let key = (new ?? old)?.service else { return }
    if key == Self.apiService {
      let now = time.now
      // The initial list is not a change.
      if old != nil { health.withLock { $0.recordAPIServerChange(now: now) } }
      return
    }
    guard let service = informers.services.store[key], service.status != nil else { return }
    if service.spec?.externalTrafficPolicy == "Local" {
      let local = [old, new].map { ($0?.endpoints ?? []).filter { $0.nodeName == node } }
      guard local[0] != local[1] else { return }
    }
    health.withLock { $0.recordChange(of: key) }
  }

  func reconcile() async -> ReconcileResult {
    let before = health.withLock { $0.failure }
    await checkRules()
    await checkLiveness()
    let (failure, interval) = health.withLock { ($0.failure, $0.interval) }
    if failure != before { onChange(failure) }
    return .requeue(after: interval)
  }

  private func checkRules() async {
    guard let probe = informers.apiService.store[Self.apiService]?.clusterIPProbe else { return }
    let result = await runProbe(probe)
    var direct: [ProbeResult] = []
    if result != .success, health.withLock({ $0.needsDirectProbes }) {
      let slices = informers.endpointSlices.store.values(
        index: SpeakerInformers.serviceIndex, key: "\(Self.apiService)")
      direct = await slices.flatMap(\.endpointProbes).results(runProbe)
    }
    let now = time.now
    health.withLock { $0.recordClusterIP(result, direct: direct, now: now) }
  }

  private func checkLiveness() async {
    let result = await runProbe(Self.liveness)
    let now = time.now
    let services = health.withLock { health in
      health.recordLiveness(result, now: now)
      return health.servicesToProbe
    }
    for service in services where isAnnounced(service) {
      guard let probe = probe(of: service) else { continue }
      let result = await runProbe(probe)
      return health.withLock { $0.recordProbe(result, of: service) }
    }
  }

  /// Returns a probe that succeeds if a Service works on this node, for example because another implementation has
  /// replaced kube-proxy.
  private func probe(of key: NamespacedName) -> TCPProbe? {
    guard let service = informers.services.store[key] else { return nil }
    guard let port = ServiceFacts(service).ports.healthCheck else { return service.clusterIPProbe }
    // The cluster IP ignores the `Local` policy, so it would also reach the Pods of other nodes.
    let own = informers.nodes.store[NamespacedName(namespace: "", name: node)]
    return own.flatMap { NodeFacts($0).addresses.first }
      .map { TCPProbe(address: $0, port: port, path: "/healthz") }
  }
}

extension KubernetesAPI.Service {
  fileprivate var clusterIPProbe: TCPProbe? {
    guard let address = spec?.clusterIP.flatMap({ IPAddress($0) }),
      let port = ServiceFacts(self).ports.tcp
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
