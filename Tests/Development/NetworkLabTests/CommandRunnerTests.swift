import NetworkLab
import Testing

@Suite struct CommandRunnerTests {
  @Test(arguments: ["echo", "/bin/echo"])
  func `A command can be specified by name or by path`(binary: String) async throws {
    #expect(try await CommandRunner.run([binary, "a b"]) == "a b\n")
  }
}
