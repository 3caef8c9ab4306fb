import NetworkLab
import Testing

@Suite struct ToolTests {
  @Test(arguments: ["echo", "/bin/echo"])
  func `A command can be specified by name or by path`(program: String) async throws {
    #expect(try await Tool.run([program, "a b"]) == "a b\n")
  }
}
