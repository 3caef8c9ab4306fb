import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import KubernetesYAML
import MetalLBAPI
import Testing

/// Checks the CEL rules of `spec.extensions` against a real API server.
@Suite struct ExtensionRulesTests {
  private struct Row {
    var kind = MetalLB.resource
    /// The other fields of the spec, each followed by a comma.
    var spec = ""
    var rejected: [String]
    /// A part of the error message.
    var message: String
    var accepted: [String]
  }

  private static let peer = "myASN: 64500, peerASN: 64501, peerAddress: 192.0.2.1,"

  private static let rows =
    [
      Row(
        rejected: ["failover: {detection: GossipOnly, failedNodePods: MarkNotReady}"],
        message: "no effect if detection is GossipOnly",
        accepted: [
          "failover: {detection: GossipOnly}", "failover: {failedNodePods: MarkNotReady}",
          "failover: {detection: GossipOnly, failedNodePods: Keep}",
          "failover: {detection: Fast, failedNodePods: MarkNotReady}",
          "speakers: Disabled, failover: {connections: Handover}",
          "speakers: Disabled, failover: {connections: Reset}",
        ]),
      Row(
        rejected: [
          "returnPaths: {firstMarkBit: 3}", "returnPaths: {firstTable: 300}",
          "returnPaths: {mode: Disabled, firstRulePriority: 3}",
        ], message: "no effect unless mode is Enabled",
        accepted: ["returnPaths: {}", "returnPaths: {mode: Enabled, firstTable: 300}"]),
      Row(
        spec: "bgpBackend: native,", rejected: speakerFeatures.map { "speakers: Disabled, \($0)" },
        message: "no effect if speakers is Disabled",
        accepted: speakerFeatures.map { "speakers: Enabled, \($0)" } + [
          "speakers: Disabled", "speakers: Disabled, failover: null, returnPaths: null",
          "speakers: Disabled, failover: {drainOn: null}",
          """
          speakers: Disabled, icmpReplies: Disabled, returnPaths: {mode: Disabled}, bfdScheduling: Normal, \
          failover: {detection: Standard, serviceProbes: Enabled, failedNodePods: Keep, connections: Reset, drainOn: []}
          """,
        ]),
      Row(
        kind: BGPPeer.resource, spec: peer,
        rejected: ["0s", "4096s", "1500ms", "soon"].map { "gracefulRestartTime: \($0)" },
        message: "from 1s to 4095s",
        accepted: ["1s", "1m30s", "4095s"].map { "gracefulRestartTime: \($0)" }),
      Row(
        kind: BGPPeer.resource, spec: peer + " enableGracefulRestart: false,",
        rejected: ["gracefulRestartTime: 45s"], message: "enableGracefulRestart is false",
        accepted: ["connectionMode: Active, returnPath: DefaultRoute"]),
      Row(
        kind: IPAddressPool.resource, spec: "addresses: [192.0.2.0/24],",
        rejected: ["retainFor: -1h", "retainFor: 7d"], message: "retainFor must be a duration",
        accepted: ["retainFor: 0s", "retainFor: 168h"]),
    ]
    + ["frr", "frr-k8s", "frr-k8s-external"].map { backend in
      Row(
        spec: "bgpBackend: \(backend),", rejected: ["bfdScheduling: Realtime"],
        message: "no effect with an FRR backend", accepted: ["bfdScheduling: Normal"])
    }

  private static let speakerFeatures = [
    "failover: {detection: Fast}", "failover: {serviceProbes: Disabled}",
    "failover: {failedNodePods: MarkNotReady}",
    "failover: {drainOn: [Cordoned]}", "icmpReplies: Enabled", "returnPaths: {mode: Enabled}",
    "bfdScheduling: Realtime",
  ]

  @Test func `Only invalid values and combinations without an effect are rejected`() async throws {
    try await withTestCluster(crds: CustomResourceDefinitions.yaml.map(\.text)) { cluster in
      var count = 0
      func create(_ row: Row, extensions: String) async throws {
        count += 1
        let object = try JSONValue(
          yaml: """
            apiVersion: \(row.kind.apiVersion)
            kind: \(row.kind.kind)
            metadata: {name: object-\(count), namespace: \(cluster.namespace)}
            spec: {\(row.spec) extensions: \(extensions)}
            """)
        _ = try await cluster.client.apply(object, row.kind, fieldManager: "test")
      }
      for row in Self.rows {
        try await create(row, extensions: "null")
        for fields in row.accepted { try await create(row, extensions: "{\(fields)}") }
        for fields in row.rejected {
          let error = await #expect(throws: KubernetesError.self, "\(fields)") {
            try await create(row, extensions: "{\(fields)}")
          }
          #expect(error.map { "\($0)" }?.contains(row.message) == true, "\(fields)")
        }
      }
    }
  }
}
