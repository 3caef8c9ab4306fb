internal import AsyncHTTPClient
internal import ErrorText
internal import NIOHTTP2
internal import NIOSOCKS
internal import NIOSSL

// `plainText` descriptions for HTTP, SOCKS and TLS errors. They are declared here because every binary that uses
// AsyncHTTPClient or NIOSSL links this target.

extension HTTPClientError: PlainTextError {
  var plainDescription: String { shortDescription.lowercasedFirst }
}

extension NIOHTTP2Errors.StreamClosed: PlainTextError {
  var plainDescription: String {
    "the HTTP/2 stream was closed with error code \(errorCode.networkCode)"
  }
}

extension SOCKSError.ConnectionFailed: PlainTextError {
  var plainDescription: String {
    // RFC 1928 §6
    let reason =
      switch reply {
      case .serverFailure: "general failure"
      case .notAllowed: "connection not allowed by its rules"
      case .networkUnreachable: "network unreachable"
      case .hostUnreachable: "host unreachable"
      case .refused: "connection refused"
      case .ttlExpired: "TTL expired"
      case .commandUnsupported: "command not supported"
      case .addressUnsupported: "address type not supported"
      default: "reply code \(reply.value)"
      }
    return "the SOCKS proxy cannot connect to the server: \(reason)"
  }
}

extension SOCKSError.InvalidAuthenticationSelection: PlainTextError {
  var plainDescription: String { "the SOCKS proxy requires authentication" }
}

extension SOCKSError.InvalidProtocolVersion: PlainTextError {
  var plainDescription: String { "the proxy does not use SOCKS5" }
}

extension NIOSSLExtraError: PlainTextError {
  var plainDescription: String {
    // A description looks like "NIOSSLExtraError.invalidSNIHostname", optionally followed by ": " and a sentence.
    let parts = description.trimmingPrefix("NIOSSLExtraError.").split(separator: ": ", maxSplits: 1)
    return parts.count == 2 ? String(parts[1]).lowercasedFirst : parts.joined().camelCaseWords
  }
}

extension NIOSSLError: PlainTextError {
  /// Whether this process rejected the peer's certificate chain. The error does not contain the reason.
  var isVerificationFailure: Bool {
    guard case .handshakeFailed(.sslError(let stack)) = self else { return false }
    return stack.contains { $0.reason == "certificate verify failed" }
  }

  var plainDescription: String {
    switch self {
    case .handshakeFailed(let error): "the TLS handshake failed: \(error.plainDescription)"
    case .shutdownFailed(let error): "the TLS connection failed: \(error.plainDescription)"
    case .noSuchFilesystemObject: "no such file or directory"
    case .failedToLoadCertificate: "cannot load the certificate"
    case .failedToLoadPrivateKey: "the private key is invalid or does not match the certificate"
    case .noCertificateToValidate: "the peer did not present a certificate"
    case .unableToValidateCertificate:
      "the peer's certificate is not trusted or does not match the hostname"
    case .uncleanShutdown: "the peer closed the connection without a TLS close_notify alert"
    default: "\(self)".camelCaseWords
    }
  }
}

extension BoringSSLError: PlainTextError {
  var plainDescription: String {
    switch self {
    case .sslError(let stack), .unknownError(let stack), .invalidSNIName(let stack),
      .failedToSetALPN(let stack):
      let reasons = stack.compactMap(\.explanation)
      return reasons.isEmpty ? "unknown error" : reasons.joined(separator: ", ")
    case .syscallError: return "the connection was interrupted"
    case .zeroReturn: return "the peer closed the connection"
    default: return "\(self)".camelCaseWords
    }
  }
}

extension BoringSSLInternalError {
  /// BoringSSL's reason code as lowercase text, such as `certificate verify failed`.
  fileprivate var reason: String? {
    // A description looks like "… routines:OPENSSL_internal:CERTIFICATE_VERIFY_FAILED at handshake.cc:320".
    let rest = description.split(separator: "OPENSSL_internal:").dropFirst().first
    return rest?.prefix { $0 != " " }.lowercased().replacing("_", with: " ")
  }

  fileprivate var explanation: String? {
    if self == .eofDuringHandshake { return "the peer closed the connection" }
    guard let reason else { return nil }
    if reason == "wrong version number" {
      return "the peer does not use TLS, and may expect plain HTTP"
    }
    let isAlert = reason.hasPrefix("sslv3 ") || reason.hasPrefix("tlsv1 ")
    guard isAlert else { return reason }
    // RFC 8446 §6.2
    switch reason.dropFirst("tlsv1 ".count).trimmingPrefix("alert ") {
    case "certificate required": return "the peer requires a client certificate"
    case "unknown ca": return "the peer rejected our certificate: unknown CA"
    case let alert where alert.contains("certificate"):
      return "the peer rejected our certificate: \(alert)"
    case let alert: return "the peer sent the TLS alert \"\(alert)\""
    }
  }
}

extension String {
  /// Text from a peer in a form that is safe for terminals and logs: printable ASCII of limited length.
  var printable: String {
    String(
      decoding: utf8.prefix(500).map { 0x20..<0x7f ~= $0 ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
  }
}
