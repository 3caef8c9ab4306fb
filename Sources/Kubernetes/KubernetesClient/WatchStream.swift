internal import AsyncHTTPClient
internal import ErrorText
package import KubernetesAPI
internal import NIOCore
internal import NIOHTTP1
internal import Timekeeping

/// The options of a watch request.
package struct WatchOptions: Sendable, Hashable {
  package var labelSelector: String?
  package var fieldSelector: String?
  /// The resource version to resume from. If `nil`, the watch starts by sending the existing objects.
  package var resourceVersion: String?
  /// The approximate server-side timeout for the watch, in seconds.
  package var timeoutSeconds: Int?
  /// Whether the watch starts with all existing objects, followed by a bookmark (Kubernetes 1.27 and later).
  package var sendsInitialEvents: Bool
  package var representation: Representation

  package init(
    labelSelector: String? = nil, fieldSelector: String? = nil, resourceVersion: String? = nil,
    timeoutSeconds: Int? = nil, sendsInitialEvents: Bool = false,
    representation: Representation = .json
  ) {
    self.labelSelector = labelSelector
    self.fieldSelector = fieldSelector
    self.resourceVersion = resourceVersion
    self.timeoutSeconds = timeoutSeconds
    self.sendsInitialEvents = sendsInitialEvents
    self.representation = representation
  }
}

/// A watch event, such as `{"type": "ADDED", "object": {…}}`. The object is left undecoded, because callers may not
/// need it.
package enum WatchEvent: Sendable {
  case added(EncodedObject)
  case modified(EncodedObject)
  /// The object was deleted. The value is its last state.
  case deleted(EncodedObject)
  /// A marker that the watch has delivered everything up to this version. `initialEventsEnd` indicates that all objects
  /// that existed when the watch began have been sent.
  case bookmark(resourceVersion: String, initialEventsEnd: Bool)
  /// The server is terminating the watch with an error, usually 410.
  case error(APIStatus)
}

/// The events of one watch request. The sequence finishes when the server closes the watch, and throws
/// `KubernetesError` if the connection breaks or an event is malformed. It is unbuffered, so a slow reader applies
/// backpressure to the server.
package struct WatchStream: AsyncSequence {
  package typealias Element = WatchEvent

  /// The maximum event size in bytes. etcd rejects objects over 1.5 MB by default, and an object's JSON is at most a
  /// few times larger.
  static let maximumEventSize = 16 * 1024 * 1024

  let request: APIRequest
  let response: HTTPClientResponse
  let pool: ConnectionPool

  package func makeAsyncIterator() -> Iterator {
    let isProtobuf = response.headers["Content-Type"].first?.hasPrefix(
      APIRequest.protobufContentType)
    return Iterator(
      request: request, pool: pool, bodyIterator: response.body.makeAsyncIterator(),
      framer: WatchFramer(
        isProtobuf == true ? .lengthPrefixed : .lines, maximumEventSize: Self.maximumEventSize))
  }

  package struct Iterator: AsyncIteratorProtocol {
    let request: APIRequest
    /// The connection pool, which is retained because releasing it would close the watch's connection.
    let pool: ConnectionPool
    var bodyIterator: HTTPClientResponse.Body.AsyncIterator
    var framer: WatchFramer

    package mutating func next() async throws -> WatchEvent? {
      try await next(isolation: #isolation)
    }

    package mutating func next(isolation actor: isolated (any Actor)?) async throws
      -> WatchEvent?
    {
      while true {
        do {
          if let event = try framer.next() {
            return try WatchEvent(parsing: event, isProtobuf: framer.framing != .lines)
          }
        } catch {
          throw KubernetesError(
            .malformedResponse, request: request.summary,
            detail: "malformed watch event: \(error.plainText)", cause: error)
        }
        do {
          guard let chunk = try await bodyIterator.next(isolation: actor) else { return nil }
          framer.append(chunk)
        } catch {
          throw try Transport.connectionError(error, request)
        }
      }
    }
  }
}

extension APIClient {
  /// Starts a watch and returns once the server has accepted it. The watch is closed when the reading task is canceled
  /// or the stream is released.
  package func watch(
    _ kind: ResourceKind, namespace: String? = nil, options: WatchOptions = WatchOptions()
  ) async throws -> WatchStream {
    let request = APIRequest.watch(kind, namespace: namespace, options: options)
    return try await withRequestTimeout(request) { alarm in
      let (response, pool) = try await transport.startStreaming(
        request, mode: connectionMode, until: alarm)
      let code = Int(response.status.code)
      if 200..<300 ~= code { return WatchStream(request: request, response: response, pool: pool) }
      // Read at most 1 MiB of the error response, because a `Status` is never larger than that.
      let body: ByteBuffer
      do {
        body = try await alarm.run { try await response.body.collect(upTo: 1024 * 1024) }
      } catch {
        throw try Transport.connectionError(error, request)
      }
      throw Self.error(
        from: APIResponse(code: code, retryAfter: response.headers.retryAfter, body: body),
        request: request)
    }
  }

  /// Makes the next request use fresh credentials. Call this after a watch fails with 401.
  package func renewCredentials() { transport.credentials.invalidate() }
}

extension APIRequest {
  static func watch(
    _ kind: ResourceKind, namespace: String?, options: WatchOptions
  ) -> APIRequest {
    var request = APIRequest(.get, kind.path(namespace: namespace?.percentEncoded))
    request.accept = options.representation.acceptHeader(isList: false)
    request.addQueryItem("watch", "true")
    request.addQueryItem("allowWatchBookmarks", "true")
    request.addQueryItem("labelSelector", options.labelSelector)
    request.addQueryItem("fieldSelector", options.fieldSelector)
    request.addQueryItem("resourceVersion", options.resourceVersion)
    if options.sendsInitialEvents {
      request.addQueryItem("sendInitialEvents", "true")
      request.addQueryItem("resourceVersionMatch", "NotOlderThan")
    }
    request.addQueryItem("timeoutSeconds", options.timeoutSeconds.map(String.init))
    return request
  }
}

extension WatchEvent {
  fileprivate init(parsing bytes: [UInt8], isProtobuf: Bool) throws {
    let (type, object) = try EncodedObject.event(parsing: bytes, isProtobuf: isProtobuf)
    switch type {
    case "ADDED": self = .added(object)
    case "MODIFIED": self = .modified(object)
    case "DELETED": self = .deleted(object)
    case "BOOKMARK":
      let metadata = try object.metadata()
      guard let version = metadata.resourceVersion else {
        throw EncodedObject.ParsingError.missing("resource version")
      }
      let isEnd = metadata.annotations["k8s.io/initial-events-end"] == "true"
      self = .bookmark(resourceVersion: version, initialEventsEnd: isEnd)
    case "ERROR": self = .error(try object.status())
    default: throw EncodedObject.ParsingError.unknownEventType(type)
    }
  }
}
