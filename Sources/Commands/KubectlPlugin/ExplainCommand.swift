package import ArgumentParser
import ClusterInspection
import ErrorText
import FoundationEssentials
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

package struct ExplainCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "explain",
    abstract: "Diagnose a Service, Gateway, address, pool or node and suggest fixes.",
    discussion: """
      For a Service, checks each step from address assignment to announcement, and then probes the address from other \
      nodes and from this machine.

      Exits with 0 if no check fails, 2 if a check fails, and 1 if the result is inconclusive, for example because \
      this machine cannot connect to the Service.

      Examples:
        # Diagnose Service web in namespace shop
        kubectl metallb explain web -n shop

        # Diagnose the Services that use an address
        kubectl metallb explain 192.0.2.3

        # Check that the addresses of Gateway public are announced
        kubectl metallb explain gateway/public -n shop

        # Show when and why the address of a Service moved between nodes
        kubectl metallb explain shop/web --history

        # Show the usage of a pool, or the Services that a node announces
        kubectl metallb explain pool/gold
        kubectl metallb explain node/worker-1
      """)

  @Argument(
    help: ArgumentHelp(
      "A Service (NAME, NAMESPACE/NAME or svc/NAME), an IP address, gateway/NAME, pool/NAME or node/NAME.",
      valueName: "target"))
  var target: String

  @OptionGroup var scope: ServiceScope
  @OptionGroup var options: InspectionOptions

  @Flag(help: "Show when and why the addresses of the Service moved between nodes.")
  var history = false

  @Option(
    help: ArgumentHelp(
      "Save the ARP and NDP packets captured around the last move to a pcapng file.",
      valueName: "file"))
  var save: String?

  package init() {}

  package func validate() throws {
    guard save == nil || !options.noProbe && !options.watch else {
      throw ValidationError("--save cannot be used with --no-probe or --watch.")
    }
    guard !history || !options.noProbe else {
      throw ValidationError("--history cannot be used with --no-probe.")
    }
  }

  package func run() async throws {
    let inspector = try options.makeInspector(commandName: "explain")
    let subject = ExplainTarget(
      target, namespace: scope.namespace ?? inspector.namespace)
    let (isWide, style) = (options.isWide, TerminalStyle.standardOutput())
    let (history, save, namespace) = (history, save, scope.namespace)
    if history || save != nil {
      switch subject {
      case .service, .address, .gateway: break
      case .pool, .node:
        writeToStandardError(
          "error: --history and --save require a Service, a Gateway or an IP address")
        throw ExitCode(InspectionResult.unclear.exitStatus)
      }
    }
    let changes = ClusterWatcher(
      client: inspector.client,
      kinds: [
        Service.resource, EndpointSlice.resource, IPAddressPool.resource,
        L2Advertisement.resource, BGPAdvertisement.resource, ServiceL2Status.resource,
        BGPSessionState.resource, Node.resource,
      ])
    let inspect = { @Sendable (inspector: Inspector) async throws -> InspectionOutput in
      var explanations: [Inspector.Explanation] = []
      switch subject {
      case .service(let name): explanations = [try await inspector.explain(name)]
      case .address(let address):
        let names = try await inspector.services(on: address, fallbackNamespace: namespace)
        guard !names.isEmpty else {
          return InspectionOutput(
            try await inspector.status(fallbackNamespace: namespace).explanation(
              ofUnusedAddress: address, style: style, commands: inspector.commands))
        }
        for name in names { explanations.append(try await inspector.explain(name)) }
      case .gateway(let name): explanations = try await inspector.explain(gateway: name)
      case .pool(let name):
        return InspectionOutput(
          try await inspector.status().explanation(
            ofPool: name, style: style, commands: inspector.commands))
      case .node(let name):
        return InspectionOutput(
          try await inspector.status(queriesSpeakers: true).explanation(
            ofNode: name, style: style, commands: inspector.commands))
      }
      return try await InspectionOutput(
        explanations, isWide: isWide, style: style, commands: inspector.commands
      )
      .addingMoveDetails(
        includesHistory: history, capturePath: save, services: explanations.map(\.service.service),
        style: style, inspector: inspector)
    }
    try await options.present(
      "Checking \(target)", watcher: changes,
      preview: { try await inspect(inspector.withoutProbes) }
    ) { try await inspect(inspector) }
  }
}

extension InspectionOutput {
  /// Adds each Service's move history to the output. If `path` is set, also saves a packet capture from the first
  /// Service that has one. The capture covers that Service's last move between nodes.
  fileprivate func addingMoveDetails(
    includesHistory: Bool, capturePath path: String?, services: [NamespacedName],
    style: TerminalStyle, inspector: Inspector
  ) async throws -> InspectionOutput {
    // With `--no-probe`, no speaker is queried.
    guard includesHistory || path != nil, inspector.sendsProbes else { return self }
    var inspection = self
    var capture: PacketCapture?
    var queryFailure: ProbeReport.QueryFailure?
    // The JSON output is an object for a single Service, or an array with one object per Service.
    var objects = inspection.json.arrayValue ?? [inspection.json]
    for (index, service) in services.enumerated() {
      let (history, now) = try await inspector.history(of: service)
      capture = capture ?? history.capture
      queryFailure = queryFailure ?? history.queryFailure
      guard includesHistory else { continue }
      inspection.text += history.text(style, now: now)
      objects[index]["history"] = history.json
    }
    inspection.json = objects.count == 1 ? objects[0] : .array(objects)
    if let path { try Self.save(capture, queryFailure: queryFailure, to: path) }
    return inspection
  }

  private static func save(
    _ capture: PacketCapture?, queryFailure: ProbeReport.QueryFailure?, to path: String
  ) throws {
    guard let capture, !capture.frames.isEmpty else {
      let reason =
        queryFailure?.historyText
        ?? "no speaker has a packet capture of the address moving between nodes"
      throw InspectionError("cannot save \(path): \(reason)")
    }
    do {
      try Data(capture.pcapngData).write(to: URL(filePath: path), options: .atomic)
    } catch {
      throw InspectionError("cannot write \(path): \(error.plainText)")
    }
    writeToStandardError(
      "Saved \(capture.frames.count.counted("packet")) captured on \(capture.node) to \(path)"
    )
  }

  /// Combines the explanations of Services that share an address. They are printed in sequence, and the worst result
  /// determines the exit status.
  init(
    _ explanations: [Inspector.Explanation], isWide: Bool, style: TerminalStyle,
    commands: CommandBuilder
  ) {
    let order: [InspectionResult] = [.broken, .unclear, .looksHealthy, .works]
    result =
      order.first { result in
        explanations.contains { $0.service.result == result }
      } ?? .unclear
    text = explanations.map { $0.service.text(style, isWide: isWide) }.joined(separator: "\n")
    text += explanations.first?.readIssues.text(commands: commands, style: style) ?? ""
    let objects = explanations.map { explanation in
      var object = explanation.service.json
      object["unreadable"] = explanation.readIssues.json
      return object
    }
    json = objects.count == 1 ? objects[0] : .array(objects)
    isTransient = result == .broken && explanations.contains(where: \.service.isConverging)
  }

  init(_ explanation: ObjectExplanation) {
    self.init(result: explanation.result, text: explanation.text, json: explanation.json)
  }
}
