import Announcement
package import KubernetesAPI
package import MetalLBAPI

/// A host outside the cluster that uses the address of a Service.
package struct HostConflict: Sendable {
  package let address: String
  package let macAddress: String
  package let interface: String?
  /// Whether the host is known to use the address now, and not just within the last ten minutes.
  package let isCurrent: Bool
}

extension ClusterSnapshot {
  /// The conflicts in the status objects, with one entry for each address. A speaker remembers them for ten minutes.
  package var recordedConflicts:
    [(conflict: ServiceL2Status.Conflict, node: String, service: NamespacedName?)]
  {
    let health = nodeHealth
    let all = layer2Statuses.items.filter { $0.health(in: health) == .up }.flatMap { object in
      (object.status?.extensions?.conflicts ?? []).map {
        (conflict: $0, node: object.status?.node ?? "", service: object.service)
      }
    }
    return all.groups(by: \.conflict.address).sorted { $0.cause < $1.cause }.map { $0.members[0] }
  }

  /// Returns the ``recordedConflicts``, except where a probe shows that the other host has left.
  ///
  /// - Parameter responses: The speakers' responses, keyed by node name.
  package func addressConflicts(probedBy responses: [String: SpeakerResponse]) -> [HostConflict] {
    recordedConflicts.compactMap { conflict, node, _ in
      let probes = responses[node]?.neighborProbes(of: conflict.address) ?? []
      let reply = probes.first { $0.from != nil && $0.node == nil }
      // A speaker keeps probing an address that it has not announced, so that record is current.
      let isCurrent = reply != nil || !conflict.announced
      let wasProbed = probes.contains { $0.interface == conflict.interface }
      guard isCurrent || !wasProbed else { return nil }
      return HostConflict(
        address: conflict.address, macAddress: reply?.from ?? conflict.macAddress,
        interface: reply?.interface ?? conflict.interface, isCurrent: isCurrent)
    }
  }
}
