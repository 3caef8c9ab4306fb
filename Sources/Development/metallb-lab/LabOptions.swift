import ArgumentParser
import KubectlPlugin
import LabCluster
import LabScenarios
import NetworkLab
import OperatorRendering
import Reports

/// The options shared by all commands that start a cluster.
struct LabOptions: ParsableArguments {
  @Option(help: .init("The number of nodes.", valueName: "count"))
  var nodes = 3

  @Option(
    help: .init(
      "The kube-proxy mode. The default is nftables, or iptables before Kubernetes 1.31.",
      valueName: "mode"))
  var proxy: ProxyMode?

  @Flag(help: "Assign both IPv4 and IPv6 addresses to nodes, Pods and Services.")
  var dualStack = false

  @Flag(
    name: .customLong("disable-ipv6"),
    help: "Set net.ipv6.conf.all.disable_ipv6=1 on the nodes and in the Pods.")
  var disablesIPv6 = false

  @Option(
    help: .init(
      "The file to write the administrator's kubeconfig to. Defaults to a file in the lab's directory.",
      valueName: "file"))
  var kubeconfig: String?

  @Option(
    help: .init(
      "The directory that contains the Kubernetes binaries. Defaults to .build/kubernetes/bin, where hack/lib/kubernetes installs them.",
      valueName: "directory"))
  var kubernetes: String?

  @Option(
    help: .init(
      "The metallb executable to run on the nodes. Defaults to the one in the same directory as metallb-lab.",
      valueName: "file"))
  var metallb: String?

  @Option(
    help: .init(
      "An additional name for the MetalLB image on the nodes. Can be repeated.", valueName: "name"))
  var image: [String] = []

  @Option(
    help: .init(
      "An older metallb executable, to test upgrades. Its image has the name in that version's manifest.",
      valueName: "file"))
  var previous: String?

  @Option(
    help: .init(
      """
      A directory that contains upstream MetalLB's controller and speaker binaries. They are imported as images and tagged \
      with the name of the directory, such as localhost/speaker:v0.16.1.
      """, valueName: "directory"))
  var upstream: String?

  func validate() throws {
    guard !(dualStack && disablesIPv6) else {
      throw ValidationError("--dual-stack and --disable-ipv6 cannot be used together.")
    }
    guard 1...ClusterTopology.maximumNodeCount ~= nodes else {
      throw ValidationError("--nodes must be between 1 and \(ClusterTopology.maximumNodeCount).")
    }
  }

  private struct MetalLBNotFound: Error, CustomStringConvertible {
    let path: String
    var description: String {
      "the metallb executable was not found at \(path): use hack/lab to build it, or set --metallb to its path"
    }
  }

  /// Returns the absolute path of the `metallb` executable.
  func metallbPath() throws -> String {
    let path = try metallb ?? "\(LabFiles.executableDirectory())/metallb"
    guard LabFiles.exists(path) else { throw MetalLBNotFound(path: path) }
    return try LabFiles.resolve(path)
  }

  /// Locates the Kubernetes binaries.
  func binaries() throws -> KubernetesBinaries { try KubernetesBinaries(directory: kubernetes) }

  /// Checks that this machine can run a lab, and returns the options for starting it.
  ///
  /// - Parameter hasFRR: Whether the nodes need the FRR image.
  func sessionOptions(
    router: RouterSoftware? = nil, hasFRR: Bool = false
  ) async throws -> LabSession.Options {
    let hasFRR = hasFRR || router == .frr
    if let unmetRequirement = LabSession.unmetRequirement(router: router, hasFRR: hasFRR) {
      throw unmetRequirement
    }
    var cluster = KubernetesCluster.Settings(
      binaries: try binaries(),
      images: [
        try await LabImages.archive(
          metallb: metallbPath(), names: [OperatorManifest.defaultImage] + image, hasFRR: hasFRR)
      ] + (upstream.map { [LabImages.upstreamArchive(from: $0)] } ?? []))
    if let previous {
      cluster.images.append(
        try await LabImages.previousArchive(metallb: LabFiles.resolve(previous)))
    }
    cluster.proxyMode =
      if let proxy { proxy } else { try await cluster.binaries.defaultProxyMode() }
    var options = LabSession.Options(cluster: cluster)
    options.nodes = nodes
    options.isDualStack = dualStack
    options.disablesIPv6 = disablesIPv6
    options.kubeconfig = kubeconfig
    options.router = router
    for journal in LabJournal.all() where (try? journal.ownerProcessID()) == nil {
      writeToStandardError(
        "Warning: lab \(journal.labName) was not shut down cleanly. To remove it, run: hack/lab down \(journal.labName)"
      )
    }
    writeToStandardError(
      "Starting a \(nodes)-node Kubernetes cluster. This usually takes less than 30 seconds.")
    return options
  }

  /// Runs a scenario in a new lab, and prints the state of the cluster if the scenario fails.
  func withScenario<Value: Sendable>(
    _ timeline: Timeline, router: RouterSoftware? = nil, manifest: String? = nil,
    changes: Set<LabScenario.SettingSwitch> = [],
    _ body: @escaping @Sendable (LabScenario, LabSession) async throws -> Value
  ) async throws -> Value {
    let options = try await sessionOptions(router: router, hasFRR: changes.contains(.backend))
    let manifest =
      try manifest
      ?? OperatorManifest(
        platform: .kubernetes, image: ImageReference(OperatorManifest.defaultImage)
      ).manifest()
    return try await withLabSession(options) { session in
      do {
        let scenario = LabScenario(
          session: session, timeline: timeline, manifest: manifest, settingSwitches: changes)
        return try await body(scenario, session)
      } catch {
        if !Task.isCancelled {
          writeToStandardError(TerminalText(verbatim: await session.diagnostics()))
        }
        throw error
      }
    }
  }
}

/// The options of the commands that can add a router to the lab.
struct RouterOptions: ParsableArguments {
  @Option(help: .init("Add a BGP router that runs this software.", valueName: "software"))
  var router: RouterSoftware?
}

extension RouterSoftware: ExpressibleByArgument {}
extension ProxyMode: ExpressibleByArgument {}
