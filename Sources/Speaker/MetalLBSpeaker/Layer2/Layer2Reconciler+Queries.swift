import Announcement
import KubernetesAPI
import Layer2
import Layer2Transport
import MetalLBAPI
import NetworkAddresses
import Synchronization
import Timekeeping

/// Responds to queries about this node's links.
extension Layer2Reconciler {
  /// The number of additional connections to the first port. The service proxy picks an endpoint for each connection,
  /// so a single one can miss a firewall that blocks only some endpoints.
  private static let repeatedConnections = 7

  func respond(
    to query: SpeakerQuery, about target: QueryTarget?, in view: SpeakerView,
    into response: inout SpeakerResponse
  ) async {
    if query.includes(.state) { response.state = status(of: target, in: view) }
    if query.includes(.moves) {
      response.moves = moves(of: target?.service.info.key)
    }
    let (resolves, connects) = (query.includes(.neighbors), query.includes(.connection))
    guard let target, resolves || connects else { return }
    let results = await withTaskGroup(of: (LinkProbeRequest, LinkProbeResult).self) { group in
      for request in linkProbeRequests(for: target, connects: connects) {
        group.addTask { [backend] in (request, await backend.probeLinks(request)) }
      }
      return await group.reduce(into: []) { $0.append($1) }
    }
    if resolves {
      response.neighbors = results.filter { !$0.0.stopsAtFirstReply }
        .flatMap { neighbors(for: $0.addresses, from: $1) }
    }
    if connects {
      response.connection = results.flatMap(\.1.connections).map { SpeakerResponse.Connection($0) }
    }
  }

  /// Returns the link probes for a Service. An address in one of this node's subnets is probed only there, because a
  /// reply on another network does not show that clients can resolve it.
  private func linkProbeRequests(for target: QueryTarget, connects: Bool) -> [LinkProbeRequest] {
    let selection = target.service.layer2Interfaces
    let links = backend.interfaces.compactMap(\.responderInterface)
      .filter { $0.hasCarrier && ($0.isSelected(by: .all) || $0.isSelected(by: selection)) }
    let groups = Dictionary(grouping: target.service.addresses) { address in
      Set(links.map(\.name).filter { isOnSubnet(address, of: $0) })
    }
    return groups.flatMap { names, addresses in
      let request = LinkProbeRequest(
        addresses: addresses, ports: connects ? target.ports : [],
        interfaces: names.isEmpty ? selection : .named(names))
      var repeated = request
      (repeated.ports, repeated.stopsAtFirstReply) = (Array(request.ports.prefix(1)), true)
      let count = request.ports.isEmpty ? 0 : Self.repeatedConnections
      return [request] + repeatElement(repeated, count: count)
    }
  }

  private func isOnSubnet(_ address: IPAddress, of interface: String) -> Bool {
    backend.kernelAddresses.networks[interface, default: []].contains { $0.contains(address) }
  }

  private func status(of target: QueryTarget?, in view: SpeakerView) -> SpeakerResponse.State {
    let networks = backend.kernelAddresses.networks
    let selection = target?.service.layer2Interfaces ?? .all
    let families = target.map { Set($0.service.addresses.map(\.family)) }
    let links = backend.interfaces.compactMap(\.responderInterface).filter { link in
      link.hasCarrier && link.isSelected(by: selection)
        && families.map { !$0.isDisjoint(with: link.families) } ?? true
    }.map { link in
      SpeakerResponse.Link(
        name: link.name, macAddress: "\(link.macAddress)",
        networks: networks[link.name, default: []].map(\.description))
    }
    let outcome = target.flatMap { target in
      core.read { $0.layer2[target.service.info.key] }
    }
    // A node keeps its addresses during a partition or while its speaker is down, but gossip cannot reach it.
    let members = view.cluster.nodes.filter { [.starting, .running].contains($0.value.speaker) }
      .keys
    var status = SpeakerResponse.State(
      outcome: outcome?.apiValue, reason: outcome?.reason?.code, links: links,
      members: members.count)
    status.explanation = outcome?.reason?.message
    let unseen = Set(view.cluster.nodes.keys).subtracting(members).sorted()
    status.missingNodes = unseen.isEmpty ? nil : Array(unseen.prefix(50))
    let otherKey = gossip.nodesWithOtherKey
    status.nodesWithOtherKey = otherKey.isEmpty ? nil : Array(otherKey.prefix(50))
    if let target {
      let sent = backend.sentFrameCount(for: target.service.addresses)
      (status.gratuitousSent, status.repliesSent) = (sent.gratuitousFrames, sent.replies)
    }
    return status
  }

  /// Returns the recorded moves of a Service, or of all Services if `service` is nil.
  private func moves(of service: NamespacedName?) -> SpeakerResponse.RecordedMoves {
    let history = moveHistory.withLock { $0 }
    return SpeakerResponse.RecordedMoves(
      since: history.startTime,
      moves: history.moves.filter { service == nil || $0.service == service }.map { move in
        SpeakerResponse.Move(
          service: move.service, addresses: move.addresses.map(\.description),
          from: move.previousOwner,
          cause: move.cause, at: move.time, gapMilliseconds: move.gapMilliseconds)
      })
  }

  /// Returns the hosts that replied. A link that was probed without a reply gets an entry with no host.
  private func neighbors(
    for addresses: [IPAddress], from result: LinkProbeResult
  ) -> [SpeakerResponse.Neighbor] {
    let probed = backend.interfaces.compactMap(\.responderInterface)
      .filter { result.interfaces.contains($0.name) }
    return addresses.flatMap { address in
      probed.filter { $0.supports(address.family) }.flatMap { link in
        let replies = result.replies
          .filter { $0.address == address && $0.interface == link.name }
          .map { SpeakerResponse.Neighbor($0) }
        let silence = SpeakerResponse.Neighbor(address: "\(address)", interface: link.name)
        return (replies.isEmpty ? [silence] : replies).map { neighbor in
          var neighbor = neighbor
          neighbor.isOnSubnet = isOnSubnet(address, of: link.name)
          return neighbor
        }
      }
    }
  }
}

extension SpeakerResponse.Neighbor {
  fileprivate init(_ reply: LinkProbeResult.Reply) {
    self.init(
      address: "\(reply.address)", interface: reply.interface, from: "\(reply.macAddress)",
      node: reply.peerName, microseconds: reply.delay.microseconds)
  }
}

extension SpeakerResponse.Connection {
  fileprivate init(_ connection: LinkProbe.Connection) {
    let (outcome, delay): (Outcome, Duration?) =
      switch connection.outcome {
      case .open(let delay): (.open, delay)
      case .refused(let delay): (.refused, delay)
      case .timedOut: (.timedOut, nil)
      }
    self.init(
      address: "\(connection.address)", port: Int(connection.port), outcome: outcome,
      microseconds: delay?.microseconds)
  }
}

extension Duration {
  fileprivate var microseconds: Int64 { Int64(self / .microseconds(1)) }
}

extension Layer2Ownership.Outcome {
  fileprivate var apiValue: SpeakerResponse.State.Outcome {
    switch self {
    case .announced: .announced
    case .withheld: .withheld
    case .interfacesMissing: .interfacesMissing
    case .yielded: .yielded
    }
  }
}
