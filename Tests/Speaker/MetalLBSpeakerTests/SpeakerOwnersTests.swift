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

  private static let balancedAdvertisement: L2Advertisement.Spec = {
    var spec = L2Advertisement.Spec()
    spec.extensions = .init()
    spec.extensions?.placement = "Balanced"
    return spec
  }()

  private func withSpeaker(
    _ index: Int, of fixture: SpeakerFixture, logger: Logger = Logger(label: "speaker"),
    _ body: (RunningSpeaker<FakeLayer2Daemon>) async throws -> Void
  ) async throws {
    let options = try hosts.options(forSpeaker: index)
    try await fixture.withSpeaker(
      on: fixture.nodes[index], logger: logger, change: { $0.gossip = options }, body)
  }

  /// Creates a DaemonSet that owns the speaker Pods and outlives them.
  private func createOwningDaemonSet(in fixture: SpeakerFixture) async throws -> OwnerReference {
    let labels = ["component": "speaker"]
    var pod = PodSpec()
    pod.containers = [Container(name: "speaker", image: "speaker")]
    let daemonSet = try await fixture.client.create(
      DaemonSet(
        metadata: ObjectMeta(name: "speaker", namespace: fixture.namespace),
        spec: .init(
          selector: LabelSelector(matchLabels: labels),
          template: PodTemplateSpec(metadata: ObjectMeta(labels: labels), spec: pod))))
    let reference = daemonSet.ownerReference(controller: true, blockOwnerDeletion: true)
    for node in fixture.nodes {
      _ = try await fixture.client.patch(
        Pod.self, "speaker-\(node)", namespace: fixture.namespace,
        .merge(["metadata": ["ownerReferences": .array([try JSONValue(encoding: reference)])]]))
    }
    return reference
  }

  @Test func `A returning node takes no address, and ownership outlives the speakers`()
    async throws
  {
    try await SpeakerFixture.with(advertisement: Self.balancedAdvertisement) { fixture in
      try await hosts.assignPodIPs(in: fixture)
      let owner = try await createOwningDaemonSet(in: fixture)
      // The second node starts alone, although the first node would win upstream's election.
      try await withSpeaker(1, of: fixture) { second in
        try await second.waitUntilAnnouncing([fixture.address])
        let written = try await fixture.waitForL2Statuses {
          $0.first?.status?.extensions?.addresses != nil
        }
        #expect(written.map { $0.status?.node } == [fixture.nodes[1]])
        #expect(written.first?.metadata.ownerReferences.map(\.uid) == [owner.uid])
        #expect(written.first?.metadata.ownerReferences.first?.blockOwnerDeletion != true)
        let log = LogRecorder()
        try await withSpeaker(0, of: fixture, logger: log.logger) { first in
          let decision = try await log.waitForLine { $0.isWithdrawal(of: fixture.service) }
          #expect(decision.metadata["reason"] == "notOwner")
          #expect(second.announcer.current.announcedAddresses == [fixture.address: .all])
          // A user requests a different owner.
          let record = try #require(written.first.flatMap { AddressOwners.Record($0) })
          let text = record.annotationValue(successors: [
            fixture.address: fixture.nodes[0]
          ])
          _ = try await fixture.client.patch(
            ServiceL2Status.self, try #require(written.first?.metadata.name),
            namespace: fixture.namespace,
            .merge([
              "metadata": [
                "annotations": [AddressOwners.Record.successorAnnotation: .string(text)]
              ]
            ]))
          try await first.waitUntilAnnouncing([fixture.address])
          try await second.waitUntilAnnouncing([])
          _ = try await fixture.waitForL2Statuses {
            $0.map { $0.status?.node } == [fixture.nodes[0]]
          }
        }
        // The first speaker left gracefully.
        try await second.waitUntilAnnouncing([fixture.address])
        _ = try await fixture.waitForL2Statuses {
          $0.contains { $0.status?.extensions?.addresses?.first?.term ?? 0 > 2 }
        }
      }
      // No speaker is running, but the records remain.
      let left = try await fixture.client.list(ServiceL2Status.self, namespace: fixture.namespace)
        .items
      #expect(left.effective.map { $0.status?.node } == [fixture.nodes[1]])
    }
  }

  @Test func `A Service with two addresses is announced from two nodes`() async throws {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      _ = try await createOwningDaemonSet(in: fixture)
      let further = try #require(fixture.address.advanced(by: 1))
      var service = try await fixture.client.get(
        Service.self, fixture.service.name, namespace: fixture.namespace)
      service.metadata.annotations["metallb.io/addresses"] = "2"
      service = try await fixture.client.update(service)
      try await fixture.setAddresses([fixture.address, further], of: service)
      try await withSpeaker(0, of: fixture) { first in
        try await first.waitUntilAnnouncing([fixture.address, further])
        try await withSpeaker(1, of: fixture) { second in
          // One of the two addresses moves as soon as a second node is available.
          try await second.announcer.eventually { $0.announcedAddresses.count == 1 }
          try await first.announcer.eventually { $0.announcedAddresses.count == 1 }
          let written = try await fixture.waitForL2Statuses {
            $0.effective.count == 2 && !$0.effective.hasConflictingOwners
          }
          // The placement is stable only once both records are written.
          let all = Set(first.announcer.current.announcedAddresses.keys)
            .union(second.announcer.current.announcedAddresses.keys)
          #expect(all == [fixture.address, further])
          #expect(Set(written.compactMap { $0.status?.node }) == Set(fixture.nodes))
        }
        try await first.waitUntilAnnouncing([fixture.address, further])
      }
    }
  }
}
