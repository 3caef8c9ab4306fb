import LinuxNetwork
import Logging
import Membership
import Timekeeping

/// Logs gossip events. Every join and leave is logged. Events that other hosts can trigger at will are rate-limited.
struct MembershipLog {
  /// The minimum interval between two messages of the same kind about the same subject.
  static let pause = Duration.seconds(60)
  /// The maximum number of rate-limit keys. Only an attacker causes more, and those messages are not logged.
  private static let limit = 256

  private struct Repetition {
    var limiter = RateLimiter(burst: 1, interval: MembershipLog.pause)
    var suppressed = 0
  }

  private let logger: Logger
  private var repetitions: [String: Repetition] = [:]

  init(logger: Logger) {
    self.logger = logger
  }

  func began(at address: MemberAddress) {
    logger.info("memberlist started", metadata: ["address": "\(address)"])
  }

  mutating func lostSockets(now: ContinuousClock.Instant) {
    write(
      .warning, "the memberlist sockets were closed unexpectedly; reopening them", [:],
      key: "sockets",
      now: now)
  }

  mutating func cannotListen(_ error: MembershipError, now: ContinuousClock.Instant) {
    write(
      .warning, "cannot open the memberlist sockets; retrying",
      ["reason": "\(error)"], key: "listen", now: now)
  }

  mutating func cannotSend(
    to address: MemberAddress, _ error: LinuxError, now: ContinuousClock.Instant
  ) {
    write(
      .warning, "cannot send a memberlist packet",
      ["address": "\(address)", "reason": "\(error)"], key: "send \(error.code)",
      now: now)
  }

  func outOfReach(_ peers: Set<MemberAddress>) {
    logger.warning(
      "memberlist cannot reach speakers in the other IP family; using their Pod readiness instead, which slows down failover",
      metadata: ["address": "\(peers.map(\.description).sorted())"])
  }

  mutating func note(_ event: Memberlist.Event, now: ContinuousClock.Instant) {
    switch event {
    case .joined(let member):
      logger.info("member joined", metadata: Self.facts(member))
    case .left(let member):
      logger.info(
        member.state == .left ? "member left" : "member is dead", metadata: Self.facts(member))
    case .updated(let member):
      logger.debug("member updated", metadata: Self.facts(member))
    case .suspected(let member, let accuser):
      var facts = Self.facts(member)
      facts["by"] = "\(accuser)"
      logger.debug("member is suspected of having failed", metadata: facts)
    case .judged(let member, let verdict): note(verdict, of: member)
    case .conflict(let member, let claimed):
      var facts = Self.facts(member)
      facts["claimed"] = "\(claimed)"
      write(
        .warning, "two members have the same name", facts, key: "conflict \(member.name)", now: now)
    case .refuted(let incarnation):
      write(
        .info, "refuted a report that this member is suspect or dead",
        ["incarnation": "\(incarnation)"], key: "refuted", now: now)
    case .answersOnlyStreams(let member):
      write(
        .warning,
        "a member responds over TCP but not UDP; check that the firewall allows UDP on the memberlist port",
        Self.facts(member), key: "streams \(member.name)", now: now)
    case .paused(let duration):
      write(
        .warning, "this process stalled", ["duration": "\(duration)"], key: "paused",
        now: now)
    case .peerJoined(let address):
      logger.debug(
        "synchronized the member list with a peer", metadata: ["address": "\(address)"])
    case .peerFailed(let address, let failure):
      noteFailure(address, failure, now: now)
    case .ignored(let reason, let sender):
      var facts: Logger.Metadata = ["reason": "\(reason.text)"]
      facts["address"] = sender.map { "\($0)" }
      write(
        reason.isOrdinary ? .debug : .warning, "ignored a message from a peer", facts,
        key: "ignored \(reason.label)", now: now)
    case .hasLeft: logger.info("left the memberlist cluster")
    }
  }

  private func note(_ verdict: NodeVerdict?, of member: Member) {
    let facts = Self.facts(member)
    switch verdict {
    case .speakerAway:
      logger.info("a speaker is down, but its node is still reachable", metadata: facts)
    case .partitioned:
      logger.warning(
        "a node is unreachable at its memberlist address but responds on the interfaces that it announces on; check the network that carries memberlist traffic",
        metadata: facts)
    case .speakerGone:
      logger.info("a speaker did not come back before the timeout", metadata: facts)
    case .dead:
      logger.warning(
        "a node is considered dead because it does not respond to probes", metadata: facts)
    case nil:
      logger.info("stopped probing a speaker's node; relying on memberlist again", metadata: facts)
    }
  }

  private mutating func noteFailure(
    _ address: MemberAddress, _ failure: Memberlist.StreamFailure, now: ContinuousClock.Instant
  ) {
    let facts: Logger.Metadata = ["address": "\(address)", "reason": "\(failure)"]
    switch failure {
    // The peer's speaker is down or has not started yet.
    case .closed, .timedOut:
      logger.debug(
        "cannot join the memberlist cluster: the contacted speaker did not respond", metadata: facts
      )
    case .refused, .unreadable, .unexpectedMessage, .incompatible:
      write(
        .warning, "cannot join the memberlist cluster; check that all speakers use the same key",
        facts,
        key: "join \(address)", now: now)
    }
  }

  private mutating func write(
    _ level: Logger.Level, _ message: Logger.Message, _ facts: Logger.Metadata, key: String,
    now: ContinuousClock.Instant
  ) {
    guard repetitions[key] != nil || repetitions.count < Self.limit else { return }
    var repetition = repetitions[key] ?? Repetition()
    defer { repetitions[key] = repetition }
    guard repetition.limiter.tryAcquire(at: now) else {
      repetition.suppressed += 1
      return
    }
    var facts = facts
    if repetition.suppressed > 0 { facts["suppressed"] = "\(repetition.suppressed)" }
    repetition.suppressed = 0
    logger.log(level: level, message, metadata: facts)
  }

  private static func facts(_ member: Member) -> Logger.Metadata {
    ["member": "\(member.name)", "address": "\(member.address)"]
  }
}

extension Memberlist.IgnoredReason {
  fileprivate var text: String {
    switch self {
    case .unreadable(let error): "\(error)"
    case .notForUs(let name): "the ping was addressed to \(name)"
    case .impossibleVersions(let name): "\(name) reported invalid protocol versions"
    case .impossibleIncarnation(let name): "\(name) has an invalid incarnation number"
    case .otherFamily(let name): "\(name) has an address in the other IP family"
    case .tooManyMembers: "the member limit was reached"
    case .tooBusy: "too many operations are in progress"
    case .userMessage: "user messages are not supported"
    }
  }

  /// Whether this also occurs in normal operation.
  fileprivate var isOrdinary: Bool {
    switch self {
    case .notForUs, .userMessage, .otherFamily: true
    case .unreadable, .impossibleVersions, .impossibleIncarnation, .tooManyMembers, .tooBusy: false
    }
  }
}
