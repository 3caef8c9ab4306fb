import Logging
import Testing

@testable import HTTPServing

@Suite(.timeLimit(.minutes(3))) struct ServerSupervisorTests {
  private struct ServerError: Error, Equatable {
    var attempt: Int
  }

  private let supervisor = ServerSupervisor(
    name: "test", isRequired: true, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })

  @Test func `An error before a required server first listens is thrown`() async {
    await #expect(throws: ServerError(attempt: 1)) {
      try await supervisor.run { _ in throw ServerError(attempt: 1) }
    }
  }

  @Test func `A stopped server is restarted, even if the first restart fails`() async throws {
    let (starts, startContinuation) = AsyncStream.makeStream(of: Int.self)
    let running = Task {
      var number = 0
      try await supervisor.run { listens in
        number += 1
        startContinuation.yield(number)
        switch number {
        case 1:
          // The server stops without an error.
          listens()
        case 2: throw ServerError(attempt: 2)
        default:
          listens()
          try await Task.sleep(for: .seconds(3600))
        }
      }
    }
    for await number in starts where number == 3 { break }
    running.cancel()
    try await running.value
  }
}
