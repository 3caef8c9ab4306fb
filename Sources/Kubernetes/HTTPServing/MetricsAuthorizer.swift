import Cryptography
import KubernetesAPI
package import KubernetesClient
import Synchronization
package import Timekeeping

/// Authorizes metrics requests. The client must present a bearer token that the API server accepts. The token's
/// user must have RBAC permission to `get` the path `/metrics`.
///
/// Decisions are cached to avoid two API requests per scrape. Approvals are cached for a minute and denials for
/// ten seconds. The cache stores token digests, never the tokens.
package final class MetricsAuthorizer: Sendable {
  package enum Decision: Sendable {
    case allowed
    /// The token is missing, or the API server does not accept it.
    case unauthenticated
    /// The user is authenticated but lacks permission to read the metrics.
    case denied
    /// The request to the API server failed.
    case failed(any Error)
  }

  private struct CacheEntry {
    var decision: Decision
    var expiry: ContinuousClock.Instant
  }

  private static let cacheCapacity = 256

  private let reviewToken: @Sendable (_ token: String) async throws -> Decision
  private let time: TimeSource
  private let cache = Mutex<[SHA256Digest: CacheEntry]>([:])

  /// - Parameter reviewToken: Authenticates and authorizes a bearer token.
  package init(
    time: TimeSource = .system,
    reviewToken: @escaping @Sendable (_ token: String) async throws -> Decision
  ) {
    self.time = time
    self.reviewToken = reviewToken
  }

  /// Creates an authorizer that queries the API server with a TokenReview and a SubjectAccessReview.
  package convenience init(client: APIClient, time: TimeSource = .system) {
    let client = client.withTimeout(.seconds(5))
    self.init(time: time) { token in
      let tokenReview = try await client.create(TokenReview(token: token))
      guard tokenReview.status?.authenticated == true, let user = tokenReview.status?.user else {
        return .unauthenticated
      }
      let access = SubjectAccessReview(user: user, path: "/metrics", verb: "get")
      return try await client.create(access).status?.allowed == true ? .allowed : .denied
    }
  }

  /// The number of cached decisions. Tests use it to check the size limit.
  var cacheEntryCount: Int { cache.withLock { $0.count } }

  /// Decides whether a request may read the metrics.
  ///
  /// - Parameter authorization: The value of the request's `Authorization` header.
  func decide(authorization: String?) async -> Decision {
    guard let authorization, let token = Self.bearerToken(in: authorization) else {
      return .unauthenticated
    }
    let key = SHA256Digest(of: Array(token.utf8))
    let now = time.now
    if let entry = cache.withLock({ $0[key] }), entry.expiry > now { return entry.decision }
    let decision: Decision
    do {
      decision = try await reviewToken(token)
    } catch {
      return .failed(error)
    }
    let lifetime: Duration =
      if case .allowed = decision { .seconds(60) } else { .seconds(10) }
    let entry = CacheEntry(decision: decision, expiry: now.advanced(by: lifetime))
    cache.withLock { cache in
      if cache.count >= Self.cacheCapacity {
        cache = cache.filter { $0.value.expiry > now }
        // If the cache is still full, clear it. Only an attacker would send this many different tokens.
        if cache.count >= Self.cacheCapacity { cache = [:] }
      }
      cache[key] = entry
    }
    return decision
  }

  /// Extracts a bearer token (RFC 6750 §2.1). The scheme is case-insensitive (RFC 9110 §11.1).
  private static func bearerToken(in authorization: String) -> String? {
    let parts = authorization.split(separator: " ", omittingEmptySubsequences: true)
    guard parts.count == 2, parts[0].lowercased() == "bearer" else { return nil }
    return String(parts[1])
  }
}
