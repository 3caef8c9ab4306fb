import AsyncHTTPClient
import ErrorText
import KubernetesClient
import NIOSSL
import Testing

/// Tests the user-facing descriptions of HTTP and TLS errors.
@Suite struct ConnectionErrorDescriptionTests {
  struct ErrorCase: CustomTestStringConvertible {
    var testDescription: String
    var expectedText: String
    var throwError: @Sendable () throws -> Void
  }

  static let errorCases = [
    ErrorCase(
      testDescription: "an invalid certificate", expectedText: "cannot load the certificate"
    ) {
      _ = try NIOSSLCertificate.fromPEMBytes(Array("nothing".utf8))
    },
    ErrorCase(testDescription: "a missing file", expectedText: "no such file or directory") {
      throw NIOSSLError.noSuchFilesystemObject
    },
    ErrorCase(
      testDescription: "an interrupted handshake",
      expectedText: "the TLS handshake failed: the peer closed the connection"
    ) {
      throw NIOSSLError.handshakeFailed(.zeroReturn)
    },
    ErrorCase(testDescription: "a timeout", expectedText: "deadline exceeded") {
      throw HTTPClientError.deadlineExceeded
    },
  ]

  @Test(arguments: errorCases)
  func `An error is described in plain text without its type name`(errorCase: ErrorCase) throws {
    let error = #expect(throws: (any Error).self) { try errorCase.throwError() }
    let text = try #require(error?.plainText)
    #expect(text == errorCase.expectedText)
    #expect(!text.contains(String(describing: type(of: try #require(error)))))
  }
}
