import Testing

import Timekeeping

@Suite struct LatchTests {
  @Test func `Waiting ends when the gate opens`() async throws {
    let gate = Latch()
    #expect(!gate.isOpen)
    async let first: Void = gate.wait()
    async let second: Void = gate.wait()
    gate.open()
    try await first
    try await second
    try await gate.wait()
    #expect(gate.isOpen)
  }

  @Test func `A canceled task stops waiting`() async {
    let gate = Latch()
    await withTaskGroup(of: Bool.self) { group in
      group.addTask {
        do {
          try await gate.wait()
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
