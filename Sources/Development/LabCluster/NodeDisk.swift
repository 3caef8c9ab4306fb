internal import NetworkLab

/// The directory for the files of nodes and their containers.
///
/// containerd uses overlayfs to layer a container's files over its image. Not every file system supports that, for
/// example one that is itself an overlay, as in a container. Nodes also stop accepting Pods when their disk is full.
enum NodeDisk {
  private static let common = "/var/lib/metallb-lab"

  /// Returns the space in bytes that is needed for images and for the data that containers and etcd write.
  static func need(nodes: Int) -> UInt64 { 1_000_000_000 + UInt64(nodes) * 500_000_000 }

  /// Creates the directory, which is removed together with the lab.
  static func make(for lab: Lab, nodes: Int) async throws -> String {
    var reasons: [String] = []
    for folder in ["\(common)/\(lab.name)", "\(lab.directory)/kubernetes"] {
      try lab.journal.append(.directory(folder))
      do { try LabFiles.makeDirectory(folder) } catch {
        reasons.append("\(error)")
        continue
      }
      guard let reason = try await fault(of: folder, need: need(nodes: nodes)) else {
        return folder
      }
      reasons.append(reason)
      try LabFiles.remove(folder)
    }
    throw ClusterObstacle.noDisk(reasons)
  }

  /// Returns the reason why a directory is unsuitable, or nil if it is suitable.
  static func fault(of folder: String, need: UInt64) async throws -> String? {
    let free = LabFiles.freeBytes(in: folder)
    guard free >= need else {
      return
        "\(folder) has \(free / 1_000_000) MB free, but the lab requires \(need / 1_000_000) MB"
    }
    let overlay = try await Tool.attempt([
      "unshare", "--mount", "sh", "-c",
      """
      cd "$0" && mkdir lower upper work all || exit
      mount -t overlay lab -o lowerdir=lower,upperdir=upper,workdir=work all; status=$?
      umount all 2>/dev/null
      rm -rf lower upper work all
      exit $status
      """, folder,
    ])
    return overlay.status.isSuccess
      ? nil : "\(folder) does not support overlayfs (mount a different file system there)"
  }
}
