import AsyncHTTPClient
import ErrorText
import KubernetesClient
import NIOSSL
import Testing

/// Tests the user-facing descriptions of HTTP and TLS errors.
@Suite struct ConnectionErrorsTests {
  struct Mishap: CustomTestStringConvertible {
    var testDescription: String
    var text: String
    var cause: @Sendable () throws -> Void
  }

  static let mishaps = [
    Mishap(
      testDescription: "a certificate that is none", text: "cannot load the certificate"
    ) {
      _ = try NIOSSLCertificate.fromPEMBytes(Array("nothing".utf8))
    },
    Mishap(testDescription: "a missing file", text: "no such file or directory") {
      throw NIOSSLError.noSuchFilesystemObject
    },
    Mishap(
      testDescription: "a handshake that broke off",
      text: "the TLS handshake failed: the peer closed the connection"
    ) {
      throw NIOSSLError.handshakeFailed(.zeroReturn)
    },
    Mishap(testDescription: "a deadline", text: "deadline exceeded") {
      throw HTTPClientError.deadlineExceeded
    },
  ]

  @Test(arguments: mishaps)
  func `An error is described in plain text without its type name`(mishap: Mishap) throws {
    let error = #expect(throws: (any Error).self) { try mishap.cause() }
    let text = try #require(error?.plainText)
    #expect(text == mishap.text)
    #expect(!text.contains(String(describing: type(of: try #require(error)))))
  }
}
