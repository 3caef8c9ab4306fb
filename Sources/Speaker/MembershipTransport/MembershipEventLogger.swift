import LinuxNetwork
import Logging
import Membership
import Timekeeping

/// Logs gossip events. Every join and leave is logged. Events that other hosts can trigger at will are rate-limited.
struct MembershipEventLogger {
  /// The minimum interval between two messages of the same kind about the same subject.
  static let suppressionInterval = Duration.seconds(60)
  /// The maximum number of rate-limit keys. At the limit, messages with a new key are dropped until an existing key
  /// expires.
  private static let maximumRateLimitKeys = 256

  private struct RateLimitState {
    var limiter = RateLimiter(burst: 1, interval: MembershipEventLogger.suppressionInterval)
    var suppressedCount = 0
  }

  private let logger: Logger
  private let currentTime: () -> ContinuousClock.Instant
  private var rateLimits: [String: RateLimitState] = [:]

  init(logger: Logger, currentTime: @escaping () -> ContinuousClock.Instant = { .now }) {
    self.logger = logger
    self.currentTime = currentTime
  }

  func logStarted(at address: MemberAddress) {
    logger.info("memberlist started", metadata: ["address": "\(address)"])
  }

  mutating func logListenerClosed() {
    logRateLimited(
      .warning, "the memberlist TCP socket was closed unexpectedly; reopening it", [:],
      key: "sockets")
  }

  mutating func logListenFailure(_ error: MembershipError) {
    logRateLimited(
      .warning, "cannot open the memberlist TCP socket; retrying",
      ["reason": "\(error)"], key: "listen")
  }

  mutating func logSendFailure(to address: MemberAddress, error: LinuxError) {
    logRateLimited(
      .warning, "cannot send a memberlist packet",
      ["address": "\(address)", "reason": "\(error)"], key: "send \(error.code)")
  }

  func logUnreachablePeers(_ peers: Set<MemberAddress>) {
    logger.warning(
      "memberlist cannot reach speakers in the other IP family; using their Pod readiness instead, which slows down failover",
      metadata: ["address": "\(peers.map(\.description).sorted())"])
  }

  mutating func record(_ event: MembershipStateMachine.Event) {
    switch event {
    case .joined(let member):
      logger.info("member joined", metadata: Self.logMetadata(for: member))
    case .left(let member):
      logger.info(
        member.state == .left ? "member left" : "member is dead",
        metadata: Self.logMetadata(for: member))
    case .updated(let member):
      logger.debug("member updated", metadata: Self.logMetadata(for: member))
    case .suspected(let member, let accuser):
      var metadata = Self.logMetadata(for: member)
      metadata["by"] = "\(accuser)"
      logger.debug("member is suspected of having failed", metadata: metadata)
    case .nodeHealthChanged(let member, let health): record(health, of: member)
    case .conflict(let member, let claimed):
      var metadata = Self.logMetadata(for: member)
      metadata["claimed"] = "\(claimed)"
      logRateLimited(
        .warning, "two members have the same name", metadata, key: "conflict \(member.name)")
    case .refuted(let incarnation):
      logRateLimited(
        .info, "refuted a report that this member is suspect or dead",
        ["incarnation": "\(incarnation)"], key: "refuted")
    case .reachableOnlyOverTCP(let member):
      logRateLimited(
        .warning,
        "a member responds over TCP but not UDP; check that the firewall allows UDP on the memberlist port",
        Self.logMetadata(for: member), key: "streams \(member.name)")
    case .stalled(let duration):
      logRateLimited(.warning, "this process stalled", ["duration": "\(duration)"], key: "paused")
    case .peerJoined(let address):
      logger.debug(
        "synchronized the member list with a peer", metadata: ["address": "\(address)"])
    case .peerFailed(let address, let failure):
      logJoinFailure(address, failure)
    case .ignored(let reason, let sender):
      var metadata: Logger.Metadata = ["reason": "\(reason.logDescription)"]
      metadata["address"] = sender.map { "\($0)" }
      logRateLimited(
        reason.isExpected ? .debug : .warning, "ignored a message from a peer", metadata,
        key: "ignored \(reason.metricLabel)")
    case .hasLeft: logger.info("left the memberlist cluster")
    }
  }

  private func record(_ health: NodeHealth?, of member: Member) {
    let metadata = Self.logMetadata(for: member)
    switch health {
    case .speakerDown:
      logger.info("a speaker is down, but its node is still reachable", metadata: metadata)
    case .speakerGone:
      logger.info("a speaker did not come back before the timeout", metadata: metadata)
    case .dead:
      logger.warning(
        "a node is considered dead because it does not respond to probes", metadata: metadata)
    case nil:
      logger.info(
        "stopped probing a speaker's node; relying on memberlist again", metadata: metadata)
    }
  }

  private mutating func logJoinFailure(
    _ address: MemberAddress, _ failure: MembershipStateMachine.StreamFailure
  ) {
    let metadata: Logger.Metadata = ["address": "\(address)", "reason": "\(failure)"]
    switch failure {
    // The peer's speaker is down or has not started yet.
    case .closed, .timedOut:
      logger.debug(
        "cannot join the memberlist cluster: the contacted speaker did not respond",
        metadata: metadata
      )
    case .rejected, .undecodable, .unexpectedMessage, .incompatible:
      logRateLimited(
        .warning, "cannot join the memberlist cluster; check that all speakers use the same key",
        metadata, key: "join \(address)")
    }
  }

  private mutating func logRateLimited(
    _ level: Logger.Level, _ message: Logger.Message, _ metadata: Logger.Metadata, key: String
  ) {
    let now = currentTime()
    if rateLimits[key] == nil, rateLimits.count >= Self.maximumRateLimitKeys {
      guard let expired = rateLimits.firstIndex(where: { $0.value.limiter.allows(at: now) }) else {
        return
      }
      rateLimits.remove(at: expired)
    }
    var state = rateLimits[key] ?? RateLimitState()
    defer { rateLimits[key] = state }
    guard state.limiter.tryAcquire(at: now) else {
      state.suppressedCount += 1
      return
    }
    var metadata = metadata
    if state.suppressedCount > 0 { metadata["suppressed"] = "\(state.suppressedCount)" }
    state.suppressedCount = 0
    logger.log(level: level, message, metadata: metadata)
  }

  private static func logMetadata(for member: Member) -> Logger.Metadata {
    ["member": "\(member.name)", "address": "\(member.address)"]
  }
}

extension MembershipStateMachine.MessageIgnoreReason {
  fileprivate var logDescription: String {
    switch self {
    case .undecodable(let error): "\(error)"
    case .wrongRecipient(let name): "the ping was addressed to \(name)"
    case .invalidVersions(let name): "\(name) reported invalid protocol versions"
    case .invalidIncarnation(let name): "\(name) has an invalid incarnation number"
    case .otherFamily(let name): "\(name) has an address in the other IP family"
    case .tooManyMembers: "the member limit was reached"
    case .tooBusy: "too many operations are in progress"
    case .userMessage: "user messages are not supported"
    }
  }

  /// Whether this reason occurs in normal operation and therefore does not warrant a warning.
  fileprivate var isExpected: Bool {
    switch self {
    case .wrongRecipient, .userMessage, .otherFamily: true
    case .undecodable, .invalidVersions, .invalidIncarnation, .tooManyMembers, .tooBusy: false
    }
  }
}
