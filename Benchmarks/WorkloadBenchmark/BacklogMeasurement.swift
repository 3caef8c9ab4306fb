import KubernetesAPI
import KubernetesClient

/// Measures how a controller processes Services that are pending when it starts.
struct BacklogMeasurement: Sendable {
  /// The time from the start of the process to the last write.
  var time: Duration
  /// The corresponding time for a bare loop that lists the Services and writes each status, with
  /// ``BenchmarkCluster/requestConcurrency`` concurrent requests.
  var baselineTime: Duration
  /// The resource usage once the controller is idle again.
  var resourceUsage: ResourceUsage

  /// Runs the measurement. The Services start without addresses, and their addresses are cleared afterward.
  init(_ count: Int, _ implementation: Implementation, _ cluster: BenchmarkCluster) async throws {
    var start = ContinuousClock.now
    var written = try await cluster.serviceWriteWatcher
    async let loop: Void = Self.writeAllStatuses(address: "10.11.12.13", cluster)
    baselineTime = try await written.waitForWrites(count) - start
    try await loop
    try await Self.writeAllStatuses(address: nil, cluster)

    written = try await cluster.serviceWriteWatcher
    start = .now
    (time, resourceUsage) = try await cluster.withController(implementation) { processID in
      (
        try await written.waitForWrites(count) - start,
        try await ResourceUsage.onceIdle(process: processID)
      )
    }
    let served = Set(try await cluster.services.flatMap(\.ingressIPs)).count
    guard served == count else {
      throw BenchmarkError(
        description: "expected \(count) distinct Service addresses, found \(served)")
    }
    try await Self.writeAllStatuses(address: nil, cluster)
  }

  /// Writes the status of all Services as a controller does.
  private static func writeAllStatuses(address: String?, _ cluster: BenchmarkCluster) async throws {
    try await cluster.concurrentForEach(cluster.services) { service in
      var service = service
      (service.spec, service.metadata.creationTimestamp) = (.init(type: service.spec?.type), nil)
      service.metadata.annotations["metallb.io/ip-allocated-from-pool"] = address.map { _ in "all" }
      // Clear the previous addresses, or the next round would restore them instead of allocating new ones.
      service.metadata.annotations["metallb.io/last-addresses"] = nil
      service.status = Service.Status(loadBalancer: .init(ingress: address.map { [.init(ip: $0)] }))
      _ = try await cluster.client.updateStatus(service)
    }
  }
}

/// Measures how long a new Service waits for its address when the controller is idle, as observed by a watch.
struct LatencyMeasurement: Sendable {
  var delays: [Duration]

  init(_ count: Int, _ implementation: Implementation, _ cluster: BenchmarkCluster) async throws {
    delays = try await cluster.withController(implementation) { _ in
      var delays: [Duration] = []
      let watch = try await cluster.client.watch(
        Service.resource, namespace: BenchmarkCluster.serviceNamespace,
        options: .init(timeoutSeconds: 120))
      var events = watch.makeAsyncIterator()
      // The first Service also waits for the controller to start.
      for index in 0...count {
        let name = "single-\(index)"
        let start = ContinuousClock.now
        _ = try await cluster.client.create(
          BenchmarkCluster.service(name))
        while true {
          guard let event = try await events.next() else {
            throw BenchmarkError(
              description: "\(implementation): \(name) was not assigned an address")
          }
          guard case .modified(let object) = event,
            object.identity.key.name == name,
            try object.value()[path: ["status", "loadBalancer", "ingress"]] != nil
          else { continue }
          break
        }
        if index > 0 { delays.append(ContinuousClock.now - start) }
        // Let the controller finish all work for the previous Service.
        try await Task.sleep(for: .milliseconds(20))
      }
      return delays
    }
    try await cluster.deleteAll(Service.self, in: BenchmarkCluster.serviceNamespace)
  }
}
