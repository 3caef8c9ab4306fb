import Foundation
import Testing

@testable import LabCluster

struct NodeDiskTests {
  @Test func `A full disk is reported with the missing space`() async throws {
    let fault = try await NodeDisk.fault(of: "/nowhere", need: 2_000_000_000)
    for detail in ["/nowhere", " 0 MB", " 2000 MB"] { #expect(fault?.contains(detail) == true) }
  }

  @Test func `Nodes send four heartbeats per grace period`() {
    #expect(KubernetesCluster.heartbeat(gracePeriod: nil) == "")
    #expect(
      KubernetesCluster.heartbeat(gracePeriod: .seconds(8))
        == "nodeLeaseDurationSeconds: 8\nnodeStatusUpdateFrequency: 2s")
  }
}
