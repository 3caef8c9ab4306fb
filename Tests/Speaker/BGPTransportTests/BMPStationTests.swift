import BGP
import BGPTransport
import Foundation
import NamespaceTesting
import NetworkAddresses
import Testing

/// Tests the export of routes to a BMP station.
@Suite(.tags(.namespaces), .needsNamespaces, .timeLimit(.minutes(2)))
struct BMPStationTests {
  /// A station that writes everything it receives to a file.
  private static let stationScript = """
    import socket, sys
    server = socket.create_server(("10.99.0.2", 5000))
    with open(sys.argv[1], "wb", 0) as file:
      while True:
        connection, _ = server.accept()
        while data := connection.recv(65536):
          file.write(data)
    """

  /// Returns the types and bodies of the complete messages.
  private func messages(_ bytes: [UInt8]) -> [(type: UInt8, body: ArraySlice<UInt8>)] {
    var messages: [(type: UInt8, body: ArraySlice<UInt8>)] = []
    var rest = bytes[...]
    while rest.count >= 6 {
      let length = rest.dropFirst().prefix(4).reduce(0) { $0 << 8 | Int($1) }
      guard rest.first == 3, (6...rest.count).contains(length) else { break }
      messages.append((rest[rest.startIndex + 5], rest.prefix(length).dropFirst(6)))
      rest = rest.dropFirst(length)
    }
    return messages
  }

  @Test func `A station that starts late receives all routes, then changes, then Peer Down`()
    async throws
  {
    let file = FileManager.default.temporaryDirectory.appending(
      path: "station-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: file) }
    @Sendable func received() -> [(type: UInt8, body: ArraySlice<UInt8>)] {
      messages((try? Data(contentsOf: file)).map(Array.init) ?? [])
    }
    @Sendable func has(_ prefix: [UInt8]) -> Bool {
      received().contains { message in
        message.type == 0
          && message.body.indices.contains { message.body[$0...].starts(with: prefix) }
      }
    }
    let router = Router(implementation: .bird)
    let station = try #require(BMPStation("10.99.0.2:5000", systemName: "node-1"))
    try await RouterLink.with { link in
      try await router.run(in: link.router) {
        let first = try RouterLink.route("203.0.113.1/32")
        try await link.runSpeaker(
          [RouterLink.peerSettings(for: router)], routes: [first], station: station
        ) {
          speaker in
          try await router.waitForRoute("203.0.113.1/32", in: link.router)
          try await TestProcess.run(
            [
              "ip", "netns", "exec", link.router.name, "python3", "-c", Self.stationScript,
              file.path,
            ]
          ) {
            try await TestProcess.waitUntil("the existing route") { has([32, 203, 0, 113, 1]) }
            speaker.setRoutes(
              [first, try RouterLink.route("203.0.113.2/32")], of: RouterLink.service)
            try await TestProcess.waitUntil("the new route") { has([32, 203, 0, 113, 2]) }
            await speaker.shutDown(.withdraw, within: .seconds(2))
            try await TestProcess.waitUntil("the end of the session") {
              received().contains { $0.type == 2 }
            }
          }
        }
      }
    }
    #expect(received().map(\.type).prefix(3) == [4, 3, 0])
  }
}
