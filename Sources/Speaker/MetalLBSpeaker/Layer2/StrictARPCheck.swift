import Announcement
import ControllerRuntime
import KubernetesAPI
import Layer2Transport
import Logging
import MetalLBAPI
import NetworkAddresses
import Timekeeping

/// Reports once if this node's kernel answers ARP requests for Service addresses in addition to the announcing node, in
/// which case clients reach whichever node replies first. The check does not change any settings.
final class StrictARPCheck: Sendable {
  /// The interval at which the announcer reads the kernel's addresses.
  private static let interval = Duration.seconds(60)

  let queue: WorkQueue<SingleKey>
  private let node: String
  private let loadBalancerClass: String?
  private let services: Store<KubernetesAPI.Service>
  private let nodes: Store<Node>
  private let announcer: any AddressAnnouncing
  private let recorder: EventRecorder
  private let logger: Logger

  init(
    node: String, loadBalancerClass: String?, informers: SpeakerInformers,
    announcer: any AddressAnnouncing, recorder: EventRecorder, time: TimeSource, logger: Logger
  ) {
    self.node = node
    self.loadBalancerClass = loadBalancerClass
    services = informers.services.store
    nodes = informers.nodes.store
    self.announcer = announcer
    self.recorder = recorder
    self.logger = logger
    queue = WorkQueue(time: time)
    queue.add(SingleKey("strictARP"))
  }

  func reconcile() -> ReconcileResult {
    guard let object = nodes[NamespacedName(namespace: "", name: node)],
      let (service, address, exposure) = firstExposure()
    else { return .requeue(after: Self.interval) }
    let message =
      "the kernel of node \"\(node)\" responds to ARP requests for \(address) (Service \(service)) on \(exposure.link) because the address is assigned to \(exposure.holder) and arp_ignore is \(exposure.arpIgnore), so clients may not reach the announcing node: run kube-proxy in nftables mode, enable strictARP in IPVS mode, or set net.ipv4.conf.all.arp_ignore to 1"
    logger.warning(
      "the kernel is responding to ARP requests for Service addresses",
      metadata: [
        LogKey.service: "\(service)", LogKey.ips: "\(address)",
        LogKey.interface: "\(exposure.holder)",
      ])
    recorder.record(.warning, reason: EventReason.kernelAnswersARP.rawValue, message, on: object)
    return .done
  }

  private func firstExposure() -> (NamespacedName, IPAddress, KernelAddresses.Exposure)? {
    let kernel = announcer.kernelAddresses
    for service in services.values {
      let facts = ServiceFacts(service)
      guard facts.isLoadBalancer, facts.loadBalancerClass == loadBalancerClass else {
        continue
      }
      for address in facts.addresses {
        if let exposure = kernel.exposure(of: address) { return (facts.key, address, exposure) }
      }
    }
    return nil
  }
}
