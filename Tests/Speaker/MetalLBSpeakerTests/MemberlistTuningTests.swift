import Foundation
import Membership
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

struct MemberlistTuningTests {
  private static let completeJSON = """
    {"TCPTimeout": "3s", "IndirectChecks": 2, "RetransmitMult": 5, "SuspicionMult": 7,
     "SuspicionMaxTimeoutMult": 8, "PushPullInterval": "1m30s", "ProbeTimeout": "250ms",
     "ProbeInterval": "2s", "DisableTcpPings": true, "AwarenessMaxMultiplier": 4,
     "GossipNodes": 5, "GossipInterval": "100ms", "GossipToTheDeadTime": "15s",
     "GossipVerifyIncoming": true, "GossipVerifyOutgoing": false, "EnableCompression": true,
     "HandoffQueueDepth": 1024, "UDPBufferSize": 1300, "QueueCheckInterval": "30s"}
    """

  private func makeOptions(_ change: (inout GossipOptions) -> Void = { _ in }) throws
    -> GossipOptions
  {
    var options = GossipOptions(bindAddress: try #require(IPAddress("10.0.0.1")))
    options.tuningPath = "/does/not/exist"
    change(&options)
    return options
  }

  @Test func `Reads every field`() throws {
    let read = try MemberlistTuning.parameters(json: Self.completeJSON, base: .lan)
    var expected = MemberlistParameters.lan
    expected.streamTimeout = .seconds(3)
    expected.indirectChecks = 2
    expected.retransmitMultiplier = 5
    expected.suspicionMultiplier = 7
    expected.suspicionMaxTimeoutMultiplier = 8
    expected.pushPullInterval = .seconds(90)
    expected.probeTimeout = .milliseconds(250)
    expected.probeInterval = .seconds(2)
    expected.usesTCPPings = false
    expected.awarenessMaxMultiplier = 4
    expected.gossipNodes = 5
    expected.gossipInterval = .milliseconds(100)
    expected.gossipToTheDeadTime = .seconds(15)
    expected.verifiesIncoming = true
    expected.verifiesOutgoing = false
    expected.isCompressionEnabled = true
    expected.maximumDatagramSize = 1300
    expected.unreachableTimeout = .seconds(16)
    #expect(read == expected)
  }

  @Test(arguments: [
    ("\"TCPTimeout\": \"3s\", ", "", "TCPTimeout"),
    ("\"250ms\"", "\"250\"", "ProbeTimeout"),
    ("\"250ms\"", "250", "ProbeTimeout"),
    ("\"IndirectChecks\": 2", "\"IndirectChecks\": \"2\"", "IndirectChecks"),
    ("\"IndirectChecks\": 2", "\"IndirectChecks\": -2", "IndirectChecks"),
    ("\"DisableTcpPings\": true", "\"DisableTcpPings\": 1", "DisableTcpPings"),
  ])
  func `The error names the bad field`(part: String, replacement: String, field: String) throws {
    let text = Self.completeJSON.replacingOccurrences(of: part, with: replacement)
    let error = #expect(throws: InvalidFileError.self) {
      try MemberlistTuning.parameters(json: text, base: .lan)
    }
    #expect("\(try #require(error))".contains(field))
  }

  @Test func `A missing number or Boolean defaults to 0 or false`() throws {
    let text = Self.completeJSON
      .replacingOccurrences(of: "\"GossipNodes\": 5, ", with: "")
      .replacingOccurrences(of: "\"EnableCompression\": true,", with: "")
    let read = try MemberlistTuning.parameters(json: text, base: .lan)
    #expect(read.gossipNodes == 0)
    #expect(!read.isCompressionEnabled)
  }

  @Test(arguments: [
    ("1s", 4, 3), ("200ms", 4, 3), ("1s", 10, 11), ("5s", 6, 35), ("0s", 4, 31_536_000),
  ])
  func `Only slower timing extends the tolerated outage`(
    interval: String, multiplier: Int, seconds: Int
  ) throws {
    let text = Self.completeJSON.replacingOccurrences(of: "2s", with: interval)
      .replacingOccurrences(of: ": 7", with: ": \(multiplier)")
    for base in [MemberlistParameters.lan, .wan] {
      #expect(
        try MemberlistTuning.parameters(json: text, base: base).unreachableTimeout
          == .seconds(seconds))
    }
  }

  @Test func `The profile applies when there is no file`() throws {
    #expect(try MemberlistTuning.parameters(makeOptions()) == .lan)
    #expect(try MemberlistTuning.parameters(makeOptions { $0.usesWANProfile = true }) == .wan)
    #expect(try MemberlistTuning.parameters(makeOptions { $0.profile = .fast }) == .fast)
  }

  @Test func `Only the fast profile sets the unreachable timeout to 0`() throws {
    func unreachableTimeout(_ gossip: GossipOptions) throws -> Duration {
      try MemberlistTuning.parameters(gossip).unreachableTimeout
    }
    #expect(try unreachableTimeout(makeOptions()) == .seconds(3))
    #expect(try unreachableTimeout(makeOptions { $0.usesWANProfile = true }) == .seconds(35))
    #expect(try unreachableTimeout(makeOptions { $0.profile = .fast }) == .zero)
  }

  @Test func `The error names the file if its content is not a JSON object`() throws {
    let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
    try Data("[]".utf8).write(to: URL(filePath: path))
    defer { try? FileManager.default.removeItem(atPath: path) }
    let error = try #require(
      #expect(throws: InvalidFileError.self) {
        try MemberlistTuning.parameters(makeOptions { $0.tuningPath = path })
      })
    #expect("\(error)".hasPrefix(path))
  }
}

struct GossipKeysTests {
  @Test func `Gossip is unencrypted when no key is configured`() throws {
    let options = GossipOptions(bindAddress: try #require(IPAddress("10.0.0.1")))
    #expect(GossipKeys.Source(options) == .unencrypted)
    #expect(GossipKeys.read(.unencrypted) == [])
  }

  @Test func `The legacy environment variable contains the secret itself`() throws {
    var options = GossipOptions(bindAddress: try #require(IPAddress("10.0.0.1")))
    options.secret = "abc"
    #expect(
      GossipKeys.read(.init(options)) == [GossipKey(secret: Array("abc".utf8))])
    options.secretDirectory = "/somewhere"
    #expect(GossipKeys.Source(options) == .directory("/somewhere"))
  }

  @Test func `A directory holds one encryption key and additional decryption keys`() throws {
    let directory = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    func write(_ name: String, _ text: String) throws {
      try Data(text.utf8).write(to: directory.appending(path: name))
    }
    let source = GossipKeys.Source.directory(directory.path)
    #expect(GossipKeys.read(source) == nil)
    try write("secretkey.1", "one")
    // Numbered keys are ignored without the primary `secretkey`.
    #expect(GossipKeys.read(source) == nil)
    try write("secretkey", "zero\n")
    try write("secretkey.10", "ten")
    try write("secretkey.2", "two")
    try write("secretkey.old", "no number")
    try write("other", "no key")
    let secrets = ["zero\n", "one", "two", "ten"].map { Array($0.utf8) }
    #expect(
      GossipKeys.read(source)
        == secrets.map { GossipKey(secret: $0) })
    try write("secretkey", "")
    #expect(GossipKeys.read(source) == nil)
  }
}
