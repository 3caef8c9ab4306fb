import FoundationEssentials
import KubernetesAPI
import KubernetesClient
import LinuxNetwork
import MetalLBAPI
import NamespaceTesting
import NetworkAddresses

/// Measures how quickly four routers learn the routes of Services over BGP.
///
/// The benchmark runs in this process's network namespace, which must be a dedicated namespace with a link from `eth0`
/// to `eth1`.
struct RoutingMeasurement: Sendable {
  /// The timings of one endpoint change, measured from the request that removes or adds a Service's endpoint.
  struct ChangeTiming: Sendable {
    /// The time until the API server responded.
    var responseTime: Duration
    /// The time until the last router received the update.
    var propagationTime: Duration
  }

  private static let routers = (21...24).map { IPv4Address(rawValue: 0xc000_0200 + $0) }
  private static let rapidChangeCount = 200
  private static let isolatedChangeCount = 20

  /// The time from the start of the speaker until the last router has the last route, or nil on timeout.
  var startupTime: Duration?
  var resourceUsage: ResourceUsage
  /// The timings of endpoint changes that are made in quick succession, once the speaker is idle.
  var rapidChanges: [ChangeTiming]
  /// The timings of later endpoint changes, each made after a 300 ms pause.
  var isolatedChanges: [ChangeTiming]

  init(
    _ count: Int, _ implementation: Implementation, _ cluster: BenchmarkCluster
  ) async throws {
    let services = try await cluster.services.prefix(Self.rapidChangeCount / 2)
    (startupTime, resourceUsage, rapidChanges, isolatedChanges) = try await Self.withRouters {
      network in
      let start = ContinuousClock.now
      return try await cluster.withSpeaker(implementation) { processID in
        let (sinks, end) = try await NetworkThread.run(
          name: "routers", in: network.networkNamespace
        ) {
          let sinks = try RouteSinks.acceptSessions(at: Self.routers)
          return (sinks, try sinks.waitForRoutes(count))
        }
        guard let end else {
          let usage = try ResourceUsage(process: processID)
          return (Duration?.none, usage, [ChangeTiming](), [ChangeTiming]())
        }
        let usage = try await ResourceUsage.onceIdle(process: processID)
        return try await (
          end - start, usage,
          Self.measureChanges(services, after: .milliseconds(20), cluster, sinks),
          Self.measureChanges(
            services.prefix(Self.isolatedChangeCount / 2), after: .milliseconds(300), cluster,
            sinks)
        )
      }
    }
  }

  /// Temporarily moves `eth1` into a namespace that has the routers' addresses.
  private static func withRouters<Result: Sendable>(
    _ body: (TestNamespace) async throws -> Result
  ) async throws -> Result {
    try await TestNamespace.with { namespaces in
      let network = namespaces[0]
      try await TestProcess.run("ip", "link", "set", "eth1", "netns", network.name)
      for router in routers {
        try await network.ip("address", "add", "\(router)/24", "dev", "eth1")
      }
      try await network.ip("link", "set", "eth1", "up")
      let result = try await body(network)
      try await network.ip(
        "link", "set", "eth1", "netns", "\(ProcessInfo.processInfo.processIdentifier)")
      return result
    }
  }

  /// Creates the peers, their advertisement, and the Services.
  static func prepare(_ count: Int, _ cluster: BenchmarkCluster) async throws {
    let namespace = BenchmarkCluster.namespace
    for router in routers {
      var spec = BGPPeer.Spec(
        myASN: 64512, peerASN: RouteSinks.asNumber.rawValue, peerAddress: "\(router)")
      // The routers send no KEEPALIVE while the speaker writes its status objects.
      spec.holdTime = "1h"
      _ = try await cluster.client.create(
        BGPPeer(
          metadata: ObjectMeta(name: "router-\(router.rawValue & 0xff)", namespace: namespace),
          spec: spec))
    }
    _ = try await cluster.client.create(
      BGPAdvertisement(metadata: ObjectMeta(name: "all", namespace: namespace), spec: .init()))
    try await cluster.createAnnouncedServices(count)
  }

  private static func measureChanges(
    _ services: ArraySlice<Service>, after pause: Duration, _ cluster: BenchmarkCluster,
    _ sinks: RouteSinks
  ) async throws -> [ChangeTiming] {
    let namespace = BenchmarkCluster.serviceNamespace
    var changes: [ChangeTiming] = []
    for service in services {
      guard let text = service.status?.loadBalancer?.ingress?.first?.ip,
        case .v4(let address)? = IPAddress(text)
      else { continue }
      var slice = try await cluster.client.get(
        EndpointSlice.self, service.metadata.name, namespace: namespace)
      let endpoints = slice.endpoints
      for isPresent in [false, true] {
        try await Task.sleep(for: pause)
        slice.endpoints = isPresent ? endpoints : []
        let start = ContinuousClock.now
        async let end = NetworkThread.run(name: "routers") {
          try sinks.waitForRoute(address, isPresent: isPresent)
        }
        slice = try await cluster.client.update(slice)
        changes.append(
          ChangeTiming(responseTime: .now - start, propagationTime: try await end - start))
      }
    }
    return changes
  }
}
