import Announcement
import CompactCollections
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import Timekeeping

/// A cache of the status objects of one kind.
struct NodeStatusCache<Object: NodeStatusObject>: Sendable {
  /// Which nodes' objects are cached.
  enum Scope: Sendable {
    /// Only this node's objects. Use this scope when every node reports its own status.
    case ownNode
    /// The objects of all nodes. Use this scope when only one node should report the status of each subject, such as
    /// a Service.
    case allNodes
  }

  private static var subjectIndex: String { "subject" }

  /// The node that this process runs on.
  let node: String
  /// The namespace of the objects.
  let namespace: String
  let informer: Informer<Object>

  init(
    of scope: Scope, options: SpeakerOptions, client: APIClient, time: TimeSource, logger: Logger
  ) {
    node = options.nodeName
    namespace = options.namespace
    let own = Object.labels(node: node).map { "\($0)=\($1)" }.sorted()
    informer = Informer(
      client: client, namespace: namespace,
      labelSelector: scope == .ownNode ? own.joined(separator: ",") : nil,
      indexes: [StoreIndex(name: Self.subjectIndex) { $0.subject.map { ["\($0)"] } ?? [] }],
      isOptional: true, time: time, logger: logger
    ) { $0.metadata.shareStorage() }
  }

  /// Returns the readable objects for a subject.
  func objects(for subject: Object.Subject) -> [Object] {
    informer.store.list(index: Self.subjectIndex, key: "\(subject)").partial
  }

  /// Returns this node's status for a subject, which an earlier speaker may have written.
  func ownStatus(of subject: Object.Subject) -> Object.Status? {
    objects(for: subject).first { $0.belongs(to: node) }?.status
  }

  /// Returns the other nodes that have an object for a subject, newest object first.
  func otherNodes(for subject: Object.Subject) -> [String] {
    objects(for: subject)
      .filter { !$0.belongs(to: node) && $0.metadata.deletionTimestamp == nil }
      .sorted { $0.creationTime > $1.creationTime }.compactMap(\.node)
  }
}

extension NodeStatusObject {
  fileprivate var creationTime: Int64 { metadata.creationTimestamp?.microseconds ?? 0 }
}

private let owners = Interner<[OwnerReference]>(capacity: 256)

extension ObjectMeta {
  /// Saves memory by sharing the storage of the fields that thousands of status objects have in common.
  mutating func shareStorage() {
    labels = labels.withSharedKeys
    ownerReferences = owners.intern(ownerReferences)
  }
}
