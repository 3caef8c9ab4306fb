import HTTPServing
import Logging
import Testing

@Suite(.timeLimit(.minutes(3))) struct LastingServerTests {
  private struct Loss: Error, Equatable {
    var number: Int
  }

  private let server = LastingServer(
    name: "test", logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })

  @Test func `An error before the server first listens is thrown`() async {
    await #expect(throws: Loss(number: 1)) {
      try await server.run { _ in throw Loss(number: 1) }
    }
  }

  @Test func `A stopped server is restarted, even if the first restart fails`() async throws {
    let (lives, life) = AsyncStream.makeStream(of: Int.self)
    let running = Task {
      var number = 0
      try await server.run { listens in
        number += 1
        life.yield(number)
        switch number {
        case 1:
          // The server stops without an error.
          listens()
        case 2: throw Loss(number: 2)
        default:
          listens()
          try await Task.sleep(for: .seconds(3600))
        }
      }
    }
    for await number in lives where number == 3 { break }
    running.cancel()
    try await running.value
  }
}
