internal import NetworkLab

/// The directory for the files of nodes and their containers.
///
/// containerd uses overlayfs to layer a container's files over its image. Some file systems do not support that, such
/// as a container's root file system, which is itself an overlay. Nodes also stop accepting Pods when their disk is
/// full.
enum NodeDisk {
  private static let baseDirectory = "/var/lib/metallb-lab"

  /// Returns the required disk space in bytes, including images, container data and etcd data.
  static func requiredBytes(nodes: Int) -> UInt64 { 1_000_000_000 + UInt64(nodes) * 500_000_000 }

  /// Creates the directory, which is removed together with the lab.
  static func make(for lab: Lab, nodes: Int) async throws -> String {
    var reasons: [String] = []
    for directory in ["\(baseDirectory)/\(lab.name)", "\(lab.directory)/kubernetes"] {
      try lab.journal.append(.directory(directory))
      do { try LabFiles.makeDirectory(directory) } catch {
        reasons.append("\(error)")
        continue
      }
      guard
        let reason = try await unsuitabilityReason(
          for: directory, requiredBytes: requiredBytes(nodes: nodes))
      else {
        return directory
      }
      reasons.append(reason)
      try LabFiles.remove(directory)
    }
    throw ClusterRequirementError.noSuitableStorage(reasons)
  }

  /// Returns the reason why a directory is unsuitable, or nil if it is suitable.
  static func unsuitabilityReason(for directory: String, requiredBytes: UInt64) async throws
    -> String?
  {
    let free = LabFiles.freeBytes(in: directory)
    guard free >= requiredBytes else {
      return
        "\(directory) has \(free / 1_000_000) MB free, but the lab requires \(requiredBytes / 1_000_000) MB"
    }
    let overlay = try await CommandRunner.runUnchecked([
      "unshare", "--mount", "sh", "-c",
      """
      cd "$0" && mkdir lower upper work all || exit
      mount -t overlay lab -o lowerdir=lower,upperdir=upper,workdir=work all; status=$?
      umount all 2>/dev/null
      rm -rf lower upper work all
      exit $status
      """, directory,
    ])
    return overlay.status.isSuccess
      ? nil : "\(directory) does not support overlayfs (mount a different file system there)"
  }
}
