/// Why this machine cannot run a cluster. Each says what to do.
package enum ClusterObstacle: Error, Sendable, Hashable, CustomStringConvertible {
  /// The kernel offers no control groups of these kinds, or another program has taken them all.
  case controlGroupsMissing([String])
  /// Control groups belong to another program, as in a container.
  case controlGroupsLocked(String)
  /// No folder for the files of containers will do; each with its reason.
  case noDisk([String])
  /// The API server runs, and this machine does not reach it.
  case firewall(String)

  package var description: String {
    switch self {
    case .controlGroupsMissing(let kinds):
      "this machine has no control groups for \(kinds.joined(separator: ", ")), which containers need: "
        + "enable them in its kernel (cgroup_enable=memory), or in a container, start that with --privileged --cgroupns=host"
    case .controlGroupsLocked(let path):
      "\(path) cannot be changed, and containers need control groups: run the lab as root of the machine, "
        + "or in a container that was started with --privileged --cgroupns=host"
    case .noDisk(let reasons):
      "no folder can hold the files of containers: \(reasons.joined(separator: "; "))"
    case .firewall(let address):
      "the API server answers in the lab, and this machine does not reach it at \(address): "
        + "let its firewall accept packets on interfaces mlab-*"
    }
  }
}
