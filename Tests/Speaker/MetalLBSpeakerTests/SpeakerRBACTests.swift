import Foundation
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import LabCluster
import Logging
import Testing

@testable import MetalLBSpeaker

/// Tests speakers with upstream's RBAC permissions, which allow listing Pods but not watching them.
@Suite(.timeLimit(.minutes(2))) struct SpeakerRBACTests {
  private let hosts = GossipHosts()
  private let log = LogRecorder()

  private func makeClient(in fixture: SpeakerFixture, podVerbs verbs: [String]) async throws
    -> APIClient
  {
    let read = ["get", "list", "watch"]
    return try await fixture.cluster.createAccount(
      "speaker",
      [
        PolicyRule(
          apiGroups: [""], resources: ["services", "endpoints", "nodes", "namespaces"], verbs: read),
        PolicyRule(
          apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: read),
        PolicyRule(apiGroups: [""], resources: ["events"], verbs: ["create", "patch"]),
        PolicyRule(apiGroups: [""], resources: ["secrets", "configmaps"], verbs: read),
        PolicyRule(apiGroups: [""], resources: ["pods"], verbs: verbs),
        PolicyRule(
          apiGroups: ["metallb.io"],
          resources: [
            "bfdprofiles", "bgpadvertisements", "bgppeers", "communities", "ipaddresspools",
            "l2advertisements",
          ], verbs: read),
        PolicyRule(
          apiGroups: ["metallb.io"],
          resources: [
            "servicel2statuses", "servicel2statuses/status", "configurationstates",
            "configurationstates/status",
          ], verbs: ["*"]),
      ])
  }

  /// Waits for the warning, because a speaker that can list Pods may start announcing before its watch is rejected.
  private func expectOnePodAccessWarning(sourceLocation: SourceLocation = #_sourceLocation)
    async throws
  {
    @Sendable func isPodWarning(_ line: LogRecorder.Line) -> Bool {
      line.level >= .warning && line.metadata["kind"]?.hasPrefix("pods") == true
    }
    try await log.waitForLine(where: isPodWarning)
    let warnings = log.lines.filter(isPodWarning)
    #expect(warnings.count == 1, "\(warnings)", sourceLocation: sourceLocation)
  }

  @Test func `Ready Pods count as speakers when Pods can only be listed`() async throws {
    try await SpeakerFixture.with { fixture in
      let client = try await makeClient(in: fixture, podVerbs: ["get", "list"])
      // This makes the second node the leader.
      try await fixture.setSpeaker(on: fixture.nodes[0], ready: false)
      try await fixture.withSpeaker(on: fixture.nodes[1], client: client, logger: log.logger) {
        speaker in
        try await speaker.waitUntilAnnouncing([fixture.address])
        await speaker.readinessChecks.wait(for: .configuration)
        try await expectOnePodAccessWarning()
      }
    }
  }

  @Test(.needsExclusiveCluster)
  func `Every ready Node is a member when Pods cannot be read`() async throws {
    try await SpeakerFixture.with(isExclusive: true) { fixture in
      let client = try await makeClient(in: fixture, podVerbs: ["get"])
      try await fixture.setSpeaker(on: fixture.nodes[0], ready: false)
      try await fixture.withSpeaker(on: fixture.nodes[1], client: client, logger: log.logger) {
        second in
        try await log.waitForLine { $0.metadata["reason"] == "notOwner" }
        try await fixture.setNode(fixture.nodes[0], ready: false)
        try await second.waitUntilAnnouncing([fixture.address])
        try await expectOnePodAccessWarning()
      }
    }
  }

  @Test func `Speakers find each other by gossip when Pods can only be listed`() async throws {
    try await SpeakerFixture.with { fixture in
      try await hosts.assignPodIPs(in: fixture)
      let client = try await makeClient(in: fixture, podVerbs: ["get", "list"])
      let (first, second) = (try hosts.options(forSpeaker: 0), try hosts.options(forSpeaker: 1))
      try await fixture.withSpeaker(
        on: fixture.nodes[1], client: client, logger: log.logger, change: { $0.gossip = second }
      ) { other in
        try await other.waitUntilAnnouncing([fixture.address])
        try await fixture.withSpeaker(
          on: fixture.nodes[0], client: client, change: { $0.gossip = first }
        ) { leader in
          try await leader.waitUntilAnnouncing([fixture.address])
          try await other.waitUntilAnnouncing([])
        }
        try await expectOnePodAccessWarning()
      }
    }
  }

  @Test func `Readiness is used instead of gossip when Pods cannot be read`() async throws {
    try await SpeakerFixture.with { fixture in
      let client = try await makeClient(in: fixture, podVerbs: ["get"])
      let options = try hosts.options(forSpeaker: 0)
      try await fixture.withSpeaker(
        on: fixture.nodes[0], client: client, change: { $0.gossip = options }
      ) { speaker in try await speaker.waitUntilAnnouncing([fixture.address]) }
    }
  }

  @Test func `Listed Pods determine membership when the gossip key is missing`() async throws {
    try await SpeakerFixture.with { fixture in
      let client = try await makeClient(in: fixture, podVerbs: ["get", "list"])
      try await fixture.setSpeaker(on: fixture.nodes[0], ready: false)
      var options = try hosts.options(forSpeaker: 1)
      options.secretDirectory = "/nonexistent"
      let gossip = options
      try await fixture.withSpeaker(
        on: fixture.nodes[1], client: client, change: { $0.gossip = gossip }
      ) { speaker in try await speaker.waitUntilAnnouncing([fixture.address]) }
    }
  }

  @Test(.faultInjection)
  func `A failed initial list is retried quickly`() async throws {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let client = try await makeClient(in: fixture, podVerbs: ["get", "list"])
      let fault = try fixture.cluster.inject(
        .status(500), ["pods"], verbs: ["list"],
        users: ["system:serviceaccount:\(fixture.namespace):speaker"], .init(count: 2))
      let options = try hosts.options(forSpeaker: 0)
      try await fixture.withSpeaker(
        on: fixture.nodes[0], client: client, change: { $0.gossip = options }
      ) { speaker in
        // This succeeds within 30 seconds, although the normal polling interval is a minute.
        try await speaker.waitUntilAnnouncing([fixture.address])
      }
      #expect(fault.remove().affected == 2)
    }
  }
}
