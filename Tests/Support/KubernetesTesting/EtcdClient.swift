internal import FoundationEssentials
internal import KubernetesAPI
internal import KubernetesClient

/// Reads and writes an API server's storage through etcd's JSON API. The API server sees writes as ordinary changes.
struct EtcdClient: Sendable {
  struct Entry: Sendable {
    /// The Base64-encoded value.
    var value: String
    var revision: String
  }

  private let client: APIClient

  init(of plane: ControlPlane) {
    client = APIClient(configuration: ClientConfiguration(server: plane.etcdURL))
  }

  /// Returns the entries of all objects, with keys such as `/registry/pods/NAMESPACE/NAME`.
  func entries(keysOnly: Bool) async throws -> [String: Entry] {
    let response = try await call(
      "range",
      [
        "key": encoded("/registry/"), "range_end": encoded("/registry0"),
        "keys_only": .bool(keysOnly),
      ])
    var entries: [String: Entry] = [:]
    for item in response["kvs"]?.arrayValue ?? [] {
      guard let key = item["key"]?.stringValue, let bytes = Data(base64Encoded: key) else {
        continue
      }
      entries[String(decoding: bytes, as: UTF8.self)] = Entry(
        value: item["value"]?.stringValue ?? "", revision: item["mod_revision"]?.stringValue ?? "")
    }
    return entries
  }

  /// Stores a Base64-encoded value, and returns its revision.
  func put(_ key: String, value: String) async throws -> String {
    let response = try await call("put", ["key": encoded(key), "value": .string(value)])
    return response[path: ["header", "revision"]]?.stringValue ?? ""
  }

  func delete(_ keys: [String]) async throws {
    // A transaction would give several changes the same resource version, and a resumed watch could miss some.
    for key in keys { _ = try await call("deleterange", ["key": encoded(key)]) }
  }

  private func call(_ method: String, _ body: JSONValue) async throws -> JSONValue {
    try await client.send(APIRequest(.post, "/v3/kv/\(method)", json: body))
  }

  private func encoded(_ text: String) -> JSONValue {
    .string(Data(text.utf8).base64EncodedString())
  }
}
