import ClusterModel
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import Synchronization
import Timekeeping

/// The results of queries to several speakers.
struct SpeakerQueryResults: Sendable {
  /// The responses, keyed by node name.
  var responses: [String: SpeakerResponse] = [:]
  /// The failure reason for each speaker that sent no usable response, keyed by node name.
  var queryFailures: [String: ProbeReport.QueryFailure] = [:]
}

/// Sends queries to speakers and collects their responses through annotations of their `ConfigurationState`.
///
/// ```
/// read the object ─▶ wait for other queries ─▶ write the query ─▶ watch for the response ─▶ remove both
///        ▲                                           │ conflict
///        └───────────────────────────────────────────┘
/// ```
///
/// Only speakers that advertise support for queries are queried.
struct SpeakerQueryClient: Sendable {
  private static let pollInterval = Duration.milliseconds(50)

  let client: APIClient
  /// MetalLB's namespace.
  let namespace: String
  let time: TimeSource
  /// The timeout for one speaker's response.
  let timeout: Duration

  /// Queries several speakers concurrently.
  ///
  /// - Parameter requests: The state object of each speaker, and the topics to query.
  /// - Returns: The results, or nil if the user is not allowed to query speakers.
  func send(
    _ requests: [(speaker: ConfigurationState, topics: [SpeakerQuery.Topic])],
    about service: NamespacedName? = nil, trace: String? = nil
  ) async throws -> SpeakerQueryResults? {
    do {
      return try await withThrowingTaskGroup(of: (node: String, Outcome).self) { group in
        for (speaker, topics) in requests {
          group.addTask {
            let node = speaker.speakerNode ?? ""
            let id = String(UInt64.random(in: .min ... .max), radix: 16)
            let query = SpeakerQuery(id: id, service: service, topics: topics, trace: trace)
            return (node, try await perform(query, on: speaker))
          }
        }
        var results = SpeakerQueryResults()
        for try await (node, outcome) in group {
          switch outcome {
          case .success(let response):
            results.responses[node] = response
            results.queryFailures[node] = ProbeReport.QueryFailure(response)
          case .failure(let failure): results.queryFailures[node] = failure
          }
        }
        return results
      }
    } catch let error as KubernetesError where error.isRBACDenied {
      return nil
    }
  }

  private typealias Outcome = Result<SpeakerResponse, ProbeReport.QueryFailure>

  /// Queries one speaker. If the API server is slow or fails, the speaker is not reported as unresponsive.
  private func perform(
    _ query: SpeakerQuery, on speaker: ConfigurationState
  ) async throws -> Outcome {
    let delivery = Mutex<ContinuousClock.Instant?>(nil)
    let start = time.now
    let response: SpeakerResponse??
    do {
      response = try await time.withTimeout(timeout) {
        try await send(query, to: speaker) { delivery.withLock { $0 = time.now } }
      }
    } catch let error as KubernetesError
      where !error.isRBACDenied && !error.affectsAllRequests
    {
      // A missing object means that the speaker's Pod was deleted, so the speaker counts as unresponsive.
      return .failure(error.isNotFound ? .timedOut : .undelivered(error.summary))
    }
    try? await withdraw(query, from: speaker)
    if let response = response ?? nil { return .success(response) }
    guard let delivered = delivery.withLock(\.self) else {
      return .failure(
        .undelivered("the request timed out after \(timeout.components.seconds) s"))
    }
    // The speaker must make several similar API requests to respond, so a slow API server explains the timeout.
    let delay = delivered - start
    guard delay * 4 >= timeout else { return .failure(.timedOut) }
    return .failure(
      .undelivered(
        "the request took \(delay.latencyText), which left too little time for a response"))
  }

  /// - Parameter onDelivery: Called once the query has been written to the object that the speaker watches.
  private func send(
    _ query: SpeakerQuery, to speaker: ConfigurationState,
    onDelivery: @Sendable () -> Void
  ) async throws -> SpeakerResponse? {
    var speaker = speaker
    while true {
      // Let another client's query finish first. `waitUntilIdle` times out if that client never removes its query.
      if speaker.metadata.annotations[SpeakerQuery.annotation] != nil {
        speaker = try await waitUntilIdle(speaker)
      }
      do {
        speaker = try await write(query.annotationValue, to: speaker)
        onDelivery()
        return try await waitForResponse(to: query, since: speaker)
      } catch let error as KubernetesError where error.isConflict {
        try await time.sleep(for: Self.pollInterval)
        speaker = try await reread(speaker)
      }
    }
  }

  private func reread(_ speaker: ConfigurationState) async throws -> ConfigurationState {
    try await client.get(ConfigurationState.self, speaker.metadata.name, namespace: namespace)
  }

  /// Waits until the other client's query is removed or is old enough to be replaced.
  private func waitUntilIdle(_ speaker: ConfigurationState) async throws -> ConfigurationState {
    let text = speaker.metadata.annotations[SpeakerQuery.annotation]
    let deadline = time.now.advanced(by: .seconds(2))
    var speaker = speaker
    while time.now < deadline, speaker.metadata.annotations[SpeakerQuery.annotation] == text {
      try await time.sleep(for: Self.pollInterval)
      speaker = try await reread(speaker)
    }
    return speaker
  }

  /// Writes the query only if the resource version is unchanged, so that clients do not overwrite each other's queries.
  private func write(
    _ query: String?, to speaker: ConfigurationState
  ) async throws -> ConfigurationState {
    let annotations: JSONValue = [
      SpeakerQuery.annotation: query.map { .string($0) } ?? .null,
      SpeakerResponse.annotation: .null,
    ]
    var metadata: JSONObject = ["annotations": annotations]
    metadata["resourceVersion"] = speaker.metadata.resourceVersion.map { .string($0) }
    return try await client.patch(
      ConfigurationState.self, speaker.metadata.name, namespace: namespace,
      .merge(["metadata": .object(metadata)]))
  }

  private func waitForResponse(
    to query: SpeakerQuery, since speaker: ConfigurationState
  ) async throws -> SpeakerResponse? {
    let events = try await client.watch(
      ConfigurationState.resource, namespace: namespace,
      options: WatchOptions(
        fieldSelector: "metadata.name=\(speaker.metadata.name)",
        resourceVersion: speaker.metadata.resourceVersion))
    for try await event in events {
      guard case .modified(let object) = event,
        let text = try object.value()[path: ["metadata", "annotations", SpeakerResponse.annotation]
        ]?
        .stringValue,
        let response = SpeakerResponse(annotation: text), response.id == query.id
      else { continue }
      return response
    }
    return nil
  }

  /// Removes the query and its response, unless another client has written a query in the meantime.
  private func withdraw(_ query: SpeakerQuery, from speaker: ConfigurationState) async throws {
    let speaker = try await reread(speaker)
    let request = speaker.metadata.annotations[SpeakerQuery.annotation]
      .flatMap { SpeakerQuery(annotation: $0) }
    guard request?.id == query.id else { return }
    _ = try await write(nil, to: speaker)
  }
}
