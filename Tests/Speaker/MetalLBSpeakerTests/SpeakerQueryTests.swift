import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Layer2
import Layer2Transport
import MetalLBAPI
import NetworkAddresses
import PrometheusMetrics
import Synchronization
import Testing

@testable import MetalLBSpeaker

/// Tests the queries that users send to a speaker through annotations on its `ConfigurationState`.
@Suite(.timeLimit(.minutes(2))) struct SpeakerQueryTests {
  private typealias Speaker = RunningSpeaker<RecordedAnnouncer>

  @Test func `Reports its state and the results of link probes`() async throws {
    try await Scene.with { scene in
      try await scene.withSpeaker(on: scene.nodes[0], change: { $0.version = "1.4.0" }) { speaker in
        try await speaker.isAnnouncing([scene.address])
        var testimony = LinkTestimony()
        testimony.interfaces = ["eth0"]
        testimony.connections = [
          .init(address: scene.address, port: 80, outcome: .open(after: .microseconds(400)))
        ]
        speaker.announcer.testimony.withLock { [testimony] in $0 = testimony }
        let answer = try await scene.ask(
          speaker.node, about: scene.service, [.state, .answer, .connection])
        #expect(answer.version == "1.4.0")
        #expect(answer.error == nil)
        #expect(answer.state?.outcome == "announced")
        #expect(answer.state?.members == 2)
        #expect(answer.state?.interfaces == ["eth0"])
        #expect(answer.state?.gratuitousSent == 10)
        #expect(answer.state?.requestsAnswered == 7)
        #expect(answer.answer == [.init(address: "\(scene.address)", interface: "eth0")])
        #expect(
          answer.connection == [
            .init(address: "\(scene.address)", port: 80, outcome: .open, microseconds: 400)
          ])
        #expect(
          speaker.announcer.current.questions == [
            LinkQuestion(addresses: [scene.address], ports: [80], interfaces: .all)
          ])
      }
    }
  }

  @Test(.needsClusterOfItsOwn)
  func `Reports the previous owner in status, metrics and query responses`() async throws {
    try await Scene.with(isAlone: true) { scene in
      // The second node announces because the first is not ready. It then loses the address and takes it over again.
      try await scene.setNode(scene.nodes[0], ready: false)
      try await scene.withSpeaker(on: scene.nodes[1]) { speaker in
        try await speaker.isAnnouncing([scene.address])
        _ = try await scene.statuses("of the second node") { !$0.isEmpty }
        try await scene.setNode(scene.nodes[0], ready: true)
        try await speaker.isAnnouncing([])
        try await scene.setNode(scene.nodes[0], ready: false)
        try await speaker.isAnnouncing([scene.address])
        let statuses = try await scene.statuses("that name the node before") {
          $0.contains { $0.status?.extensions?.previous != nil }
        }
        let previous = statuses.compactMap { $0.status?.extensions?.previous }.first
        #expect(previous?.node == scene.nodes[0])
        #expect(previous?.cause == "Death")
        speaker.announcer.frames.withLock {
          $0 = [LinkFrame(time: .now, interface: "eth0", bytes: [1, 2])]
        }
        let answer = try await scene.ask(
          speaker.node, about: scene.service, [.state, .moves, .frames])
        #expect(answer.state?.unseen == [scene.nodes[0]])
        let move = try #require(answer.moves?.moves.first)
        #expect(move.from == scene.nodes[0])
        #expect(move.addresses == ["\(scene.address)"])
        #expect(answer.frames?.map(\.bytes) == ["0102"])
        #expect(
          speaker.registry.render().contains(
            "metallb_layer2_takeovers_total{cause=\"death\",ip=\"\(scene.address)\"} 1\n"))
      }
    }
  }

  @Test func `Sends no probes for Services that MetalLB does not announce`() async throws {
    try await Scene.with(nodes: 1) { scene in
      let inner = try await scene.client.create(
        Service(
          metadata: ObjectMeta(name: "inner", namespace: scene.namespace),
          spec: {
            var spec = Service.Spec(type: "ClusterIP")
            spec.ports = [Service.Port(port: 80)]
            return spec
          }()))
      try await scene.withSpeaker(on: scene.nodes[0]) { speaker in
        try await speaker.isAnnouncing([scene.address])
        for name in ["inner", "nothing"] {
          let about = NamespacedName(namespace: scene.namespace, name: name)
          let answer = try await scene.ask(speaker.node, about: about, [.answer, .connection])
          #expect(answer.error == SpeakerAnswer.Failure.notServed.rawValue)
          #expect(answer.answer == nil)
        }
        #expect(speaker.announcer.current.questions.isEmpty)
      }
      try await scene.client.delete(Service.self, inner.metadata.name, namespace: scene.namespace)
    }
  }

  @Test func `The thirty-first query within a minute is rejected`() async throws {
    try await Scene.with(nodes: 1) { scene in
      try await scene.withSpeaker(on: scene.nodes[0]) { speaker in
        try await speaker.isAnnouncing([scene.address])
        for _ in 0..<30 {
          let answer = try await scene.ask(speaker.node, about: scene.service, [.answer])
          #expect(answer.error == nil)
        }
        let last = try await scene.ask(speaker.node, about: scene.service, [.answer])
        #expect(last.error == SpeakerAnswer.Failure.busy.rawValue)
        #expect(speaker.announcer.current.questions.count == 30)
      }
    }
  }
}

extension Scene {
  /// Sends a query to a node's speaker once it is ready for queries, and returns the response.
  func ask(
    _ node: String, about service: NamespacedName?, _ want: [SpeakerQuestion.Want]
  ) async throws -> SpeakerAnswer {
    let id = cluster.uniqueName("question")
    let able = try await state(of: node) { $0?.acceptsQueries == true }
    _ = try await client.patch(
      ConfigurationState.resource, able?.metadata.name ?? "", namespace: namespace,
      .merge([
        "metadata": [
          "annotations": [
            SpeakerQuestion.annotation: .string(
              SpeakerQuestion(id: id, about: service, want: want).text)
          ]
        ]
      ]))
    var answer: SpeakerAnswer?
    _ = try await state(of: node) { state in
      answer = state?.metadata.annotations[SpeakerAnswer.annotation]
        .flatMap { SpeakerAnswer(annotation: $0) }
      return answer?.id == id
    }
    return try #require(answer)
  }
}
