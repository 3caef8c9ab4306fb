package import KubernetesAPI
package import KubernetesClient
package import MetalLBAPI
import Synchronization
package import Timekeeping

/// Sends queries to speakers and collects their responses through annotations of their `ConfigurationState`.
///
/// ```
/// read state ─▶ another client's query?    wait ─▶ write ours at that version ─▶ watch for the answer ─▶ remove both
///      ▲                                                  │ conflict
///      └──────────────────────────────────────────────────┘
/// ```
///
/// Only speakers that advertise support for queries are queried.
package struct SpeakerInquiry: Sendable {
  /// How long to wait for one speaker's response.
  package static let timeout = Duration.seconds(3)
  private static let pause = Duration.milliseconds(50)

  package struct Question: Sendable {
    /// The speaker's state object, as returned by ``speakers(_:)``.
    var speaker: ConfigurationState
    var want: [SpeakerQuestion.Want]
  }

  package struct Replies: Sendable {
    /// The responses, keyed by node name.
    package var answers: [String: SpeakerAnswer] = [:]
    /// The API server's error for each query that it did not deliver, keyed by node name.
    package var undelivered: [String: String] = [:]

    /// Returns the reason why a speaker sent no usable response, or nil if it sent one.
    func silence(of node: String) -> WireProof.Silence? {
      undelivered[node].map { .undelivered($0) } ?? WireProof.Silence(answers[node])
    }
  }

  private let client: APIClient
  private let namespace: String
  private let time: TimeSource

  /// - Parameter namespace: MetalLB's namespace.
  package init(client: APIClient, namespace: String, time: TimeSource = .system) {
    self.client = client
    self.namespace = namespace
    self.time = time
  }

  /// Returns the speakers that support queries, keyed by node name.
  package static func speakers(_ states: [ConfigurationState]) -> [String: ConfigurationState] {
    let able = states.filter(\.acceptsQueries)
    return Dictionary(
      able.compactMap { state in
        state.metadata.labels[StatusLabel.nodeName].map { ($0, state) }
      }
    ) { first, _ in first }
  }

  /// Queries several speakers concurrently. Speakers that do not respond in time are omitted.
  ///
  /// - Throws: A `KubernetesError` if the user is not allowed to query speakers.
  package func ask(
    _ questions: [Question], about service: NamespacedName?
  ) async throws -> Replies {
    try await withThrowingTaskGroup(of: (node: String, Reply).self) { group in
      for asked in questions {
        let speaker = asked.speaker
        group.addTask {
          let node = speaker.metadata.labels[StatusLabel.nodeName] ?? ""
          let question = SpeakerQuestion(id: Self.newID(), about: service, want: asked.want)
          return (node, try await reply(to: question, of: speaker))
        }
      }
      var replies = Replies()
      for try await (node, reply) in group {
        switch reply {
        case .answered(let answer): replies.answers[node] = answer
        case .undelivered(let reason): replies.undelivered[node] = reason
        case .silent: break
        }
      }
      return replies
    }
  }

  private enum Reply {
    case answered(SpeakerAnswer)
    case silent
    case undelivered(String)
  }

  /// Queries one speaker. If the API server is slow or fails, the speaker is not reported as unresponsive.
  private func reply(
    to question: SpeakerQuestion, of speaker: ConfigurationState
  ) async throws -> Reply {
    let delivery = Mutex<ContinuousClock.Instant?>(nil)
    let start = time.now
    let answer: SpeakerAnswer??
    do {
      answer = try await time.limit(Self.timeout) {
        try await ask(question, speaker) { delivery.withLock { $0 = time.now } }
      }
    } catch let error as KubernetesError
      where !error.isMissingRight && !error.concernsAllRequests
    {
      // The object is deleted together with the speaker's Pod.
      return error.isNotFound ? .silent : .undelivered(error.words)
    }
    try? await withdraw(question, speaker.metadata.name)
    if let answer = answer ?? nil { return .answered(answer) }
    guard let delivered = delivery.withLock(\.self) else {
      return .undelivered("the request timed out after \(Self.timeout.components.seconds) s")
    }
    // The speaker needs several similar requests in order to respond, so slow delivery explains the timeout.
    let delay = delivered - start
    return delay * 4 < Self.timeout
      ? .silent
      : .undelivered(
        "the request took \(delay.latencyText), which left too little time for a response")
  }

  private static func newID() -> String {
    String(UInt64.random(in: .min ... .max), radix: 16)
  }

  /// - Parameter onDelivery: Called once the query has been written to the object that the speaker watches.
  private func ask(
    _ question: SpeakerQuestion, _ speaker: ConfigurationState,
    onDelivery: @Sendable () -> Void
  ) async throws -> SpeakerAnswer? {
    var speaker = speaker
    while true {
      // Another client's query is answered first. If that client never removes its query, ``released(_:)`` stops
      // waiting.
      if speaker.metadata.annotations[SpeakerQuestion.annotation] != nil {
        speaker = try await released(speaker)
      }
      do {
        speaker = try await write(question.text, to: speaker)
        onDelivery()
        return try await answer(to: question, since: speaker)
      } catch let error as KubernetesError where error.isConflict {
        try await time.sleep(for: Self.pause)
        speaker = try await client.get(
          ConfigurationState.self, speaker.metadata.name, namespace: namespace)
      }
    }
  }

  /// Waits until the other client's query is removed or is old enough to be replaced.
  private func released(_ speaker: ConfigurationState) async throws -> ConfigurationState {
    let text = speaker.metadata.annotations[SpeakerQuestion.annotation]
    let deadline = time.now.advanced(by: .seconds(2))
    var speaker = speaker
    while time.now < deadline, speaker.metadata.annotations[SpeakerQuestion.annotation] == text {
      try await time.sleep(for: Self.pause)
      speaker = try await client.get(
        ConfigurationState.self, speaker.metadata.name, namespace: namespace)
    }
    return speaker
  }

  /// Writes the query only if the resource version is unchanged, so that clients do not overwrite each other's queries.
  private func write(
    _ question: String?, to speaker: ConfigurationState
  ) async throws -> ConfigurationState {
    let annotations: JSONValue = [
      SpeakerQuestion.annotation: question.map { .string($0) } ?? .null,
      SpeakerAnswer.annotation: .null,
    ]
    var metadata: JSONObject = ["annotations": annotations]
    metadata["resourceVersion"] = speaker.metadata.resourceVersion.map { .string($0) }
    return try await client.patch(
      ConfigurationState.self, speaker.metadata.name, namespace: namespace,
      .merge(["metadata": .object(metadata)]))
  }

  private func answer(
    to question: SpeakerQuestion, since speaker: ConfigurationState
  ) async throws -> SpeakerAnswer? {
    let events = try await client.watch(
      ConfigurationState.resource, namespace: namespace,
      options: WatchOptions(
        fieldSelector: "metadata.name=\(speaker.metadata.name)",
        resourceVersion: speaker.metadata.resourceVersion))
    for try await event in events {
      guard case .modified(let object) = event,
        let text = object[path: ["metadata", "annotations", SpeakerAnswer.annotation]]?.stringValue,
        let answer = SpeakerAnswer(annotation: text), answer.id == question.id
      else { continue }
      return answer
    }
    return nil
  }

  /// Removes the query and its response, unless another client has written a query in the meantime.
  private func withdraw(_ question: SpeakerQuestion, _ name: String) async throws {
    let speaker: ConfigurationState = try await client.get(
      ConfigurationState.self, name, namespace: namespace)
    let asked = speaker.metadata.annotations[SpeakerQuestion.annotation]
      .flatMap { SpeakerQuestion(annotation: $0) }
    guard asked?.id == question.id else { return }
    _ = try await write(nil, to: speaker)
  }
}
