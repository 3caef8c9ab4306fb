import Foundation
import KubernetesAPI
import KubernetesClient
import NetworkAddresses
import Synchronization
import Testing

@testable import MetalLBSpeaker

/// Assigns each speaker in a test its own loopback address and the fast gossip profile.
struct GossipHosts {
  private static let instanceCounter = Atomic<UInt8>(0)
  private let instanceNumber = Self.instanceCounter.wrappingAdd(1, ordering: .relaxed).newValue

  func address(ofSpeaker index: Int) throws -> IPAddress {
    let process = ProcessInfo.processInfo.processIdentifier
    return try #require(
      IPAddress(bytes: [
        127, 128 + UInt8(process >> 8 & 0x3f), UInt8(process & 0xff),
        instanceNumber * 8 + UInt8(index) + 1,
      ]))
  }

  func options(forSpeaker index: Int) throws -> GossipOptions {
    var options = GossipOptions(bindAddress: try address(ofSpeaker: index))
    options.profile = .fast
    options.tuningPath = "/does/not/exist"
    return options
  }

  /// Sets the IP of each speaker Pod to its gossip address.
  func assignPodIPs(in fixture: SpeakerFixture) async throws {
    for (index, node) in fixture.nodes.enumerated() {
      var pod = try await fixture.client.get(
        Pod.self, "speaker-\(node)", namespace: fixture.namespace)
      pod.status?.podIP = "\(try address(ofSpeaker: index))"
      _ = try await fixture.client.updateStatus(pod)
    }
  }
}
