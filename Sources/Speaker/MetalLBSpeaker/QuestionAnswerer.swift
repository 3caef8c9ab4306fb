import Announcement
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import Synchronization
import Timekeeping

/// Responds to user queries, one at a time. Queries arrive as annotations on this speaker's `ConfigurationState`.
///
/// A query names a Service, never an address. The Service is read again for each query and limits which packets may be
/// sent, so queries cannot be used to scan the network.
final class QuestionAnswerer: Sendable {
  /// The maximum number of ports to probe for one Service.
  private static let portLimit = 8

  let queue: WorkQueue<SingleKey>
  private let options: SpeakerOptions
  private let client: APIClient
  private let states: Store<ConfigurationState>
  private let view: ViewFollower
  private let advertisers: [any Advertiser]
  private let time: TimeSource
  private let logger: Logger
  private let state = Mutex(State())

  private struct State {
    var gate = QuestionGate()
    /// Whether the API server has denied permission to write annotations.
    var isForbidden = false
  }

  init(
    options: SpeakerOptions, client: APIClient, states: Store<ConfigurationState>,
    view: ViewFollower, advertisers: [any Advertiser], time: TimeSource, logger: Logger
  ) {
    self.options = options
    self.client = client
    self.states = states
    self.view = view
    self.advertisers = advertisers
    self.time = time
    self.logger = logger
    queue = WorkQueue(time: time)
  }

  func schedule() { queue.add(SingleKey("questions")) }

  func reconcile() async throws -> ReconcileResult {
    guard !state.withLock(\.isForbidden), let object = states.values.first else { return .done }
    guard let view = view.current else { return .requeue(after: .seconds(1)) }
    do {
      return try await attend(to: object, view)
    } catch let error as KubernetesError where error.isForbidden {
      state.withLock { $0.isForbidden = true }
      logger.warning(
        "not permitted to respond to diagnostic queries", metadata: [LogKey.error: "\(error)"])
      return .done
    } catch let error as KubernetesError where error.isNotFound {
      // The object was deleted along with its query.
      return .done
    }
  }

  private func attend(
    to object: ConfigurationState, _ view: SpeakerView
  ) async throws -> ReconcileResult {
    let annotations = object.metadata.annotations
    let question = annotations[SpeakerQuestion.annotation]
      .flatMap { SpeakerQuestion(annotation: $0) }
    let now = time.now
    switch state.withLock({ $0.gate.note(question, now: now) }) {
    case .nothing(let delay): return delay.map { .requeue(after: $0) } ?? .done
    case .tidy:
      try await annotate(
        object, [SpeakerQuestion.annotation: .null, SpeakerAnswer.annotation: .null])
      return .done
    case .refuse(let question):
      try await say(SpeakerAnswer(id: question.id, version: options.version, error: .busy), object)
    case .answer(let question):
      let last = annotations[SpeakerAnswer.annotation].flatMap { SpeakerAnswer(annotation: $0) }
      // The previous process has already responded.
      guard last?.id != question.id else { break }
      try await say(answer(question, view), object)
    }
    return .requeue(after: QuestionGate.window)
  }

  private func answer(
    _ question: SpeakerQuestion, _ view: SpeakerView
  ) async throws -> SpeakerAnswer {
    var answer = SpeakerAnswer(id: question.id, version: options.version)
    var subject: QuestionSubject?
    if !question.about.isEmpty {
      subject = try await self.subject(question, view)
      guard subject != nil else {
        return SpeakerAnswer(id: question.id, version: options.version, error: .notServed)
      }
    }
    if question.wants(.state), let subject {
      let flows = UntranslatedFlows.present(to: subject.service.addresses)
      answer.untranslated = flows.isEmpty ? nil : flows
      answer.filters = await ForeignFilters.present(on: subject.service.addresses)
    }
    if question.wants(.rules) { answer.rules = await ForeignFilters.allRules() }
    for advertiser in advertisers {
      await advertiser.answer(question, about: subject, in: view, into: &answer)
    }
    return answer
  }

  /// Returns nil unless the Service exists and is eligible for announcement by this installation.
  private func subject(
    _ question: SpeakerQuestion, _ view: SpeakerView
  ) async throws -> QuestionSubject? {
    guard let name = question.service,
      let service = try await client.find(Service.self, name.name, namespace: name.namespace),
      let eligible = try? EligibleService(
        ServiceFacts(service), loadBalancerClass: options.handledClass,
        configuration: view.configuration)
    else { return nil }
    let ports = (service.spec?.ports ?? []).filter { $0.protocol ?? "TCP" == "TCP" }
      .compactMap { UInt16(exactly: $0.port) }
    return QuestionSubject(service: eligible, ports: Array(ports.prefix(Self.portLimit)))
  }

  private func say(_ answer: SpeakerAnswer, _ object: ConfigurationState) async throws {
    try await annotate(object, [SpeakerAnswer.annotation: .string(answer.text)])
  }

  private func annotate(_ object: ConfigurationState, _ annotations: JSONValue) async throws {
    _ = try await client.patch(
      ConfigurationState.resource, object.metadata.name, namespace: object.metadata.namespace,
      .merge(["metadata": ["annotations": annotations]]))
  }
}

/// The Service that a query refers to.
struct QuestionSubject: Sendable {
  let service: EligibleService
  /// The TCP ports to try.
  let ports: [UInt16]
}
