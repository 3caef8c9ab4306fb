import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

extension Layer2Reconciler {
  /// Returns the problems on the path of Service traffic that this speaker can report without sending a packet.
  func knownFindings() -> [SpeakerResponse.Finding] {
    let families = informers.services.store.values.lazy.flatMap(\.ingressIPs)
      .compactMap { IPAddress($0)?.unmapped.family }
    return AddressFamily.allCases.filter(Set(families).contains).compactMap { family in
      PathTracer.disabledForwarding(of: family).map { name in
        SpeakerResponse.Finding(
          .forwarding, .forwardingDisabled,
          "\(family) forwarding is off on \(node), so Service traffic may not reach the Pods",
          nextSteps: ["set the sysctl \(name) to 1 on \(node)"])
      }
    }
  }
}
