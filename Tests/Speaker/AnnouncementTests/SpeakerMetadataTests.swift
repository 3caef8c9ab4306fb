import Announcement
import Layer2
import NetworkAddresses
import Testing

struct SpeakerMetadataTests {
  private static let firstMAC = MACAddress("02:00:00:00:00:01") ?? .zero
  private static let secondMAC = MACAddress("02:00:00:00:00:02") ?? .zero

  @Test func `Encodes to the documented format`() {
    let metadata = SpeakerMetadata(
      version: "1.0", capabilities: .supported.subtracting(NodeRejection.nodeMarkerCapabilities),
      interfaces: ["eth1": [.ipv4], "br0": .both],
      macAddresses: [Self.secondMAC, Self.firstMAC])
    #expect(
      metadata.encoded == Array("MLB".utf8) + [1, 0, 0, 0x11, 0xef, 3] + Array("1.0".utf8) + [2, 3]
        + Array("br0".utf8) + [4] + Array("eth1".utf8) + [3, 1] + [2] + Self.firstMAC.bytes
        + Self.secondMAC.bytes + [0, 0, 0, 0])
  }

  @Test func `Interfaces in an older speaker's metadata are assumed to have both families`() {
    // The encoding used by version 0.1.
    let bytes =
      Array("MLB".utf8) + [1, 0, 0, 0, 3, 3] + Array("0.1".utf8) + [2, 3] + Array("br0".utf8) + [4]
      + Array("eth1".utf8)
    #expect(
      SpeakerMetadata(decoding: bytes)
        == SpeakerMetadata(
          version: "0.1", capabilities: [.interfaceAvailability, .draining],
          interfaces: ["br0": .both, "eth1": .both]))
    // New fields are only appended, so the prefix that version 0.1 reads is unchanged.
    let metadata = SpeakerMetadata(
      version: "0.1", capabilities: .supported, interfaces: ["br0": [.ipv6], "eth1": [.ipv4]],
      macAddresses: [Self.firstMAC])
    #expect(Array(metadata.encoded.prefix(bytes.count).dropFirst(8)) == Array(bytes.dropFirst(8)))
  }

  @Test(arguments: [[], ["eth0"], ["bond0", "bond0.100", "enp0s31f6"]])
  func `Round-trips through encoding and decoding`(interfaces: [String]) throws {
    let metadata = SpeakerMetadata(
      version: "v0.1.2-ü", capabilities: .supported,
      interfaces: Dictionary(uniqueKeysWithValues: interfaces.map { ($0, [.ipv6]) }),
      macAddresses: [Self.firstMAC, Self.secondMAC])
    #expect(try #require(SpeakerMetadata(decoding: metadata.encoded)) == metadata)
  }

  @Test func `Encodes the MAC address of each interface`() throws {
    var metadata = SpeakerMetadata(
      version: "1", capabilities: .supported, interfaces: ["eth1": [.ipv4], "br0": .both])
    metadata.interfaceMACAddresses = NodeMACAddresses([
      "eth1": Self.firstMAC, "br0": Self.secondMAC,
    ])
    #expect(try #require(SpeakerMetadata(decoding: metadata.encoded)) == metadata)
    let end: [UInt8] = [2] + Self.secondMAC.bytes + Self.firstMAC.bytes + [0, 0]
    #expect(Array(metadata.encoded.suffix(end.count)) == end)
  }

  @Test(arguments: [SpeakerMetadata.Tenure.starting, .new, .settled])
  func `Encodes the tenure`(tenure: SpeakerMetadata.Tenure) throws {
    var metadata = SpeakerMetadata(version: "1", capabilities: .supported)
    metadata.tenure = tenure
    #expect(try #require(SpeakerMetadata(decoding: metadata.encoded)).tenure == tenure)
  }

  @Test func `Ignores fields appended by later versions`() {
    let metadata = SpeakerMetadata(
      version: "", capabilities: .supported, interfaces: ["eth0": [.ipv4]],
      macAddresses: [Self.firstMAC])
    #expect(SpeakerMetadata(decoding: metadata.encoded + [1, 2, 3]) == metadata)
  }

  @Test func `Oversized interface lists are omitted along with the related capabilities`() throws {
    let names = (0..<40).map { ("interface-name\($0)", Set<AddressFamily>.both) }
    let metadata = SpeakerMetadata(
      version: String(repeating: "v", count: 300),
      capabilities: .supported.subtracting(NodeRejection.nodeMarkerCapabilities),
      interfaces: Dictionary(uniqueKeysWithValues: names), macAddresses: [Self.firstMAC])
    #expect(metadata.encoded.count <= SpeakerMetadata.maximumSize)
    let read = try #require(SpeakerMetadata(decoding: metadata.encoded))
    #expect(
      read.capabilities
        == [
          .draining, .macAddresses, .drainConditions, .balancedOwnership, .kernelProbes,
          .gracefulRestart, .servingChecks,
        ])
    #expect(read.interfaces == [:])
    #expect(read.version.count == 64)
    #expect(read.macAddresses == [Self.firstMAC])
  }

  /// The interface names have the kernel's maximum length of 15 bytes. For some value of `count`, the names just fit
  /// but the fields after them do not.
  @Test(arguments: 0...300)
  func `Never exceeds the size limit and flags omitted fields`(count: Int) throws {
    let names = (0..<count).map { ("interface-\(100_00 + $0)", Set<AddressFamily>([.ipv4])) }
    let addresses = Set(
      (0..<UInt64(count)).compactMap { MACAddress(number: 0x0200_0000_0000 + $0) })
    let metadata = SpeakerMetadata(
      version: "1.2.3", capabilities: .supported,
      interfaces: Dictionary(uniqueKeysWithValues: names), macAddresses: addresses)
    #expect(metadata.encoded.count <= SpeakerMetadata.maximumSize)
    let read = try #require(SpeakerMetadata(decoding: metadata.encoded))
    if read.capabilities.contains(.familyAvailability) {
      #expect(read.interfaces == metadata.interfaces)
    } else if read.capabilities.contains(.interfaceAvailability) {
      #expect(Set(read.interfaces.keys) == Set(metadata.interfaces.keys))
    } else {
      #expect(read.interfaces == [:])
    }
    #expect(read.macAddresses.isSubset(of: addresses))
    if count <= 20 { #expect(read == metadata) }
  }

  @Test func `Rejects truncated data and other formats`() {
    let metadata = SpeakerMetadata(
      version: "1", capabilities: .supported, interfaces: ["eth0": .both, "eth1": [.ipv4]],
      macAddresses: [Self.firstMAC])
    for length in 0..<metadata.encoded.count {
      #expect(SpeakerMetadata(decoding: Array(metadata.encoded.prefix(length))) == nil)
    }
    // Serf's tags start with 255, and a later format has a different version number.
    #expect(SpeakerMetadata(decoding: [255, 0x81, 0xa4]) == nil)
    #expect(SpeakerMetadata(decoding: Array("MLB".utf8) + [2, 0, 0, 0, 0, 0, 0]) == nil)
  }
}
