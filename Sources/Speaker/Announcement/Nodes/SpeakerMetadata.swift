package import ClusterConfiguration
package import NetworkAddresses

/// The gossip metadata of a speaker, encoded in at most ``maximumSize`` bytes. Upstream speakers neither send nor
/// read metadata.
///
/// The bytes `MLB` and the format number 2 are followed by fields, each with a one-byte type and a one-byte length.
/// Readers skip unknown types and extra bytes at the end of a value, so that different versions can run together.
///
/// | Type | Value |
/// |---|---|
/// | 1 | ``capabilities`` (1 byte) and ``flags`` (1 byte) |
/// | 2 | one entry of ``reports``: the node (4 bytes) and its classes of traffic (2 bytes each) |
/// | 3 | ``handover`` |
/// | 4 | one interface: flags (1: IPv4, 2: IPv6, 4 and 8: that family is interrupted), MAC address, name, number of links, and each link's address and prefix length |
/// | 5 | ``latestTakeover``: the address and the term (8 bytes) |
/// | 6 | ``drainOn``: the index of each trigger (1 byte) |
/// | 7 | one of ``unconfiguredRanges``: its first and its last address |
///
/// Names, addresses and lists of classes have a one-byte length prefix. Numbers are big-endian.
package struct SpeakerMetadata: Sendable, Hashable {
  /// The optional features of a speaker. Each takes effect only while all members have it.
  package struct Capabilities: OptionSet, Sendable, Hashable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// The speaker ranks the eligible nodes by their ``NodeState``.
    package static let ranking = Capabilities(rawValue: 1)
    /// The speaker records address owners in status objects. See ``AddressOwners``.
    package static let balancedOwnership = Capabilities(rawValue: 2)
    /// The speaker probes the kernels of silent nodes, and lets them keep their addresses.
    package static let gracefulRestart = Capabilities(rawValue: 4)
    /// Set in ``ClusterView/extensions`` if all members publish a ``SpeakerMetadata/handover`` status.
    package static let connectionHandover = Capabilities(rawValue: 8)
    /// The speaker probes Services through other nodes while it postpones a move.
    package static let serviceProbes = Capabilities(rawValue: 16)
    /// The speaker avoids electing a node for its ``SpeakerMetadata/unconfiguredRanges``.
    package static let configurationGaps = Capabilities(rawValue: 32)
    /// The speaker holds one election for each ``SharingGroup``.
    package static let sharingGroups = Capabilities(rawValue: 64)
    /// The capabilities that a speaker of this version can publish.
    package static let supported: Capabilities = [
      .ranking, .balancedOwnership, .gracefulRestart, .serviceProbes, .configurationGaps,
      .sharingGroups,
    ]
  }

  package struct Flags: OptionSet, Sendable, Hashable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// The speaker has just started, so other speakers may be about to start too.
    package static let recentlyStarted = Flags(rawValue: 1)
    /// The speaker leaves its addresses to the others while they probe its node.
    package static let awaitingProbes = Flags(rawValue: 2)
    /// The speaker has not taken all of its addresses yet, so ``SpeakerMetadata/reports`` can still delay them.
    package static let returning = Flags(rawValue: 4)
    /// The speaker is not expected back, so its node does not keep its addresses.
    package static let leaving = Flags(rawValue: 8)
    /// The Node's `NetworkUnavailable` condition makes the node ineligible.
    package static let networkUnavailable = Flags(rawValue: 16)
    /// The node has BGP peers, but no established session.
    package static let bgpSessionsDown = Flags(rawValue: 32)
    /// The list of interfaces is incomplete, so the node is assumed to have any interface that is not listed.
    package static let unknownInterfaces = Flags(rawValue: 64)
    /// The speaker lacks the configuration for some of its routes.
    package static let incompleteRoutes = Flags(rawValue: 128)
  }

  /// An interface on which the speaker can announce.
  package struct Interface: Sendable, Hashable {
    package var name: String
    package var macAddress: MACAddress
    /// The address families that can be announced. Empty while the interface has no carrier.
    package var families: Set<AddressFamily>
    /// The node's address in each of the interface's subnets.
    package var links: [LinkAddress]
    /// Those of ``families`` that have failed, but whose loss does not count yet. This ranks no node.
    package var interruptedFamilies: Set<AddressFamily> = []

    package init(
      name: String, macAddress: MACAddress = .zero, families: Set<AddressFamily>,
      links: [LinkAddress] = []
    ) {
      self.name = name
      self.macAddress = macAddress
      self.families = families
      self.links = links
    }

    var isWorking: Bool { !families.isSubset(of: interruptedFamilies) }

    /// Returns whether the interfaces of two nodes have different addresses on one subnet.
    package func sharesSubnet(with other: Interface) -> Bool {
      links.contains { other.links.contains(where: $0.isNeighbor) }
    }
  }

  /// The maximum size of memberlist metadata, in bytes.
  package static let maximumSize = 512
  private static let magic = Array("MLB".utf8) + [2]
  private static let maximumLinksPerInterface = 8
  /// The bytes that are kept free for ``reports`` and ``latestTakeover``, so that they never displace an interface.
  private static let reservedSize = 64
  /// A report with more classes than this applies to all traffic.
  private static let maximumClassesPerReport = 12

  private enum Field: UInt8 {
    case state = 1
    case report, handover, interface, takeover, drainOn, unconfiguredRange
  }

  package var capabilities: Capabilities
  package var flags: Flags = []
  /// The interfaces, most important first. Those that do not fit are not published.
  package var interfaces: [Interface]
  /// The traffic that, according to this speaker's probes, should not use a node. The key is the ``hash(ofNode:)``. A
  /// report has no effect on a healthy node.
  package var reports: [UInt32: Set<TrafficClass>] = [:]
  /// The last address that this node took over with recorded ownership. A speaker that has not seen this term knows
  /// that its records are outdated.
  package var latestTakeover: AddressOwners.Takeover?
  /// The node's handover status, or nil unless connection handover is enabled and works on the node. Its bitmap shrinks
  /// before the status displaces the least important interfaces.
  package var handover: HandoverStatus?
  /// The states that drain this node. They are published so that all speakers agree while a change is rolled out.
  package var drainOn: Set<DrainTrigger> = []
  /// The addresses for which the speaker lacks some of the layer 2 configuration. There are few, so they always fit.
  package var unconfiguredRanges: [AddressRange] = []

  package init(capabilities: Capabilities = .supported, interfaces: [Interface] = []) {
    self.capabilities = capabilities
    self.interfaces = interfaces
  }

  /// Returns the 32-bit FNV-1a hash of a node's name.
  package static func hash(ofNode name: String) -> UInt32 {
    name.utf8.fnv1aHash
  }

  /// The interfaces that have a carrier.
  var usableInterfaces: [Interface] { interfaces.filter { !$0.families.isEmpty } }

  /// Returns this node's interfaces on the network of another node's interface. Networks are matched by subnet, then by
  /// name, and finally by the lack of a subnet.
  func counterparts(of other: Interface) -> [Interface] {
    let matches = [
      interfaces.filter(other.sharesSubnet),
      interfaces.filter { $0.name == other.name },
      interfaces.filter { $0.links.isEmpty && other.links.isEmpty },
    ]
    return matches.first { !$0.isEmpty } ?? []
  }

  /// Returns whether a family that is interrupted on another node's interface works on this node.
  func hasWorkingCounterpart(of other: Interface) -> Bool {
    let matches = counterparts(of: other)
    guard !matches.isEmpty else { return flags.contains(.unknownInterfaces) }
    let working = Set(matches.flatMap(\.families)).subtracting(
      matches.flatMap(\.interruptedFamilies))
    return !working.isDisjoint(with: other.interruptedFamilies)
  }

  // MARK: Encoding

  package var encoded: [UInt8] {
    func field(_ type: Field, _ value: [UInt8]) -> [UInt8] {
      [type.rawValue] + value.lengthPrefixed
    }
    var flags = flags
    var fields: [UInt8] = []
    let triggers = DrainTrigger.allCases.enumerated().filter { drainOn.contains($0.element) }
    if !triggers.isEmpty { fields += field(.drainOn, triggers.map { UInt8($0.offset) }) }
    for range in unconfiguredRanges {
      fields += field(
        .unconfiguredRange, range.first.bytes.lengthPrefixed + range.last.bytes.lengthPrefixed)
    }
    // The state field takes four bytes.
    let capacity = Self.maximumSize - Self.magic.count - 4
    // The type and the length of a field take two bytes.
    let room = capacity - Self.reservedSize - (handover == nil ? 0 : 2)
    let smallestStatus = handover?.encoded(within: 0).count ?? 0
    for interface in interfaces {
      let links = interface.links.prefix(Self.maximumLinksPerInterface)
      var value = [interface.families.bits | interface.interruptedFamilies.bits << 2]
      value += interface.macAddress.bytes + Array(interface.name.utf8).lengthPrefixed
      value += [UInt8(links.count)] + links.flatMap(\.encoded)
      let encoded = field(.interface, value)
      guard fields.count + encoded.count <= room - smallestStatus else {
        flags.insert(.unknownInterfaces)
        break
      }
      fields += encoded
    }
    if let status = handover?.encoded(within: room - fields.count) {
      fields = field(.handover, status) + fields
    }
    if let takeover = latestTakeover {
      fields += field(
        .takeover, takeover.address.bytes.lengthPrefixed + takeover.term.bigEndianBytes)
    }
    for (node, traffic) in reports.sorted(by: { $0.key < $1.key }) {
      let classes = traffic.count > Self.maximumClassesPerReport ? [.all] : traffic
      let list = classes.map(\.rawValue).sorted().flatMap(\.bigEndianBytes)
      let encoded = field(.report, node.bigEndianBytes + list.lengthPrefixed)
      if fields.count + encoded.count <= capacity { fields += encoded }
    }
    return Self.magic + field(.state, [capabilities.rawValue, flags.rawValue]) + fields
  }

  /// Decodes metadata. Returns nil if it is empty, malformed or in another implementation's format.
  package init?(decoding bytes: [UInt8]) {
    guard bytes.starts(with: Self.magic) else { return nil }
    self.init(capabilities: [])
    var rest = bytes.dropFirst(Self.magic.count)
    while let type = rest.popFirst() {
      guard var value = rest.popLengthPrefixed() else { return nil }
      switch Field(rawValue: type) {
      case .state:
        guard let first = value.popFirst(), let second = value.popFirst() else { return nil }
        (capabilities, flags) = (Capabilities(rawValue: first), Flags(rawValue: second))
      case .report:
        guard let node = value.popInteger(UInt32.self), var list = value.popLengthPrefixed() else {
          return nil
        }
        while let traffic = list.popInteger(UInt16.self) {
          reports[node, default: []].insert(TrafficClass(rawValue: traffic))
        }
      case .takeover:
        guard let address = value.popAddress(), let term = value.popInteger(Int64.self) else {
          return nil
        }
        latestTakeover = AddressOwners.Takeover(address: address, term: term)
      case .drainOn:
        drainOn = Set(value.compactMap { DrainTrigger.allCases.dropFirst(Int($0)).first })
      case .unconfiguredRange:
        guard let first = value.popAddress(), let last = value.popAddress(),
          let range = AddressRange(first, last)
        else { return nil }
        unconfiguredRanges.append(range)
      case .handover:
        guard let status = HandoverStatus(consuming: &value) else { return nil }
        handover = status
      case .interface:
        guard let bits = value.popFirst(),
          let macAddress = value.popFirst(6).flatMap({ MACAddress(bytes: $0) }),
          let name = value.popLengthPrefixed(), let links = value.popLinks()
        else { return nil }
        var interface = Interface(
          name: String(decoding: name, as: UTF8.self), macAddress: macAddress,
          families: Set(bits: bits), links: links)
        interface.interruptedFamilies = Set(bits: bits >> 2)
        interfaces.append(interface)
      case nil: continue
      }
    }
  }
}

extension Set<AddressFamily> {
  fileprivate init(bits: UInt8) {
    self.init(AddressFamily.allCases.filter { bits & ($0 == .ipv4 ? 1 : 2) != 0 })
  }

  fileprivate var bits: UInt8 { (contains(.ipv4) ? 1 : 0) | (contains(.ipv6) ? 2 : 0) }
}

extension LinkAddress {
  var encoded: [UInt8] { address.bytes.lengthPrefixed + [UInt8(subnet.prefixLength)] }
}

extension [UInt8] {
  /// The bytes with a one-byte length prefix.
  var lengthPrefixed: [UInt8] { [UInt8(clamping: count)] + prefix(255) }
}

extension ArraySlice<UInt8> {
  /// Removes a length byte and the field that follows it, and returns the field. Returns nil if it is truncated.
  mutating func popLengthPrefixed() -> Self? { popFirst().flatMap { popFirst(Int($0)) } }

  /// Removes and returns an address with a length prefix. Returns nil if it is malformed.
  fileprivate mutating func popAddress() -> IPAddress? {
    popLengthPrefixed().flatMap { IPAddress(bytes: $0) }
  }

  /// Removes a count and that many links, and returns the links. Returns nil if they are malformed.
  mutating func popLinks() -> [LinkAddress]? {
    guard let count = popFirst() else { return nil }
    let links = (0..<count).compactMap { _ -> LinkAddress? in
      guard let address = popAddress() else { return nil }
      return popFirst().flatMap { LinkAddress(address, prefixLength: Int($0)) }
    }
    return links.count == count ? links : nil
  }
}
