import ArgumentParser
import ClusterInspection
import KubectlPlugin
import LabCluster
import LabJourney
import NetworkLab
import OperatorRendering

/// The common options of all commands that start a cluster.
struct LabOptions: ParsableArguments {
  @Option(help: "How many nodes the cluster has.")
  var nodes = 3

  @Option(help: "How kube-proxy leads packets to Pods: nftables or iptables.")
  var proxy = ProxyMode.nftables

  @Flag(help: "Give nodes, Pods and Services addresses of both families.")
  var dualStack = false

  @Option(
    help: "Seconds without a heartbeat after which a Node is not ready, instead of Kubernetes' own."
  )
  var nodeGracePeriod: Int?

  @Option(help: "Where to write an administrator's kubeconfig.")
  var kubeconfig: String?

  @Option(
    help: .init(
      "The folder with the programs of Kubernetes, which hack/kubernetes prints. Without it, .build/kubernetes/bin of the checkout."
    ))
  var kubernetes: String?

  @Option(help: "A further name that the program's image has on the nodes.")
  var image: [String] = []

  @Option(
    help: .init(
      "A folder with upstream's programs controller and speaker, named for their release. Nodes get them as images, such as localhost/speaker:v0.16.1."
    ))
  var upstream: String?

  func validate() throws {
    guard 1...ClusterTopology.nodeLimit ~= nodes else {
      throw ValidationError("A cluster has 1 to \(ClusterTopology.nodeLimit) nodes.")
    }
    guard 4...3600 ~= nodeGracePeriod ?? 4 else {
      throw ValidationError("--node-grace-period must be 4 to 3600.")
    }
  }

  /// Checks that a lab can run, and otherwise explains in one line why not.
  ///
  /// - Parameter hasFRR: whether the nodes have FRR's image.
  func sessionOptions(
    router: RouterSoftware? = nil, hasFRR: Bool = false
  ) async throws -> LabSession.Options {
    let hasFRR = hasFRR || router == .frr
    if let unmet = LabSession.unmet(router: router, hasFRR: hasFRR) { throw unmet }
    var cluster = KubernetesCluster.Settings(
      programs: try KubernetesPrograms(folder: kubernetes),
      images: [
        try await ProgramImage.archive(names: [Installation.defaultImage] + image, hasFRR: hasFRR)
      ] + (upstream.map { [ProgramImage.archive(ofUpstream: $0)] } ?? []))
    cluster.proxyMode = proxy
    cluster.nodeGracePeriod = nodeGracePeriod.map { .seconds($0) }
    var options = LabSession.Options(cluster: cluster)
    options.nodes = nodes
    options.isDualStack = dualStack
    options.kubeconfig = kubeconfig
    options.router = router
    for journal in LabJournal.all() where try journal.owner() == nil {
      writeToStandardError(
        "\(journal.path) is left of a lab that was killed: `lab down` removes it")
    }
    writeToStandardError("starting Kubernetes with \(nodes) nodes, which takes half a minute")
    return options
  }

  /// Runs a journey through a lab of its own. If it fails, the state of the cluster is printed.
  func withJourney<Value: Sendable>(
    _ timeline: Timeline, router: RouterSoftware? = nil, manifest: String? = nil,
    changes: Set<Journey.Change> = [],
    _ body: @escaping @Sendable (Journey, LabSession) async throws -> Value
  ) async throws -> Value {
    let options = try await sessionOptions(router: router, hasFRR: changes.contains(.backend))
    let manifest =
      try manifest
      ?? Installation(
        platform: .kubernetes, image: ImageReference(Installation.defaultImage)
      ).manifest()
    return try await withLabSession(options) { session in
      do {
        let journey = try Journey(
          session: session, timeline: timeline, manifest: manifest, changes: changes)
        return try await body(journey, session)
      } catch {
        if !Task.isCancelled { writeToStandardError(await session.diagnosis()) }
        throw error
      }
    }
  }
}

/// Options for a router beside the nodes.
struct LabRouterOptions: ParsableArguments {
  @Option(help: "Run a BGP router beside the nodes: frr or bird.")
  var router: RouterSoftware?
}

extension RouterSoftware: ExpressibleByArgument {}
extension ProxyMode: ExpressibleByArgument {}
