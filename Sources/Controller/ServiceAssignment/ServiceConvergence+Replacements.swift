import ClusterConfiguration
import CompactCollections
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// The rules that keep a Service from losing its place while it waits for the end of a grace period.
///
/// A Service is displaced if it must give up the addresses in its status. The addresses that it would get immediately are
/// its replacement, which is set aside until the Service moves. Other Services can use all remaining addresses.
extension ServiceConvergence {
  /// The limit on ``futileRequests`` for one namespace. Each attempt to make room takes time in proportion to the number
  /// of displaced Services, so a tenant could otherwise slow down a renumbering.
  static let maximumFutileRequests = 16

  /// Records that a Service cannot keep the addresses in its status. The caller must then choose replacements.
  mutating func recordDisplacement(
    of service: Service, from current: ServiceStatusView.Addresses, _ intent: ServiceIntent
  ) {
    let key = ServiceKey(service.namespacedName)
    // A Service whose status has been cleared may still be waiting for its replacement.
    guard current != .none else { return }
    guard case .held(let addresses) = current, var request = request(of: service) else {
      return endDisplacement(of: key)
    }
    let hasMoved = allocator.assignment(of: key).map { $0.addresses != addresses } ?? false
    // The Services of an invalid pool stay where they are, and must not block other pools indefinitely.
    let pool = intent.annotations.allocatedFromPool.flatMap { configuration.pool(named: $0) }
    let mayBeInMissingPool = mayBeMissingPool(of: intent) && pool == nil
    guard !hasMoved, !mayBeInMissingPool else { return endDisplacement(of: key) }
    request.preferredAddresses = addresses
    displacedRequests[key] = request
  }

  /// Makes the Service's replacement available to other Services.
  mutating func endDisplacement(of key: ServiceKey) {
    displacedRequests[key] = nil
    allocator.setReplacement([], for: key)
  }

  /// Adapts the replacements to the latest version of a Service.
  mutating func updateReplacements(beforeDeciding service: Service) {
    guard !displacedRequests.isEmpty else { return }
    let key = ServiceKey(service.namespacedName)
    guard service.spec?.type == .loadBalancer, var request = request(of: service) else {
      return endDisplacement(of: key)
    }
    if let old = displacedRequests[key] {
      request.preferredAddresses = old.preferredAddresses
      displacedRequests[key] = request
      if request != old { chooseReplacements(for: [key]) }
    }
    moveReplacements(awayFrom: request)
  }

  /// Ends a displacement, unless the Service still has its old addresses or is waiting for its replacement.
  mutating func updateReplacement(
    after outcome: ServiceDecision.Outcome, _ context: DecisionContext
  ) {
    let key = context.key
    switch outcome {
    case .ignored, .released, .assigned: endDisplacement(of: key)
    case .kept, .failed:
      guard displacedRequests[key] != nil else { return endDisplacement(of: key) }
      guard case .failed = outcome, !context.keepsStatus else { return }
      // Unless another Service has yet to give up the replacement, the replacement is no longer valid.
      guard !allocator.isReplacementLingering(for: key) else { return }
      if !allocator.replacement(for: key).isEmpty { chooseReplacements(for: [key]) }
      if allocator.replacement(for: key).isEmpty { endDisplacement(of: key) }
    }
  }

  /// Gives displaced Services other replacements if that lets a Service have its requested or previous addresses. The
  /// caller must then allocate these addresses or call ``endDisplacement(of:)``.
  mutating func moveReplacements(awayFrom request: ServiceRequest) {
    guard !displacedRequests.isEmpty else { return }
    let key = request.service
    let claimed = allocator.assignment(of: key)?.addresses ?? []
    let hasAddresses = !claimed.isEmpty || displacedRequests[key] != nil
    let previous = allocator.previousAddresses(for: request)
    let isExplicit = !request.requestedAddresses.isEmpty
    guard isExplicit || !hasAddresses else { return }
    let own = claimed + allocator.replacement(for: key)
    let wanted = (isExplicit ? request.requestedAddresses : previous).filter { !own.contains($0) }
    let rivals = Set(wanted.flatMap { allocator.services(movingTo: $0) })
    let futile = futileRequests[key.namespace] ?? []
    let hasAttemptsLeft = futile.count < Self.maximumFutileRequests || futile.contains(key)
    guard !rivals.isEmpty, hasAttemptsLeft else { return }
    futileRequests[key.namespace, default: []].insert(key)
    var trial = self
    trial.displacedRequests[key] = nil
    for rival in rivals {
      let remaining = allocator.replacement(for: rival).filter { !wanted.contains($0) }
      trial.allocator.setReplacement(remaining, for: rival)
    }
    let isSpecific =
      isExplicit || trial.allocator.preferredAddressesFit(for: request) != .unavailable
    guard isSpecific, let assignment = try? trial.allocator.allocate(request) else { return }
    trial.chooseReplacements(for: rivals)
    let others = trial.displacedRequests.keys
    let isHarmless = others.allSatisfy {
      trial.allocator.replacement(for: $0).count >= allocator.replacement(for: $0).count
    }
    guard isHarmless else { return }
    futileRequests[key.namespace]?.remove(key)
    for other in others {
      allocator.setReplacement(trial.allocator.replacement(for: other), for: other)
    }
    allocator.setReplacement(assignment.addresses, for: key)
  }

  /// Sets aside the addresses that these displaced Services would get if all displaced Services moved now.
  mutating func chooseReplacements(for keys: Set<ServiceKey>) {
    guard !keys.isEmpty else { return }
    let requests = rankedRequests(of: addingSharers(to: keys))
    var trial = allocator
    for key in displacedRequests.keys {
      trial.release(key)
      trial.setLingeringAddresses([], of: key)
    }
    // Until its turn, each Service keeps its previous replacement and its old addresses, of which some may still be valid.
    for request in requests {
      trial.setReplacement(addressesOfInterest(to: request.service), for: request.service)
    }
    // As in upstream, dual-stack Services go first.
    for familyCount in [2, 1] {
      let group = requests.filter { Set($0.preferredAddresses.map(\.family)).count == familyCount }
      // The second attempt can use the addresses that the other Services of the group have given up.
      for request in group + group where trial.assignment(of: request.service) == nil {
        _ = try? trial.allocate(request)
        trial.setReplacement([], for: request.service)
      }
    }
    for request in requests where request.requestedAddresses.isEmpty {
      while (try? trial.addAddress(request)) != nil {}
    }
    for key in requests.map(\.service) {
      allocator.setReplacement(trial.assignment(of: key)?.addresses ?? [], for: key)
    }
  }

  private func addressesOfInterest(to key: ServiceKey) -> [IPAddress] {
    allocator.replacement(for: key) + (displacedRequests[key]?.preferredAddresses ?? [])
  }

  /// Adds the Services whose replacements overlap. Only a common allocation shows whether they can share an address.
  private func addingSharers(to keys: Set<ServiceKey>) -> Set<ServiceKey> {
    var result = keys
    var unvisited = Array(keys)
    var visitedAddresses: Set<IPAddress> = []
    while let key = unvisited.popLast() {
      for address in addressesOfInterest(to: key) where visitedAddresses.insert(address).inserted {
        unvisited += allocator.services(movingTo: address).filter { result.insert($0).inserted }
      }
    }
    return result
  }

  /// Returns the requests for addresses, then those for pools, and then the others. Each group starts with the oldest.
  private func rankedRequests(of keys: Set<ServiceKey>) -> [ServiceRequest] {
    let ranks: [(choices: Int, age: CreationOrder)] = keys.compactMap { key in
      guard let request = displacedRequests[key], let record = records[key] else { return nil }
      let choices = request.requestedAddresses.isEmpty ? (request.requestedPool == nil ? 2 : 1) : 0
      return (choices, record.creationOrder)
    }
    return ranks.sorted { $0 < $1 }.compactMap { displacedRequests[$0.age.key] }
  }
}
