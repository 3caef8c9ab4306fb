import FoundationEssentials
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

  static func find(to addresses: [IPAddress]) -> [SpeakerResponse.Flow] {
    guard let table = try? Data(contentsOf: URL(filePath: "/proc/net/nf_conntrack")) else {
      return []
    }
    return flows(to: addresses, in: table)
  }

  static func flows(to addresses: [IPAddress], in table: some Collection<UInt8>)
    -> [SpeakerResponse.Flow]
  {
    var flows: [SpeakerResponse.Flow] = []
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
        SpeakerResponse.Flow(
          from: String(sources[0]), fromPort: sourcePort, to: "\(address)", port: port))
    }
    return flows
  }
}
