import Announcement
import ClusterConfiguration
import Layer2
import Layer2Transport
import NetworkAddresses

/// The API that ``Layer2Reconciler`` uses to control the ARP and NDP responder. Synchronous methods do not block.
protocol Layer2Backend: Sendable {
  /// Yields the interfaces once they have been read and after each change. Supports a single consumer.
  var interfaceChanges: AsyncStream<[InterfaceStatus]> { get }
  /// The current interfaces, or an empty array if they have not been read yet.
  var interfaces: [InterfaceStatus] { get }
  /// The addresses assigned to this node, as read from the kernel. A change also triggers ``interfaceChanges``.
  var kernelAddresses: KernelAddresses { get }
  /// Events about addresses, such as claims by other hosts and completed transfers. Supports a single consumer.
  var events: AsyncStream<AddressEvent> { get }
  /// Applies a command. After a withdrawal has returned, no further reply is sent for the address.
  func perform(_ command: Layer2Command)
  /// Sets the other nodes, which may legitimately answer for the same addresses.
  func setPeers(_ peers: Layer2Peers)
  /// Sets the interfaces that advertisements list by name, which are used even if they look like Pod interfaces.
  func setNamedInterfaces(_ names: Set<String>)
  /// Probes this node's links to find the hosts that answer for the requested addresses. Also checks whether these
  /// hosts accept connections on the requested ports.
  func probeLinks(_ request: LinkProbeRequest) async -> LinkProbeResult
  /// Returns the number of frames sent for the addresses.
  func sentFrameCount(for addresses: [IPAddress]) -> SentFrameCount
  /// Removes the frame counts and metrics of an address as soon as this node no longer answers for it.
  func removeCounters(of address: IPAddress)
  /// Announces addresses until the task is canceled or ``stop()`` is called.
  func run() async throws
  /// Makes ``run()`` return.
  func stop()
}

extension Layer2Daemon: Layer2Backend {}

extension Layer2Backend {
  /// Returns the names of the interfaces that have carrier and support the family of at least one of the addresses.
  func usableInterfaces(for addresses: [IPAddress]) -> Set<String> {
    let families = Set(addresses.map(\.family))
    let usable = interfaces.compactMap(\.responderInterface)
      .filter { $0.hasCarrier && !$0.families.isDisjoint(with: families) }
    return Set(usable.map(\.name))
  }
}

extension ValidatedConfiguration {
  /// The interfaces that layer 2 advertisements list by name.
  var namedInterfaces: Set<String> { Set(pools.flatMap(\.l2Advertisements).flatMap(\.interfaces)) }
}

extension LocalInterfaces {
  init(_ statuses: [InterfaceStatus], kernel: KernelAddresses) {
    let supportByName = statuses.map { status -> (String, FamilySupport) in
      switch status.usability {
      case .usable(let interface): (status.name, .usable(interface.families))
      case .unusable(let reason): (status.name, .unusable(reason, master: status.masterName))
      }
    }
    self.init(Dictionary(supportByName) { first, _ in first })
    explicitOnlyNames = Set(
      statuses.filter { $0.responderInterface?.requiresExplicitSelection == true }.map(\.name))
    subnets = kernel.networks.sorted { $0.key < $1.key }.flatMap(\.value)
    kernelAnswersARP = kernel.repliesToARPForServices
    published = statuses.compactMap(\.responderInterface).map { interface in
      // The addresses of a VRRP interface move between hosts, so they do not identify this node.
      let addresses =
        interface.requiresExplicitSelection ? nil : kernel.primaryAddresses[interface.name]
      return SpeakerMetadata.Interface(
        name: interface.name, macAddress: interface.macAddress,
        families: interface.hasCarrier ? interface.families : [],
        links: (addresses ?? [:]).sorted { $0.key < $1.key }.compactMap {
          LinkAddress($0, prefixLength: $1)
        })
    }
  }
}
