package import ArgumentParser
package import ClusterInspection
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI

package struct ShadowCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "shadow",
    abstract: "Compare this version's decisions with those of the running MetalLB.",
    discussion: """
      Run this command before you migrate from upstream MetalLB. It reports Services that would get a different \
      address or layer 2 node, objects that would be rejected, and stored fields that this version's CRDs would \
      prune. It only reads from the Kubernetes API, and does \
      not announce addresses or take part in elections.

      The comparison uses the workloads that the operator would create for the MetalLB resource. If the running \
      workloads have settings that would be lost, the command lists them and prints a MetalLB resource that keeps them.

      Exits with 0 if there are no differences, 2 if there are differences, and 1 on error.

      Examples:
        # Compare once
        kubectl metallb shadow

        # Check a MetalLB resource before you apply it
        kubectl metallb shadow -f metallb.yaml

        # Keep comparing as the cluster changes
        kubectl metallb shadow --watch
      """)

  @Option(
    name: [.customShort("f"), .long],
    help: ArgumentHelp(
      "File with the MetalLB resource to preview. Defaults to the resource in the cluster, or to an empty resource.",
      valueName: "file"))
  var filename: String?

  @OptionGroup var options: InspectionOptions

  package init() {}

  package func run() async throws { try await run(externalEvents: nil) { [] } }

  /// - Parameters:
  ///   - externalEvents: A stream that signals each address move observed on the network. If it is not nil, the command
  ///     keeps running.
  ///   - moves: Returns the moves observed so far.
  package func run(
    externalEvents: AsyncStream<Void>?, _ moves: @escaping @Sendable () -> [ObservedMove]
  ) async throws {
    var options = options
    if externalEvents != nil { options.watch = true }
    let proposed = try filename.map(Self.readMetalLB)
    let inspector = try options.makeInspector(commandName: "shadow")
    let style = TerminalStyle.standardOutput()
    let changes = ClusterWatcher(
      client: inspector.client,
      kinds: [
        Service.resource, IPAddressPool.resource, L2Advertisement.resource,
        BGPAdvertisement.resource, ServiceL2Status.resource, Node.resource,
      ], externalEvents: externalEvents)
    try await options.present("Reading cluster state", watcher: changes) {
      var report = try await inspector.shadowReport(with: proposed)
      report.record(moves())
      return InspectionOutput(
        result: report.hasDifferences ? .broken : .looksHealthy, text: report.text(style),
        json: report.json)
    }
  }

  private static func readMetalLB(_ path: String) throws -> MetalLB {
    try parseFile(path) { text in
      let object = try JSONValue.objects(manifest: text).first { $0["kind"] == "MetalLB" }
      guard let object else { throw ValidationError("no MetalLB resource found") }
      return try object.decode(MetalLB.self)
    }
  }
}
