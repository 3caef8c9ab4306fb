import Announcement
import ClusterConfiguration
import ControllerRuntime
import HostRules
import KubernetesAPI
import LinuxNetwork
import Logging
import MetalLBAPI
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

/// Reconciles this node's nftables table with the Services that the node announces. This is the I/O layer around
/// ``HostRules``.
///
/// Twice a second, it also checks that the table still exists and refreshes some elements. The kernel can send change
/// notifications, but they would include everything that kube-proxy writes.
final class HostRulesKeeper: ServiceLifecycle.Service {
  private static let key = SingleKey("hostRules")
  /// The polling interval for kube-proxy's mode, which can change when kube-proxy restarts.
  private static let modeInterval = Duration.seconds(10)
  /// How long to wait for the first response from kube-proxy, which starts at the same time as the speaker after a
  /// boot.
  private static let modeTimeout = Duration.seconds(30)
  private static let retryInterval = Duration.seconds(10)
  /// How long to wait for the advertisers' first pass, so that an advertiser that hangs does not delay the rules for
  /// the others.
  private static let firstPassTimeout = Duration.seconds(20)

  private let node: String
  private let loadBalancerClass: String?
  private let informers: SpeakerInformers
  private let view: ViewFollower
  private let lanes: [AdvertiserLane]
  private let check: ConfigurationCheck
  private let recorder: EventRecorder
  private let time: TimeSource
  private let logger: Logger
  /// The node's network namespace, or nil to use the namespace of the process.
  private let namespace: NetworkNamespace?
  /// Queries kube-proxy for its mode.
  private let askMode: @Sendable () async -> String?
  private let ending: SpeakerEnding
  private let queue: WorkQueue<SingleKey>
  private let state: Mutex<State>

  private struct State {
    var rules = HostRules()
    var table = HostTable()
    /// The generation of nftables after the last transaction of this process. Nil before the first one.
    var generation: UInt32?
    /// Whether this process or its predecessor may have created a table.
    var hasTable = true
    var obstacle: HostRulesObstacle?
    var mode: String?
    /// The time of the next query to kube-proxy. Until `modeDeadline`, a missing response is not an error.
    var nextQuestion: ContinuousClock.Instant
    var modeDeadline: ContinuousClock.Instant
  }

  init(
    _ options: SpeakerOptions, informers: SpeakerInformers, view: ViewFollower,
    lanes: [AdvertiserLane], check: ConfigurationCheck, recorder: EventRecorder, time: TimeSource,
    logger: Logger, ending: SpeakerEnding, namespace: NetworkNamespace? = nil,
    askMode: @escaping @Sendable () async -> String? = KubeProxy().mode
  ) {
    node = options.nodeName
    loadBalancerClass = options.handledClass
    self.informers = informers
    self.view = view
    self.lanes = lanes
    self.check = check
    self.recorder = recorder
    self.time = time
    self.logger = logger
    self.namespace = namespace
    self.askMode = askMode
    self.ending = ending
    queue = WorkQueue(time: time)
    state = Mutex(State(nextQuestion: time.now, modeDeadline: time.now + Self.modeTimeout))
    informers.onServiceChange { [self] in note($0) }
    for lane in lanes { lane.onAnswer { [self] in note($0) } }
  }

  /// Warnings about the `hostRules` features that are unavailable on this node.
  var warnings: [ConfigurationWarning] {
    guard let obstacle = state.withLock(\.obstacle) else { return [] }
    let object = ObjectReference(apiVersion: "metallb.io/v1beta1", kind: "MetalLB", name: "metallb")
    return [
      ConfigurationWarning(
        object: ConfigurationObject(reference: object, entry: "spec.extensions.hostRules"),
        reason: .noHostRules, "\(obstacle)")
    ]
  }

  /// Runs until graceful shutdown. The table is left in place for the next speaker, unless this speaker is shutting
  /// down permanently or its successor has host rules disabled.
  func run() async throws {
    let controller = Controller(
      name: "hostRules", queue: queue, logger: logger,
      ready: { [self] in
        try await informers.waitForSync()
        _ = try await time.limit(Self.firstPassTimeout) { [lanes] in
          for lane in lanes { try await lane.isComplete.wait() }
        }
        for key in informers.services.store.keys { note(key) }
        queue.add(Self.key)
      },
      reconcile: { [self] _ in await reconcile() })
    try await controller.run()
    guard state.withLock(\.hasTable) else { return }
    let comesBack = await ending.cause(view.current) == .departure(.comesBack)
    if comesBack, await ending.successorHas(variable: SpeakerOptions.hostRulesVariable) { return }
    try? await remove()
  }

  private func note(_ key: NamespacedName) {
    guard let view = view.current else { return }
    let service = informers.services.store[key].flatMap { service in
      HostedService(
        service, informers.situation(of: key, in: view, loadBalancerClass),
        isAnnounced: lanes.contains { $0.answer(about: key) == .announced }, node: node)
    }
    state.withLock { $0.rules.note(service, of: key, now: time.now) }
    if lanes.allSatisfy(\.isComplete.isOpen) { queue.add(Self.key) }
  }

  private func reconcile() async -> ReconcileResult {
    switch await proxyVerdict() {
    case .wait: return .requeue(after: .seconds(1))
    case .off(let obstacle):
      try? await remove()
      note(obstacle)
      return .requeue(after: Self.retryInterval)
    case .on: break
    }
    do {
      try await thread { [self] in try bringInLine() }
      note(state.withLock(\.table.refuses) ? nil : .pingOnly)
      return .requeue(after: HostRules.tick)
    } catch let error as LinuxError {
      return recover(from: error)
    } catch {
      return .requeue(after: Self.retryInterval)
    }
  }

  private enum ProxyVerdict {
    case on
    case off(HostRulesObstacle)
    /// kube-proxy may still be starting.
    case wait
  }

  /// Determines whether kube-proxy's mode is compatible with the rules. If kube-proxy stops responding, the last known
  /// mode is used.
  private func proxyVerdict() async -> ProxyVerdict {
    if state.withLock({ time.now >= $0.nextQuestion }) {
      let mode = await askMode()
      state.withLock { state in
        state.mode = mode ?? state.mode
        if state.mode != nil { state.nextQuestion = time.now + Self.modeInterval }
      }
    }
    let (mode, isLate) = state.withLock { ($0.mode, time.now >= $0.modeDeadline) }
    switch mode {
    case "nftables", "iptables": return .on
    case "ipvs": return .off(.ipvs)
    case nil where !isLate: return .wait
    default: return .off(.unknownProxy)
    }
  }

  /// Updates the kernel's table. Call this on a thread that may block, because the first transaction can have tens of
  /// thousands of elements.
  private func bringInLine() throws(LinuxError) {
    let socket = try NetfilterSocket()
    let generation = try socket.generation()
    let (table, known) = state.withLock { state in
      state.hasTable = true
      return (state.table, state.generation)
    }
    if known == nil {
      let addresses = HostTable.addresses(socket)
      state.withLock { $0.rules.takeOver(addresses) }
    } else if generation != known, try socket.ruleCount(in: HostTable.name) != table.ruleCount {
      state.withLock { $0.rules.forget() }
      tellLoss()
    }
    let change = state.withLock { $0.rules.change(now: time.now) }
    if !change.isEmpty { try socket.commit(table.transaction(change)) }
    // If another process wrote between reading the generation and committing, the next check detects it.
    state.withLock { $0.generation = change.isEmpty ? generation : generation &+ 1 }
    forgetUnanswered(socket)
  }

  /// Deletes stale conntrack entries. Otherwise, clients that started before the rules existed and keep sending would
  /// never get a reply.
  private func forgetUnanswered(_ socket: borrowing NetfilterSocket) {
    guard state.withLock({ $0.rules.isSearchDue(now: time.now) }) else { return }
    do {
      let connections = try socket.unansweredConnections()
      let late = state.withLock { state in
        connections.filter { HostRuleElement($0).map(state.rules.contains) ?? false }
      }
      try socket.forget(late)
    } catch {
      logger.debug(
        "cannot delete stale conntrack entries; clients that connected before the host rules were installed may stall",
        metadata: [LogKey.reason: "\(error)"])
    }
  }

  private func recover(from error: LinuxError) -> ReconcileResult {
    let (isFirst, refuses) = state.withLock { state in
      defer {
        state.rules.forget()
        state.generation = nil
        if error.isUnsupported { state.table.refuses = false }
      }
      return (state.generation == nil, state.table.refuses)
    }
    // An element may have expired before it was refreshed, in which case the whole table is rewritten.
    if !isFirst || error.isUnsupported && refuses { return .requeue(after: .zero) }
    note(HostRulesObstacle(error))
    return .requeue(after: Self.retryInterval)
  }

  private func remove() async throws {
    let hadTable = state.withLock { state in
      defer { (state.hasTable, state.generation) = (false, nil) }
      state.rules.forget()
      return state.hasTable
    }
    if hadTable { try await thread { try NetfilterSocket().commit(HostTable.removal) } }
  }

  private func thread(_ body: @escaping @Sendable () throws -> Void) async throws {
    try await NetworkThread.run(name: "nftables", in: namespace, body)
  }

  // MARK: Reporting

  private func note(_ obstacle: HostRulesObstacle?) {
    let isNew = state.withLock { state in
      defer { state.obstacle = obstacle }
      return state.obstacle != obstacle
    }
    guard isNew else { return }
    if let obstacle {
      logger.warning(
        "host rules are not fully active on this node", metadata: [LogKey.reason: "\(obstacle)"]
      )
    } else {
      logger.info(
        "host rules are active: announced addresses respond to ping and reject connections to closed ports"
      )
    }
    check.schedule()
  }

  private func tellLoss() {
    logger.warning("another process removed the host rules; restoring them")
    guard let object = informers.nodes.store[NamespacedName(namespace: "", name: node)] else {
      return
    }
    recorder.record(
      .warning, reason: EventReason.hostRulesRemoved.rawValue,
      "another process on node \"\(node)\" removed rules from the nftables table \"inet \(HostTable.name)\"; the speaker restored them",
      on: object)
  }
}

extension HostRuleElement {
  /// Creates the element that would allow a reply to the connection.
  init?(_ connection: UnansweredConnection) {
    guard let address = IPAddress(bytes: connection.destination) else { return nil }
    if connection.isEcho {
      self = .echo(address)
    } else if let transport = HostPort.Transport(rawValue: connection.transportProtocol),
      let port = connection.port
    {
      self = .port(address, HostPort(transport, port))
    } else {
      return nil
    }
  }
}

extension KubeProxy {
  /// `nftables`, `iptables` or `ipvs`; nil when no kube-proxy answers.
  @Sendable func mode() async -> String? {
    for page in pages {
      let page = page.replacing("/metrics", with: "/proxyMode")
      if let answer = await Self.get(page) { return String(decoding: answer, as: UTF8.self) }
    }
    return nil
  }
}
