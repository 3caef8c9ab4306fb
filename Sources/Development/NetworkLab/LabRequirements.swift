private import Glibc

/// A tool that a lab runs, and the Debian package that provides it.
package struct RequiredTool: Sendable, Hashable {
  package let name: String
  package let package: String

  package init(name: String, package: String) {
    self.name = name
    self.package = package
  }
}

/// The requirements that a machine must meet to run a lab.
package enum LabRequirements {
  /// All tools that this module runs.
  package static let tools = [
    RequiredTool(name: "ip", package: "iproute2"),
    RequiredTool(name: "nft", package: "nftables"),
    RequiredTool(name: "tcpdump", package: "tcpdump"),
    RequiredTool(name: "nsenter", package: "util-linux"),
    RequiredTool(name: "unshare", package: "util-linux"),
    RequiredTool(name: "flock", package: "util-linux"),
    RequiredTool(name: "pivot_root", package: "util-linux"),
  ]

  /// The effective capabilities required to create namespaces, mounts and links. The bit numbers come from
  /// `linux/capability.h`.
  static let requiredCapabilities = [
    (name: "CAP_NET_ADMIN", bit: 12), (name: "CAP_SYS_ADMIN", bit: 21),
  ]

  /// Returns the reason why a lab cannot run here, or nil if it can.
  ///
  /// - Parameter additionalTools: Tools that are required in addition to this module's tools.
  package static func unmetRequirement(additionalTools: [RequiredTool] = []) -> LabError? {
    let status = (try? LabFiles.read("/proc/self/status")) ?? ""
    let missing = missingCapabilities(inStatus: status)
    if !missing.isEmpty { return .notPrivileged(missing: missing) }
    let absent = missingTools(tools + additionalTools, path: searchPath)
    return absent.isEmpty ? nil : .missingTools(absent)
  }

  /// Parses the `CapEff` line of `/proc/self/status`. If the line is absent, all capabilities count as missing.
  static func missingCapabilities(inStatus status: String) -> [String] {
    let line = status.split(separator: "\n").first { $0.hasPrefix("CapEff:") }
    let digits = line?.dropFirst("CapEff:".count).drop { $0 == "\t" || $0 == " " } ?? ""
    let effective = UInt64(digits, radix: 16) ?? 0
    return requiredCapabilities.filter { effective >> UInt64($0.bit) & 1 == 0 }.map(\.name)
  }

  /// Returns the tools that have no executable on the search path.
  package static func missingTools(_ tools: [RequiredTool], path: [String]) -> [RequiredTool] {
    tools.filter { tool in !path.contains { access("\($0)/\(tool.name)", X_OK) == 0 } }
  }

  /// The PATH, extended with the system directories that a user's PATH may omit.
  package static var searchPath: [String] {
    let path = getenv("PATH").map { String(cString: $0) } ?? ""
    return path.split(separator: ":").map(String.init) + ["/usr/sbin", "/sbin", "/usr/bin", "/bin"]
  }
}
