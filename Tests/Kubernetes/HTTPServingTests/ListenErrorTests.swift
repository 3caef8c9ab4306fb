import HTTPServing
import Logging
import Testing

@Suite(.timeLimit(.minutes(3))) struct ListenErrorTests {
  @Test func `The error for a port in use includes the port`() async throws {
    let logger = Logger(label: "test")
    try await withService({ onListening in
      HealthEndpoint(
        address: .loopback(port: 0), readiness: Readiness([]), logger: logger,
        onListening: onListening)
    }) { (server: EndpointClient) async throws in
      let port = try #require(server.baseURL.split(separator: ":").last.flatMap { Int($0) })
      let second = HealthEndpoint(
        address: .loopback(port: port), readiness: Readiness([]), logger: logger)
      let error = await #expect(throws: ListenError.self) { try await second.run() }
      #expect(error?.isAddressInUse == true)
      #expect(error?.description.contains("port \(port)") == true)
    }
  }

  @Test func `The error for a nonlocal address includes the address`() async throws {
    let endpoint = HealthEndpoint(
      address: ListenAddress(host: "203.0.113.1", port: 0), readiness: Readiness([]),
      logger: Logger(label: "test"))
    let error = await #expect(throws: ListenError.self) { try await endpoint.run() }
    #expect(
      error?.description
        == "cannot listen on 203.0.113.1 port 0: cannot assign requested address")
  }
}
