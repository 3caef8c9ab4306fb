import BGP
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import Synchronization

/// Reports in events on Services why FRR does not announce their routes.
final class FRRNews: Sendable {
  /// The maximum number of Services that get an event with the same message.
  private static let limit = 20

  private let node: String
  private let recorder: EventRecorder
  private let services: Store<KubernetesAPI.Service>
  /// The last message and the Services for which it was reported.
  private let told = Mutex<(message: String, services: Set<RouteSource>)>(("", []))

  init(node: String, services: Store<KubernetesAPI.Service>, recorder: EventRecorder) {
    self.node = node
    self.services = services
    self.recorder = recorder
  }

  /// Forgets the last message after a success, so that it can be reported again.
  func forget() { told.withLock { $0 = ("", []) } }

  func tell(_ message: String, about sources: [RouteSource]) {
    let news = told.withLock { told in
      if told.message != message { told = (message, []) }
      let news = Set(sources).subtracting(told.services).sorted { $0.service < $1.service }
        .prefix(Self.limit - told.services.count)
      told.services.formUnion(news)
      return news
    }
    for source in news {
      guard let service = services[source.service] else { continue }
      recorder.record(
        .warning, reason: EventReason.announceFailed.rawValue,
        "cannot announce from node \"\(node)\" with protocol \"bgp\": \(message)", on: service)
    }
  }
}
