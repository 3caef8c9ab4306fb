import Announcement
import CompactCollections
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Layer2
import Layer2Transport
import NetworkAddresses

extension Layer2Reconciler {
  /// The polling interval for the kernel's addresses. Polling is needed because some address changes trigger no
  /// event.
  private static let kernelPollInterval = Duration.seconds(60)

  func send(_ probe: Probe) async -> ProbeResult {
    var request: LinkProbeRequest
    switch probe.kind {
    case .healthCheck:
      return await runProbe(TCPProbe(address: probe.address, port: probe.port, path: "/healthz"))
    case .neighbor:
      request = LinkProbeRequest(
        addresses: [probe.address], ports: [], interfaces: .named([probe.path.interface]))
      // Request the node's own address with ordinary unicast requests, as before a SYN.
      if probe.address == probe.path.nodeAddress { request.destination = probe.address }
    case .connection:
      request = LinkProbeRequest(
        addresses: [probe.path.nodeAddress], ports: [probe.port],
        interfaces: .named([probe.path.interface]))
      request.destination = probe.address
    }
    request.stopsAtFirstReply = true
    request.knownMACAddresses[probe.path.nodeAddress] = probe.path.macAddress
    let result = await backend.probeLinks(request)
    guard !result.interfaces.isEmpty else { return .notSent }
    guard probe.kind == .connection else { return result.replies.isEmpty ? .timedOut : .success }
    if let responder = result.responder, core.read({ $0.isAnsweredByOwner(probe, from: responder) })
    {
      return .answeredByOwner
    }
    return switch result.connections.first?.outcome {
    case .open: .success
    case .refused: .refused
    case .timedOut: .timedOut
    case nil: result.replies.isEmpty ? .unreachable : .notSent
    }
  }

  /// Records a one-time warning if this node's kernel answers ARP requests for Service addresses. Its replies compete
  /// with those of the announcing node, and clients reach whichever node replies first. The check does not change any
  /// settings.
  func checkStrictARP() -> ReconcileResult {
    guard let object = informers.node(named: node) else {
      return .requeue(after: Self.kernelPollInterval)
    }
    let kernel = backend.kernelAddresses
    for service in informers.services.store.list().partial.map(\.info)
    where service.isLoadBalancer && service.loadBalancerClass == informers.handledLoadBalancerClass
    {
      for address in service.addresses {
        guard let exposure = kernel.arpExposure(of: address) else { continue }
        events.record(exposure, of: address, service: service.key, on: object)
        return .done
      }
    }
    return .requeue(after: Self.kernelPollInterval)
  }
}
