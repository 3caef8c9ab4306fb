package import NetworkLab

/// The Kubernetes binaries in a single directory, as installed by `hack/kubernetes`.
package struct KubernetesPrograms: Sendable, Hashable {
  package let folder: String

  private static let names = [
    "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy",
    "containerd", "containerd-shim-runc-v2", "ctr", "runc", "bridge", "host-local", "loopback",
    "portmap",
  ]

  /// The other tools that nodes run.
  package static let tools = [
    RequiredTool(name: "iptables", package: "iptables"),
    RequiredTool(name: "conntrack", package: "conntrack"),
    RequiredTool(name: "nft", package: "nftables"), RequiredTool(name: "mount", package: "mount"),
    RequiredTool(name: "bash", package: "bash"), RequiredTool(name: "tar", package: "tar"),
    RequiredTool(name: "sha256sum", package: "coreutils"),
  ]

  /// An error that lists the Kubernetes binaries that are missing from a directory.
  package struct Missing: Error, Sendable, Hashable, CustomStringConvertible {
    package var names: [String]
    package var folder: String

    package var description: String {
      "Kubernetes binaries not found in \(folder): \(names.joined(separator: ", ")). "
        + "Run hack/kubernetes to download them, or set --kubernetes to the directory that contains them."
    }
  }

  /// - Parameter folder: The directory, or nil for `.build/kubernetes/bin` in the checkout in which this binary was
  ///   built.
  package init(folder: String?) throws(Missing) {
    let folder = folder ?? Self.defaultFolder
    let missing = LabRequirements.missingTools(
      Self.names.map { RequiredTool(name: $0, package: "") }, path: [folder])
    guard missing.isEmpty else { throw Missing(names: missing.map(\.name), folder: folder) }
    self.folder = (try? LabFiles.resolve(folder)) ?? folder
  }

  /// The lab and the tests are built in `.build/PLATFORM/CONFIGURATION`.
  private static var defaultFolder: String {
    let program = LabFiles.target(ofLink: "/proc/self/exe") ?? ""
    let build = program.split(separator: "/").dropLast(3).map { "/\($0)" }.joined()
    return "\(build)/kubernetes/bin"
  }

  package func path(_ name: String) -> String { "\(folder)/\(name)" }

  var environment: [String: String] {
    ["PATH": ([folder] + LabRequirements.searchPath).joined(separator: ":"), "HOME": "/root"]
  }
}
