import KubernetesAPI
import NetworkAddresses
import Testing

@testable import LabScenarios
@testable import NetworkLab

/// Tests that parse the output of the client's tools.
struct ClientToolOutputTests {
  @Test func `Neighbors are parsed from the output of ip`() {
    #expect(
      MACAddress(after: "lladdr", in: "172.29.0.200 lladdr 02:4c:42:00:01:02 REACHABLE\n")
        == MACAddress("02:4c:42:00:01:02"))
    #expect(MACAddress(after: "lladdr", in: "172.29.0.200 FAILED\n") == nil)
    #expect(MACAddress(after: "lladdr", in: "") == nil)
  }

  @Test func `Every host that replies is counted once`() {
    let output = """
      ARPING 172.29.0.200 from 172.29.0.2 eth0
      Unicast reply from 172.29.0.200 [02:4C:42:00:01:02]  0.671ms
      Unicast reply from 172.29.0.200 [02:4C:42:00:01:03]  0.700ms
      Unicast reply from 172.29.0.200 [02:4C:42:00:01:02]  0.671ms
      Sent 2 probes (1 broadcast(s))
      """
    #expect(
      ClientHost.responders(inArpingOutput: output)
        == Set(["02:4c:42:00:01:02", "02:4c:42:00:01:03"].compactMap { MACAddress($0) }))
    #expect(ClientHost.responders(inArpingOutput: "Received 0 response(s)").isEmpty)
  }

  @Test(arguments: ["node-2", nil])
  func `An echo response can be parsed with and without a node name`(node: String?) {
    let response = EchoResponse(pod: "echo-1", node: node, client: "172.29.0.2")
    #expect(EchoResponse("\(response)\n") == response)
    #expect(EchoResponse("something else") == nil)
  }

  /// Returns a captured frame that contains an ARP packet.
  static func frame(
    _ time: Int, operation: UInt8, sender: UInt8, target: UInt8
  ) -> CapturedFrame {
    CapturedFrame(
      time: .milliseconds(time),
      bytes: [255, 255, 255, 255, 255, 255, 2, 0, 0, 0, 0, sender, 8, 6]
        + [0, 1, 8, 0, 6, 4, 0, operation, 2, 0, 0, 0, 0, sender, 172, 29, 0, sender]
        + [0, 0, 0, 0, 0, 0, 172, 29, 0, target])
  }

  @Test func `An ARP exchange is timed from the first request to the next reply`() {
    let frames = [
      Self.frame(1, operation: 2, sender: 200, target: 200),
      Self.frame(10, operation: 1, sender: 2, target: 200),
      Self.frame(11, operation: 2, sender: 7, target: 2),
      Self.frame(13, operation: 2, sender: 200, target: 2),
    ]
    #expect(ARPExchange(frames, address: "172.29.0.200")?.duration == .milliseconds(3))
    #expect(ARPExchange(Array(frames[..<3]), address: "172.29.0.200") == nil)
  }

  @Test func `Kinds that can be listed are read from discovery`() {
    let document: JSONValue = [
      "groupVersion": "metallb.io/v1beta1",
      "resources": [
        ["name": "metallbs", "kind": "MetalLB", "namespaced": true, "verbs": ["get", "list"]],
        ["name": "metallbs/status", "kind": "MetalLB", "namespaced": true, "verbs": ["get"]],
        ["name": "reviews", "kind": "Review", "namespaced": false, "verbs": ["create"]],
      ],
    ]
    #expect(
      ObjectSnapshot.kinds(inDiscovery: document) == [
        ResourceKind(group: "metallb.io", version: "v1beta1", kind: "MetalLB", plural: "metallbs")
      ])
    #expect(ObjectSnapshot.kinds(inDiscovery: ["groupVersion": "v1"]).isEmpty)
  }

  @Test(arguments: [("0.000642", true), ("0.000000", false), ("", false)])
  func `The curl connect time shows whether a connection was made`(text: String, expected: Bool) {
    #expect(ClientHost.didConnect(curlOutput: text) == expected)
  }

  @Test func `Memory usage is parsed from the process status`() {
    let status =
      "Name:\tmetallb\nVmPeak:\t  90000 kB\nVmRSS:\t   41016 kB\nRssAnon:\t    8000 kB\n"
    #expect(
      BinaryMemoryUsage.Usage(inStatus: status)
        == .init(residentBytes: 42_000_384, privateBytes: 8_192_000))
    #expect(BinaryMemoryUsage.Usage(inStatus: "Name:\tx\n") == nil)
    let memory = BinaryMemoryUsage(
      binary: "/speaker",
      processes: [
        .init(residentBytes: 42_000_384, privateBytes: 8_192_000),
        .init(residentBytes: 43_600_000, privateBytes: 0),
      ])
    #expect(memory.text.matches(of: /\d+ MB/).map(\.output) == ["42 MB", "8 MB", "44 MB", "0 MB"])
  }
}
