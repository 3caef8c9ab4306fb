/// A reason why this machine cannot run a cluster. Each description includes a fix.
package enum ClusterRequirementError: Error, Sendable, Hashable, CustomStringConvertible {
  /// These cgroup controllers are not available.
  case cgroupControllersMissing([String])
  /// This cgroup path is not writable, which is common in a container.
  case cgroupsNotWritable(String)
  /// No directory is suitable for container storage. The associated value explains why each candidate was rejected.
  case noSuitableStorage([String])
  /// The API server at this address accepts connections from inside the lab, but not from this machine.
  case blockedByFirewall(String)

  package var description: String {
    switch self {
    case .cgroupControllersMissing(let kinds):
      "required cgroup controllers are not available: \(kinds.joined(separator: ", ")). "
        + "Enable them in the kernel (for example, with cgroup_enable=memory). "
        + "If the lab runs in a container, start the container with --privileged --cgroupns=host."
    case .cgroupsNotWritable(let path):
      "cannot create cgroups because \(path) is not writable. Run the lab as root on the host, "
        + "or in a container that was started with --privileged --cgroupns=host."
    case .noSuitableStorage(let reasons):
      "no directory is suitable for container storage: \(reasons.joined(separator: "; "))"
    case .blockedByFirewall(let address):
      "the API server at \(address) accepts connections from inside the lab, but not from this machine. "
        + "Check that the firewall allows traffic on the mlab-* interfaces."
    }
  }
}
