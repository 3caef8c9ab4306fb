internal import AsyncHTTPClient
internal import ErrorText
internal import NIOHTTP1
package import NIOSSL

extension ConnectionProbe {
  /// Describes an error of the HTTP client. Connects to the server only after a certificate error or a proxy's rejection.
  ///
  /// - Parameters:
  ///   - tls: The configuration of the failed connection, or `nil` for the defaults.
  ///   - limit: The time that the caller has left.
  package func describe(
    _ error: any Error, tls: TLSConfiguration?, within limit: Duration? = nil
  ) async -> String {
    let isProxyRejection = error as? HTTPClientError == .invalidProxyResponse
    let isUntrusted = (error as? NIOSSLError)?.isVerificationFailure ?? false
    guard isProxyRejection || isUntrusted else { return error.plainText }
    // The second attempt can fail for another reason, so an observation counts only if it fits the error.
    var cause: String?
    switch await observe(within: limit) {
    case .proxyStatus(let code) where isProxyRejection:
      cause = "the proxy responded with \(HTTPResponseStatus(statusCode: code))"
    case .certificates(let chain) where isUntrusted:
      do { try TrustStore(tls).verify(chain) } catch { cause = error.plainDescription }
    case .stalled, .proxyStatus, .certificates, nil: break
    }
    return cause ?? error.plainText
  }

  /// Describes the step at which a new connection stalls, if any.
  package func describeStall(within limit: Duration? = nil) async -> String? {
    guard case .stalled(let step) = await observe(within: limit) else { return nil }
    return "\(step.rawValue) timeout"
  }
}
