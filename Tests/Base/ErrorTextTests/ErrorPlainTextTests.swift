import ErrorText
import Foundation
import NIOCore
import NIOPosix
import Testing

/// Triggers real errors and checks the descriptions that users see.
@Suite(.timeLimit(.minutes(3))) struct ErrorPlainTextTests {
  struct ErrorCase: CustomTestStringConvertible {
    var testDescription: String
    var text: String
    var cause: @Sendable () async throws -> Void
  }

  private struct Port: Decodable { var port: Int }
  private struct Pool: Decodable { var ports: [Port] }
  private enum Rejection: Error {
    case noSuchPool
    case poolIsFull(name: String, size: Int)
    case wrapped(any Error)
  }
  private struct Nameless: Error { var count = 1 }

  static let errorCases = [
    ErrorCase(
      testDescription: "a field of the wrong type",
      text: "ports[0].port: Expected to decode Int but found a string instead."
    ) {
      _ = try JSONDecoder().decode(Pool.self, from: Data(#"{"ports": [{"port": "x"}]}"#.utf8))
    },
    ErrorCase(testDescription: "a missing field", text: "ports: required value") {
      _ = try JSONDecoder().decode(Pool.self, from: Data("{}".utf8))
    },
    ErrorCase(
      testDescription: "a missing file", text: "no such file or directory"
    ) {
      _ = try String(contentsOf: URL(filePath: "/nonexistent/a.yaml"), encoding: .utf8)
    },
    ErrorCase(
      testDescription: "a file in a missing directory",
      text: "no such file or directory"
    ) {
      try Data().write(to: URL(filePath: "/nonexistent/b.yaml"), options: .atomic)
    },
    ErrorCase(testDescription: "a taken port", text: "address already in use") {
      let first = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
        .bind(host: "127.0.0.1", port: 0).get()
      do {
        _ = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
          .serverChannelOption(.socketOption(.so_reuseaddr), value: 0)
          .bind(host: "127.0.0.1", port: first.localAddress?.port ?? 0).get()
      } catch {
        try await first.close()
        throw error
      }
    },
    ErrorCase(testDescription: "no listener", text: "127.0.0.1: connection refused") {
      _ = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
        .connect(host: "127.0.0.1", port: 1).get()
    },
    ErrorCase(testDescription: "a cancelled task", text: "the operation was canceled") {
      throw CancellationError()
    },
    ErrorCase(testDescription: "a case", text: "no such pool") { throw Rejection.noSuchPool },
    ErrorCase(testDescription: "a case with associated values", text: "pool is full: gold: 3") {
      throw Rejection.poolIsFull(name: "gold", size: 3)
    },
    ErrorCase(testDescription: "a case with a cause", text: "wrapped: no such pool") {
      throw Rejection.wrapped(Rejection.noSuchPool)
    },
    ErrorCase(testDescription: "no words at all", text: "unknown error") {
      throw Nameless()
    },
  ]

  @Test(arguments: errorCases)
  func `Errors have readable descriptions without type names`(errorCase: ErrorCase) async throws {
    let error = await #expect(throws: (any Error).self) { try await errorCase.cause() }
    let text = try #require(error?.plainText)
    #expect(text == errorCase.text)
    #expect(!text.contains(String(describing: type(of: try #require(error)))))
  }
}
