import AsyncHTTPClient
import ErrorText
import FoundationEssentials
import KubernetesAPI
import KubernetesClient
import NIOCore
import NIOHTTP1
import NIOSSL
import Synchronization

/// The request body of a floating IP hook call, as documented in `samples/floating-ip`.
struct FloatingIPRequest: Codable, Hashable, Sendable {
  var address: String
  var node: String
  /// The Node's provider ID, which identifies the machine to the cloud provider.
  var providerID: String?
  var previousNode: String?
  var number: Int64
}

/// The URL of a hook endpoint, with the headers and CAs from its Secret.
struct FloatingIPTarget: Hashable, Sendable {
  var url: String
  var headers: [String: String] = [:]
  /// PEM certificates to trust instead of the system's CAs.
  var caBundle: String?
}

extension FloatingIPTarget {
  static let secretType = "metallb.io/floating-ip-hook"

  /// Returns nil unless the Secret was created for this URL. Otherwise, anyone who can edit an L2Advertisement could
  /// have any Secret sent to a server of their choice.
  init?(url: String, secret: Secret) {
    var values: [String: String] = [:]
    for key in (secret.data ?? [:]).keys {
      values[key] = secret.value(key).map { String(decoding: $0, as: UTF8.self) }
    }
    let caBundle = values.removeValue(forKey: "ca.crt")
    values = values.mapValues { $0.filter { !$0.isNewline } }
    guard secret.type == Self.secretType, values.removeValue(forKey: "url") == url else {
      return nil
    }
    self.init(url: url, headers: values, caBundle: caBundle)
  }
}

protocol FloatingIPClient: Sendable {
  func send(_ call: FloatingIPRequest, to target: FloatingIPTarget) async -> FloatingIPResponse
}

/// Calls hook endpoints over HTTPS. Redirects are treated as failures because the headers contain secrets.
final class HTTPFloatingIPClient: FloatingIPClient {
  private static let timeout = TimeAmount.seconds(10)
  private static let maximumBodySize = 16 * 1024

  /// The server of a client, and the CAs with which the client verifies it.
  private struct Trust: Hashable {
    var url: String
    var caBundle: String?
  }

  private let clients = Mutex<[Trust: VerifyingHTTPClient]>([:])

  private func client(for trust: Trust, tls: TLSConfiguration) -> VerifyingHTTPClient {
    clients.withLock { clients in
      if let client = clients[trust] { return client }
      let options = HTTPClient.Configuration(
        tlsConfiguration: tls, redirectConfiguration: .disallow,
        timeout: .init(connect: .seconds(5)))
      let client = VerifyingHTTPClient(for: ConnectionProbe(url: trust.url), options: options)
      clients[trust] = client
      return client
    }
  }

  func send(_ call: FloatingIPRequest, to target: FloatingIPTarget) async -> FloatingIPResponse {
    let trust = Trust(url: target.url, caBundle: target.caBundle)
    var tls = TLSConfiguration.client
    do {
      var request = HTTPClientRequest(url: target.url)
      request.method = .POST
      request.headers.add(name: "Content-Type", value: "application/json")
      for (name, value) in target.headers.sorted(by: { $0.key < $1.key }) {
        request.headers.replaceOrAdd(name: name, value: value)
      }
      if let authorities = target.caBundle {
        tls.trustRoots = .certificates(
          try NIOSSLCertificate.fromPEMBytes(Array(authorities.utf8)))
      }
      request.body = .bytes(ByteBuffer(bytes: try JSONEncoder().encode(call)))
      let response = try await client(for: trust, tls: tls).send {
        try await $0.execute(request, timeout: Self.timeout)
      }
      let body = try await response.body.collect(upTo: Self.maximumBodySize)
      return Self.parseResponse(statusCode: Int(response.status.code), body: Array(buffer: body))
    } catch {
      let cause = await ConnectionProbe(url: target.url)?.describe(error, tls: tls)
      return .failed(cause ?? error.plainText)
    }
  }

  /// Interprets a response. The body may contain secrets, so it is never included in a message.
  static func parseResponse(statusCode code: Int, body: [UInt8]) -> FloatingIPResponse {
    struct Conflict: Codable { var number: Int64? }
    switch code {
    case 200..<300: return .accepted
    case 409:
      return .outdated(last: (try? JSONDecoder().decode(Conflict.self, from: Data(body)))?.number)
    default: return .failed("the hook endpoint returned HTTP status \(code)")
    }
  }
}
