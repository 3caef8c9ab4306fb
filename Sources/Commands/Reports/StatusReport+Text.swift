import ClusterConfiguration
package import ClusterModel
package import Diagnosis
import IPAllocation
package import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// One of the detailed views of `metallb status`.
package enum StatusView: String, Sendable, Hashable, CaseIterable {
  case services, pools, nodes
}

extension StatusReport {
  /// The maximum number of rows in each table of the overview.
  private static let rowLimit = 10
  /// The maximum number of lines in the overview.
  private static let lineLimit = 59

  private var countedStates: [ServiceInventory.State] {
    let hasOtherAnnouncer =
      cluster.areSpeakersDisabled || (inventory?.count(.assigned) ?? 0) > 0
    return [.announced, .waiting, .withoutEndpoints, .notAnnounced]
      + (hasOtherAnnouncer ? [.assigned] : [])
  }

  private var forecasts: [ForecastRow] {
    cluster.failoverSummary.map { ForecastRow(traffic: $0, forecast: $1) }
  }

  /// Formats the overview, which stays below 60 lines regardless of the cluster's size.
  ///
  /// - Parameter showsProblemsFirst: Whether the problems precede the tables, for output whose end may be cut off.
  package func text(
    _ style: TerminalStyle = .plain, showsProblemsFirst: Bool = false, commands: CommandBuilder
  ) -> TerminalText {
    let verdict = style.paragraph(headline(style))
    var text: TerminalText = "\n"
    if let components = cluster.components?.all, !components.isEmpty {
      text += TextTable(components).text(style) + "\n"
    }
    if !pools.isEmpty {
      let fullest = pools.sorted { ($1.utilization, $0.name) < ($0.utilization, $1.name) }
      text += TextTable(Array(fullest.prefix(Self.rowLimit))).text(style)
      text += truncationNotice(rowCount: pools.count, view: .pools, commands: commands) + "\n"
    }
    if !nodes.isEmpty {
      let worst = nodes.filter(\.isUnhealthy) + nodes.filter { !$0.isUnhealthy }
      text += TextTable(Array(worst.prefix(Self.rowLimit))).text(style)
      text += truncationNotice(rowCount: nodes.count, view: .nodes, commands: commands)
      if isControlPlaneExempt {
        text += style.paragraph(
          "Control plane nodes announce despite the exclusion label, because the cluster had no workers when MetalLB was installed."
        )
      }
      text += "\n"
    }
    if !forecasts.isEmpty {
      text += forecasts.map { style.paragraph("\($0.text)") }.joined() + "\n"
    }
    if let inventory {
      let states = cluster.areSpeakersDisabled ? [.assigned, .waiting] : countedStates
      var table = TextTable(header: ["SERVICES"] + states.map { $0.label.uppercased() })
      table.add(["\(inventory.rows.count)"] + states.map { "\(inventory.count($0))" })
      text += table.text(style)
      if cluster.areSpeakersDisabled {
        text += "The speakers are disabled, so other software must announce the addresses.\n"
      }
      let unknown = inventory.count(.unknown)
      if unknown > 0 {
        text += "Cannot determine the announcing node of \(unknown.counted("Service")).\n"
      }
      text += style.sentence(
        cluster.poolProbes.isEmpty
          ? "No traffic was sent to the Services. To test one, run:" : "To test a Service, run:",
        followedBy: commands.metallb("explain NAME"))
    }
    let rest = readIssues.text(commands: commands, style: style)
    let lines = Self.lineLimit - (verdict + text + rest).lineCount
    let findings = problemText(style, limit: Self.rowLimit, lines: lines, commands: commands) + rest
    return verdict + (showsProblemsFirst ? findings + text : text + findings)
  }

  private func headline(_ style: TerminalStyle) -> TerminalText {
    guard problems.first?.reason != .notInstalled else {
      return style.error("MetalLB is not installed")
    }
    let name = "MetalLB" + (cluster.components?.version.map { " \($0)" } ?? "")
    let place = "\(name) in namespace \(cluster.location.namespace)"
    switch result {
    case .works:
      guard !problems.isEmpty else { return "\(place) is healthy" }
      return "\(place) is running, with \(style.warning("\(problems.count.counted("warning"))"))"
    case .looksHealthy where mayLackRoute:
      return "\(place) is running, but \(style.warning("clients may not reach some addresses"))"
    case .looksHealthy:
      return "\(place) looks healthy, but the state of some BGP sessions is unknown"
    case .unclear:
      let reason =
        if !unresponsiveNodes.isEmpty {
          "no response from the speaker on \(unresponsiveNodes.formattedList())"
        } else if isUpdating {
          "some Pods are starting or stopping"
        } else if let headline = problems.first(where: \.isInconclusive)?.headline {
          headline
        } else if cluster.failedKinds.isEmpty || !readIssues.undecodableObjects.isEmpty {
          "some resources could not be read"
        } else {
          "some API requests failed"
        }
      return "\(place) \(style.warning("could not be fully checked")): \(reason)"
    case .broken:
      let count = problems.count { $0.state == .failed }
      return "\(place) is \(style.error("unhealthy")): \(count.counted("problem")) found"
    }
  }

  /// Formats the complete list of problems, without the overview tables.
  package func allProblemsText(
    _ style: TerminalStyle = .plain, commands: CommandBuilder
  ) -> TerminalText {
    let text = problemText(style, commands: commands)
    let none: TerminalText =
      result == .unclear
      ? "No problems found in the resources that could be read.\n" : "No problems found.\n"
    return (text.isEmpty ? none : TerminalText(verbatim: String(text.description.dropFirst())))
      + readIssues.text(commands: commands, style: style)
  }

  private func truncationNotice(rowCount count: Int, view: StatusView, commands: CommandBuilder)
    -> TerminalText
  {
    count > Self.rowLimit
      ? "… and \(count - Self.rowLimit) more: \(commands.metallb("status \(view.rawValue)"))\n" : ""
  }

  /// - Parameters:
  ///   - limit: The maximum number of problems, or nil for no limit.
  ///   - lines: The maximum number of lines, or nil for no limit.
  func problemText(
    _ style: TerminalStyle = .plain, limit: Int? = nil, lines: Int? = nil, commands: CommandBuilder
  ) -> TerminalText {
    guard !problems.isEmpty else { return "" }
    let width = problems.map(\.state.rawValue.count).max() ?? 0
    var text: TerminalText = "\nPROBLEMS\n"
    // Reserve three lines for the blank line, the heading, and the count of remaining problems.
    var left = (lines ?? .max) - 3
    var shown = 0
    for problem in problems.prefix(limit ?? problems.count) {
      let entry = problem.text(style, stateWidth: width)
      left -= entry.lineCount
      guard left >= 0 || shown == 0 else { break }
      text += entry
      shown += 1
    }
    if shown < problems.count {
      text +=
        "… and \(problems.count - shown) more: \(commands.metallb("status --problems"))\n"
    }
    return text
  }

  // MARK: Views

  /// Formats a full page: the headline, the requested view, and then the problems.
  ///
  /// - Throws: `InspectionError` if no object has this name.
  package func page(
    _ view: StatusView, name: String?, namespace: String?, isWide: Bool,
    _ style: TerminalStyle = .plain, commands: CommandBuilder
  ) throws(InspectionError) -> TerminalText {
    if let name, !names(in: view, namespace: namespace).contains(name) {
      throw notFoundError(name, in: view, namespace: namespace)
    }
    return style.wrapped(headline(style)) + "\n\n"
      + text(view, name: name, namespace: namespace, isWide: isWide, style: style)
      + problemText(style, limit: Self.rowLimit, commands: commands)
      + readIssues.text(commands: commands, style: style)
  }

  /// Returns the names of the objects in a view that could be read.
  private func names(in view: StatusView, namespace: String?) -> [String] {
    switch view {
    case .services: serviceRows(name: nil, namespace: namespace).map(\.name.name)
    // Include invalid pools, which appear only in the list of problems.
    case .pools: pools.map(\.name) + cluster.sources.ipAddressPools.map(\.metadata.name)
    case .nodes: nodes.map(\.name)
    }
  }

  /// The error for a name that does not exist, or that cannot be looked up.
  func notFoundError(
    _ name: String, in view: StatusView, namespace: String? = nil
  ) -> InspectionError {
    let object = "\(view == .services ? "Service" : String(view.rawValue.dropLast())) \"\(name)\""
    let (kind, isComplete) =
      switch view {
      case .services: (Service.resource, hasAllServices(in: namespace))
      case .pools: (IPAddressPool.resource, cluster.canReadPools)
      case .nodes: (KubernetesAPI.Node.resource, cluster.nodes != nil)
      }
    guard isComplete else { return InspectionError(cluster.readFailureMessage(object, kind)) }
    let others = Set(names(in: view, namespace: namespace)).sorted()
    return InspectionError(
      "\(object) not found"
        + (view == .services ? namespace.map { " in namespace \($0)" } ?? "" : "")
        + (others.isEmpty ? "" : "; available: \(others.formattedList())"))
  }

  /// - Parameters:
  ///   - name: The name of a pool, node or Service, or nil for all.
  ///   - namespace: The namespace of the Services, or nil for all namespaces.
  package func text(
    _ view: StatusView, name: String?, namespace: String?, isWide: Bool,
    style: TerminalStyle = .plain
  ) -> TerminalText {
    switch view {
    case .services: serviceText(name: name, namespace: namespace, isWide: isWide, style: style)
    case .pools: poolText(name: name, style: style)
    case .nodes:
      TextTable(nodes.filter { name == nil || $0.name == name }, isWide ? .wide : .list).text(style)
    }
  }

  /// Returns whether no Service is missing from a namespace, or from the cluster if the namespace is nil.
  private func hasAllServices(in namespace: String?) -> Bool {
    guard let inventory else { return false }
    // A user who may not list all Services gets those of the selected namespace.
    return !inventory.isPartial || namespace != nil && cluster.failedKinds[Service.resource] == nil
  }

  private func serviceRows(name: String?, namespace: String?) -> [ServiceInventory.Row] {
    let rows = (inventory?.rows ?? []) + (inventory?.unhandledRows ?? [])
    return rows.filter { row in
      (namespace == nil || row.name.namespace == namespace)
        && (name == nil || row.name.name == name)
    }
  }

  private func serviceText(
    name: String?, namespace: String?, isWide: Bool, style: TerminalStyle
  ) -> TerminalText {
    let table = TextTable(serviceRows(name: name, namespace: namespace), isWide ? .wide : .list)
    guard table.isEmpty else { return table.text(style) }
    guard hasAllServices(in: namespace) else {
      return "\(cluster.readFailureMessage("Services", Service.resource))\n"
    }
    return "No Services of type LoadBalancer found"
      + (namespace.map { " in namespace \($0). Use -A to list all namespaces" } ?? "") + ".\n"
  }

  /// Formats one line for each assigned address, followed by the available ranges.
  private func poolText(name: String?, style: TerminalStyle) -> TerminalText {
    cluster.configuration.pools.filter { name == nil || $0.name == name }.map {
      pool -> TerminalText in
      let rows = (inventory?.rows ?? []).filter { $0.pool == pool.name }
      var held: [IPAddress: [ServiceInventory.Row]] = [:]
      for row in rows { for address in row.addresses { held[address, default: []].append(row) } }
      var table = TextTable(header: ["POOL", "ADDRESS", "SERVICES", "NODE"])
      for (address, rows) in held.sorted(by: { $0.key < $1.key }) {
        table.add([
          pool.name, "\(address)", rows.map { "\($0.name)" }.cell,
          Set(rows.map(\.ownerText)).sorted().cell,
        ])
      }
      guard inventory?.isPartial == false else {
        return (table.isEmpty ? "" : table.text(style))
          + "Cannot list the available addresses of pool \(pool.name), because not all Services could be read.\n"
      }
      var text =
        table.isEmpty ? "Pool \(pool.name) has no assigned addresses.\n" : table.text(style)
      for entry in retainedAddresses(in: pool.name) {
        text +=
          "Retained: \(entry.address) for \(entry.service), for another \(entry.until.duration(since: cluster.now).ageText)\n"
      }
      return text + "Available: \(availableRangesText(of: pool, assigned: Array(held.keys)))\n"
    }.joined(separator: "\n")
  }

  private func retainedAddresses(in pool: String) -> [ServiceInventory.RetainedAddress] {
    (inventory?.retainedAddresses ?? []).filter {
      cluster.configuration.pool(containing: $0.address)?.name == pool
    }
  }

  /// Returns the pools as JSON, including any retained addresses.
  private func poolsJSON(name: String?) -> JSONValue {
    .array(
      pools.filter { name == nil || $0.name == name }.map { pool in
        let retained = retainedAddresses(in: pool.name)
        var object = pool.json
        if !retained.isEmpty { object["retained"] = retained.json }
        return object
      })
  }

  /// Formats the pool's free address ranges. Long lists are truncated.
  private func availableRangesText(of pool: ConfiguredPool, assigned: [IPAddress]) -> String {
    let taken = assigned + (inventory?.excludedAddresses ?? [])
    var free: [AddressRange] = []
    for range in pool.ranges.flatMap({ $0.subtracting(taken) }) where free.count <= Self.rowLimit {
      free += pool.avoidBuggyIPs ? range.withoutBuggyAddresses(limit: Self.rowLimit + 1) : [range]
    }
    guard free.count > Self.rowLimit else {
      return free.isEmpty ? "none" : free.map(\.notation).formattedList(limit: Self.rowLimit)
    }
    return free.prefix(Self.rowLimit).map(\.notation).joined(separator: ", ") + " and more"
  }

  // MARK: JSON

  /// Returns the JSON output of `status` or of one of its views.
  package func json(_ view: StatusView?, name: String? = nil, namespace: String? = nil) -> JSONValue
  {
    switch view {
    case .services: serviceRows(name: name, namespace: namespace).json
    case .pools: poolsJSON(name: name)
    case .nodes: nodes.filter { name == nil || $0.name == name }.json
    case nil: overviewJSON
    }
  }

  private var overviewJSON: JSONValue {
    var object: JSONObject = ["result": .string(result.rawValue)]
    object["version"] = cluster.components?.version.map { .string($0) }
    object["namespace"] = .string(cluster.location.namespace)
    object["distribution"] = cluster.distribution.map { .string($0.rawValue) }
    object["components"] = cluster.workloads.json
    object["pools"] = poolsJSON(name: nil)
    object["nodes"] = nodes.json
    if let inventory {
      object["services"] = ["total": .integer(Int64(inventory.rows.count))]
      for state in countedStates {
        object["services"]?[state.rawValue] = .number(inventory.count(state))
      }
    }
    object["failover"] = forecasts.json
    object["problems"] = problems.json
    object["unreadable"] = readIssues.json
    return .object(object)
  }
}

extension StatusReport.Node {
  fileprivate var isUnhealthy: Bool {
    speaker != .ready || (establishedSessionCount ?? sessionCount) < sessionCount
  }
}
