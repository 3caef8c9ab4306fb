package import ArgumentParser
import ClusterAccess
import Diagnosis
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Reports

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
  var kindOrTarget: String

  @Argument(help: "Name of the object, if the target is only a kind, as in svc web.")
  var name: String?

  private var target: String { name.map { "\(kindOrTarget)/\($0)" } ?? kindOrTarget }

  @OptionGroup var scope: ServiceScope
  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var options: InspectionOptions

  @Flag(help: "Show when and why the addresses of the Service moved between nodes.")
  var history = false

  package init() {}

  package func validate() throws {
    if let name {
      guard InspectedKind(name: kindOrTarget) != nil, !(kindOrTarget + name).contains("/") else {
        let kinds = InspectedKind.allCases.map(\.rawValue).joined(separator: ", ")
        throw ValidationError("Specify one target, or a kind (\(kinds)) followed by a name.")
      }
    }
    guard !history || !options.noProbe else {
      throw ValidationError("--history cannot be used with --no-probe.")
    }
  }

  package func run() async throws {
    let inspector = try await options.makeInspector(cluster, commandName: "explain")
    let subject = ExplainTarget(
      target, namespace: scope.namespace ?? inspector.namespace)
    let (isWide, style) = (options.isWide, TerminalStyle.standardOutput())
    let (history, namespace) = (history, scope.namespace)
    if history {
      switch subject {
      case .service, .address, .gateway: break
      case .pool, .node:
        writeToStandardError(
          "error: --history requires a Service, a Gateway or an IP address")
        throw ExitCode(InspectionResult.unclear.exitStatus)
      }
    }
    let changes = ClusterWatcher(
      client: inspector.client,
      kinds: [
        Service.resource, EndpointSlice.resource, IPAddressPool.resource,
        L2Advertisement.resource, BGPAdvertisement.resource, ServiceL2Status.resource,
        BGPSessionState.resource, ConfigurationState.resource, Node.resource,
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
      let output = InspectionOutput(
        explanations, isWide: isWide, style: style, commands: inspector.commands)
      // The preview queries no speakers.
      guard history, inspector.sendsProbes else { return output }
      return try await output.addingHistory(
        of: explanations.map(\.service.service), style: style, inspector: inspector)
    }
    try await options.present(
      "Checking \(target)", cluster: cluster, watcher: changes,
      preview: { try await inspect(inspector.withoutProbes) }
    ) { try await inspect(inspector) }
  }
}

extension InspectionOutput {
  /// Adds each Service's move history to the output.
  fileprivate func addingHistory(
    of services: [NamespacedName], style: TerminalStyle, inspector: Inspector
  ) async throws -> InspectionOutput {
    var inspection = self
    // The JSON output is an object for a single Service, or an array with one object per Service.
    var objects = inspection.json.arrayValue ?? [inspection.json]
    for (index, service) in services.enumerated() {
      let (history, now) = try await inspector.history(of: service)
      inspection.text += history.text(style, now: now)
      objects[index]["history"] = history.json
    }
    inspection.json = objects.count == 1 ? objects[0] : .array(objects)
    return inspection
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
