import Layer2
import Layer2Transport
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests speakers that answer on each other's behalf, gossiping over the loopback interface.
@Suite(.timeLimit(.minutes(2))) struct SpeakerRestartTests {
  private let hosts = GossipHosts()

  private func withSpeaker(
    _ index: Int, of fixture: SpeakerFixture,
    _ body: (RunningSpeaker<FakeLayer2Daemon>) async throws -> Void
  ) async throws {
    var options = try hosts.options(forSpeaker: index)
    options.usesKernelProbes = true
    let announcer = FakeLayer2Daemon(interfaces: [])
    let interface = ResponderInterface(
      index: 1, name: "eth0", macAddress: try macAddress(index))
    announcer.setInterfaces([
      InterfaceStatus(index: 1, name: "eth0", usability: .usable(interface))
    ])
    try await fixture.withSpeaker(
      on: fixture.nodes[index], announcer: announcer,
      change: {
        $0.gossip = options
        // A speaker whose Pod is gone expects to be replaced.
        $0.podName = "deleted"
      }, body)
  }

  private func macAddress(_ index: Int) throws -> MACAddress {
    try #require(MACAddress(number: 0x0200_0000_0001 + UInt64(index)))
  }

  @Test func `While a speaker restarts, another speaker answers with its MAC address`()
    async throws
  {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      let links = ["eth0": try macAddress(0)]
      try await withSpeaker(1, of: fixture) { second in
        try await second.waitUntilAnnouncing([fixture.address])
        for _ in 0..<2 {
          try await withSpeaker(0, of: fixture) { first in
            try await first.waitUntilAnnouncing([fixture.address])
            try await second.announcer.eventually {
              $0.announcedAddresses == [:] && $0.assistedAddresses == [:]
            }
          }
          try await second.announcer.eventually { $0.assistedAddresses == [fixture.address: links] }
          #expect(second.announcer.current.announcedAddresses == [:])
        }
      }
    }
  }
}
