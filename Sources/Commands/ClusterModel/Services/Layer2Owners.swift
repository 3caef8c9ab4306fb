package import Announcement
import ClusterConfiguration
package import KubernetesAPI
package import MetalLBAPI
package import NetworkAddresses

/// The nodes that announce a Service on layer 2, as determined from status objects, events or the election rules.
package struct Layer2Owners: Sendable, Hashable {
  /// The source from which the owners are known.
  package enum Evidence: Sendable, Hashable {
    /// The status objects written by the announcing nodes.
    case status
    /// The Service's most recent event that names an announcing node.
    case event
    /// The owner is computed from the election rules, because neither a status nor an event names a node.
    case election
  }

  /// An announcing node, and the time at which it took over.
  package struct Owner: Sendable, Hashable {
    package var name: String
    package var since: Timestamp?

    /// Returns whether the node is known to have become the owner after the given time.
    package func tookOver(after time: Timestamp) -> Bool {
      guard let since else { return false }
      return time < since
    }
  }

  /// The grace period for the nodes' status objects to catch up with the election result after a takeover.
  package static let convergenceTime = Duration.seconds(5)

  package var evidence: Evidence
  /// The announcing nodes. The longest-standing owner comes first, except during a takeover.
  package var nodes: [Owner]
  /// The nodes that last announced the Service, but are not ready.
  package var unconfirmedNodes: [String] = []
  /// The announcing interfaces, if the status objects list them.
  package var interfaces: [String] = []
  /// The address conflicts with other hosts on the link, including those that ended within the last ten minutes.
  var conflicts: [ServiceL2Status.Conflict] = []
  /// The previous owner, and the reason why the address moved.
  package var previousOwner: ServiceL2Status.PreviousOwner?
  /// Whether two nodes announce the same address. Different addresses of a Service may be announced by different nodes.
  package var isContested = false
  /// Whether the first node in `nodes` has just taken over and the previous node's status still exists.
  package var isTakeoverInProgress = false
  /// Whether the Service uses Balanced placement. In this mode, ownership is sticky rather than hash-based: a node
  /// keeps its addresses until it fails.
  package var usesBalancedOwnership = false

  /// Returns the conflict with another host that uses the address, if any.
  package func conflict(for address: IPAddress) -> ServiceL2Status.Conflict? {
    conflicts.first { IPAddress($0.address) == address }
  }
}

extension AnnouncementModel {
  /// Returns the layer 2 owners of a Service. Without status objects, its events take precedence over the election.
  package func owners(of service: ServiceObjects) -> Layer2Owners {
    if !cluster.hasStatusObjects(for: .layer2), let (node, since) = service.lastAssignedNode,
      health[node].canAnnounce(.layer2)
    {
      return Layer2Owners(evidence: .event, nodes: [.init(name: node, since: since)])
    }
    return self[service].layer2Owners
  }
}

extension ClusterSnapshot {
  /// Ranks all nodes for a Service according to the speakers' rules.
  ///
  /// - Throws: The reason why no node is eligible to announce the Service.
  package func eligibility(of service: ServiceObjects) throws(Ineligibility) -> Layer2Eligibility {
    try eligibility(of: service.service, endpoints: service.usableEndpoints)
  }

  /// - Parameters:
  ///   - endpoints: The Service's endpoints, or nil if the user may not read them.
  ///   - view: The cluster view to use, or nil for the current view.
  package func eligibility(
    of service: Service, endpoints: UsableEndpoints?, in view: ClusterView? = nil
  ) throws(Ineligibility) -> Layer2Eligibility {
    try layer2Policy.eligibility(
      of: snapshot(of: service, endpoints: endpoints), cluster: view ?? self.view)
  }

  /// Returns the Service as the speakers see it.
  ///
  /// - Parameter endpoints: The Service's endpoints, or nil if the user may not read them.
  package func snapshot(of service: Service, endpoints: UsableEndpoints?) -> ServiceSnapshot {
    var info = ServiceInfo(service)
    // If the endpoints are unreadable, ignore the Local policy, which would otherwise make every node ineligible.
    if endpoints == nil { info.hasLocalTrafficPolicy = false }
    // Assume that MetalLB handles the Service's load balancer class. A separate check reports a mismatch.
    var snapshot = ServiceSnapshot(
      info.key, info, endpoints: endpoints ?? .none, configuration: configuration,
      loadBalancerClass: info.loadBalancerClass)
    snapshot.applySharingGroups(sharingGroups, in: view)
    snapshot.applySharingRanks(sharingRanks)
    return snapshot
  }

  /// Returns whether the nodes that announce a Service can depend on other Services that share its address.
  package func usesLocalSharing(_ service: Service) -> Bool {
    let info = ServiceInfo(service)
    return info.usesLocalSharing
      && info.addresses.contains {
        configuration.pool(containing: $0)?.extensions.allowsLocalSharing == true
      }
  }

  /// Computes ``sharingGroups`` as the speakers do.
  package mutating func groupSharedAddresses(of services: [Service]) {
    let handledClass = loadBalancerClass.flatMap { $0.isEmpty ? nil : $0 }
    var holders: [IPAddress: [EligibleService]] = [:]
    for info in services.map({ ServiceInfo($0) }) where info.loadBalancerClass == handledClass {
      guard
        let service = try? EligibleService(
          info, loadBalancerClass: handledClass, configuration: configuration)
      else { continue }
      for address in service.addresses { holders[address, default: []].append(service) }
    }
    sharingGroups = SharingGroup.groups(containing: holders.keys) { holders[$0] ?? [] }
      .compactMapValues(\.self)
  }

  /// Computes ``sharingRanks`` as the speakers do. Call ``groupSharedAddresses(of:)`` first.
  package mutating func rankSharedAddresses(
    of services: [Service], endpoints: [NamespacedName: UsableEndpoints]
  ) {
    var holders: [IPAddress: [(info: ServiceInfo, endpoints: UsableEndpoints)]] = [:]
    for info in services.map({ ServiceInfo($0) }) where info.usesLocalSharing {
      for address in Set(info.addresses.map(electionAddress)) {
        holders[address, default: []].append((info, endpoints[info.key] ?? .none))
      }
    }
    let handledClass = loadBalancerClass.flatMap { $0.isEmpty ? nil : $0 }
    for (address, services) in holders {
      let ranks = SharingRanks(
        of: address, services: services, configuration: configuration,
        loadBalancerClass: handledClass)
      for member in sharingGroups[address]?.addresses ?? [address] { sharingRanks[member] = ranks }
    }
  }

  /// Returns whether two Services share an address, directly or through ``sharingGroups``.
  package func sharesElection(_ service: Service, with other: Service) -> Bool {
    let addresses = ServiceInfo(service).addresses.map(electionAddress)
    return ServiceInfo(other).addresses.map(electionAddress).contains(where: addresses.contains)
  }

  private func electionAddress(for address: IPAddress) -> IPAddress {
    sharingGroups[address]?.addresses.first ?? address
  }

  /// Returns the annotations that request moves, keyed by the name of the current owner's status object.
  package func requests(for moves: [AddressOwners.Move]) -> [String: String] {
    let movesByNode = Dictionary(grouping: moves, by: \.from)
    var requests: [String: String] = [:]
    for object in layer2Statuses.items {
      guard let node = object.reportingNode, let service = object.service else { continue }
      var successors: [IPAddress: String] = [:]
      for move in movesByNode[node, default: []] where move.services.contains(service) {
        if let address = move.addresses.first { successors[address] = move.to }
      }
      guard !successors.isEmpty else { continue }
      requests[object.metadata.name] = AddressOwners.Record(object)?.annotationValue(
        successors: successors)
    }
    return requests
  }

  /// Returns the address owners recorded by the speakers. An unowned address is assigned to the node that would
  /// take it over.
  ///
  /// - Parameters:
  ///   - endpoints: The endpoints, keyed by Service. Omits Services whose endpoints are not known.
  ///   - view: The nodes to consider.
  package func recordedOwners(
    of services: [Service], endpoints: [NamespacedName: UsableEndpoints], in view: ClusterView
  ) -> AddressOwners {
    var owners = AddressOwners(localNode: "")
    let statuses = Dictionary(grouping: layer2Statuses.items) { $0.service }
    for service in services {
      let name = service.namespacedName
      owners.update(snapshot(of: service, endpoints: endpoints[name]), cluster: view)
      owners.setRecords((statuses[name] ?? []).compactMap { AddressOwners.Record($0) }, for: name)
    }
    owners.hasSynced = true
    _ = owners.assignOwners(view, policy: layer2Policy)
    return owners
  }
}

extension ObjectMeta {
  /// The creation time in microseconds since the Unix epoch, or 0 if it is not set.
  var creationMicroseconds: Int64 { creationTimestamp?.microseconds ?? 0 }
}
