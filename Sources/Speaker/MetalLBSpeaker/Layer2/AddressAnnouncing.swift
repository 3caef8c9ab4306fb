import Announcement
import Layer2
import Layer2Transport
import NetworkAddresses

/// The announcer of addresses. Calls return at once.
protocol AddressAnnouncing: Sendable {
  /// The interfaces: once when they have been read, and after each change. For one consumer.
  var interfaceChanges: AsyncStream<[InterfaceStatus]> { get }
  /// The interfaces as they are now; empty before they have been read.
  var interfaces: [InterfaceStatus] { get }
  /// The addresses that this node's kernel has, at most a minute old.
  var kernelAddresses: KernelAddresses { get }
  /// The events of addresses that come from the links or from timers. For one consumer.
  var reports: AsyncStream<AddressReport> { get }
  func announce(_ address: IPAddress, interfaces: NameSelection, options: AnnouncementOptions)
  /// Stops answering for the address. When this returns, no further answer is sent.
  func withdraw(_ address: IPAddress)
  /// Still answers until the next owner announces the address, or the time is up.
  func handOver(_ address: IPAddress, within duration: Duration)
  /// Stops answering, and regularly reports the owner.
  func watch(_ address: IPAddress, interfaces: NameSelection)
  /// Repeats the gratuitous frames of an announced address.
  func defend(_ address: IPAddress)
  /// Answers in the place of a node whose speaker is away for a moment, with that node's hardware addresses.
  func assist(_ address: IPAddress, interfaces: NameSelection, as owner: LinkAddresses)
  /// Ends that once the owner announces the address, or the time is up.
  func endAssistance(_ address: IPAddress, within duration: Duration)
  /// Sets the other nodes, which may legitimately answer for the same addresses.
  func setPeers(_ peers: Peers)
  /// Finds the hosts that answer for addresses on the links, and checks whether ports open there.
  func inquire(_ question: LinkQuestion) async -> LinkTestimony
  /// The frames about some addresses that were sent since the start.
  func sentFrames(about addresses: [IPAddress]) -> SentFrameCount
  /// The frames around the last move of addresses to this node.
  func recordedFrames(about addresses: [IPAddress]) -> [LinkFrame]
  /// Announces until it is cancelled or stopped.
  func run() async throws
  func stop()
}

extension Layer2Announcer: AddressAnnouncing {}

extension AddressAnnouncing {
  /// The names of the interfaces with a carrier on which it announces any of the addresses.
  func usableInterfaces(for addresses: [IPAddress]) -> Set<String> {
    let families = Set(addresses.map(\.family))
    let usable = interfaces.compactMap(\.responderInterface)
      .filter { $0.hasCarrier && !$0.families.isDisjoint(with: families) }
    return Set(usable.map(\.name))
  }
}

extension LocalInterfaces {
  init(_ statuses: [InterfaceStatus]) {
    let abilities = statuses.map { status -> (String, Ability) in
      switch status.usability {
      case .usable(let interface): (status.name, .answers(interface.families))
      case .unusable(let reason): (status.name, .unusable(reason, master: status.master))
      }
    }
    self.init(Dictionary(abilities) { first, _ in first })
  }
}

extension SpeakerMetadata {
  /// Sets the hardware addresses of this node, and the interfaces with a carrier.
  mutating func tell(_ statuses: [InterfaceStatus]) {
    let usable = statuses.compactMap(\.responderInterface)
    interfaces = Dictionary(usable.filter(\.hasCarrier).map { ($0.name, $0.families) }) {
      first, _ in first
    }
    hardwareAddresses = Set(usable.map(\.hardwareAddress))
    links = LinkAddresses(
      Dictionary(
        usable.filter { $0.hasCarrier && $0.hardwareAddress != .zero }
          .map { ($0.name, $0.hardwareAddress) }
      ) { first, _ in first })
  }
}
