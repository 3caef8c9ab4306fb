import Announcement
import NetworkAddresses
import Testing

struct SpeakerMetadataTests {
  private static let example: SpeakerMetadata = {
    var metadata = SpeakerMetadata(interfaces: [.ethernet("10.0.0.1")])
    metadata.flags = [.returning, .bgpSessionsDown]
    metadata.reports = [0x0102_0304: [TrafficClass(rawValue: 0x0506)]]
    metadata.latestTakeover = .init(address: .v4(IPv4Address(rawValue: 0x0a00_0009)), term: 3)
    return metadata
  }()

  private static let header: [UInt8] = Array("MLB".utf8) + [2]
  private static let fields: [[UInt8]] = [
    [1, 2, 119, 36],
    [4, 19, 1, 2, 0, 10, 0, 0, 1, 4, 101, 116, 104, 48, 1, 4, 10, 0, 0, 1, 24],
    [5, 13, 4, 10, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0, 3], [2, 7, 1, 2, 3, 4, 2, 5, 6],
  ]

  @Test func `Encodes to and decodes from the documented format`() {
    let bytes = Self.header + Self.fields.joined()
    #expect(Self.example.encoded == bytes)
    #expect(SpeakerMetadata(decoding: bytes) == Self.example)
    #expect(SpeakerMetadata.hash(ofNode: "a") == 0xe40c_292c)
  }

  @Test(arguments: [[], [.ipv4], [.ipv6], .both] as [Set<AddressFamily>])
  func `Round-trips the families and the order of interfaces`(families: Set<AddressFamily>) {
    let metadata = SpeakerMetadata(
      interfaces: ["enp0s31f6", "bond0.100", "ü"].map { .init(name: $0, families: families) })
    #expect(SpeakerMetadata(decoding: metadata.encoded) == metadata)
  }

  @Test func `Round-trips the unconfigured ranges`() {
    var metadata = SpeakerMetadata()
    metadata.unconfiguredRanges = ["10.0.0.0/24", "2001:db8::/64"].compactMap { AddressRange($0) }
    #expect(SpeakerMetadata(decoding: metadata.encoded)?.unconfiguredRanges.count == 2)
    #expect(SpeakerMetadata(decoding: metadata.encoded) == metadata)
  }

  @Test(arguments: 0..<4)
  func `Skips unknown types and extra bytes from later versions`(index: Int) {
    var fields = Self.fields
    fields[index][1] += 2
    fields[index] += [9, 9]
    fields.insert([200, 3, 1, 2, 3], at: index)
    #expect(SpeakerMetadata(decoding: Self.header + fields.joined()) == Self.example)
  }

  /// The interface names have the kernel's maximum length of 15 bytes.
  @Test(arguments: [0, 1, 13, 14, 15, 300])
  func `Never exceeds the size limit and flags omitted interfaces`(count: Int) throws {
    var metadata = Self.example
    metadata.interfaces = (0..<count).map {
      .ethernet("10.0.0.1", name: "interface-\(10_000 + $0)")
    }
    #expect(metadata.encoded.count <= 512)
    let read = try #require(SpeakerMetadata(decoding: metadata.encoded))
    #expect(read.interfaces == Array(metadata.interfaces.prefix(13)))
    #expect(read.flags.contains(.unknownInterfaces) == (count > 13))
    #expect(read.capabilities == metadata.capabilities)
    #expect(read.reports == metadata.reports)
    // Reports never displace an interface, because that could move addresses.
    for node in 0..<100 as Range<UInt32> { metadata.reports[node] = [.all] }
    #expect(metadata.encoded.count <= 512)
    #expect(SpeakerMetadata(decoding: metadata.encoded)?.interfaces == read.interfaces)
  }

  @Test func `Rejects truncated fields and other formats`() {
    for field in Self.fields {
      for length in 1..<field.count {
        var part = Array(field.prefix(length))
        #expect(SpeakerMetadata(decoding: Self.header + part) == nil)
        // The value is also too short if its length prefix is consistent.
        guard length > 1 else { continue }
        part[1] = UInt8(length - 2)
        #expect(SpeakerMetadata(decoding: Self.header + part) == nil)
      }
    }
    #expect(SpeakerMetadata(decoding: []) == nil)
    // Serf's tags start with 255, and another format has a different number.
    #expect(SpeakerMetadata(decoding: [255, 0x81, 0xa4]) == nil)
    #expect(SpeakerMetadata(decoding: Array("MLB".utf8) + [3, 1, 2, 0, 0]) == nil)
  }

  @Test func `A view survives the transfer to the command-line tools`() {
    let nodes = ["a": NodeState(), "b": NodeState(), "c": NodeState()]
    var view = ClusterView(nodes: nodes, metadata: ["a": Self.example, "b": SpeakerMetadata()])
    view.nodes["a"]?.speaker = .restarting
    view.failingNodes = ["b"]
    var copy = ClusterView(nodes: nodes, members: ["c"])
    copy.apply(view.response)
    #expect(copy == view)
  }
}
