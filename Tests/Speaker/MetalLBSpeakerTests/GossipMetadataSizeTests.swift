import Announcement
import KubernetesClient
import Logging
import NetworkAddresses
import PrometheusMetrics
import Testing
import Timekeeping

@testable import MetalLBSpeaker

@Suite struct GossipMetadataSizeTests {
  @Test func `A speaker warns once if the handover status displaces its interfaces`() throws {
    let log = LogRecorder()
    var options = SpeakerOptions(namespace: "metallb-system", nodeName: "node1")
    options.speakerLabels = "component=speaker"
    options.gossip = GossipOptions(bindAddress: try #require(IPAddress("127.0.0.1")))
    let client = APIClient(configuration: ClientConfiguration(server: "http://127.0.0.1:1"))
    let gossip = try SpeakerGossip(
      options: options,
      informers: SpeakerInformers(
        client: client, options: options, time: .system, logger: log.logger),
      metrics: PrometheusRegistry.withHelpTexts(), time: .system, logger: log.logger)
    var warnings: [LogRecorder.Line] { log.lines.filter { $0.level == .warning } }

    for vlan in 100..<138 { gossip.updateMetadata { $0.interfaces["bond0.\(vlan)"] = [.ipv4] } }
    #expect(warnings.isEmpty)
    gossip.updateMetadata { $0.handover = HandoverStatus(addresses: AddressBitmap([])) }
    gossip.updateMetadata { $0.tenure = .new }
    #expect(warnings.map { $0.metadata["omitted"] } == ["interfaces"])
    #expect(warnings.first?.message.contains("excludedInterfaces") == true)
  }
}
