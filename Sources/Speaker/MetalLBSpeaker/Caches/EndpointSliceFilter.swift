import Announcement
import CompactCollections
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Restricts the EndpointSlice informer to the Services that the speaker needs, following `EndpointSliceWatchPolicy`.
final class EndpointSliceFilter: ServiceLifecycle.Service {
  private let services: Informer<CachedService>
  private let slices: Informer<CachedEndpointSlice>
  private let filterChosen: Latch
  private let client: APIClient
  private let time: TimeSource
  /// The watch policy. It is nil until the filter is first evaluated, so that the initial list of Services does not
  /// count as a burst of changes.
  private let policy = Mutex<EndpointSliceWatchPolicy?>(nil)

  /// - Parameter filterChosen: The latch that starts `slices`. It opens when the first filter has been chosen.
  init(
    services: Informer<CachedService>, slices: Informer<CachedEndpointSlice>, filterChosen: Latch,
    client: APIClient,
    time: TimeSource
  ) {
    self.services = services
    self.slices = slices
    self.filterChosen = filterChosen
    self.client = client
    self.time = time
    services.onChange { [self] change in
      guard change.new?.needsEndpoints == true else { return }
      policy.withLock { policy in
        if policy?.add(change.key.name, now: time.now) == true { apply(policy?.scope) }
      }
    }
  }

  func run() async {
    // The loop throws only when it is canceled.
    try? await cancelWhenGracefulShutdown { try await self.updateFilterPeriodically() }
  }

  private func updateFilterPeriodically() async throws {
    var total = await countSlices() ?? 0
    // A small cluster is never filtered, so the EndpointSlice informer can start without waiting for the Services.
    if !EndpointSliceWatchPolicy.isSelectorWorthwhile(nameCount: 0, sliceCount: total) {
      filterChosen.open()
    }
    try await services.waitForSync()
    while true {
      policy.withLock { [total] selection in
        // Read the store while holding the lock, so that a concurrently added Service is not missed.
        let names = services.store.snapshot().partial.values.lazy.filter(\.needsEndpoints).map(
          \.metadata.name)
        var next = selection ?? EndpointSliceWatchPolicy()
        if next.reevaluate(Set(names), sliceCount: total, now: time.now) { apply(next.scope) }
        selection = next
      }
      filterChosen.open()
      try await time.sleep(
        for: EndpointSliceWatchPolicy.reevaluationInterval * Double.random(in: 1...1.5))
      total = await countSlices() ?? total
    }
  }

  private func apply(_ scope: EndpointSliceWatchPolicy.Scope?) {
    guard case .names(let names) = scope else { return slices.setFilter(nil) }
    slices.setFilter(
      .labels("\(EndpointSlice.serviceNameLabel) in (\(names.sorted().joined(separator: ",")))"))
  }

  /// Returns the number of EndpointSlices in the cluster, or nil if the request fails.
  private func countSlices() async -> Int? {
    try? await client.withTimeout(.seconds(5)).count(EndpointSlice.resource)
  }
}

extension CachedService {
  /// Whether a speaker may need the Service's endpoints. The store has external IPs only if host rules are enabled.
  fileprivate var needsEndpoints: Bool { info.isLoadBalancer || !externalIPs.isEmpty }
}
