import Foundation
import Testing

@testable import LabCluster

struct NodeDiskTests {
  @Test func `A full disk is reported with the free and the required space`() async throws {
    let problem = try await NodeDisk.unsuitabilityReason(
      for: "/nowhere", requiredBytes: 2_000_000_000)
    for detail in ["/nowhere", " 0 MB", " 2000 MB"] { #expect(problem?.contains(detail) == true) }
  }
}
