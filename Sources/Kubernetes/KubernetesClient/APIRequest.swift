package import KubernetesAPI

/// A request to the API server exactly as it is sent, excluding the server address and credentials.
package struct APIRequest: Sendable, Hashable {
  package enum Method: String, Sendable, Hashable {
    case get = "GET"
    case post = "POST"
    case put = "PUT"
    case patch = "PATCH"
    case delete = "DELETE"

    /// Whether the request is safe to retry even if an earlier attempt may have reached the server.
    var isIdempotent: Bool {
      switch self {
      case .get, .put, .delete: true
      case .post, .patch: false
      }
    }
  }

  package struct QueryItem: Sendable, Hashable {
    package var name: String
    package var value: String
  }

  static let protobufContentType = "application/vnd.kubernetes.protobuf"

  package var method: Method
  /// The absolute path, with percent-encoded components.
  package var path: String
  package var query: [QueryItem] = []
  package var contentType: String?
  package var accept: String
  package var body: [UInt8]?
  /// Whether the server may compress the response with gzip. It does so only for large responses.
  package var acceptsGzip = false

  package init(
    _ method: Method, _ path: String, contentType: String? = nil,
    accept: String = "application/json", body: [UInt8]? = nil
  ) {
    self.method = method
    self.path = path
    self.contentType = contentType
    self.accept = accept
    self.body = body
  }

  /// Creates a request with a JSON body.
  package init(
    _ method: Method, _ path: String, json: JSONValue,
    contentType: String = "application/json"
  ) {
    self.init(method, path, contentType: contentType, body: json.jsonBytes)
  }

  /// Adds `name=value` unless `value` is `nil`.
  package mutating func addQueryItem(_ name: String, _ value: String?) {
    guard let value else { return }
    query.append(QueryItem(name: name, value: value))
  }

  package mutating func addQueryItem(_ name: String, _ value: Bool) {
    if value { addQueryItem(name, "true") }
  }

  /// The HTTP request target: the path and the encoded query.
  package var target: String {
    guard !query.isEmpty else { return path }
    let items = query.map { "\($0.name.percentEncoded)=\($0.value.percentEncoded)" }
    return "\(path)?\(items.joined(separator: "&"))"
  }

  /// The method and path without the query, such as `GET /api/v1/nodes`, for use in messages.
  package var summary: String { "\(method.rawValue) \(path)" }
}

extension String {
  /// The string with every byte except the unreserved characters of RFC 3986 encoded as `%XX`.
  package var percentEncoded: String {
    guard !utf8.allSatisfy(\.isUnreserved) else { return self }
    let digits = Array("0123456789ABCDEF".utf8)
    let bytes = utf8.flatMap { byte in
      byte.isUnreserved
        ? [byte] : [UInt8(ascii: "%"), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}

extension UInt8 {
  fileprivate var isUnreserved: Bool {
    switch self {
    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
      UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."),
      UInt8(ascii: "_"), UInt8(ascii: "~"):
      true
    default: false
    }
  }
}
