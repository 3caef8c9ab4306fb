/// An undecoded object or list from the API server.
///
/// The server sends Protobuf only if the request accepts it. Even then, the server may send JSON instead. Methods
/// throw `DecodingError`, `JSONParsingError`, `ProtobufError` or ``ParsingError``.
package enum EncodedObject: Sendable {
  case json(JSONText)
  case protobuf(ProtobufMessage)

  package enum ParsingError: Error, Hashable, CustomStringConvertible {
    case unexpectedProtobuf
    /// A required field is missing. The associated value is the field name.
    case missing(String)
    case unknownEventType(String)

    package var description: String {
      switch self {
      case .unexpectedProtobuf: "received Protobuf, but requested JSON"
      case .missing(let member): "the \(member) is missing"
      case .unknownEventType(let type): "unknown event type \"\(type)\""
      }
    }
  }

  /// The magic bytes that precede the `runtime.Unknown` envelope (Kubernetes API concepts, "Protobuf encoding"). Valid
  /// JSON cannot start with them.
  private static let protobufMagicBytes = Array("k8s\0".utf8)

  /// Parses a response body in either encoding.
  package init(parsing bytes: [UInt8]) throws {
    self =
      bytes.starts(with: Self.protobufMagicBytes)
      ? try Self(envelope: bytes[...]) : .json(try JSONText(parsing: bytes))
  }

  private init(envelope: ArraySlice<UInt8>) throws {
    guard envelope.starts(with: Self.protobufMagicBytes),
      let contents = try ProtobufMessage(envelope.dropFirst(Self.protobufMagicBytes.count))[2]
    else { throw ParsingError.missing("object") }
    self = .protobuf(try contents.message())
  }

  /// Parses a `metav1.WatchEvent`. In Protobuf, the event has no envelope, but the object in it does.
  package static func event(
    parsing bytes: [UInt8], isProtobuf: Bool
  ) throws -> (type: String, object: Self) {
    if isProtobuf {
      let event = ProtobufMessage(bytes[...])
      if let type = try event[1]?.string(), let object = try event[2]?.message()[1]?.message() {
        return (type, try Self(envelope: object.bytes))
      }
    } else {
      let event = try JSONText(parsing: bytes)
      if let type = event["type"]?.stringValue, let object = event["object"] {
        return (type, .json(object))
      }
    }
    throw ParsingError.missing("type or object")
  }

  /// Returns the complete JSON value. Do not call this if the request also accepted Protobuf.
  package func value() throws -> JSONValue {
    guard case .json(let text) = self else { throw ParsingError.unexpectedProtobuf }
    return text.value
  }

  package func decode<R: KubernetesResource>(_ type: R.Type = R.self) throws -> R {
    switch self {
    case .json(let text): return try text.decode()
    case .protobuf(let message):
      guard let decoder = R.protobufDecoder else { throw ParsingError.unexpectedProtobuf }
      return try decoder(message)
    }
  }

  package func metadata() throws -> ObjectMeta {
    switch self {
    case .json(let text): try text["metadata"]?.decode() ?? ObjectMeta()
    case .protobuf(let message): try message[1]?.decode() ?? ObjectMeta()
    }
  }

  /// The object's key and resource version. They are available even if the object cannot be decoded. Missing fields
  /// become empty strings.
  package var identity: (key: NamespacedName, version: String) {
    var namespace, name, version: String?
    switch self {
    case .json(let text):
      let metadata = text["metadata"]
      namespace = metadata?["namespace"]?.stringValue
      name = metadata?["name"]?.stringValue
      version = metadata?["resourceVersion"]?.stringValue
    case .protobuf(let message):
      var metadata = try? message[1]?.message()
      while let field = try? metadata?.nextField() {
        switch field.number {
        case 1: name = try? field.string()
        case 3: namespace = try? field.string()
        case 6: version = try? field.string()
        default: break
        }
      }
    }
    return (NamespacedName(namespace: namespace ?? "", name: name ?? ""), version ?? "")
  }

  /// The IPs in `status.loadBalancer.ingress` of a Service. They are available even if the Service cannot be decoded.
  package var ingressIPs: [String] {
    switch self {
    case .json(let text):
      let entries = text["status"]?["loadBalancer"]?["ingress"]?.arrayValue ?? []
      return entries.compactMap { $0["ip"]?.stringValue }
    case .protobuf(let message):
      var loadBalancer = try? message[3]?.message()[1]?.message()
      var addresses: [String] = []
      while let field = try? loadBalancer?.nextField() {
        if field.number == 1, let ip = try? field.message()[1]?.string() { addresses.append(ip) }
      }
      return addresses
    }
  }

  /// Decodes the object as a `metav1.Status` error.
  package func status() throws -> APIStatus {
    switch self {
    case .json(let text): try text.decode()
    case .protobuf(let message): try message.decode()
    }
  }

  /// Parses the response as one page of a list.
  package func page() throws -> (metadata: ListMeta, items: [EncodedObject]) {
    switch self {
    case .json(let text):
      guard let items = text["items"] else { throw ParsingError.missing("items") }
      return (try text["metadata"]?.decode() ?? ListMeta(), (items.arrayValue ?? []).map(Self.json))
    case .protobuf(let message):
      var (rest, items) = (message, [EncodedObject]())
      while let field = try rest.nextField() {
        if field.number == 2 { items.append(.protobuf(try field.message())) }
      }
      return (try message[1]?.decode() ?? ListMeta(), items)
    }
  }
}
