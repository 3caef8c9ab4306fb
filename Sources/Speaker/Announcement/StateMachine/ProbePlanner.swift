import Algorithms
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses

/// Chooses the Services, paths and controls with which one node is probed.
struct ProbePlanner {
  typealias Checks = [NodeProber.Check: [NodeProber.Sample]]

  /// An address of an advertised Service. It is a class because the plans of all nodes share it.
  final class Target {
    let address: IPAddress
    /// The nodes' subnet that contains the address, if any.
    let subnet: CIDRBlock?
    let service: EligibleService
    let endpoints: UsableEndpoints

    init(
      _ address: IPAddress, of service: EligibleService, _ endpoints: UsableEndpoints,
      in cluster: ClusterView
    ) {
      self.address = address
      self.service = service
      self.endpoints = endpoints
      subnet = cluster.subnet(containing: address)
    }

    var isLocal: Bool { service.info.hasLocalTrafficPolicy }
    var usesLayer2: Bool { !service.l2Advertisements.isEmpty }

    func hasEndpoint(reachableFrom node: String) -> Bool {
      isLocal ? endpoints.count(on: node) > 0 : endpoints.hasAny
    }

    /// Returns whether a SYN from another node is expected to succeed through `node`. With session affinity, all SYNs
    /// through one node reach the same Pod, which may be the only broken one.
    func acceptsProbes(through node: String) -> Bool {
      let info = service.info
      let isTerminating = isLocal && endpoints.terminatingNodes.contains(node)
      return info.ports.tcp != nil && info.ports.sourceRanges.isEmpty && !info.hasSessionAffinity
        && hasEndpoint(reachableFrom: node) && !isTerminating
    }
  }

  /// The number of Services that take turns in a check, so that one broken Service decides nothing.
  private static let sampleSize = 3

  private let node: String
  private let table: NodeTable
  private let paths: [Probe.Path]
  /// The addresses that the node could announce.
  private let targets: [TrafficClass: [Target]]

  init(node: String, table: NodeTable, targets: [TrafficClass: [Target]]) {
    self.node = node
    self.table = table
    paths = table.probePaths(to: node)
    self.targets = targets.mapValues { $0.filter { $0.hasEndpoint(reachableFrom: node) } }
      .filter { !$0.value.isEmpty }
  }

  func usesLayer2(_ traffic: TrafficClass) -> Bool {
    targets[traffic, default: []].contains(where: \.usesLayer2)
  }

  /// Returns whether a Service depends on the node's Pod network. Backends in a host's network or outside the cluster
  /// do not. With the `Cluster` policy, what matters is the route to other nodes.
  private func needsPodNetwork(_ target: Target) -> Bool {
    guard let backend = target.endpoints.podAddress, table.view.nodeAddresses[backend] == nil,
      !paths.contains(where: { $0.subnet.contains(backend) })
    else { return false }
    return target.isLocal || target.endpoints.nodes != [node]
  }

  /// Returns a check with SYNs for each class of traffic. It has no samples if no Service can be probed.
  func connectionChecks(
    _ reason: NodeProber.Reason, where isIncluded: (Target) -> Bool = { _ in true }
  )
    -> Checks
  {
    checks(reason, .connection) { check, targets in
      // A node that has the only Pod announces the Service in any case. Holding the node back would move the address
      // away as soon as a second Pod is ready.
      if reason == .returned, targets.contains(where: { $0.isLocal && $0.endpoints.nodeCount == 1 })
      {
        return []
      }
      // Services that work without the Pod network prove nothing about the others.
      let dependent = reason == .networkUnavailable ? targets.filter(needsPodNetwork) : []
      let usable = (dependent.isEmpty ? targets : dependent).filter {
        isIncluded($0) && $0.acceptsProbes(through: node) && path(to: $0) != nil
      }
      let samples = usable.min(count: Self.sampleSize, sortedBy: isBetterSample).compactMap {
        target in
        probe(check, target).map {
          NodeProber.Sample(
            probe: $0, control: control(of: $0, target), sharesSourceWithClients: !target.isLocal)
        }
      }
      // Without a control, a failure would not count against an owner.
      return samples.filter { reason != .speakerAway || $0.control != nil }
    }
  }

  /// Returns the checks of whether the replies that a helper sends on the node's behalf get through the switch. The
  /// control is a request for the node's own address.
  func helperChecks(where isAnsweredByHelper: (NamespacedName) -> Bool) -> Checks {
    checks(.speakerAway, .neighbor) { check, targets in
      let target = targets.filter {
        isAnsweredByHelper($0.service.info.key)
          && $0.service.l2Advertisements.respondsToAddressResolution
      }.min { $0.address < $1.address }
      guard let target, let probe = probe(check, target) else { return [] }
      return [NodeProber.Sample(probe: probe, control: probe.addressedToNode)]
    }
  }

  /// Returns the checks of whether the node still replies for its own addresses.
  var livenessChecks: Checks {
    checks(.gossipLost, .neighbor) { check, targets in
      targets.lazy.compactMap { probe(check, $0) }.prefix(1)
        .map { NodeProber.Sample(probe: $0.addressedToNode) }
    }
  }

  /// Returns the check of whether all processes of the node hang. It needs a Service with a `healthCheckNodePort`.
  var hangCheck: Checks {
    let check = NodeProber.Check(
      node: node, reason: .speakerAway, kind: .healthCheck, traffic: .all)
    let target = targets.values.joined().filter {
      $0.service.info.ports.healthCheck != nil && $0.usesLayer2
    }.min { $0.address < $1.address }
    let addresses = table.view.nodes[node]?.addresses ?? []
    guard let target, let port = target.service.info.ports.healthCheck, let path = paths.first,
      let address = addresses.first(where: { $0.family == target.address.family })
    else { return [check: []] }
    let probe = Probe(
      check: check, node: node, service: target.service.info.key, address: address, port: port,
      path: path)
    return [check: [NodeProber.Sample(probe: probe)]]
  }

  private func checks(
    _ reason: NodeProber.Reason, _ kind: Probe.Kind,
    samples: (NodeProber.Check, [Target]) -> [NodeProber.Sample]
  ) -> Checks {
    targets.reduce(into: [:]) { checks, entry in
      let check = NodeProber.Check(node: node, reason: reason, kind: kind, traffic: entry.key)
      checks[check] = samples(check, entry.value)
    }
  }

  /// Prefers `Cluster` Services whose Pods are on other nodes, because only those test the Pod network, and `Local`
  /// Services with enough nodes for a control. Older Services come next, because a new one may not work yet.
  private func isBetterSample(_ first: Target, _ second: Target) -> Bool {
    func rank(_ target: Target) -> Int {
      let nodeCount = target.endpoints.nodeCount
      if target.isLocal { return -min(nodeCount, 3) }
      if target.endpoints.count(on: node) == 0 { return 0 }
      return nodeCount > 1 ? 1 : 2
    }
    guard rank(first) == rank(second) else { return rank(first) < rank(second) }
    return first.service.info.isOlder(than: second.service.info)
  }

  /// Returns the path on which clients reach an address.
  private func path(to target: Target) -> Probe.Path? {
    guard target.subnet == nil else {
      return paths.first { $0.subnet.contains(target.address) }
    }
    let isRouted = target.service.l2Advertisements.isEmpty
    return paths.first {
      $0.subnet.family == target.address.family
        && (isRouted || target.service.layer2Interfaces.contains($0.interface))
    }
  }

  private func probe(_ check: NodeProber.Check, _ target: Target) -> Probe? {
    let info = target.service.info
    return path(to: target).map {
      Probe(
        check: check, node: node, service: info.key, address: target.address,
        port: info.ports.tcp ?? 0, path: $0)
    }
  }

  /// Returns the same SYN through a healthy third node. This node cannot take that role, because its own connections
  /// take another path through firewalls and network policies.
  private func control(of probe: Probe, _ target: Target) -> Probe? {
    for name in table.members(after: node) where name != table.localNode {
      guard let other = table.view.nodes[name], other.gossip == .alive, !other.mayPostponeMoves,
        target.acceptsProbes(through: name),
        let path = table.probePaths(to: name).first(where: { $0.subnet == probe.path.subnet })
      else { continue }
      var control = probe
      control.node = name
      control.path = path
      return control
    }
    return nil
  }
}

extension Probe {
  fileprivate var addressedToNode: Probe {
    var probe = self
    probe.address = path.nodeAddress
    return probe
  }
}
