internal import AsyncHTTPClient
package import KubernetesAPI
internal import NIOCore
internal import NIOHTTP1
internal import Timekeeping

/// One event of a watch.
package enum WatchEvent: Sendable, Hashable {
  case added(JSONValue)
  case modified(JSONValue)
  /// The last state of the object.
  case deleted(JSONValue)
  /// No change: the watch has delivered everything up to this version. With `initialEventsEnd` the objects that existed
  /// when the watch began have all been sent.
  case bookmark(resourceVersion: String, initialEventsEnd: Bool)
  /// The server ends the watch, mostly 410.
  case error(APIStatus)
}

/// The options of a watch request.
package struct WatchOptions: Sendable, Hashable {
  package var labelSelector: String?
  package var fieldSelector: String?
  /// Events after this version; `nil` starts with the existing objects.
  package var resourceVersion: String?
  /// The server ends the watch after about this many seconds.
  package var timeoutSeconds: Int?
  /// Starts with all existing objects and a bookmark after them (Kubernetes 1.27 and newer).
  package var sendsInitialEvents: Bool
  /// Send no more of each object than `metadata`, `kind` and `apiVersion`.
  package var isMetadataOnly: Bool

  package init(
    labelSelector: String? = nil, fieldSelector: String? = nil, resourceVersion: String? = nil,
    timeoutSeconds: Int? = nil, sendsInitialEvents: Bool = false,
    isMetadataOnly: Bool = false
  ) {
    self.labelSelector = labelSelector
    self.fieldSelector = fieldSelector
    self.resourceVersion = resourceVersion
    self.timeoutSeconds = timeoutSeconds
    self.sendsInitialEvents = sendsInitialEvents
    self.isMetadataOnly = isMetadataOnly
  }
}

/// The events of one watch request, as they arrive. Ends when the server ends the watch; throws `KubernetesError` when
/// the connection breaks or a line is not a watch event. There is no buffer: a slow reader slows down the server.
package struct WatchStream: AsyncSequence {
  package typealias Element = WatchEvent

  /// The undecoded events, for callers that may not need all of them.
  package let lines: WatchLines

  package func makeAsyncIterator() -> Iterator { Iterator(base: lines.makeAsyncIterator()) }

  package struct Iterator: AsyncIteratorProtocol {
    var base: WatchLines.Iterator

    package mutating func next() async throws -> WatchEvent? { try await base.next()?.event }
  }
}

/// One event of a watch whose object is not decoded yet: `{"type": "ADDED", "object": {…}}`.
package enum WatchLine: Sendable {
  case added(JSONText)
  case modified(JSONText)
  case deleted(JSONText)
  case bookmark(resourceVersion: String, initialEventsEnd: Bool)
  case error(APIStatus)

  fileprivate var event: WatchEvent {
    switch self {
    case .added(let object): .added(object.value)
    case .modified(let object): .modified(object.value)
    case .deleted(let object): .deleted(object.value)
    case .bookmark(let version, let isEnd):
      .bookmark(resourceVersion: version, initialEventsEnd: isEnd)
    case .error(let status): .error(status)
    }
  }
}

/// The lines of one watch request, as they arrive; see ``WatchStream``.
package struct WatchLines: AsyncSequence {
  package typealias Element = WatchLine

  /// etcd refuses objects over 1.5 MB by default; JSON of an object is at most a few times that.
  static let lineLimit = 16 * 1024 * 1024

  let request: APIRequest
  let body: HTTPClientResponse.Body
  let pool: ConnectionPool

  package func makeAsyncIterator() -> Iterator {
    Iterator(request: request, pool: pool, base: body.makeAsyncIterator())
  }

  package struct Iterator: AsyncIteratorProtocol {
    let request: APIRequest
    /// Held, as its end would close the connection.
    let pool: ConnectionPool
    var base: HTTPClientResponse.Body.AsyncIterator
    var framer = LineFramer(limit: lineLimit)

    package mutating func next() async throws -> WatchLine? {
      while true {
        let line: ByteBuffer?
        do {
          line = try framer.next()
        } catch {
          throw KubernetesError(
            .malformedResponse, request: request.summary,
            detail: "a line of the watch is longer than \(error.limit) bytes", cause: error)
        }
        if let line { return try WatchLine(parsing: line, request: request) }
        do {
          guard let chunk = try await base.next(isolation: #isolation) else { return nil }
          framer.append(chunk)
        } catch {
          throw try Transport.connectionError(error, request)
        }
      }
    }
  }
}

extension APIClient {
  /// Starts a watch and returns once the server has accepted it. The request ends with the cancellation of the reading
  /// task, or with the last reference to the stream.
  package func watch(
    _ kind: ResourceKind, namespace: String? = nil, options: WatchOptions = WatchOptions()
  ) async throws -> WatchStream {
    let request = APIRequest.watch(kind, namespace: namespace, options: options)
    let transport = transport
    let response = try await transport.time.limit(requestTimeout) {
      let (response, pool) = try await transport.start(request)
      let code = Int(response.status.code)
      if 200..<300 ~= code { return (response, pool) }
      // A body that does not fit is no `Status`.
      let body: ByteBuffer
      do {
        body = try await response.body.collect(upTo: 1024 * 1024)
      } catch {
        throw try Transport.connectionError(error, request)
      }
      throw Self.error(
        APIResponse(code: code, retryAfter: response.headers.retryAfter, body: body), request)
    }
    guard let (response, pool) = response else {
      throw KubernetesError(
        .timeout, request: request.summary, detail: "no answer within \(requestTimeout)")
    }
    return WatchStream(lines: WatchLines(request: request, body: response.body, pool: pool))
  }

  /// Makes the next request use fresh credentials, after a watch was refused with 401.
  package func renewCredentials() async { await transport.credentials.invalidate() }
}

extension APIRequest {
  static func watch(
    _ kind: ResourceKind, namespace: String?, options: WatchOptions
  ) -> APIRequest {
    var request = APIRequest(.get, kind.path(namespace: namespace?.percentEncoded))
    if options.isMetadataOnly {
      request.accept = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"
    }
    request.addQuery("watch", "true")
    request.addQuery("allowWatchBookmarks", "true")
    request.addQuery("labelSelector", options.labelSelector)
    request.addQuery("fieldSelector", options.fieldSelector)
    request.addQuery("resourceVersion", options.resourceVersion)
    if options.sendsInitialEvents {
      request.addQuery("sendInitialEvents", "true")
      request.addQuery("resourceVersionMatch", "NotOlderThan")
    }
    request.addQuery("timeoutSeconds", options.timeoutSeconds.map(String.init))
    return request
  }
}

extension WatchLine {
  fileprivate init(parsing line: ByteBuffer, request: APIRequest) throws(KubernetesError) {
    func malformed(_ detail: String, _ cause: (any Error)? = nil) -> KubernetesError {
      KubernetesError(.malformedResponse, request: request.summary, detail: detail, cause: cause)
    }
    let value: JSONText
    do {
      value = try JSONText(parsing: Array(buffer: line))
    } catch {
      throw malformed("a line of the watch is no JSON: \(error)", error)
    }
    guard let type = value["type"]?.stringValue, let object = value["object"] else {
      throw malformed("a line of the watch has no type or object")
    }
    switch type {
    case "ADDED": self = .added(object)
    case "MODIFIED": self = .modified(object)
    case "DELETED": self = .deleted(object)
    case "BOOKMARK":
      guard let version = object["metadata"]?["resourceVersion"]?.stringValue else {
        throw malformed("a bookmark has no resource version")
      }
      let end = object["metadata"]?["annotations"]?["k8s.io/initial-events-end"]
      self = .bookmark(resourceVersion: version, initialEventsEnd: end?.stringValue == "true")
    case "ERROR":
      do {
        self = .error(try object.decode(APIStatus.self))
      } catch {
        throw malformed("an error of the watch is no Status", error)
      }
    default: throw malformed("a watch event has the unknown type \"\(type)\"")
    }
  }
}
