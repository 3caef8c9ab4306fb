import Announcement
import ControllerRuntime
import KubernetesClient
import Logging
import ManualTime
import NetworkAddresses
import PrometheusMetrics
import ServiceLifecycle
import Synchronization
import Timekeeping

@testable import MetalLBSpeaker

/// A speaker that runs concurrently with a test.
struct RunningSpeaker<Announcer: Layer2Backend> {
  let node: String
  let announcer: Announcer
  let registry: PrometheusRegistry
  let readinessChecks: ReadinessCheckRecorder
}

extension RunningSpeaker<FakeLayer2Daemon> {
  /// Waits until exactly these addresses are announced.
  func waitUntilAnnouncing(_ addresses: [IPAddress]) async throws {
    try await announcer.eventually { Set($0.announcedAddresses.keys) == Set(addresses) }
  }
}

/// Collects the readiness checks that have passed.
final class ReadinessCheckRecorder: Sendable {
  private let passedChecks = Mutex<[MetalLBSpeakerService.ReadinessCheck]>([])
  private let stream: AsyncStream<MetalLBSpeakerService.ReadinessCheck>
  private let continuation: AsyncStream<MetalLBSpeakerService.ReadinessCheck>.Continuation

  init() { (stream, continuation) = AsyncStream.makeStream() }

  var all: [MetalLBSpeakerService.ReadinessCheck] { passedChecks.withLock { $0 } }

  func record(_ check: MetalLBSpeakerService.ReadinessCheck) {
    passedChecks.withLock { $0.append(check) }
    continuation.yield(check)
  }

  /// Waits until the check passes. Supports a single caller.
  func wait(for check: MetalLBSpeakerService.ReadinessCheck) async {
    for await passed in stream where passed == check { return }
  }
}

extension TimeSource {
  /// A time source that keeps the speaker's short timeouts from expiring on a busy machine.
  static var slow: TimeSource { TimeSource(clock: SlowClock()) }
}

extension SpeakerFixture {
  func options(node: String) -> SpeakerOptions {
    var options = SpeakerOptions(namespace: namespace, nodeName: node)
    options.speakerLabels = "component=speaker"
    options.podName = "speaker-\(node)"
    options.loadBalancerClass = loadBalancerClass
    // These speakers share the network namespace of the test process, whose nftables rules they must not change.
    options.hasConnectionHandover = false
    return options
  }

  /// Runs a Node's speaker while `body` runs, and then stops it gracefully.
  func withSpeaker(
    on node: String, client: APIClient? = nil, logger: Logger = Logger(label: "speaker"),
    change: (inout SpeakerOptions) -> Void = { _ in },
    _ body: (RunningSpeaker<FakeLayer2Daemon>) async throws -> Void
  ) async throws {
    try await withSpeaker(
      on: node, announcer: FakeLayer2Daemon(), client: client, logger: logger, change: change, body
    )
  }

  /// Runs a Node's speaker with the given layer 2 backend while `body` runs, and then stops it gracefully.
  ///
  /// - Parameters:
  ///   - bgp: The backend for native BGP. To use FRR, change `bgpType` in the options instead.
  ///   - connections: Returns the simulated TCP connections of the node.
  ///   - proxyStatus: Returns kube-proxy's simulated sync status.
  ///   - runProbe: Returns the simulated result of a probe.
  func withSpeaker<Announcer: Layer2Backend>(
    on node: String, announcer: Announcer, bgp: (any BGPBackend)? = nil,
    connections: @escaping @Sendable () -> KernelConnections = { .current },
    client: APIClient? = nil,
    logger: Logger = Logger(label: "speaker"),
    proxyStatus: @escaping KubeProxyClient.StatusReader = { _ in nil },
    runProbe: @escaping TCPProbe.Runner = { _ in .notSent }, time: TimeSource = .system,
    change: (inout SpeakerOptions) -> Void = { _ in },
    _ body: (RunningSpeaker<Announcer>) async throws -> Void
  ) async throws {
    var options = options(node: node)
    change(&options)
    let registry = PrometheusRegistry(help: MetalLBSpeakerService.metricHelp)
    let checks = ReadinessCheckRecorder()
    var backends = SpeakerBackends(layer2: announcer)
    (backends.bgp, backends.readConnections) = (bgp, connections)
    (backends.fetchKubeProxySyncStatus, backends.runProbe) = (proxyStatus, runProbe)
    let service = MetalLBSpeakerService(
      options: options, client: client ?? self.client, metrics: registry,
      backends: backends, time: time, logger: logger, onReady: { checks.record($0) })
    let group = ServiceGroup(
      configuration: ServiceGroupConfiguration(services: [service], logger: logger))
    try await withThrowingTaskGroup(of: Void.self) { tasks in
      tasks.addTask { try await group.run() }
      try await body(
        RunningSpeaker(
          node: node, announcer: announcer, registry: registry, readinessChecks: checks))
      await group.triggerGracefulShutdown()
      try await tasks.waitForAll()
    }
  }
}
