package import NetworkLab
private import Glibc

/// The Kubernetes binaries in a single directory, as installed by `hack/lib/kubernetes`.
package struct KubernetesBinaries: Sendable, Hashable {
  package let directory: String

  private static let requiredNames = [
    "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy",
    "containerd", "containerd-shim-runc-v2", "ctr", "runc", "bridge", "host-local", "loopback",
    "portmap",
  ]

  /// The tools that nodes need in addition to the Kubernetes binaries.
  package static let tools = [
    RequiredTool(name: "iptables", package: "iptables"),
    RequiredTool(name: "conntrack", package: "conntrack"),
    RequiredTool(name: "nft", package: "nftables"), RequiredTool(name: "mount", package: "mount"),
    RequiredTool(name: "bash", package: "bash"), RequiredTool(name: "tar", package: "tar"),
    RequiredTool(name: "sha256sum", package: "coreutils"),
  ]

  /// An error that lists the Kubernetes binaries that are missing from a directory.
  package struct MissingBinariesError: Error, Sendable, Hashable, CustomStringConvertible {
    package var names: [String]
    package var directory: String

    package var description: String {
      "Kubernetes binaries not found in \(directory): \(names.joined(separator: ", ")). "
        + "Run hack/lib/kubernetes to download them, or set --kubernetes to the directory that contains them."
    }
  }

  /// Checks that a directory contains all required binaries.
  ///
  /// - Parameter directory: The directory to check. If nil, defaults to `.build/kubernetes/bin` in the checkout where
  ///   this executable was built.
  package init(directory: String?) throws(MissingBinariesError) {
    let directory = directory ?? "\(LabFiles.checkoutDirectory)/.build/kubernetes/bin"
    let missing = LabRequirements.missingTools(
      Self.requiredNames.map { RequiredTool(name: $0, package: "") }, path: [directory])
    guard missing.isEmpty else {
      throw MissingBinariesError(names: missing.map(\.name), directory: directory)
    }
    self.directory = (try? LabFiles.resolve(directory)) ?? directory
  }

  package func path(_ name: String) -> String { "\(directory)/\(name)" }

  /// Returns nftables, or iptables before Kubernetes 1.31, where the nftables mode is missing or an alpha feature.
  package func defaultProxyMode() async throws -> ProxyMode {
    // For example, "Kubernetes v1.29.4"
    let version = try await CommandRunner.run([path("kube-proxy"), "--version"])
    let minor = version.split(separator: ".").dropFirst().first.flatMap { Int($0) }
    return minor ?? .max < 31 ? .iptables : .nftables
  }

  /// The environment of the Kubernetes processes, which inherit only the settings of the Go runtime.
  var environment: [String: String] {
    let path = ([directory] + LabRequirements.searchPath).joined(separator: ":")
    var variables = ["PATH": path, "HOME": "/root"]
    for name in ["GOGC", "GOMAXPROCS"] {
      variables[name] = getenv(name).map { String(cString: $0) }
    }
    return variables
  }
}
