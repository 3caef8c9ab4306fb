internal import AsyncHTTPClient
internal import ErrorText
internal import NIOHTTP2
internal import NIOSSL

// `plainText` descriptions for HTTP and TLS errors. They are declared here because every binary that uses
// AsyncHTTPClient or NIOSSL links this target.

extension HTTPClientError: PlainTextError {
  var plainDescription: String { shortDescription.lowercasedFirst }
}

extension NIOHTTP2Errors.StreamClosed: PlainTextError {
  var plainDescription: String {
    "the HTTP/2 stream was closed with error code \(errorCode.networkCode)"
  }
}

extension NIOSSLError: PlainTextError {
  var plainDescription: String {
    switch self {
    case .handshakeFailed(let error): "the TLS handshake failed: \(error.plainDescription)"
    case .shutdownFailed(let error): "the TLS connection failed: \(error.plainDescription)"
    case .noSuchFilesystemObject: "no such file or directory"
    case .failedToLoadCertificate: "cannot load the certificate"
    case .failedToLoadPrivateKey: "cannot load the private key"
    case .noCertificateToValidate: "the peer did not present a certificate"
    case .unableToValidateCertificate:
      "the peer's certificate is not trusted or does not match the hostname"
    case .uncleanShutdown: "the peer closed the connection without a TLS close_notify alert"
    default: "\(self)".camelCaseWords
    }
  }
}

extension BoringSSLError: PlainTextError {
  /// BoringSSL's reason code as lowercase text, such as `certificate verify failed`.
  var plainDescription: String {
    switch self {
    case .sslError(let stack), .unknownError(let stack), .invalidSNIName(let stack),
      .failedToSetALPN(let stack):
      let reasons = stack.compactMap { error -> String? in
        // A description looks like "… error:1000007d:SSL routines:OPENSSL_internal:CERTIFICATE_VERIFY_FAILED at …".
        let words = error.description.split(separator: ":").last?.split(separator: " ").first
        return words?.lowercased().replacing("_", with: " ")
      }
      return reasons.isEmpty ? "unknown error" : reasons.joined(separator: ", ")
    case .syscallError: return "the connection was interrupted"
    case .zeroReturn: return "the peer closed the connection"
    default: return "\(self)".camelCaseWords
    }
  }
}
