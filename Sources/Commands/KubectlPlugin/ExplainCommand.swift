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
    abstract: "Say why a Service works, or why not, and what mends it.",
    discussion: """
      Follows the whole way from the Service's class to an answer from the network. Exits with 0 when it works, with 2 when \
      some link is broken, and with 1 when that cannot be told.

      kubectl metallb explain web -n shop    a Service; shop/web and svc/web mean the same
      kubectl metallb explain 192.0.2.3      the Services that have an address
      kubectl metallb explain pool/gold      the Services with an address of a pool, and those that wait
      kubectl metallb explain node/worker-1  what a node announces, and why not more
      """)

  @Argument(help: "A Service, an address, pool/NAME or node/NAME.")
  var what: String

  @OptionGroup var scope: ServiceScope
  @OptionGroup var options: InspectionOptions

  @Flag(help: "From node to node: when the addresses of a Service moved, and why.")
  var history = false

  @Option(help: "Write the ARP and NDP frames around the last move to this file, for Wireshark.")
  var save: String?

  package init() {}

  package func validate() throws {
    guard save == nil || !options.noProbe && !options.watch else {
      throw ValidationError("--save asks speakers once: leave out --no-probe and --watch.")
    }
    guard !history || !options.noProbe else {
      throw ValidationError("--history asks speakers: leave out --no-probe.")
    }
  }

  package func run() async throws {
    let inspector = try options.makeInspector("explain")
    let subject = ExplainedSubject(
      what, namespace: scope.namespace ?? inspector.namespace)
    let (isWide, style) = (options.isWide, TerminalStyle.standardOutput())
    let (history, save, namespace) = (history, save, scope.namespace)
    if history || save != nil {
      switch subject {
      case .service, .address: break
      case .pool, .node:
        writeToStandardError("error: only Services and their addresses have a history")
        throw ExitCode(InspectionResult.unclear.exitStatus)
      }
    }
    let changes = ClusterChanges(
      client: inspector.client,
      kinds: [
        Service.resource, EndpointSlice.resource, IPAddressPool.resource,
        L2Advertisement.resource, BGPAdvertisement.resource, ServiceL2Status.resource,
        BGPSessionState.resource, Node.resource,
      ])
    let look = { @Sendable (inspector: Inspector) async throws -> Finding in
      switch subject {
      case .service(let name):
        let explanation = try await inspector.explain(name)
        let finding = Finding([explanation], isWide: isWide, style, inspector.commands)
        return try await finding.adding(
          history: history, save: save, of: [name], style, inspector)
      case .address(let address):
        let names = try await inspector.services(on: address, orIn: namespace)
        guard !names.isEmpty else {
          return Finding(
            try await inspector.status(orIn: namespace).explanation(
              ofUnused: address, style, inspector.commands))
        }
        var explanations: [Inspector.Explanation] = []
        for name in names { explanations.append(try await inspector.explain(name)) }
        let finding = Finding(explanations, isWide: isWide, style, inspector.commands)
        return try await finding.adding(history: history, save: save, of: names, style, inspector)
      case .pool(let name):
        return Finding(
          try await inspector.status().explanation(ofPool: name, style, inspector.commands))
      case .node(let name):
        return Finding(
          try await inspector.status(asksSpeakers: true).explanation(
            ofNode: name, style, inspector.commands))
      }
    }
    try await options.present(
      "explaining \(what)", changes: changes, preview: { try await look(inspector.reader) }
    ) { try await look(inspector) }
  }
}

extension Finding {
  /// Adds the moves of the Services between nodes, and saves the frames around the last move of the first Service that has any.
  fileprivate func adding(
    history isWanted: Bool, save path: String?, of services: [NamespacedName],
    _ style: TerminalStyle, _ inspector: Inspector
  ) async throws -> Finding {
    // With `--no-probe`, no speaker is asked.
    guard isWanted || path != nil, inspector.probes else { return self }
    var finding = self
    var capture: PacketCapture?
    var silence: WireProof.Silence?
    // One object, or one for each Service.
    var objects = finding.json.arrayValue ?? [finding.json]
    for (index, service) in services.enumerated() {
      let (history, now) = try await inspector.history(of: service)
      capture = capture ?? history.capture
      silence = silence ?? history.silence
      guard isWanted else { continue }
      finding.text += history.text(style, now: now)
      objects[index]["history"] = history.json
    }
    finding.json = objects.count == 1 ? objects[0] : .array(objects)
    if let path { try Self.save(capture, silence, to: path) }
    return finding
  }

  private static func save(
    _ capture: PacketCapture?, _ silence: WireProof.Silence?, to path: String
  ) throws {
    guard let capture, !capture.frames.isEmpty else {
      let reason = silence?.historyText ?? "no speaker has frames of a move"
      throw InspectionError("\(reason): \(path) is not written")
    }
    do {
      try Data(capture.file).write(to: URL(filePath: path), options: .atomic)
    } catch {
      throw InspectionError("cannot write \(path): \(error.plainText)")
    }
    writeToStandardError(
      "\(capture.frames.count.counted("frame")) of the speaker on \(capture.node) written to \(path)"
    )
  }
}

extension Finding {
  /// Several Services may share an address. Their explanations follow each other, and the worst result determines the exit
  /// status.
  init(
    _ explanations: [Inspector.Explanation], isWide: Bool, _ style: TerminalStyle,
    _ commands: PastedCommands
  ) {
    let order: [InspectionResult] = [.broken, .unclear, .looksRight, .works]
    result =
      order.first { result in
        explanations.contains { $0.service.result == result }
      } ?? .unclear
    text = explanations.map { $0.service.text(style, isWide: isWide) }.joined(separator: "\n")
    text += explanations.first?.unreadable.text(commands, style) ?? ""
    let objects = explanations.map { explanation in
      var object = explanation.service.json
      object["unreadable"] = explanation.unreadable.json
      return object
    }
    json = objects.count == 1 ? objects[0] : .array(objects)
    isPassing = result == .broken && explanations.contains(where: \.service.isConverging)
  }

  init(_ explanation: ObjectExplanation) {
    self.init(result: explanation.result, text: explanation.text, json: explanation.json)
  }
}
