import ErrorText
import Foundation
import NIOCore
import NIOPosix
import Testing

/// Real errors, and the descriptions that users see for them.
@Suite(.timeLimit(.minutes(3))) struct ErrorPlainTextTests {
  struct Mishap: CustomTestStringConvertible {
    var testDescription: String
    var text: String
    var cause: @Sendable () async throws -> Void
  }

  private struct Port: Decodable { var port: Int }
  private struct Pool: Decodable { var ports: [Port] }
  private enum Refusal: Error {
    case noSuchPool
    case poolIsFull(name: String, size: Int)
    case wrapped(any Error)
  }
  private struct Nameless: Error { var count = 1 }

  static let mishaps = [
    Mishap(
      testDescription: "a field of the wrong type",
      text: "ports[0].port: Expected to decode Int but found a string instead."
    ) {
      _ = try JSONDecoder().decode(Pool.self, from: Data(#"{"ports": [{"port": "x"}]}"#.utf8))
    },
    Mishap(testDescription: "a missing field", text: "ports: required value") {
      _ = try JSONDecoder().decode(Pool.self, from: Data("{}".utf8))
    },
    Mishap(
      testDescription: "a missing file", text: "no such file or directory"
    ) {
      _ = try String(contentsOf: URL(filePath: "/nonexistent/a.yaml"), encoding: .utf8)
    },
    Mishap(
      testDescription: "a file in a missing folder",
      text: "no such file or directory"
    ) {
      try Data().write(to: URL(filePath: "/nonexistent/b.yaml"), options: .atomic)
    },
    Mishap(testDescription: "a taken port", text: "address already in use") {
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
    Mishap(testDescription: "nobody listens", text: "127.0.0.1: connection refused") {
      _ = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
        .connect(host: "127.0.0.1", port: 1).get()
    },
    Mishap(testDescription: "a cancelled task", text: "the operation was canceled") {
      throw CancellationError()
    },
    Mishap(testDescription: "a case", text: "no such pool") { throw Refusal.noSuchPool },
    Mishap(testDescription: "a case with facts", text: "pool is full: gold: 3") {
      throw Refusal.poolIsFull(name: "gold", size: 3)
    },
    Mishap(testDescription: "a case with a cause", text: "wrapped: no such pool") {
      throw Refusal.wrapped(Refusal.noSuchPool)
    },
    Mishap(testDescription: "no words at all", text: "unknown error") {
      throw Nameless()
    },
  ]

  @Test(arguments: mishaps)
  func `Errors have readable descriptions without type names`(mishap: Mishap) async throws {
    let error = await #expect(throws: (any Error).self) { try await mishap.cause() }
    let text = try #require(error?.plainText)
    #expect(text == mishap.text)
    #expect(!text.contains(String(describing: type(of: try #require(error)))))
  }
}
