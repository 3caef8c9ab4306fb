package import Layer2
package import NetworkAddresses

/// The gossip metadata of a speaker, encoded in at most ``maximumSize`` bytes. Upstream speakers neither send nor
/// read metadata.
///
/// ```
/// "MLB" | format 1 | capabilities (4 bytes) | version: length, UTF-8
///  | number of interfaces | each: length, UTF-8
///  | with `familyAvailability`: for each interface, in the same order, a family bitmask (1 byte; 1: IPv4, 2: IPv6)
///  | with `macAddresses`: number of addresses | each: 6 bytes
///  | with `balancedOwnership`: the tenure (1 byte)
///  | with `gracefulRestart`: number of interfaces, or 0 | each, in the same order: its MAC address (6 bytes)
///  | with `servingChecks`: the ``ServingStatus``
///  | with `linkAddresses`: number of addresses | each: length, IP address
///  | with `connectionHandover`: the ``HandoverStatus``
/// ```
///
/// Numbers are big-endian. Lengths and counts take one byte each. Readers ignore any fields that later versions
/// append.
package struct SpeakerMetadata: Sendable, Hashable {
  /// The speaker's version, for display only.
  package var version: String
  /// The extensions that this speaker supports. Unknown bits are kept and ignored.
  package var capabilities: Capabilities
  /// The interfaces on which the speaker can announce, keyed by name, with their address families. Both families are
  /// assumed if the speaker does not publish them.
  package var interfaces: [String: Set<AddressFamily>]
  /// The MAC addresses that peers use to recognize this speaker's frames.
  package var macAddresses: Set<MACAddress>
  package var tenure = Tenure.settled
  /// The MAC addresses that other nodes use to answer on this speaker's behalf while it restarts. Empty if the speaker
  /// is shutting down permanently.
  package var interfaceMACAddresses = NodeMACAddresses()
  package var servingStatus = ServingStatus()
  /// The IP addresses that peers probe if they cannot reach this node through gossip. See ``AnnouncedLinks``.
  package var linkAddresses: [IPAddress] = []
  /// The node's handover status, or nil unless connection handover is enabled and works on the node.
  package var handover: HandoverStatus?

  /// Indicates how recently a speaker joined. A speaker that has just joined may be unstable.
  package enum Tenure: UInt8, Sendable, Hashable {
    case settled = 0
    /// The speaker joined recently and may leave again, so settled nodes receive addresses first.
    case new = 1
    /// The speaker has just started. While all members are starting, addresses are reserved for their last owners.
    case starting = 2
  }

  /// The optional features of a speaker. Bits 16 and above are reserved for the node markers of ``NodeRejection``.
  package struct Capabilities: OptionSet, Sendable, Hashable {
    package let rawValue: UInt32

    package init(rawValue: UInt32) {
      self.rawValue = rawValue
    }

    /// The speaker prefers nodes that have an interface for the addresses.
    package static let interfaceAvailability = Capabilities(rawValue: 1)
    /// The speaker moves addresses away from a node that is being drained.
    package static let draining = Capabilities(rawValue: 2)
    /// The speaker considers which address families each interface supports.
    package static let familyAvailability = Capabilities(rawValue: 4)
    /// The speaker publishes its MAC addresses.
    package static let macAddresses = Capabilities(rawValue: 8)
    /// The speaker supports Node conditions as drain triggers.
    package static let drainConditions = Capabilities(rawValue: 32)
    /// The speaker records address owners in status objects. See ``AddressOwners``.
    package static let balancedOwnership = Capabilities(rawValue: 64)

    /// Marks the presence of ``SpeakerMetadata/linkAddresses``. It is set only in the encoded form.
    fileprivate static let linkAddresses = Capabilities(rawValue: 2048)

    /// The speaker probes the kernel of a silent node to determine whether the node is still up.
    package static let kernelProbes = Capabilities(rawValue: 128)
    /// The speaker answers on behalf of other speakers that are restarting.
    package static let gracefulRestart = Capabilities(rawValue: 256)
    /// The speaker publishes a ``ServingStatus``, and moves addresses away from nodes that do not serve traffic.
    package static let servingChecks = Capabilities(rawValue: 4096)
    /// Marks the presence of ``SpeakerMetadata/handover``. In metadata, this bit is set only in the encoded form.
    /// ``ClusterView/extensions`` includes the bit if all members publish the field.
    package static let connectionHandover = Capabilities(rawValue: 8192)

    /// The extensions that this version supports.
    package static let supported: Capabilities = [
      NodeRejection.nodeMarkerCapabilities,
      .interfaceAvailability, .draining, .familyAvailability, .macAddresses,
      .drainConditions, .balancedOwnership, .kernelProbes, .gracefulRestart,
      .servingChecks,
    ]
  }

  /// The maximum size of memberlist metadata, in bytes.
  package static let maximumSize = 512
  private static let magic = Array("MLB".utf8) + [1]
  private static let maximumVersionLength = 64

  package init(
    version: String, capabilities: Capabilities, interfaces: [String: Set<AddressFamily>] = [:],
    macAddresses: Set<MACAddress> = []
  ) {
    self.version = version
    self.capabilities = capabilities
    self.interfaces = interfaces
    self.macAddresses = macAddresses
  }

  // MARK: Writing

  /// The encoded metadata. If the interfaces do not fit, they are omitted along with the related capabilities. The
  /// list of MAC addresses is truncated to fit.
  package var encoded: [UInt8] {
    var capabilities = capabilities
    // Truncation may split a character, which is acceptable because the version is only displayed.
    let version = Array(version.utf8.prefix(Self.maximumVersionLength)).lengthPrefixed
    let names = interfaces.keys.sorted()
    var listed = [UInt8(truncatingIfNeeded: names.count)]
    for name in names { listed += Array(name.utf8).lengthPrefixed }
    var families = names.map { Self.encodeFamilies(interfaces[$0, default: []]) }
    if !capabilities.contains(.familyAvailability) { families = [] }
    let tenure = capabilities.contains(.balancedOwnership) ? [tenure.rawValue] : []
    let endsWithLinks = capabilities.contains(.gracefulRestart)
    var remainingSize =
      Self.maximumSize - Self.magic.count - 4 - version.count - tenure.count
      - (endsWithLinks ? 1 : 0)
    let serving = capabilities.contains(.servingChecks) ? servingStatus.encoded : []
    // Reserve the maximum size, so that a new status never displaces other fields.
    if !serving.isEmpty { remainingSize -= ServingStatus.maximumSize }
    let handover = handover?.encoded ?? []
    if !handover.isEmpty { capabilities.insert(.connectionHandover) }
    remainingSize -= handover.count
    if names.count > 255 || listed.count > remainingSize {
      capabilities.subtract([.interfaceAvailability, .familyAvailability])
      (listed, families) = ([0], [])
    }
    remainingSize -= listed.count
    if families.count > remainingSize {
      capabilities.remove(.familyAvailability)
      families = []
    }
    remainingSize -= families.count
    var links: [UInt8] = []
    if endsWithLinks {
      let values = names.compactMap { self.interfaceMACAddresses.interfaces[$0] }
      let fits = listed != [0] && values.count == names.count && 6 * values.count < remainingSize
      links = fits ? [UInt8(values.count)] + values.flatMap(\.bytes) : [0]
      remainingSize -= links.count - 1
    }
    var addresses: [UInt8] = []
    if capabilities.contains(.macAddresses), remainingSize > 0 {
      let values = macAddresses.sorted().prefix(min(255, (remainingSize - 1) / 6))
      addresses = [UInt8(values.count)] + values.flatMap(\.bytes)
    } else {
      capabilities.remove(.macAddresses)
    }
    var fields = version + listed + families + addresses + tenure + links + serving
    let probed = linkAddresses.flatMap { $0.bytes.lengthPrefixed }
    if !probed.isEmpty,
      Self.magic.count + 4 + fields.count + probed.count + handover.count < Self.maximumSize
    {
      capabilities.insert(.linkAddresses)
      fields += [UInt8(linkAddresses.count)] + probed
    }
    let flags = (0..<4).map { UInt8(truncatingIfNeeded: capabilities.rawValue >> (24 - 8 * $0)) }
    return Self.magic + flags + fields + handover
  }

  /// The names of the fields that ``encoded`` omits or truncates because they do not fit.
  package var omittedFields: [String] {
    guard let published = SpeakerMetadata(decoding: encoded) else { return [] }
    let offersGracefulRestart =
      capabilities.contains(.gracefulRestart) && !interfaces.isEmpty
      && interfaces.keys.allSatisfy { interfaceMACAddresses.interfaces[$0] != nil }
    let fields: [(name: String, isOmitted: Bool)] = [
      ("linkAddresses", published.linkAddresses.count < linkAddresses.count),
      (
        "macAddresses",
        capabilities.contains(.macAddresses) && published.macAddresses != macAddresses
      ),
      (
        "gracefulRestart",
        offersGracefulRestart && published.interfaceMACAddresses.interfaces.isEmpty
      ),
      (
        "interfaces", capabilities.subtracting(published.capabilities).contains(.familyAvailability)
      ),
    ]
    return fields.filter(\.isOmitted).map(\.name)
  }

  private static func encodeFamilies(_ families: Set<AddressFamily>) -> UInt8 {
    (families.contains(.ipv4) ? 1 : 0) | (families.contains(.ipv6) ? 2 : 0)
  }

  // MARK: Reading

  /// Decodes metadata. Returns nil if it is empty, malformed or in another implementation's format.
  package init?(decoding bytes: [UInt8]) {
    var rest = bytes[...]
    guard rest.starts(with: Self.magic) else { return nil }
    rest = rest.dropFirst(Self.magic.count)
    func readString() -> String? {
      rest.popLengthPrefixed().map { String(decoding: $0, as: UTF8.self) }
    }
    /// Reads a count, followed by that many elements.
    func readList<Element>(_ readElement: () -> Element?) -> [Element]? {
      guard let count = rest.popFirst() else { return nil }
      let elements = (0..<count).compactMap { _ in readElement() }
      return elements.count == count ? elements : nil
    }
    func readMACAddress() -> MACAddress? { rest.popFirst(6).flatMap { MACAddress(bytes: $0) } }

    guard let flags = rest.popFirst(4), let version = readString(), let names = readList(readString)
    else {
      return nil
    }
    let features = Capabilities(rawValue: flags.reduce(0) { $0 << 8 | UInt32($1) })
    self.init(
      version: version, capabilities: features.subtracting([.linkAddresses, .connectionHandover]))
    var families = Array(repeating: UInt8(3), count: names.count)
    if features.contains(.familyAvailability) {
      guard let values = rest.popFirst(names.count) else { return nil }
      families = Array(values)
    }
    interfaces = Dictionary(zip(names, families.map(Self.decodeFamilies))) { first, _ in first }
    if features.contains(.macAddresses) {
      guard let addresses = readList(readMACAddress) else { return nil }
      macAddresses = Set(addresses)
    }
    if features.contains(.balancedOwnership) {
      guard let byte = rest.popFirst() else { return nil }
      // Later versions may define more values.
      tenure = Tenure(rawValue: byte) ?? .settled
    }
    if features.contains(.gracefulRestart) {
      guard let links = readList(readMACAddress), links.isEmpty || links.count == names.count else {
        return nil
      }
      interfaceMACAddresses = NodeMACAddresses(Dictionary(zip(names, links)) { first, _ in first })
    }
    if features.contains(.servingChecks) {
      guard let status = ServingStatus(consuming: &rest) else { return nil }
      servingStatus = status
    }
    if features.contains(.linkAddresses) {
      guard let addresses = readList({ rest.popLengthPrefixed().flatMap { IPAddress(bytes: $0) } })
      else {
        return nil
      }
      linkAddresses = addresses
    }
    if features.contains(.connectionHandover) {
      guard let status = HandoverStatus(consuming: &rest) else { return nil }
      handover = status
    }
  }

  private static func decodeFamilies(_ bits: UInt8) -> Set<AddressFamily> {
    var families: Set<AddressFamily> = []
    if bits & 1 != 0 { families.insert(.ipv4) }
    if bits & 2 != 0 { families.insert(.ipv6) }
    return families
  }
}

extension [UInt8] {
  /// The bytes with a one-byte length prefix.
  var lengthPrefixed: [UInt8] { [UInt8(truncatingIfNeeded: count)] + prefix(255) }
}

extension ArraySlice<UInt8> {
  /// Removes and returns the first `length` bytes. Returns nil if there are fewer.
  fileprivate mutating func popFirst(_ length: Int) -> Self? {
    guard count >= length else { return nil }
    defer { self = dropFirst(length) }
    return prefix(length)
  }

  /// Removes a length byte and the field that follows it, and returns the field. Returns nil if it is truncated.
  mutating func popLengthPrefixed() -> Self? { popFirst().flatMap { popFirst(Int($0)) } }
}
