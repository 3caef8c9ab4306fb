import Announcement
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

extension Layer2Reconciler {
  /// The maximum number of Services to report.
  private static let maximumFailingServices = 5

  /// Returns the problems on the path of Service traffic that this speaker can report without sending a packet.
  func knownFindings() -> [SpeakerResponse.Finding] {
    let families = informers.services.store.values.lazy.flatMap(\.ingressIPs)
      .compactMap { IPAddress($0)?.unmapped.family }
    let forwarding = AddressFamily.allCases.filter(Set(families).contains).compactMap { family in
      PathTracer.disabledForwarding(of: family).map { name in
        SpeakerResponse.Finding(
          .forwarding, .forwardingDisabled,
          "\(family) forwarding is off on \(node), so Service traffic may not reach the Pods",
          nextSteps: ["set the sysctl \(name) to 1 on \(node)"])
      }
    }
    let probes = Dictionary(grouping: core.read { $0.failingProbes }, by: \.service)
    return forwarding
      + probes.sorted { $0.key < $1.key }.prefix(Self.maximumFailingServices).map {
        service, probes in
        SpeakerResponse.Finding(
          .forwarding, .noReply,
          "the speakers' recent test connections to Service \(service) failed",
          nextSteps: [
            "diagnose the Service with \"metallb explain \(service)\""
          ], address: probes.first.map { "\($0.address)" })
      }
  }
}
