import AsyncHTTPClient
import Foundation
import HTTPServing
import Logging
import NIOCore
import NIOHTTP1
import Testing

@Suite(.timeLimit(.minutes(3))) struct HealthEndpointTests {
  @Test func `Liveness passes immediately; readiness waits for every check`() async throws {
    let readiness = Readiness(["caches", "config"])
    try await withService({ onListening in
      HealthEndpoint(
        address: .loopback(port: 0), readiness: readiness, logger: Logger(label: "test"),
        onListening: onListening)
    }) { (server: EndpointClient) async throws in
      let ok = Response(status: 200, body: "ok", contentType: "text/plain; charset=utf-8")
      #expect(try await server.get("/healthz") == ok)
      #expect(try await server.get("/readyz").status == 503)
      #expect(
        try await server.get("/readyz").body == "caches: not ready yet\nconfig: not ready yet")
      readiness.markReady("caches")
      #expect(try await server.get("/readyz").body == "config: not ready yet")
      readiness.markReady("config")
      #expect(try await server.get("/readyz") == ok)
      readiness.report("sockets", failure: "no interface")
      #expect(try await server.get("/readyz").body == "sockets: no interface")
      #expect(try await server.get("/healthz") == ok)
      #expect(try await server.get("/other").status == 404)
    }
  }

  @Test func `Responses have a Date header in the HTTP date format`() async throws {
    #expect(String.httpDate(784_111_777) == "Sun, 06 Nov 1994 08:49:37 GMT")
    try await withService({ onListening in
      HealthEndpoint(
        address: .loopback(port: 0), readiness: Readiness([]), logger: Logger(label: "test"),
        onListening: onListening)
    }) { server in
      let before = Int(Date.now.timeIntervalSince1970)
      let request = HTTPClientRequest(url: server.baseURL + "/healthz")
      let response = try await server.client.execute(request, timeout: .seconds(10))
      let after = Int(Date.now.timeIntervalSince1970)
      let date = try #require(response.headers.first(name: "date"))
      #expect((before...after).contains { String.httpDate($0) == date })
    }
  }
}
