import Announcement
import CoreMetrics
import KubernetesAPI
import KubernetesClient
import Logging
import Membership
import MembershipTransport
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// The gossip with other speakers: it finds those that are alive, and announces the end of this one.
///
/// ```
///  speakers' Pods ─▶ addresses ─┐                    ┌─▶ live speakers, and their metadata
///  secret files ──▶ keys ───────┼─▶ MembershipNode ──┤
///  interfaces ────▶ metadata ───┘                    └─▶ doubts about this node: announce again
/// ```
///
/// The members are unknown until the first attempt to join has ended, so that a new speaker does not take itself for the only
/// one. Without gossip, or while its key is missing, the readiness of Nodes and Pods decides. It also decides about speakers
/// that gossip cannot reach, as their address is of the other IP family.
final class SpeakerGossip: ServiceLifecycle.Service {
  /// The source of members.
  enum Knowledge: Sendable {
    /// The API server decides which speakers are alive.
    case useReadiness
    /// Unknown until the first attempt to join has ended: no decision changes before.
    case joining
    /// The metadata of each member, by node. The speakers of absentees will soon be back. The API server decides about the nodes
    /// out of reach.
    case members([String: [UInt8]], absentees: Set<String>, outOfReach: Set<String>)
  }

  /// The interval at which key files are read. The kubelet replaces them about once a minute.
  private static let keyInterval = Duration.seconds(10)

  private struct State {
    var view: MembershipView?
    var isJoining = true
    var metadata: SpeakerMetadata
    var node: MembershipNode?
    /// The known gossip addresses of other nodes.
    var peers: [String: MemberAddress] = [:]
    /// Members that left on purpose and have not come back.
    var politelyGone: Set<String> = []
  }

  private struct Handlers {
    var onChange: [@Sendable () -> Void] = []
    var onDoubt: [@Sendable () -> Void] = []
  }

  private let options: GossipOptions?
  private let nodeName: String
  private let informers: SpeakerInformers
  /// The Pods of all speakers; nil where every Node counts as having one.
  private let speakers: SpeakerPods?
  private let parameters: MemberlistParameters
  private let metrics: MembershipMetrics?
  private let time: TimeSource
  private let logger: Logger
  private let known = Gate()
  private let state: Mutex<State>
  private let handlers = Mutex(Handlers())

  /// Throws ``MemberlistTuning/Invalid`` when the file with parameters cannot be used.
  init(
    options: SpeakerOptions, informers: SpeakerInformers, metrics factory: any MetricsFactory,
    time: TimeSource, logger: Logger
  ) throws {
    let speakers = informers.speakers
    let gossip = speakers == nil ? nil : options.gossip
    self.options = gossip
    self.time = time
    self.logger = logger
    nodeName = options.nodeName
    self.informers = informers
    self.speakers = speakers
    parameters = try gossip.map { try MemberlistTuning.parameters($0) } ?? .lan
    metrics = gossip.map { _ in MembershipMetrics(factory: factory) }
    var capabilities = SpeakerMetadata.Capabilities.known
    // Tuned timing asks for slower decisions, which questions to kernels would override.
    if gossip?.watchesNodes != true || gossip?.isTuned == true {
      capabilities.subtract([.nodeQuestions, .gracefulRestart])
    }
    state = Mutex(
      State(metadata: SpeakerMetadata(version: options.version, capabilities: capabilities)))
    if gossip == nil { known.open() }
  }

  /// Calls the handler when members join, leave or change their metadata.
  func onChange(_ handler: @escaping @Sendable () -> Void) {
    handlers.withLock { $0.onChange.append(handler) }
  }

  /// Calls the handler when other nodes may have taken this one for dead, and announced in its place.
  func onDoubt(_ handler: @escaping @Sendable () -> Void) {
    handlers.withLock { $0.onDoubt.append(handler) }
  }

  var knowledge: Knowledge {
    state.withLock { state in
      // Without the right to read Pods, this speaker cannot find the others.
      guard options != nil, speakers?.all != nil else { return .useReadiness }
      guard let view = state.view else { return state.isJoining ? .joining : .useReadiness }
      return .members(
        Dictionary(view.present.map { ($0.name, $0.metadata) }) { first, _ in first },
        absentees: view.absentees,
        outOfReach: Set(state.peers.filter { view.outOfReach.contains($0.value) }.keys))
    }
  }

  /// The nodes of lost speakers whose kernels are silent, with the last sign of life of each: see
  /// ``MembershipView/deadNodes``.
  var deadNodes: [String: ContinuousClock.Instant] { state.withLock { $0.view?.deadNodes ?? [:] } }

  /// Sets whether all members ask the kernels of silent nodes.
  func watchNodes(_ isOn: Bool) { state.withLock { $0.node }?.watchNodes(isOn) }

  /// The end of a speaker that is no member any more.
  func departure(of node: String) -> Takeover.Departure {
    state.withLock { state in
      Takeover.Departure(
        isPolite: state.politelyGone.contains(node), lastSign: state.view?.lastSigns[node])
    }
  }

  /// Returns once ``knowledge`` says something; throws `CancellationError`.
  func waitUntilKnown() async throws { try await known.wait() }

  /// Changes the metadata of this speaker.
  func tell(_ change: (inout SpeakerMetadata) -> Void) {
    let (node, metadata) = state.withLock { state in
      change(&state.metadata)
      return (state.node, state.metadata.encoded)
    }
    node?.setMetadata(metadata)
  }

  /// Leaves the gossip, and returns when enough others know, or after a second.
  func leave() async {
    await state.withLock { $0.node }?.leave()
  }

  // MARK: Running

  /// Gossips until graceful shutdown or cancellation. Throws when the port cannot be bound.
  func run() async throws {
    guard let options, let metrics else {
      try? await gracefulShutdown()
      return
    }
    let source = GossipKeys.Source(options)
    do {
      // A speaker joins once it can announce, as members get addresses at once, even while the API server does not answer.
      try await cancelWhenGracefulShutdown { [informers, time, logger] in
        try await informers.waitForSync()
        try await ProxyStart(time: time, logger: logger).wait()
      }
    } catch is CancellationError {
      return
    }
    guard let keys = try await firstKeys(source) else { return }
    var configuration = MembershipConfiguration(
      name: nodeName, bindAddress: options.bindAddress, port: options.bindPort)
    configuration.parameters = parameters
    configuration.keys = keys
    configuration.metadata = state.withLock { $0.metadata.encoded }
    if keys.isEmpty {
      logger.warning(
        "no memberlist key is configured; gossip between speakers is not encrypted or authenticated"
      )
    }
    let node = MembershipNode(configuration, metrics: metrics, logger: logger) { view, events in
      self.note(view, events)
    }
    defer { state.withLock { $0.node = nil } }
    let metadata = state.withLock { state in
      state.node = node
      return state.metadata.encoded
    }
    node.setMetadata(metadata)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await node.run() }
      group.addTask {
        try await cancelWhenGracefulShutdown { try await self.followKeys(source, from: keys) }
      }
      group.addTask { try await cancelWhenGracefulShutdown { try await self.followPeers() } }
      // An error of any task ends all of them.
      while let result = await group.nextResult() {
        do {
          try result.get()
        } catch is CancellationError {
          continue
        } catch {
          group.cancelAll()
          throw error
        }
      }
    }
  }

  /// Waits for the keys; nil when the process ends before. Until then readiness counts, as the gossip must not be in clear.
  private func firstKeys(_ source: GossipKeys.Source) async throws -> [GossipKey]? {
    if let keys = GossipKeys.read(source) { return keys }
    logger.warning(
      "the memberlist key is missing; using Pod readiness to track speakers until the key is available",
      metadata: [LogKey.path: "\(options?.secretDirectory ?? "")"])
    state.withLock { $0.isJoining = false }
    known.open()
    tellChange()
    do {
      return try await cancelWhenGracefulShutdown { [time] in
        while true {
          try await time.sleep(for: Self.keyInterval)
          if let keys = GossipKeys.read(source) { return keys }
        }
      }
    } catch is CancellationError {
      return nil
    }
  }

  /// Follows changes of the keys. A file that is missing for a moment changes nothing.
  private func followKeys(_ source: GossipKeys.Source, from first: [GossipKey]) async throws {
    guard case .directory = source else { return }
    var keyring = GossipKeyring(first)
    while true {
      try await time.sleep(for: Self.keyInterval)
      guard let read = GossipKeys.read(source) else { continue }
      let last = keyring.keys
      keyring.update(read, now: time.now)
      let keys = keyring.keys
      guard keys != last else { continue }
      logger.info("memberlist keys changed", metadata: [LogKey.count: "\(keys.count)"])
      state.withLock { $0.node }?.setKeys(keys)
    }
  }

  // MARK: Peers

  private func followPeers() async throws {
    let (changes, change) = AsyncStream.makeStream(
      of: Void.self, bufferingPolicy: .bufferingNewest(1))
    speakers?.onChange { change.yield() }
    try await speakers?.waitUntilKnown()
    readPeers()
    // Without the right to read Pods, there is nothing to join, and readiness counts.
    if speakers?.all == nil { known.open() }
    for await _ in changes { readPeers() }
  }

  private func readPeers() {
    guard let port = options?.bindPort, let speakers, speakers.isKnown, let pods = speakers.all
    else { return }
    // The old Pod of a replaced machine may still exist, so the latest Pod of each node counts.
    let known = pods.sorted { $0.age < $1.age }.compactMap { pod -> (String, MemberAddress)? in
      guard let name = pod.spec?.nodeName, name != nodeName, let text = pod.status?.podIP,
        let address = IPAddress(text).flatMap({ MemberAddress(bytes: $0.bytes, port: port) })
      else { return nil }
      return (name, address)
    }
    let names = Dictionary(known) { _, latest in latest }
    let node = state.withLock { state in
      state.peers = names
      return state.node
    }
    node?.setPeers(Set(known.map(\.1)), names: names)
  }

  // MARK: What happens

  private func note(_ view: MembershipView, _ events: [Memberlist.Event]) {
    guard view.isSettled else { return }
    let isDoubtful = state.withLock { state in
      state.view = view
      return events.map { state.politelyGone.isDoubtful($0) }.contains(true)
    }
    known.open()
    tellChange()
    if isDoubtful { for handler in handlers.withLock(\.onDoubt) { handler() } }
  }

  private func tellChange() {
    for handler in handlers.withLock(\.onChange) { handler() }
  }
}

extension Pod {
  /// The order of Pods: those that are being deleted first, then the older ones.
  fileprivate var age: (Int, Int64) {
    (metadata.deletionTimestamp == nil ? 1 : 0, metadata.creationTimestamp?.microseconds ?? 0)
  }
}

extension Set<String> {
  /// More names than a cluster has.
  fileprivate static let limit = 10_000

  /// Notes members that left on purpose. Returns whether other nodes may have announced in this node's place, as they
  /// took it for dead or were cut off.
  fileprivate mutating func isDoubtful(_ event: Memberlist.Event) -> Bool {
    switch event {
    case .refuted, .paused: return true
    case .joined(let member): return remove(member.name) == nil
    case .left(let member):
      if member.state == .left, count < Self.limit {
        insert(member.name)
      } else {
        remove(member.name)
      }
      return false
    case .updated, .suspected, .judged, .conflict, .answersOnlyStreams, .peerJoined, .peerFailed,
      .ignored,
      .hasLeft:
      return false
    }
  }
}
