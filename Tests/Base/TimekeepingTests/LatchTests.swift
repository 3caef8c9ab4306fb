import Testing

import Timekeeping

@Suite struct LatchTests {
  @Test func `Waiting ends when the latch opens`() async throws {
    let latch = Latch()
    #expect(!latch.isOpen)
    async let first: Void = latch.wait()
    async let second: Void = latch.wait()
    latch.open()
    try await first
    try await second
    try await latch.wait()
    #expect(latch.isOpen)
  }

  @Test func `A canceled task stops waiting`() async {
    let latch = Latch()
    await withTaskGroup(of: Bool.self) { group in
      group.addTask {
        do {
          try await latch.wait()
          return false
        } catch {
          return error is CancellationError
        }
      }
      group.cancelAll()
      #expect(await group.next() == true)
    }
  }
}
