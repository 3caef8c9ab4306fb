import Foundation
import Testing

@testable import LabCluster

/// Simulates the cgroup hierarchies of machines and containers with plain directories.
struct ControlGroupsTests {
  /// - Parameter files: The file contents, keyed by path. A nil value creates a directory.
  private func unmetRequirement(_ files: [String: String?]) throws -> ClusterRequirementError? {
    let root = FileManager.default.temporaryDirectory.appending(
      path: "metallb-groups-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: root) }
    for (path, content) in files {
      let url = root.appending(path: path)
      if let content {
        try FileManager.default.createDirectory(at: root, withIntermediateDirectories: true)
        try Data(content.utf8).write(to: url)
      } else {
        try FileManager.default.createDirectory(at: url, withIntermediateDirectories: true)
      }
    }
    return ControlGroups(root: root.path).unmetRequirement()
  }

  @Test func `cgroup v1 with one hierarchy per controller is accepted`() throws {
    #expect(try unmetRequirement(["cpu": nil, "cpuset": nil, "memory": nil, "pids": nil]) == nil)
  }

  @Test func `A controller that is disabled in the kernel is reported`() throws {
    #expect(
      try unmetRequirement(["cpu": nil, "cpuset": nil, "pids": nil])
        == .cgroupControllersMissing(["memory"]))
    let files = ["cgroup.controllers": "cpuset cpu io pids", "cgroup.subtree_control": ""]
    #expect(try unmetRequirement(files) == .cgroupControllersMissing(["memory"]))
  }

  @Test func `A unified hierarchy that delegates its controllers is accepted`() throws {
    let files = [
      "cgroup.controllers": "cpuset cpu io memory pids", "cgroup.subtree_control": "cpu",
    ]
    #expect(try unmetRequirement(files) == nil)
  }

  @Test func `A hierarchy that cannot delegate controllers is reported as not writable`() throws {
    let files = ["cgroup.controllers": "cpuset cpu memory pids", "cgroup.subtree_control": nil]
    guard case .cgroupsNotWritable(let path) = try unmetRequirement(files) else {
      Issue.record("nothing was found")
      return
    }
    #expect(path.hasSuffix("/cgroup.subtree_control"))
  }
}
