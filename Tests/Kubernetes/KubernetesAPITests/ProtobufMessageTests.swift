import KubernetesAPI
import SeededRandomness
import Testing

@Suite struct ProtobufMessageTests {
  /// Encodes a length-delimited field (wire type 2). The field number must be below 16, and the length below 128 bytes.
  private static func field(_ number: UInt8, _ contents: [UInt8]...) -> [UInt8] {
    let bytes = contents.flatMap(\.self)
    return [number << 3 | 2, UInt8(bytes.count)] + bytes
  }

  private static func field(_ number: UInt8, _ text: String) -> [UInt8] {
    field(number, Array(text.utf8))
  }

  private static func decodeService(from bytes: [UInt8]) throws -> Service {
    try EncodedObject.protobuf(ProtobufMessage(bytes[...])).decode()
  }

  private static let serviceField = field(
    2, field(1, field(1, "web"), field(8, [8, 1]), field(11, field(1, "a"), field(2, "b"))),
    field(2, field(1, [0x18, 80], field(4, [8, 1], field(3, "http"))), field(4, "NodePort")),
    field(3, field(1, field(1, field(1, "192.0.2.1"), field(4, [8, 80])))))
  private static let serviceEnvelope = Array("k8s\0".utf8) + serviceField

  @Test func `An object is decoded from its envelope`() throws {
    let service = try EncodedObject(parsing: Self.serviceEnvelope).decode(Service.self)
    #expect(
      service.metadata
        == ObjectMeta(name: "web", creationTimestamp: Timestamp(seconds: 1), labels: ["a": "b"]))
    #expect(service.spec?.ports == [Service.Port(port: 80, targetPort: "http")])
    #expect(service.ingressIPs == ["192.0.2.1"])
    #expect(throws: EncodedObject.ParsingError.unexpectedProtobuf) {
      try EncodedObject(parsing: Self.serviceEnvelope).decode(ConfigMap.self)
    }
  }

  @Test func `Unknown fields of every wire type are skipped`() throws {
    let unknown: [UInt8] =
      [0x78, 0xFF, 1] + [0x79, 1, 2, 3, 4, 5, 6, 7, 8] + [0xFA, 1, 1, 0xFF] + [0x7D, 1, 2, 3, 4]
    #expect(
      try Self.decodeService(from: unknown + Self.field(1, Self.field(1, "a"))).metadata.name == "a"
    )
  }

  private static let maximumVarint = [UInt8](repeating: 0xFF, count: 8) + [0x7F]
  private static let errorCases: [([UInt8], ProtobufError)] = [
    ([0x80], .truncated),
    ([0x0A, 2, 0], .truncated),
    ([0x0A] + maximumVarint, .truncated),
    ([0x7D, 1, 2, 3], .truncated),
    ([UInt8](repeating: 0x80, count: 11), .varintTooLong),
    ([0x0B], .unknownWireType(3)),
    ([0x08, 1], .wrongWireType(field: 1)),
    (field(1, field(7, "text")), .wrongWireType(field: 7)),
    (field(1, field(8, [8], maximumVarint)), .outOfRange(field: 8)),
  ]

  @Test(arguments: errorCases)
  func `A malformed message is rejected`(bytes: [UInt8], error: ProtobufError) {
    #expect(throws: error) { try Self.decodeService(from: bytes) }
  }

  @Test func `Every truncation of an envelope is rejected`() {
    for count in 0..<Self.serviceEnvelope.count {
      #expect(throws: (any Error).self) {
        try EncodedObject(parsing: Array(Self.serviceEnvelope.prefix(count)))
      }
    }
  }

  @Test func `Arbitrary bytes are either decoded or rejected`() {
    var generator = SeededGenerator(seed: 27)
    var decoded = 0
    for _ in 0..<20_000 {
      var bytes = Self.serviceEnvelope
      for _ in 0..<Int.random(in: 1...3, using: &generator) {
        bytes[.random(in: 4..<bytes.count, using: &generator)] = .random(
          in: 0...255, using: &generator)
      }
      _ = try? EncodedObject.event(parsing: Array(bytes[4...]), isProtobuf: true)
      guard let object = try? EncodedObject(parsing: bytes) else { continue }
      _ = (try? object.page(), try? object.status(), try? object.decode(EndpointSlice.self))
      let identity = object.identity
      guard let service = try? object.decode(Service.self) else { continue }
      #expect(identity.key == service.namespacedName)
      decoded += 1
    }
    #expect(decoded > 1000)
  }
}
