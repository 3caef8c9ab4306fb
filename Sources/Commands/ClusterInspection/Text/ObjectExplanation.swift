import Announcement
import ClusterConfiguration
package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// The explanation of one pool or one node.
package struct ObjectExplanation: Sendable {
  package var result: InspectionResult
  package var text: String
  package var json: JSONValue
}

extension StatusReport {
  /// Explains an address that is not assigned to any Service by showing the pool that may assign it.
  package func explanation(
    ofUnused address: IPAddress, _ style: TerminalStyle = .plain, _ commands: PastedCommands
  ) -> ObjectExplanation {
    let pool = cluster.configuration.pool(containing: address)?.name
    let knowsAll = survey?.isPartial == false
    let result: InspectionResult = cluster.knowsPools && knowsAll ? .looksRight : .unclear
    let scope = knowsAll ? "" : " that could be read"
    let origin =
      pool.map { " It belongs to pool \($0)." }
      ?? (cluster.knowsPools ? " It does not belong to any pool." : "")
    let text = "Address \(address) is not assigned to any Service\(scope).\(origin)"
    var json: JSONObject = [
      "addresses": [.string("\(address)")], "result": .string(result.rawValue),
    ]
    json["pool"] = pool.map { .string($0) }
    return ObjectExplanation(
      result: result, text: "\(text)\n\(unreadable.text(commands, style))", json: .object(json))
  }

  /// Explains a pool by listing the Services that have its addresses, the pending Services, and the reasons.
  package func explanation(
    ofPool name: String, _ style: TerminalStyle = .plain, _ commands: PastedCommands
  ) throws(InspectionError) -> ObjectExplanation {
    let refusals = problems.filter {
      $0.object.hasSuffix(" \(name)") && $0.reason == .objectRefused
    }
    guard let pool = pools.first(where: { $0.name == name }) else {
      guard !refusals.isEmpty else {
        throw missing(name, in: .pools)
      }
      return ObjectExplanation(
        result: .broken,
        text: refusals.map {
          "Pool \(name) is \(style.alarming("not working")): \($0.message)\n\($0.fix.fixText(style))"
        }
        .joined(), json: json(ofObject: name, .broken, refusals))
    }
    let own = problems.filter { $0.object.hasSuffix(" \(name)") }
    let knowsAdvertisements = cluster.knows(L2Advertisement.resource, BGPAdvertisement.resource)
    let rest = "has \(pool.free) of \(pool.total) addresses available"
    var result = InspectionResult.looksRight
    var text: String
    if !pool.advertisedBy.isEmpty {
      text = "Pool \(name) \(rest) and is advertised via \(pool.advertisedBy.inWords())\n\n"
    } else if knowsAdvertisements {
      result = .broken
      text =
        "Pool \(name) is \(style.alarming("not working")): no L2Advertisement or BGPAdvertisement selects it\n\n"
    } else {
      result = .unclear
      let gap = cluster.gap("advertisements", L2Advertisement.resource, BGPAdvertisement.resource)
      text = "Pool \(name) \(rest); \(gap)\n\n"
    }
    if !knowsServices, result == .looksRight { result = .unclear }
    if own.contains(where: { $0.state == .failed }) { result = .broken }
    text += self.text(.pools, name: name, namespace: nil, isWide: false, style: style)
    let waiting = (survey?.rows ?? []).filter { $0.state == .waiting }.map { "\($0.name)" }
    if !waiting.isEmpty {
      text += "Services waiting for an address (from any pool): \(waiting.inWords(limit: 10))\n"
    }
    for problem in own { text += "\(problem.message)\n\(problem.fix.fixText(style))" }
    text += unreadable.text(commands, style)
    return ObjectExplanation(result: result, text: text, json: json(ofObject: name, result, own))
  }

  /// Explains which Services a node announces, and why it does not announce others.
  package func explanation(
    ofNode name: String, _ style: TerminalStyle = .plain, _ commands: PastedCommands
  ) throws(InspectionError) -> ObjectExplanation {
    guard let node = nodes.first(where: { $0.name == name }) else {
      throw missing(name, in: .nodes)
    }
    let rows = (survey?.rows ?? []).filter { $0.owners.contains(name) }
    var reasons: [String] = []
    if node.speaker != "ready" { reasons.append("speaker: \(node.speaker)") }
    reasons += node.refusals.map(\.row.sentence)
    let labels = cluster.view.nodes[name]?.labels ?? [:]
    for pool in cluster.configuration.pools where !pool.l2Advertisements.isEmpty {
      if !pool.l2Advertisements.contains(where: { $0.selectsNode(labels: labels) }) {
        reasons.append("no L2Advertisement for pool \(pool.name) selects the node")
      }
    }
    let own = problems.filter { $0.object.hasSuffix(" \(name)") }
    let mayNothing = node.speaker != "ready" || !node.refusals.isEmpty
    var text =
      "Node \(name) announces \(rows.count.counted("Service"))\(knowsServices ? "" : " (some objects could not be read)")"
    text += rows.isEmpty ? "" : ": \(rows.map { "\($0.name)" }.inWords(limit: 10))"
    text += "\n\n" + self.text(.nodes, name: name, namespace: nil, isWide: true, style: style)
    if !reasons.isEmpty { text += "\nRestrictions: \(reasons.joined(separator: "; "))\n" }
    if reasons.isEmpty {
      text +=
        "\nThe node has no restrictions. In layer 2 mode, it announces the Services for which it wins the election.\n"
    }
    for problem in own { text += "\(problem.message)\n\(problem.fix.fixText(style))" }
    text += unreadable.text(commands, style)
    let isBroken = own.contains { $0.state == .failed }
    let result: InspectionResult =
      isBroken ? .broken : mayNothing || !knowsServices ? .unclear : .looksRight
    return ObjectExplanation(result: result, text: text, json: json(ofObject: name, result, own))
  }

  /// Whether all Services, and the nodes that announce them, can be read.
  private var knowsServices: Bool {
    survey.map { !$0.isPartial && $0.count(.unknown) == 0 } ?? false
  }

  private func json(
    ofObject name: String, _ result: InspectionResult, _ problems: [Problem]
  ) -> JSONValue {
    [
      "name": .string(name), "result": .string(result.rawValue),
      "problems": problems.json,
    ]
  }
}
