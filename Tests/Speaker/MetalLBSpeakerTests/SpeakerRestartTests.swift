import Layer2
import Layer2Transport
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests speakers that answer on each other's behalf, gossiping over the loopback interface.
@Suite(.timeLimit(.minutes(2))) struct SpeakerRestartTests {
  private let hosts = GossipHosts()

  private func withSpeaker(
    _ index: Int, of scene: Scene,
    _ body: (RunningSpeaker<RecordedAnnouncer>) async throws -> Void
  ) async throws {
    var options = try hosts.options(index)
    options.watchesNodes = true
    let announcer = RecordedAnnouncer(interfaces: [])
    let interface = ResponderInterface(
      index: 1, name: "eth0", hardwareAddress: try hardwareAddress(index))
    announcer.setInterfaces([
      InterfaceStatus(index: 1, name: "eth0", usability: .usable(interface))
    ])
    try await scene.withSpeaker(
      on: scene.nodes[index], announcer: announcer, change: { $0.gossip = options }, body)
  }

  private func hardwareAddress(_ index: Int) throws -> MACAddress {
    try #require(MACAddress(number: 0x0200_0000_0001 + UInt64(index)))
  }

  @Test func `While a speaker restarts, another speaker answers with its MAC address`()
    async throws
  {
    try await Scene.with { scene in
      try await hosts.placePods(scene)
      let links = LinkAddresses(["eth0": try hardwareAddress(0)])
      try await withSpeaker(1, of: scene) { second in
        try await second.isAnnouncing([scene.address])
        for _ in 0..<2 {
          try await withSpeaker(0, of: scene) { first in
            try await first.isAnnouncing([scene.address])
            try await second.announcer.eventually { $0.announced == [:] && $0.assisted == [:] }
          }
          try await second.announcer.eventually { $0.assisted == [scene.address: links] }
          #expect(second.announcer.current.announced == [:])
        }
      }
    }
  }
}
