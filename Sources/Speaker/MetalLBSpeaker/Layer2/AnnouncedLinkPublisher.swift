import Announcement
import ClusterConfiguration
import ControllerRuntime
import Layer2
import Layer2Transport
import LinuxNetwork
import Timekeeping

/// Keeps the ``AnnouncedLinks`` of this node up to date in its gossip metadata.
struct AnnouncedLinkPublisher: Sendable {
  /// The interval at which the addresses are read again, because not every address change is an interface change.
  private static let interval = Duration.seconds(60)

  let queue: WorkQueue<SingleKey>
  private let context: AdvertiserContext
  private let announcer: any AddressAnnouncing

  init(_ context: AdvertiserContext, announcer: any AddressAnnouncing) {
    queue = WorkQueue(time: context.time)
    self.context = context
    self.announcer = announcer
  }

  func schedule() { queue.add(SingleKey("announced links")) }

  func reconcile() throws -> ReconcileResult {
    guard let gossipAddress = context.options.gossip?.bindAddress, let view = context.view.current
    else { return .done }
    // The addresses of a VRRP interface move between hosts, so they do not show that this node is alive.
    let usable = Set(
      announcer.interfaces.filter { $0.responderInterface?.requiresName == false }.map(\.name))
    var interfaces: [String: [AnnouncedLinks.Address]] = [:]
    for interface in try NetworkInterface.all() where usable.contains(interface.name) {
      interfaces[interface.name] = interface.addresses
        .filter { $0.isUsable && !$0.flags.contains(.secondary) }
        .compactMap { AnnouncedLinks.Address($0.address, prefixLength: $0.prefixLength) }
    }
    context.gossip.setAnnouncedLinks(
      AnnouncedLinks(
        interfaces: interfaces, pools: view.configuration.pools,
        labels: view.cluster.nodes[view.node]?.labels ?? [:], gossipAddress: gossipAddress))
    return .requeue(after: Self.interval)
  }
}
