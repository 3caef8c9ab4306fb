import Announcement
import ClusterConfiguration
package import ClusterModel
package import Diagnosis
import IPAllocation
package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// The explanation of one pool or one node.
package struct ObjectExplanation: Sendable {
  package var result: InspectionResult
  package var text: TerminalText
  package var json: JSONValue
}

extension StatusReport {
  /// Explains an unassigned address by showing the pool that it belongs to.
  package func explanation(
    ofUnusedAddress address: IPAddress, style: TerminalStyle = .plain, commands: CommandBuilder
  ) -> ObjectExplanation {
    var json: JSONObject = ["addresses": [.string("\(address)")]]
    if let explanation = unmetPrerequisite(of: .controller, subject: json, style, commands) {
      return explanation
    }
    let pool = cluster.configuration.pool(containing: address)?.name
    let canReadAll = inventory?.isPartial == false
    let related = problems.filter { problem in
      guard let pool else { return problem.concernsMissingPool && cluster.canReadPools }
      return problem.subject.isPool(pool) || problem.subject == .address("\(address)")
    }
    var result: InspectionResult = cluster.canReadPools && canReadAll ? .looksHealthy : .unclear
    if related.contains(where: { $0.state == .failed }) { result = .broken }
    let scope = canReadAll ? "" : " that could be read"
    let origin =
      pool.map { " It belongs to pool \($0)." }
      ?? (cluster.canReadPools ? " It does not belong to any pool." : "")
    var text: TerminalText = "Address \(address) is not assigned to any Service\(scope).\(origin)"
    let retained = (inventory?.retainedAddresses ?? []).filter { $0.address == address }
    for entry in retained {
      let patch: JSONValue = ["data": .object([RetainedAddresses.key(of: entry.service): .null])]
      let release = commands.mergePatch(
        "configmap \(RetainedAddresses.configMapName)", in: cluster.location.namespace, patch)
      text +=
        "\nIt is retained for the deleted Service \(entry.service) for another \(entry.until.duration(since: cluster.now).ageText). To release it, run:\n  \(release)"
    }
    json["result"] = .string(result.rawValue)
    if !related.isEmpty { json["problems"] = related.json }
    json["pool"] = pool.map { .string($0) }
    if !retained.isEmpty { json["retainedFor"] = .strings(retained.map { "\($0.service)" }) }
    text += "\n"
    for problem in related { text += "\(problem.message)\n\(problem.advice.text(style))" }
    text += readIssues.text(commands: commands, style: style)
    return ObjectExplanation(result: result, text: text, json: .object(json))
  }

  /// Explains why a component that the object needs is not running, or returns nil if there is no such cause.
  ///
  /// - Parameter subject: The JSON fields that identify the object.
  private func unmetPrerequisite(
    of component: MetalLBComponent, subject: JSONObject, _ style: TerminalStyle,
    _ commands: CommandBuilder
  ) -> ObjectExplanation? {
    let installation = ClusterRules(cluster: cluster, commands: commands)
    guard let cause = installation.cause(ofStopped: component) else { return nil }
    var json = subject
    json["result"] = .string(InspectionResult.broken.rawValue)
    json["problems"] = [cause].json
    return ObjectExplanation(
      result: .broken, text: "\(style.wrapped("\(cause.message)"))\n\(cause.advice.text(style))",
      json: .object(json))
  }

  /// Explains a pool, including its usage, its problems and any Services that are waiting for an address.
  package func explanation(
    ofPool name: String, style: TerminalStyle = .plain, commands: CommandBuilder
  ) throws(InspectionError) -> ObjectExplanation {
    let subject: JSONObject = ["name": .string(name)]
    if let explanation = unmetPrerequisite(of: .controller, subject: subject, style, commands) {
      return explanation
    }
    let related = problems.filter { problem in
      guard case .address(let text) = problem.subject, let address = IPAddress(text) else {
        return problem.concerns(pool: name)
      }
      return cluster.configuration.pool(containing: address)?.name == name
    }
    let rejections = related.filter { $0.reason == .objectRejected }
    guard let pool = pools.first(where: { $0.name == name }) else {
      guard !rejections.isEmpty else {
        throw notFoundError(name, in: .pools)
      }
      return ObjectExplanation(
        result: .broken,
        text: rejections.map {
          "Pool \(name) is \(style.error("not working")): \($0.message)\n\($0.advice.text(style))"
        }
        .joined(), json: json(ofObject: name, .broken, rejections))
    }
    let canReadAdvertisements = cluster.canRead(L2Advertisement.resource, BGPAdvertisement.resource)
    let source = cluster.configuration.pool(named: name)?.source
    let isAnnouncedExternally =
      cluster.areSpeakersDisabled
      || source.flatMap { cluster.poolProbes[$0] } == .reachable
    let usage = "has \(pool.availableCount) of \(pool.totalCount) addresses available"
    var result = InspectionResult.looksHealthy
    var text: TerminalText
    if !pool.advertisedProtocols.isEmpty {
      text =
        "Pool \(name) \(usage) and is advertised via \(pool.advertisedProtocols.formattedList())\n\n"
    } else if isAnnouncedExternally {
      text = "Pool \(name) \(usage), and other software is expected to announce it\n\n"
    } else if canReadAdvertisements {
      result = .broken
      text =
        "Pool \(name) is \(style.error("not working")): no L2Advertisement or BGPAdvertisement selects it\n\n"
    } else {
      result = .unclear
      let reason = cluster.readFailureMessage(
        "advertisements", L2Advertisement.resource, BGPAdvertisement.resource)
      text = "Pool \(name) \(usage); \(reason)\n\n"
    }
    let isKnown = canReadServices && !related.contains(where: \.isInconclusive)
    if !isKnown, result == .looksHealthy { result = .unclear }
    if related.contains(where: { $0.state == .failed }) { result = .broken }
    text += self.text(.pools, name: name, namespace: nil, isWide: false, style: style)
    let waiting = (inventory?.rows ?? []).filter { $0.state == .waiting }.map { "\($0.name)" }
    if !waiting.isEmpty {
      text +=
        "Services waiting for an address (from any pool): \(waiting.formattedList(limit: 10))\n"
    }
    for problem in related { text += "\(problem.message)\n\(problem.advice.text(style))" }
    text += readIssues.text(commands: commands, style: style)
    return ObjectExplanation(
      result: result, text: text, json: json(ofObject: name, result, related))
  }

  /// Explains which Services a node announces, and why it does not announce others.
  package func explanation(
    ofNode name: String, style: TerminalStyle = .plain, commands: CommandBuilder
  ) throws(InspectionError) -> ObjectExplanation {
    let subject: JSONObject = ["name": .string(name)]
    if let explanation = unmetPrerequisite(of: .speaker, subject: subject, style, commands) {
      return explanation
    }
    guard let node = nodes.first(where: { $0.name == name }) else {
      throw notFoundError(name, in: .nodes)
    }
    let rows = (inventory?.rows ?? []).filter { $0.owners.contains(name) }
    let reasons = restrictions(of: node)
    let related = problems.filter { $0.nodes.contains(name) || $0.subject == .node(name) }
    var text: TerminalText =
      "Node \(name) announces \(rows.count.counted("Service"))\(canReadServices ? "" : " (some objects could not be read)")"
    text += rows.isEmpty ? "" : ": \(rows.map { "\($0.name)" }.formattedList(limit: 10))"
    text += "\n\n" + self.text(.nodes, name: name, namespace: nil, isWide: true, style: style)
    if !reasons.isEmpty {
      text += "\nRestrictions:\n"
      for reason in reasons { text += "  \(style.wrapped("\(reason.text)", at: 2))\n" }
    } else {
      text +=
        "\nThe node has no restrictions. In layer 2 mode, it announces the Services for which it wins the election.\n"
    }
    for problem in related { text += "\(problem.message)\n\(problem.advice.text(style))" }
    text += readIssues.text(commands: commands, style: style)
    let isBroken =
      related.contains { $0.state == .failed }
      || node.rejections.contains { $0.descriptor.severity == .warning }
    let isKnown =
      canReadServices && cluster.canReadPods && !unresponsiveNodes.contains(name)
      && cluster.canRead(L2Advertisement.resource, BGPAdvertisement.resource)
    let result: InspectionResult = isBroken ? .broken : isKnown ? .looksHealthy : .unclear
    var json = json(ofObject: name, result, related)
    json["restrictions"] = .array(
      reasons.map { ["reason": .string($0.reason.descriptor.reason), "message": .string($0.text)] })
    return ObjectExplanation(result: result, text: text, json: json)
  }

  /// Returns the reasons why the node does not announce some or all Services.
  private func restrictions(of node: Node) -> [(reason: NodeRejection, text: String)] {
    var found = node.rejections.map { (reason: $0, text: $0.descriptor.message) }
    if node.speaker == .missing {
      found.insert((.noSpeaker, NodeRejection.noSpeaker.descriptor.message), at: 0)
    } else if let pod = cluster.speaker(on: node.name), !pod.isReady {
      found.insert((.noSpeaker, "the speaker is not ready\(pod.notReadyReasonSuffix)"), at: 0)
    }
    let info = cluster.view.nodes[node.name] ?? NodeState()
    for pool in cluster.configuration.pools {
      let layer2 = pool.l2Advertisements.filter { $0.selectsNode(labels: info.labels) }
      let bgp = pool.bgpAdvertisements.filter { $0.selectsNode(labels: info.labels) }
      if layer2.isEmpty, !pool.l2Advertisements.isEmpty {
        found.append((.notSelected, "no L2Advertisement for pool \(pool.name) selects the node"))
      }
      if bgp.isEmpty, !pool.bgpAdvertisements.isEmpty {
        found.append((.notSelected, "no BGPAdvertisement for pool \(pool.name) selects the node"))
      }
    }
    let triggers = info.drainTriggers.intersection(cluster.view.drainOn(of: node.name))
    if !triggers.isEmpty {
      let text =
        "the node is being drained (\(triggers.map(\.rawValue).sorted().formattedList())), so it announces an address only if no other node can"
      found.append((.draining, text))
    }
    let elsewhere = localEndpoints.filter { $0.value.count(on: node.name) == 0 }.keys.sorted()
    if !elsewhere.isEmpty {
      let text =
        "the node has no ready endpoint for these Services, whose externalTrafficPolicy is Local: \(elsewhere.map { "\($0)" }.formattedList(limit: 10))"
      found.append((.noLocalEndpoint, text))
    }
    return found
  }

  /// Whether all Services, and the nodes that announce them, can be read.
  private var canReadServices: Bool {
    inventory.map { !$0.isPartial && $0.count(.unknown) == 0 } ?? false
  }

  private func json(
    ofObject name: String, _ result: InspectionResult, _ problems: [Finding]
  ) -> JSONValue {
    [
      "name": .string(name), "result": .string(result.rawValue),
      "problems": problems.json,
    ]
  }
}
