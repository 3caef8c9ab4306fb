import Announcement
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Layer2
import Logging
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests speakers that record address owners and read each other's records.
@Suite(.timeLimit(.minutes(2))) struct SpeakerOwnersTests {
  private let hosts = GossipHosts()

  private static let balanced: L2Advertisement.Spec = {
    var spec = L2Advertisement.Spec()
    spec.extensions = .init()
    spec.extensions?.ownership = "Balanced"
    return spec
  }()

  private func withSpeaker(
    _ index: Int, of scene: Scene, logger: Logger = Logger(label: "speaker"),
    _ body: (RunningSpeaker<RecordedAnnouncer>) async throws -> Void
  ) async throws {
    let options = try hosts.options(index)
    try await scene.withSpeaker(
      on: scene.nodes[index], logger: logger, change: { $0.gossip = options }, body)
  }

  /// Gives the speakers' Pods a DaemonSet, which outlives them.
  private func ownPods(_ scene: Scene) async throws -> OwnerReference {
    let labels = ["component": "speaker"]
    var pod = PodSpec()
    pod.containers = [Container(name: "speaker", image: "speaker")]
    let daemonSet = try await scene.client.create(
      DaemonSet(
        metadata: ObjectMeta(name: "speaker", namespace: scene.namespace),
        spec: .init(
          selector: LabelSelector(matchLabels: labels),
          template: PodTemplateSpec(metadata: ObjectMeta(labels: labels), spec: pod))))
    let reference = daemonSet.ownerReference(controller: true, blockOwnerDeletion: true)
    for node in scene.nodes {
      _ = try await scene.client.patch(
        Pod.self, "speaker-\(node)", namespace: scene.namespace,
        .merge(["metadata": ["ownerReferences": .array([try JSONValue(encoding: reference)])]]))
    }
    return reference
  }

  @Test func `A returning node takes no address, and ownership outlives the speakers`()
    async throws
  {
    try await Scene.with(advertisement: Self.balanced) { scene in
      try await hosts.placePods(scene)
      let owner = try await ownPods(scene)
      // The second node starts alone, although the first node is the leader in upstream's order.
      try await withSpeaker(1, of: scene) { second in
        try await second.isAnnouncing([scene.address])
        let written = try await scene.statuses("the owner is written down") {
          $0.first?.status?.extensions?.addresses != nil
        }
        #expect(written.map { $0.status?.node } == [scene.nodes[1]])
        #expect(written.first?.metadata.ownerReferences.map(\.uid) == [owner.uid])
        #expect(written.first?.metadata.ownerReferences.first?.blockOwnerDeletion != true)
        let log = RecordedLog()
        try await withSpeaker(0, of: scene, logger: log.logger) { first in
          let decision = try await log.line { $0.isWithdrawal(of: scene.service) }
          #expect(decision.metadata["reason"] == "notOwner")
          #expect(second.announcer.current.announced == [scene.address: .all])
          // A user requests a different owner.
          let text = AddressOwners.Record.text(successors: [scene.address: scene.nodes[0]])
          _ = try await scene.client.patch(
            ServiceL2Status.self, try #require(written.first?.metadata.name),
            namespace: scene.namespace,
            .merge([
              "metadata": [
                "annotations": [AddressOwners.Record.successorAnnotation: .string(text)]
              ]
            ]))
          try await first.isAnnouncing([scene.address])
          try await second.isAnnouncing([])
          _ = try await scene.statuses("the last owner's object is gone") {
            $0.map { $0.status?.node } == [scene.nodes[0]]
          }
        }
        // The first speaker left gracefully.
        try await second.isAnnouncing([scene.address])
        _ = try await scene.statuses("both wrote") {
          $0.contains { $0.status?.extensions?.addresses?.first?.term ?? 0 > 2 }
        }
      }
      // No speaker is running, but the records remain.
      let left = try await scene.client.list(ServiceL2Status.self, namespace: scene.namespace).items
      #expect(left.inForce.map { $0.status?.node } == [scene.nodes[1]])
    }
  }

  @Test func `A Service with two addresses is announced from two nodes`() async throws {
    try await Scene.with { scene in
      try await hosts.placePods(scene)
      _ = try await ownPods(scene)
      let further = try #require(scene.address.advanced(by: 1))
      var service = try await scene.client.get(
        Service.self, scene.service.name, namespace: scene.namespace)
      service.metadata.annotations["metallb.io/addresses"] = "2"
      service = try await scene.client.update(service)
      try await scene.setAddresses([scene.address, further], of: service)
      try await withSpeaker(0, of: scene) { first in
        try await first.isAnnouncing([scene.address, further])
        try await withSpeaker(1, of: scene) { second in
          // One of the two addresses moves as soon as a node without one is available.
          try await second.announcer.eventually { $0.announced.count == 1 }
          try await first.announcer.eventually { $0.announced.count == 1 }
          let written = try await scene.statuses("both are written down") {
            $0.inForce.count == 2 && !$0.inForce.areContested
          }
          // The placement is stable only once both records are written.
          let all = Set(first.announcer.current.announced.keys)
            .union(second.announcer.current.announced.keys)
          #expect(all == [scene.address, further])
          #expect(Set(written.compactMap { $0.status?.node }) == Set(scene.nodes))
        }
        try await first.isAnnouncing([scene.address, further])
      }
    }
  }
}
