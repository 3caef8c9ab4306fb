import MetalLBAPI
import NetworkAddresses

/// Finds UDP flows to Service addresses that bypass DNAT on this node. It reads the conntrack table in
/// `/proc/net/nf_conntrack`, if that file exists.
///
/// ```
/// ipv4 2 udp 17 25 src=192.0.2.7 dst=192.0.2.200 sport=5000 dport=514 [UNREPLIED] src=192.0.2.200 dst=192.0.2.7 sport=514 …
/// ```
///
/// The second half of an entry describes the replies. With kube-proxy's rules, they come from a Pod. If they come from
/// the Service address itself, the flow started before kube-proxy had rules, and every further packet from the sender
/// keeps the entry alive.
enum UntranslatedFlows {
  /// The maximum number of flows to report.
  private static let maximumFlows = 10
  /// The maximum number of entries to examine, which bounds the duration of a query on a busy node.
  private static let maximumEntries = 20_000

  struct Flow: Hashable {
    var from: String
    var fromPort: Int
    var to: String
    var port: Int
  }

  static func find(to addresses: [IPAddress], on node: String) -> SpeakerResponse.Finding? {
    var found: [Flow] = []
    KernelTable.forEachRow(of: "nf_conntrack", limit: maximumEntries) { row in
      if found.count < maximumFlows { found += flows(to: addresses, in: row.utf8) }
    }
    return finding(for: found, on: node)
  }

  static func finding(for flows: [Flow], on node: String) -> SpeakerResponse.Finding? {
    guard let first = flows.first else { return nil }
    let others = flows.count > 1 ? " (and \(flows.count - 1) more)" : ""
    return SpeakerResponse.Finding(
      .flows, .untranslatedFlow,
      "\(node) does not forward UDP packets from \(first.from) port \(first.fromPort) to port \(first.port)\(others): the conntrack entry was created before the kube-proxy rules",
      nextSteps: [
        "pause the sender for 30 seconds so that the entry expires, or send from a different source port"
      ], address: first.to)
  }

  static func flows(to addresses: [IPAddress], in table: some Collection<UInt8>) -> [Flow] {
    var flows: [Flow] = []
    for line in table.split(separator: UInt8(ascii: "\n")) where flows.count < maximumFlows {
      let words = line.split(separator: UInt8(ascii: " "))
      guard words.contains(where: { $0.elementsEqual("udp".utf8) }) else { continue }
      let text = words.map { String(decoding: $0, as: UTF8.self) }
      func values(_ name: String) -> [Substring] {
        text.filter { $0.hasPrefix("\(name)=") }.map { $0.dropFirst(name.count + 1) }
      }
      let (sources, destinations) = (values("src"), values("dst"))
      guard sources.count == 2, let address = destinations.first.flatMap({ IPAddress($0) }),
        addresses.contains(address), IPAddress(sources[1]) == address,
        let port = values("dport").first.flatMap({ Int($0) }),
        let sourcePort = values("sport").first.flatMap({ Int($0) })
      else { continue }
      flows.append(
        Flow(
          from: String(sources[0]), fromPort: sourcePort, to: "\(address)", port: port))
    }
    return flows
  }
}
