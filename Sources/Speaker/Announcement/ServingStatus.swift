package import MetalLBAPI

/// The part of a speaker's gossip metadata that reports which nodes do not serve traffic.
///
/// ```
/// flags (bits 0–3: kube-proxy failure, bit 7: stopping) | number of failed owners | each: FNV-1a hash of its name (4 bytes)
/// ```
package struct ServingStatus: Sendable, Hashable {
  /// The kube-proxy failure on the speaker's own node, if any.
  package var proxyFailure: KubeProxyFailure?
  /// Whether the speaker has received SIGTERM. This lets peers start probing the node before the speaker leaves.
  package var isStopping = false
  /// The hashed names of the nodes that failed this speaker's probes. See ``ServingProbePolicy``.
  private var failedOwnerHashes: [UInt32] = []

  private static let maximumFailedOwners = 4
  static let maximumSize = 2 + 4 * maximumFailedOwners
  /// The kube-proxy failures, ordered by their wire codes, which start at 1.
  private static let failuresByCode: [KubeProxyFailure] = [
    .notResponding, .rulesOutdated, .rulesMissing,
  ]

  package init() {}

  /// Sets the nodes that failed this speaker's probes. At most four are published.
  package mutating func setFailedOwners(_ nodes: Set<String>) {
    failedOwnerHashes = nodes.sorted().prefix(Self.maximumFailedOwners).map(Self.hash)
  }

  fileprivate func reportsFailure(of node: String) -> Bool {
    !failedOwnerHashes.isEmpty && failedOwnerHashes.contains(Self.hash(node))
  }

  private static func hash(_ name: String) -> UInt32 {
    name.utf8.reduce(0x811c_9dc5) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
  }

  var encoded: [UInt8] {
    let code = Self.failuresByCode.firstIndex { $0 == proxyFailure }.map { UInt8($0 + 1) } ?? 0
    var bytes = [code | (isStopping ? 0x80 : 0), UInt8(failedOwnerHashes.count)]
    for hash in failedOwnerHashes {
      bytes += [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: hash >> $0) }
    }
    return bytes
  }

  /// Decodes the status and removes it from `bytes`. Returns nil if it is truncated.
  init?(consuming bytes: inout ArraySlice<UInt8>) {
    guard let flags = bytes.popFirst(), let count = bytes.popFirst(), bytes.count >= 4 * Int(count)
    else { return nil }
    let index = Int(flags & 0x0f) - 1
    // Later versions may define more codes.
    proxyFailure = Self.failuresByCode.indices.contains(index) ? Self.failuresByCode[index] : nil
    isStopping = flags & 0x80 != 0
    for _ in 0..<count {
      failedOwnerHashes.append(bytes.prefix(4).reduce(0) { $0 << 8 | UInt32($1) })
      bytes = bytes.dropFirst(4)
    }
  }
}

/// The combined ``ServingStatus`` of all members.
package struct ServingSummary: Sendable, Hashable {
  /// The reason why a member's speaker cannot report the health of its node.
  package enum SpeakerUnavailability: Sendable, Hashable {
    /// The speaker has missed a gossip probe. The cause may be a short network outage.
    case suspected
    /// The speaker is stopping or down, and the node's kernel responds.
    case down
  }

  /// The members whose speaker is down or suspected, keyed by node name. Their nodes must be probed. Empty unless all
  /// members support the probes.
  package private(set) var unavailableSpeakers: [String: SpeakerUnavailability] = [:]
  /// The members in ``unavailableSpeakers`` that at least one speaker has probed and reported as failed.
  package private(set) var failedOwners: Set<String> = []
  package private(set) var proxyFailures: [String: KubeProxyFailure] = [:]
  /// The member that writes ``proxyFailures`` to the API server, or nil if no member is healthy.
  package private(set) var reporter: String?

  /// Combines the metadata of the members.
  ///
  /// - Parameters:
  ///   - members: The metadata of each member, or nil for a member of another implementation.
  ///   - absentMembers: The members whose speaker is temporarily down.
  ///   - suspects: The members that gossip suspects.
  package init(
    _ members: [String: SpeakerMetadata?], absentMembers: Set<String>, suspects: Set<String>
  ) {
    let statuses = members.compactMapValues { metadata in
      metadata?.capabilities.contains(.servingChecks) == true ? metadata?.servingStatus : nil
    }
    proxyFailures = statuses.compactMapValues(\.proxyFailure)
    reporter = statuses.filter { name, status in
      status.proxyFailure == nil && !status.isStopping && !absentMembers.contains(name)
    }.keys.min()
    guard statuses.count == members.count else { return }
    for (name, status) in statuses {
      if absentMembers.contains(name) || status.isStopping {
        unavailableSpeakers[name] = .down
      } else if suspects.contains(name) {
        unavailableSpeakers[name] = .suspected
      }
    }
    failedOwners = Set(
      unavailableSpeakers.keys.filter { name in
        statuses.values.contains { $0.reportsFailure(of: name) }
      })
  }
}
