import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

extension SessionReport {
  /// The session that a node should have with a router.
  package struct Session: Sendable, Hashable {
    package let node: String
    /// From the BGPPeer.
    let settings: ConfiguredPeer
    /// The speaker's answer, or else what its status object says. Nil if the state is unknown.
    let reported: SpeakerAnswer.Session?
    /// The time since the last change of its state. Nil if that is unknown.
    let age: Duration?
    /// The error in words, and how to repair it.
    package private(set) var lastError: String?
    package private(set) var fix: String?

    package var peer: String { settings.name }
    package var isEstablished: Bool { reported?.state == "Established" }
  }
}

extension SessionReport.Session: ReportRow {
  /// For a new field, see ``SessionDetail``.
  static let fields = basics + details + faults

  private static let basics: [ReportField<Self>] = [
    .init(column: "NODE", key: "node") { .text($0.node) },
    .init(column: "PEER", key: "peer") { .text($0.peer) },
    .init(column: "ADDRESS", key: "address") { .text($0.address) },
    .init(key: "port") { .number($0.settings.port) },
    .init(column: "AS", key: "peerAS", placeholder: "any") { .number($0.peerAS) },
    .init(column: "STATE", key: "state", placeholder: "unknown") { .text($0.reported?.state) },
    .init(column: "SINCE") { .text($0.age?.ageText) },
    .init(key: "since") { .text($0.reported?.since?.rfc3339) },
    .init(column: "SENT", key: "sent") { .number($0.reported?.sent) },
    .init(column: "BFD", key: "bfd") { .text($0.reported?.bfd) },
    .init(column: "VRF", key: "vrf", detail: .wide) { .text($0.settings.vrf) },
    .init(column: "LOCAL AS", key: "localAS", detail: .wide) { .number($0.localAS) },
  ]

  private static let details = SessionDetail.all.map { detail in
    ReportField<Self>(column: detail.column, key: detail.isInJSON ? detail.key : nil, detail: .wide)
    {
      $0.reported?.details?[detail.key]
    }
  }

  private static let faults: [ReportField<Self>] = [
    .init(column: "LAST ERROR", placeholder: "") { .text($0.lastError) },
    .init(key: "error") { $0.reported?.error.flatMap { try? JSONValue(encoding: $0) } },
    .init(key: "fix") { .text($0.fix) },
  ]

  /// The router's address, or the name of the interface on which it is discovered.
  var address: String {
    switch settings.endpoint {
    case .address(let address): "\(address)"
    case .interface(let name): name
    }
  }

  private var localAS: UInt32 { settings.localASN ?? settings.myASN }

  /// Nil if the peer may have any AS number.
  private var peerAS: UInt32? {
    if case .number(let number) = settings.peerASN { number } else { nil }
  }
}

extension SessionReport.Session {
  /// - Parameters:
  ///   - status: of the object that the speaker writes.
  ///   - answer: nil if the speaker was not asked, or did not answer.
  init(
    _ peer: ConfiguredPeer, on node: Node, status: BGPSessionState.Status?,
    answer: SpeakerAnswer.Session?, advertisements: [ConfiguredBGPAdvertisement], now: Timestamp
  ) {
    self.node = node.metadata.name
    settings = peer
    // If the node is not ready, no speaker updates the object.
    let isOutdated = answer == nil && !node.isReady
    reported =
      isOutdated ? nil : answer ?? status.flatMap { SpeakerAnswer.Session($0, of: peer.name) }
    age = reported?.since.map { now.duration(since: $0) }
    lastError = isOutdated ? "the node is not ready" : status?.extensions?.lastError
    guard isEstablished else {
      explainFailure(on: node)
      return
    }
    // An earlier error no longer matters once the session is established. The speaker reports what is missing now.
    lastError = reported?.error?.message
    if reported?.bfd == "down", let error = reported?.bfdError {
      lastError = "BFD: \(error)"
    } else if reported?.bfd == "down" {
      lastError = "BFD: no packets from the router"
      fix = "turn BFD on for the neighbour on the router; ports 3784 and 4784"
    }
    if lastError == nil, let setting = reported?.pendingSettings?.first {
      lastError = "a new \(setting) waits for the next session"
      fix = "give the router the same \(setting): that ends the session, and the next one has it"
    }
    if reported?.sent == 0, !advertisements.contains(where: { $0.selectsPeer(peer.name) }) {
      lastError = "no BGPAdvertisement names this peer"
    }
  }

  /// The time after which a session that is not established counts as down.
  private static let establishmentTimeout = Duration.seconds(5)

  /// The session has been missing for longer than ``establishmentTimeout``.
  var isDown: Bool { isMissing && age.map { $0 > Self.establishmentTimeout } ?? true }

  /// The session is not established, but began only a moment ago.
  var isBeginning: Bool { isMissing && !isDown }

  private var isMissing: Bool { reported != nil && !isEstablished && !isWish }

  /// Whether the router's administrator ended it on purpose (Cease with administrative shutdown or reset, RFC 8203).
  var isWish: Bool { reported?.error?.code == 6 && [2, 4].contains(reported?.error?.subcode) }

  /// Explains what keeps the session down, and which side has to change a setting.
  private mutating func explainFailure(on node: Node) {
    guard let error = reported?.error else { return }
    let object = "BGPPeer \(peer)"
    let age = age.map { " since \($0.ageText)" } ?? ""
    switch (error.code, error.subcode) {
    case (2?, 2?):
      lastError = "refused by the router: it expects another AS than \(localAS) (2/2)"
      fix = "set myASN of \(object), or the neighbour's remote AS on the router"
    case (2?, 3?):
      lastError = "refused by the router: it does not take our router ID (2/3)"
      fix = "set routerID of \(object) to an address that no other router has"
    case (2?, 6?):
      lastError = "refused by the router: it does not take our hold time (2/6)"
      fix = "set holdTime of \(object) to what the router allows"
    case (6?, 1?):
      lastError =
        Int(error.message).map { "the router takes at most \($0) prefixes" }
        ?? "the router takes no more prefixes"
      fix = "raise its limit, or set aggregationLength of the BGPAdvertisement"
    case (6?, 2?), (6?, 4?):
      lastError =
        "shut down by the router" + (error.message.isEmpty ? "" : ": \"\(error.message)\"")
      fix =
        "if that was not intended: does the router still have a neighbour statement for this node?"
    case (_?, _): lastError = "refused by the router: \(error.message)"
    case (nil, _) where error.message == SpeakerAnswer.SessionError.refused:
      lastError = error.message
      fix = "start BGP on the router, or add a neighbour statement for this node there"
    case (nil, _) where error.message != SpeakerAnswer.SessionError.noReply:
      lastError = error.message
    case (nil, _) where settings.passwordSecret != nil || settings.password != nil:
      lastError = "no reply; a password is set"
      fix =
        "compare the Secret with the router's, which may have none: TCP MD5 drops without a word"
    case (nil, _):
      lastError = "no reply to the connection\(age)"
      // A router that expects either of them silently drops packets without it.
      let wishes = settings.ttlSecurityHops == nil ? "a password, or TTL security" : "a password"
      fix =
        "does the router expect \(wishes)? Then set that on \(object), too"
        + (settings.mayNeedMultiHop(from: node)
          ? "; is it further than one hop away? Then set ebgpMultiHop" : "")
        + "; else look at the way to its port \(settings.port)"
    }
  }
}

extension ConfiguredPeer {
  /// Whether the router may be more than one hop away. Internal sessions may cross hops anyway, and routers in the node's
  /// network are one hop away.
  fileprivate func mayNeedMultiHop(from node: Node) -> Bool {
    guard !ebgpMultiHop, case .address(let router) = endpoint else { return false }
    switch peerASN {
    case .internal: return false
    case .number(let number) where number == localASN ?? myASN: return false
    case .number, .external: break
    }
    // The prefix length of the node's network is unknown. Most links have at least this one.
    let length = router.family == .ipv4 ? 24 : 64
    let addresses = (node.status?.addresses ?? []).compactMap { IPAddress($0.address) }
    return !addresses.contains { address in
      CIDRBlock(address, prefixLength: length)?.contains(router) == true
    }
  }
}
