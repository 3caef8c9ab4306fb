import CodingErrorText
import ErrorText
import Foundation
import NIOCore
import NIOPosix
import Testing

/// Triggers real errors and checks the descriptions that users see.
@Suite(.timeLimit(.minutes(3))) struct ErrorPlainTextTests {
  struct ErrorCase: CustomTestStringConvertible {
    var testDescription: String
    var expectedText: String
    var trigger: @Sendable () async throws -> Void
  }

  private struct Port: Decodable { var port: Int }
  private struct Pool: Decodable { var ports: [Port] }
  private enum SampleError: Error {
    case noSuchPool
    case poolIsFull(name: String, size: Int)
    case wrapped(any Error)
  }
  private struct ErrorWithoutText: Error { var count = 1 }

  static let errorCases = [
    ErrorCase(
      testDescription: "a field of the wrong type",
      expectedText: "ports[0].port: Expected to decode Int but found a string instead."
    ) {
      _ = try JSONDecoder().decode(Pool.self, from: Data(#"{"ports": [{"port": "x"}]}"#.utf8))
    },
    ErrorCase(testDescription: "a missing field", expectedText: "ports: required value") {
      _ = try JSONDecoder().decode(Pool.self, from: Data("{}".utf8))
    },
    ErrorCase(
      testDescription: "a missing file", expectedText: "no such file or directory"
    ) {
      _ = try String(contentsOf: URL(filePath: "/nonexistent/a.yaml"), encoding: .utf8)
    },
    ErrorCase(
      testDescription: "a file in a missing directory",
      expectedText: "no such file or directory"
    ) {
      try Data().write(to: URL(filePath: "/nonexistent/b.yaml"), options: .atomic)
    },
    ErrorCase(testDescription: "a port in use", expectedText: "address already in use") {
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
    ErrorCase(testDescription: "no listener", expectedText: "127.0.0.1: connection refused") {
      _ = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
        .connect(host: "127.0.0.1", port: 1).get()
    },
    ErrorCase(testDescription: "a canceled task", expectedText: "the operation was canceled") {
      throw CancellationError()
    },
    ErrorCase(testDescription: "an enum case", expectedText: "no such pool") {
      throw SampleError.noSuchPool
    },
    ErrorCase(
      testDescription: "a case with associated values", expectedText: "pool is full: gold: 3"
    ) {
      throw SampleError.poolIsFull(name: "gold", size: 3)
    },
    ErrorCase(testDescription: "a case with a cause", expectedText: "wrapped: no such pool") {
      throw SampleError.wrapped(SampleError.noSuchPool)
    },
    ErrorCase(testDescription: "no description", expectedText: "unknown error") {
      throw ErrorWithoutText()
    },
  ]

  @Test(arguments: errorCases)
  func `Errors have readable descriptions without type names`(errorCase: ErrorCase) async throws {
    let error = await #expect(throws: (any Error).self) { try await errorCase.trigger() }
    let text = try #require(error?.plainText)
    #expect(text == errorCase.expectedText)
    #expect(!text.contains(String(describing: type(of: try #require(error)))))
  }

  @Test func `Pure modules describe coding errors in the same words`() {
    let context = EncodingError.Context(codingPath: [], debugDescription: "is too large")
    let errors: [any Error] = [
      EncodingError.invalidValue(0, context),
      DecodingError.dataCorrupted(.init(codingPath: [], debugDescription: "is not a number")),
    ]
    #expect(errors.map(\.codingText) == errors.map(\.plainText))
  }
}
