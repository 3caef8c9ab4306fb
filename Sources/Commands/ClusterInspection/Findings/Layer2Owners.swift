package import Announcement
import ClusterConfiguration
package import KubernetesAPI
package import MetalLBAPI
import NetworkAddresses

/// The nodes that announce a Service on layer 2, as determined from status objects, events or the election rules.
package struct Layer2Owners: Sendable, Hashable {
  package enum Evidence: Sendable, Hashable {
    /// The status objects written by the announcing nodes.
    case status
    /// The Service's most recent event that names an announcing node.
    case event
    /// The owner is computed from the election rules, because neither a status nor an event names a node.
    case election
  }

  package struct Owner: Sendable, Hashable {
    package var name: String
    package var since: Timestamp?
  }

  package var evidence: Evidence
  /// The announcing nodes. The longest-standing owner comes first, except during a takeover.
  package var nodes: [Owner]
  /// The announcing interfaces, if the status objects list them.
  package var interfaces: [String] = []
  /// The address conflicts with other hosts on the link, including those that ended within the last ten minutes.
  package var conflicts: [ServiceL2Status.Conflict] = []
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
  func conflict(for address: IPAddress) -> ServiceL2Status.Conflict? {
    conflicts.first { IPAddress($0.address) == address }
  }
}

extension ClusterSnapshot {
  package func owners(of service: ServiceObjects) -> Layer2Owners {
    if let statuses = layer2Statuses.value {
      return owners(from: statuses.filter { $0.service == service.name })
    }
    if let (node, since) = service.lastAssignedNode {
      return Layer2Owners(evidence: .event, nodes: [.init(name: node, since: since)])
    }
    let expected = try? eligibility(of: service).order.first
    return Layer2Owners(evidence: .election, nodes: expected.map { [.init(name: $0)] } ?? [])
  }

  func owners(from statuses: [ServiceL2Status]) -> Layer2Owners {
    var sorted = statuses.filter { $0.metadata.deletionTimestamp == nil }.effective
      .sorted {
        ($0.metadata.creationMicroseconds, $0.metadata.name) < (
          $1.metadata.creationMicroseconds, $1.metadata.name
        )
      }
    var owners = Layer2Owners(evidence: .status, nodes: [])
    if sorted.hasConflictingOwners {
      let age = sorted.last?.metadata.creationTimestamp.map { now.duration(since: $0) }
      // Use the absolute value of the age, because the local clock may be behind the API server's.
      owners.isTakeoverInProgress =
        age.map { max($0, .zero - $0) < ServiceChecker.convergenceTime } ?? false
      owners.isContested = !owners.isTakeoverInProgress
      if owners.isTakeoverInProgress { sorted.reverse() }
    }
    owners.usesBalancedOwnership = sorted.contains { $0.status?.extensions?.addresses != nil }
    for status in sorted {
      guard let node = status.status?.node ?? status.node,
        !owners.nodes.contains(where: { $0.name == node })
      else { continue }
      if owners.nodes.isEmpty { owners.previousOwner = status.status?.extensions?.previous }
      owners.nodes.append(.init(name: node, since: status.metadata.creationTimestamp))
      owners.interfaces += (status.status?.interfaces ?? []).compactMap(\.name)
      owners.conflicts += status.status?.extensions?.conflicts ?? []
    }
    return owners
  }

  /// The conflicts in the status objects, with one entry for each address. A speaker remembers them for ten minutes.
  var recordedConflicts:
    [(conflict: ServiceL2Status.Conflict, node: String, service: NamespacedName?)]
  {
    let all = layer2Statuses.items.flatMap { object in
      (object.status?.extensions?.conflicts ?? []).map {
        (conflict: $0, node: object.status?.node ?? "", service: object.service)
      }
    }
    return all.groups(by: \.conflict.address).sorted { $0.cause < $1.cause }.map { $0.members[0] }
  }

  /// Ranks all nodes for a Service according to the speakers' rules.
  ///
  /// - Throws: The reason why no node is eligible to announce the Service.
  package func eligibility(of service: ServiceObjects) throws(Ineligibility) -> Layer2Eligibility {
    try eligibility(of: service.service, endpoints: service.usableEndpoints)
  }

  /// - Parameters:
  ///   - endpoints: The Service's endpoints, or nil if the user may not read them.
  ///   - view: The cluster view to use, or nil for the current view.
  func eligibility(
    of service: Service, endpoints: UsableEndpoints?, in view: ClusterView? = nil
  ) throws(Ineligibility) -> Layer2Eligibility {
    try layer2Policy.eligibility(
      of: snapshot(of: service, endpoints: endpoints), cluster: view ?? self.view)
  }

  /// Returns the Service as the speakers see it.
  ///
  /// - Parameter endpoints: The Service's endpoints, or nil if the user may not read them.
  func snapshot(of service: Service, endpoints: UsableEndpoints?) -> ServiceSnapshot {
    var info = ServiceInfo(service)
    // If the endpoints are unreadable, ignore the Local policy, which would otherwise make every node ineligible.
    if endpoints == nil { info.hasLocalTrafficPolicy = false }
    // Assume that MetalLB handles the Service's load balancer class. A separate check reports a mismatch.
    var snapshot = ServiceSnapshot(
      info.key, info, endpoints: endpoints ?? .none, configuration: configuration,
      loadBalancerClass: info.loadBalancerClass)
    snapshot.applySharingRanks(sharingRanks)
    return snapshot
  }

  /// Returns whether the nodes that announce a Service can depend on other Services that share its address.
  func usesLocalSharing(_ service: Service) -> Bool {
    let info = ServiceInfo(service)
    return info.usesLocalSharing
      && info.addresses.contains {
        configuration.pool(containing: $0)?.extensions.allowsLocalSharing == true
      }
  }

  /// Computes ``sharingRanks`` as the speakers do.
  mutating func rankSharedAddresses(
    of services: [Service], endpoints: [NamespacedName: UsableEndpoints]
  ) {
    var holders: [IPAddress: [(info: ServiceInfo, endpoints: UsableEndpoints)]] = [:]
    for info in services.map({ ServiceInfo($0) }) where info.usesLocalSharing {
      for address in info.addresses {
        holders[address, default: []].append((info, endpoints[info.key] ?? .none))
      }
    }
    let handledClass = loadBalancerClass.flatMap { $0.isEmpty ? nil : $0 }
    for (address, services) in holders {
      sharingRanks[address] = SharingRanks(
        of: address, services: services, configuration: configuration,
        loadBalancerClass: handledClass)
    }
  }

  /// Returns the address owners recorded by the speakers. An unowned address is assigned to the node that would
  /// take it over.
  ///
  /// - Parameters:
  ///   - endpoints: The endpoints, keyed by Service. Omits Services whose endpoints are not known.
  ///   - view: The nodes to consider.
  func recordedOwners(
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
