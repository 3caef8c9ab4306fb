internal import NetworkLab

/// The cgroups of this machine (cgroups(7)), which containers require.
///
/// cgroup v1 has one hierarchy per controller, while v2 has a single hierarchy in which each directory delegates
/// controllers to its children. Inside a container the hierarchies are often read-only, or the container's own
/// processes prevent delegation.
struct ControlGroups: Sendable {
  static let requiredControllers = ["cpu", "cpuset", "memory", "pids"]

  var root = "/sys/fs/cgroup"

  private var isUnified: Bool { LabFiles.exists("\(root)/cgroup.controllers") }

  /// Returns the reason why nodes cannot use cgroups, or nil if they can.
  func unmetRequirement() -> ClusterRequirementError? {
    let present = isUnified ? words(in: "cgroup.controllers") : LabFiles.list(root)
    let missing = Self.requiredControllers.filter { !present.contains($0) }
    guard missing.isEmpty else { return .cgroupControllersMissing(missing) }
    guard isUnified else {
      return Self.requiredControllers.map { "\(root)/\($0)" }.first { !LabFiles.isWritable($0) }
        .map { .cgroupsNotWritable($0) }
    }
    guard LabFiles.isWritable(root) else { return .cgroupsNotWritable(root) }
    let file = "cgroup.subtree_control"
    for name in Self.requiredControllers where !words(in: file).contains(name) {
      do {
        try LabFiles.append("+\(name)", to: "\(root)/\(file)")
      } catch {
        return .cgroupsNotWritable("\(root)/\(file)")
      }
    }
    return nil
  }

  private func words(in file: String) -> [String] {
    ((try? LabFiles.read("\(root)/\(file)")) ?? "").split(whereSeparator: \.isWhitespace)
      .map(String.init)
  }
}
