import KubernetesAPI
import NetworkAddresses

/// A field that differs between an object and a ConfigMap entry.
///
/// If no field differs, the two are treated as the same definition and either can be deleted. All such comparisons
/// go through this type.
struct EntryDifference: Sendable, Hashable {
  /// The path of the object's field, such as `spec.addresses`.
  var field: String
  /// The field's value in the ConfigMap entry.
  var entryValue: Value

  enum Value: Sendable, Hashable {
    case unset
    /// A value that is secret or too long to show.
    case other
    case text(String)

    fileprivate init(_ value: (some Any)?) {
      self = value.map { .text("\($0)") } ?? .unset
    }

    fileprivate var phrase: String {
      switch self {
      case .unset: "does not set this field"
      case .other: "sets this field to a different value"
      case .text(let text): "sets this field to \(text)"
      }
    }
  }

  /// - Parameter owner: The source that contains the entry.
  func conflictError(owner: ConfigurationObject) -> FieldError {
    FieldError(
      .duplicateName, field: field, rival: owner,
      "\(owner) already exists and \(entryValue.phrase): make the two definitions match, or change the existing definition first"
    )
  }
}

/// Compares an object with a ConfigMap entry field by field, and keeps the first difference.
private struct EntryComparison {
  private(set) var difference: EntryDifference?

  /// Compares one field. Only the first mismatch is recorded.
  ///
  /// - Parameter value: The value in the ConfigMap entry.
  mutating func compare(
    _ field: String, _ isSame: Bool, _ value: @autoclosure () -> EntryDifference.Value
  ) {
    guard difference == nil, !isSame else { return }
    difference = EntryDifference(field: "spec.\(field)", entryValue: value())
  }

  mutating func compare<Value: Equatable>(
    _ field: String, _ resourceValue: Value?, _ entryValue: Value?
  ) {
    compare(field, resourceValue == entryValue, .init(entryValue))
  }
}

extension ParsedPool {
  func difference(from entry: ParsedPool) -> EntryDifference? {
    var comparison = EntryComparison()
    comparison.compare(
      "addresses", mergedRanges == entry.mergedRanges,
      .text(entry.notations.joined(separator: ", ")))
    comparison.compare("autoAssign", autoAssign, entry.autoAssign)
    comparison.compare("avoidBuggyIPs", avoidBuggyIPs, entry.avoidBuggyIPs)
    comparison.compare(
      "serviceAllocation", serviceAllocation == entry.serviceAllocation, .unset)
    return comparison.difference
  }

  /// The ranges in ascending order, with adjacent ranges merged.
  private var mergedRanges: [AddressRange] {
    var merged: [AddressRange] = []
    for range in ranges.sorted(by: { $0.first < $1.first }) {
      if let last = merged.last, last.last.advanced(by: 1) == range.first,
        let joined = AddressRange(last.first, range.last)
      {
        merged[merged.count - 1] = joined
      } else {
        merged.append(range)
      }
    }
    return merged
  }
}

extension ConfiguredBFDProfile {
  func difference(from entry: ConfiguredBFDProfile) -> EntryDifference? {
    var comparison = EntryComparison()
    comparison.compare("receiveInterval", receiveInterval, entry.receiveInterval)
    comparison.compare("transmitInterval", transmitInterval, entry.transmitInterval)
    comparison.compare("detectMultiplier", detectMultiplier, entry.detectMultiplier)
    comparison.compare("echoInterval", echoInterval, entry.echoInterval)
    comparison.compare("echoMode", echoMode, entry.echoMode)
    comparison.compare("passiveMode", passiveMode, entry.passiveMode)
    comparison.compare("minimumTtl", minimumTTL, entry.minimumTTL)
    return comparison.difference
  }
}

extension ConfiguredPeer {
  /// Compares the peer with an entry. Names are ignored, because entries have none.
  func difference(from entry: ConfiguredPeer) -> EntryDifference? {
    var comparison = EntryComparison()
    comparison.compare("peerAddress", endpoint == entry.endpoint, .text(entry.endpoint.text))
    comparison.compare("vrf", vrf == entry.vrf, .unset)
    comparison.compare("peerPort", port, entry.port)
    comparison.compare("myASN", myASN, entry.myASN)
    comparison.compare("peerASN", peerASN == entry.peerASN, .text(entry.peerASN.text))
    comparison.compare("localASN", localASN, entry.localASN)
    comparison.compare("sourceAddress", sourceAddress, entry.sourceAddress)
    comparison.compare("routerID", routerID, entry.routerID)
    if !sharesDefaultTimers(with: entry) {
      comparison.compare(
        "holdTime", timers.hold?.goDurationString, entry.timers.hold?.goDurationString)
      comparison.compare(
        "keepaliveTime", timers.keepalive?.goDurationString,
        entry.timers.keepalive?.goDurationString)
    }
    comparison.compare(
      "connectTime", timers.connect?.goDurationString, entry.timers.connect?.goDurationString)
    comparison.compare(
      "nodeSelectors", nodeSelectors.normalizedSet == entry.nodeSelectors.normalizedSet,
      entry.nodeSelectors.normalizedSet.isEmpty ? .unset : .other)
    comparison.compare(
      "password", hasSamePassword(as: entry), entry.password == nil ? .unset : .other)
    comparison.compare("bfdProfile", hasSameBFDProfile(as: entry), .init(entry.bfdProfile?.name))
    comparison.compare("enableGracefulRestart", gracefulRestart, entry.gracefulRestart)
    comparison.compare("ebgpMultiHop", ebgpMultiHop, entry.ebgpMultiHop)
    comparison.compare(
      "dualStackAddressFamily", dualStackAddressFamily, entry.dualStackAddressFamily)
    comparison.compare("extensions.ttlSecurityHops", ttlSecurityHops, entry.ttlSecurityHops)
    comparison.compare(
      "extensions.connectionMode", acceptsConnections == entry.acceptsConnections, .unset)
    comparison.compare(
      "extensions.gracefulRestartTime", gracefulRestartTime == entry.gracefulRestartTime, .unset)
    comparison.compare("extensions.returnPath", isReturnPath == entry.isReturnPath, .unset)
    return comparison.difference
  }

  /// Returns whether both peers use default timers: this peer leaves them unset, and the entry has the ConfigMap's
  /// defaults.
  private func sharesDefaultTimers(with entry: ConfiguredPeer) -> Bool {
    timers.hold == nil && timers.keepalive == nil && entry.timers.hold == .seconds(90)
      && entry.timers.keepalive == .seconds(30)
  }

  /// Compares passwords. A password in a Secret that has not been read is assumed to match.
  private func hasSamePassword(as entry: ConfiguredPeer) -> Bool {
    if password == nil, passwordSecret != nil { return entry.password != nil }
    return password == entry.password
  }

  private func hasSameBFDProfile(as entry: ConfiguredPeer) -> Bool {
    guard let bfdProfile, let other = entry.bfdProfile else {
      return bfdProfile == entry.bfdProfile
    }
    return bfdProfile.difference(from: other) == nil
  }
}

extension ConfiguredPeer.Endpoint {
  /// The address, or the interface of an unnumbered peer.
  var text: String {
    switch self {
    case .address(let address): "\(address)"
    case .interface(let name): name
    }
  }
}

extension ConfiguredPeer.PeerASN {
  fileprivate var text: String {
    switch self {
    case .number(let number): "\(number)"
    case .internal: "internal"
    case .external: "external"
    }
  }
}

extension [LabelSelector] {
  /// The selectors in canonical form, for comparison. An empty set selects all nodes.
  fileprivate var normalizedSet: Set<LabelSelector> {
    if contains(where: \.isEmpty) { return [] }
    return Set(
      map { selector in
        LabelSelector(
          matchLabels: selector.matchLabels ?? [:],
          matchExpressions: (selector.matchExpressions ?? []).map {
            .init(key: $0.key, operator: $0.operator, values: ($0.values ?? []).sorted())
          })
      })
  }
}

extension ConfiguredBGPAdvertisement {
  /// Returns whether the two advertisements are equal except for their source.
  func isEquivalent(to other: Self) -> Bool {
    var other = other
    other.source = source
    return self == other
  }
}
