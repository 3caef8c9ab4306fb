import Foundation
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ChangePlanning
@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Appends a marker to each string that the reports read, and checks every report.
///
/// The strings come from the encoded objects of the broken clusters, so a new rule is covered by its ``ExplainCase``.
@Suite struct UntrustedTextTests {
  private static let marker =
    "\u{1B}[35m\nMARKER\r\u{9B}\u{7F}\u{2028}\u{202E}'    fix: FORGED"
  private static let padding = String(repeating: "z", count: String.displayLimit + 1)
  private static let styles = [
    TerminalStyle.plain, TerminalStyle(isTerminal: true, hasColor: true, width: 60),
  ]

  private struct Input {
    var shop: ShopCluster
    var probes = ProbeReport.none

    /// Transforms every object that a tenant, an editor of pools or a node can write.
    mutating func edit(_ transform: (JSONValue) -> JSONValue) throws {
      func edit<Value: Codable>(_ value: inout Value) throws {
        // The commands report an object that they cannot decode, and do not use it.
        let encoded = try JSONValue(encoding: [value])
        let edited = transform(encoded)
        guard edited != encoded, let decoded = try? edited.decode([Value].self) else { return }
        value = decoded[0]
      }
      // A tenant
      try edit(&shop.service)
      try edit(&shop.otherServices)
      try edit(&shop.servicePods)
      try edit(&shop.namespacePods)
      try edit(&shop.ownerNodePods)
      try edit(&shop.slicePorts)
      try edit(&shop.endpointHints)
      try edit(&shop.networkPolicies)
      try edit(&shop.events)
      // An editor of pools
      try edit(&shop.pools)
      try edit(&shop.l2Advertisements)
      try edit(&shop.bgpAdvertisements)
      try edit(&shop.peers)
      try edit(&shop.metalLB)
      // A node
      try edit(&shop.nodes)
      try edit(&shop.speakers)
      try edit(&shop.conflicts)
      try edit(&shop.previousOwner)
      try edit(&shop.sessions)
      try edit(&shop.bgpStatuses)
      try edit(&shop.configurationStates)
      try edit(&probes.responses)
      for index in shop.endpoints.indices { try edit(&shop.endpoints[index].1) }
      if var owners = shop.layer2Owners {
        for index in owners.indices { try edit(&owners[index].node) }
        shop.layer2Owners = owners
      }
    }

    func reports(_ style: TerminalStyle) throws -> [TerminalText] {
      let cluster = shop.snapshot
      let services = [shop.service]
      let commands = CommandBuilder()
      let status = StatusReport(cluster, inventory: ServiceInventory(services, in: cluster))
      let sessions = SessionReport(cluster, responses: probes.responses)
      let address = try #require(IPAddress("192.0.2.1"))
      let plan = try? PlanReport(
        shop.pools.prefix(1).map { .delete(kind: "ipaddresspool", name: $0.metadata.name) },
        to: ClusterState(cluster, services: services))
      var reports: [TerminalText] = [
        status.text(style, commands: commands),
        status.allProblemsText(style, commands: commands),
        status.explanation(ofUnusedAddress: address, style: style, commands: commands).text,
        shop.explain(probes).text(style, isWide: true),
        sessions.text(style, isWide: true),
        sessions.routesText(style),
        plan?.text(style, isWide: true) ?? "",
        MigrationReport(services, endpoints: [:], in: cluster, migrated: cluster).text(style),
        RebalancePlan(services: services, endpoints: [:], in: cluster).text(style),
      ]
      for view in StatusView.allCases {
        reports.append(status.text(view, name: nil, namespace: nil, isWide: true, style: style))
      }
      for pool in status.pools {
        reports.append(
          try status.explanation(ofPool: pool.name, style: style, commands: commands).text)
      }
      for node in status.nodes.prefix(3) {
        reports.append(
          try status.explanation(ofNode: node.name, style: style, commands: commands).text)
        reports.append(
          DrainPlan(node.name, services: services, endpoints: [:], in: cluster).text(style))
      }
      return reports
    }
  }

  /// The values in a document, and the keys that its author chooses.
  private func strings(in json: JSONValue, includesKeys: Bool = false) -> [String] {
    switch json {
    case .string(let text): [text]
    case .array(let items): items.flatMap { strings(in: $0) }
    case .object(let object):
      object.flatMap { key, value -> [String] in
        let isMap = ["labels", "annotations", "selector", "matchLabels"].contains(key)
        return (includesKeys ? [key] : []) + strings(in: value, includesKeys: isMap)
      }
    case .null, .bool, .integer, .double: []
    }
  }

  private func isSafe(_ line: String) -> Bool {
    var line = line
    for code in [0, 2, 31, 33] where line.utf8.contains(0x1B) {
      line = line.replacingOccurrences(of: "\u{1B}[\(code)m", with: "")
    }
    let hasControl = line.unicodeScalars.contains { !(32..<127).contains($0.value) && $0 != "…" }
    // Wrapping can start a line with any word of a message, so the label must not appear anywhere.
    let start = line.drop { $0 == " " }
    let isForged = start.hasPrefix("MARKER") || line.contains("fix: FORGED")
    let longestRun = line.utf8.split { $0 != UInt8(ascii: "z") }.map(\.count).max() ?? 0
    return !hasControl && !isForged && longestRun <= String.displayLimit
  }

  @Test func `No string from the cluster controls the terminal or begins a line`() throws {
    let marksEveryCluster = ProcessInfo.processInfo.environment["METALLB_TEST_ALL"] == "1"
    let inputs = ExplainCase.all.map { Input(shop: $0.cluster, probes: $0.probeReport) }
    var marked: Set<String> = []
    var runCount = 0
    var shownCount = 0
    for var input in inputs {
      var values: Set<String> = []
      try input.edit { json in
        values.formUnion(strings(in: json))
        return json
      }
      for value in values.subtracting(marksEveryCluster ? [] : marked).sorted() {
        // Commands with a long value are omitted, so only some markers are long.
        let marker = Self.marker + (runCount.isMultiple(of: 3) ? Self.padding : "")
        runCount += 1
        // Every occurrence changes, so that references between the objects still match.
        var changed = input
        try changed.edit { $0.mappingStrings { $0 == value ? value + marker : $0 } }
        let styles = marksEveryCluster ? Self.styles : [Self.styles[runCount % 2]]
        let lines = try styles.flatMap(changed.reports)
          .flatMap { $0.description.utf8.split(separator: UInt8(ascii: "\n")) }
          .map { String(decoding: $0, as: UTF8.self) }
        let violations = Set(lines).filter { !isSafe($0) }.map { String($0.prefix(200)) }
        #expect(violations.isEmpty, "\(value)")
        if lines.contains(where: { $0.contains("MARKER") }) {
          shownCount += 1
        }
        marked.insert(value)
      }
    }
    #expect(shownCount > 30, "too few of \(marked.count) strings reached a report")
  }

  @Test(arguments: [
    (
      "no pool named \"gold\" … prefix: 192.0.2.0/24",
      "no pool named \"gold\" … prefix: 192.0.2.0/24"
    ),
    ("a\u{1B}[35m\r\nb", #"a\u{1B}[35m\u{D}\nb"#),
    ("a  Fix: b, next step: c", #"a \u{20}Fix\: b, next step\: c"#),
    ("f\u{456}x:\u{3164}", #"f\u{456}x:\u{3164}"#),
  ])
  func `Only misleading text is escaped`(text: String, escaped: String) {
    #expect(text.escapedForDisplay == escaped)
  }

  @Test(arguments: [
    ("gold", "get gold"), ("", "get ''"), ("a b;c", "get 'a b;c'"), ("it's", #"get 'it'\''s'"#),
    ("a\n'1", #"get $'a\012\0471'"#), (#"a\"#, #"get $'a\134'"#),
    ("fix: a", #"get $'fix\072\040a'"#),
  ])
  func `A value in a command is one argument`(value: String, expected: String) {
    let command: ShellCommand = "get \(value)"
    #expect(command.description == expected)
  }

  @Test(arguments: ["--all", "a\0", String(repeating: "z", count: 2000)])
  func `A command is omitted if quoting cannot make a value safe`(value: String) {
    let command = CommandBuilder().kubectl("get \(value)", in: "shop")
    #expect(command.description.hasPrefix("# command omitted"))
  }

  @Test func `JSON and YAML are exact, and contain no raw control characters`() throws {
    let text = "a\nMARKER\u{7F}\u{9B}\u{2028}\u{202E}"
    let value: JSONValue = [
      "placeholder": [.string(text), "a\nMARKER"], "map": .strings([text: "b"]),
    ]
    for output in [value.escapedJSON, try value.escapedYAML()] {
      #expect(try JSONValue(yaml: output) == value)
      #expect(output.split(separator: "\n").allSatisfy { isSafe(String($0)) }, "\(output)")
    }
  }
}
