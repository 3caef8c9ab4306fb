package import ArgumentParser
package import ClusterInspection
import KubernetesAPI
import MetalLBAPI

package struct ShadowCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "shadow",
    abstract: "Compare this version's decisions with those of the running MetalLB.",
    discussion: """
      Run this command before you migrate from upstream MetalLB. It reports Services that would get a different \
      address or layer 2 node, and objects that would be rejected. It only reads from the Kubernetes API, and does \
      not announce addresses or take part in elections.

      Exits with 0 if there are no differences, 2 if there are differences, and 1 on error.

      Examples:
        # Compare once
        kubectl metallb shadow

        # Keep comparing as the cluster changes
        kubectl metallb shadow --watch
      """)

  @OptionGroup var options: InspectionOptions

  package init() {}

  package func run() async throws { try await run(beside: nil) { [] } }

  /// - Parameters:
  ///   - news: A stream that signals moves observed on a link. If it is not nil, the command keeps running.
  ///   - moves: Returns the moves observed so far.
  package func run(
    beside news: AsyncStream<Void>?, _ moves: @escaping @Sendable () -> [HeardMove]
  ) async throws {
    var options = options
    if news != nil { options.watch = true }
    let inspector = try options.makeInspector("shadow")
    let style = TerminalStyle.standardOutput()
    let changes = ClusterChanges(
      client: inspector.client,
      kinds: [
        Service.resource, IPAddressPool.resource, L2Advertisement.resource,
        BGPAdvertisement.resource, ServiceL2Status.resource, Node.resource,
      ], news: news)
    try await options.present("Reading cluster state", changes: changes) {
      var report = try await inspector.shadow()
      report.hear(moves())
      return Finding(
        result: report.isDifferent ? .broken : .looksRight, text: report.text(style),
        json: report.json)
    }
  }
}
