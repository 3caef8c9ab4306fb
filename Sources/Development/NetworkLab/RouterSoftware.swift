/// A BGP routing daemon, as packaged by Debian.
package enum RouterSoftware: String, Sendable, Hashable, CaseIterable {
  case frr, bird

  /// The display name.
  package var title: String {
    switch self {
    case .frr: "FRR"
    case .bird: "BIRD"
    }
  }

  /// The tools that this router needs in addition to the standard lab tools.
  package var tools: [RequiredTool] {
    switch self {
    case .frr:
      [
        RequiredTool(name: "vtysh", package: "frr"), RequiredTool(name: "bash", package: "bash"),
      ]
    case .bird: [RequiredTool(name: "bird", package: "bird2")]
    }
  }

  /// Commands that show sessions and routes.
  package var showCommands: [String] {
    switch self {
    case .frr: ["vtysh -c 'show bgp summary'", "vtysh -c 'show bgp ipv4 unicast'"]
    case .bird: ["birdc show protocols", "birdc show route all"]
    }
  }

  static let frrDirectory = "/usr/lib/frr"

  /// The user, group and PAM files that FRR needs in a sandbox, keyed by path. FRR switches to the `frr` user, and
  /// vtysh uses PAM. The `frr` user gets UID 0, so it owns every file in the sandbox.
  package static let frrUserFiles = [
    "/etc/passwd": "root:x:0:0::/:/bin/sh\nfrr:x:0:0::/:/bin/sh\n",
    "/etc/group": "root:x:0:\nfrr:x:0:\nfrrvty:x:0:frr\n",
    "/etc/pam.d/frr": "auth sufficient pam_permit.so\naccount sufficient pam_permit.so\n",
  ]
}
