/// Finds the finding that explains another finding.
///
/// A cause affects something that its consequence depends on, and ``causes`` lists its reason.
struct CauseIndex {
  /// The reasons that can explain each reason. The table has no cycles, so every chain ends with a finding that is shown.
  static let causes: [FindingReason: Set<FindingReason>] = [
    .incompleteInstallation: [.conflictingInstallation, .serviceAccountRecreated],
    .degraded: [.imageNotPulled, .componentNotReady, .serviceAccountRecreated, .rejectedByFRR],
    .componentNotReady: [.imageNotPulled],
    .webhookUnavailable: [
      .imageNotPulled, .componentNotReady, .incompleteInstallation, .speakerUnresponsive,
    ],
    .noPool: [.imageNotPulled, .componentNotReady, .objectRejected],
    .webhookUnreachable: [
      .componentNotReady, .incompleteInstallation, .speakerUnresponsive, .forwardingDisabled,
    ],
    .controllerUnresponsive: [
      .imageNotPulled, .componentNotReady, .componentUpdating, .serviceAccountRecreated,
      .unknownAnnotation,
    ],
    .noPoolFits: [.unknownAnnotation],
    .poolsFull: [.unknownAnnotation],
    .quarantined: [.unknownAnnotation],
    .noNode: [.componentNotReady],
    .noOwner: [.imageNotPulled, .componentNotReady, .noNode, .sessionDown, .speakerUnresponsive],
    .noNeighborReply: [.componentNotReady],
    .sessionDown: [.imageNotPulled, .componentNotReady],
    .multipleOwners: [.speakerUnresponsive, .speakersPartitioned],
    // A warning that predicts a failure would repeat it.
    .likelyMistake: [.noOwner],
    .familyNotCarried: [.noOwner],
  ]

  private struct Impairment: Hashable {
    var subject: FindingSubject
    var reason: FindingReason?
  }

  /// The position of the first finding for each impairment.
  private var positions: [Impairment: Int] = [:]

  init(_ findings: [Finding]) {
    for (position, finding) in findings.enumerated().reversed() {
      for subject in [finding.subject] + finding.affects {
        positions[Impairment(subject: subject, reason: finding.reason)] = position
      }
    }
  }

  /// Returns the position of the first finding that explains `finding`.
  func cause(of finding: Finding) -> Int? {
    finding.possibleCauses.flatMap { reason in
      finding.dependsOn.compactMap { positions[Impairment(subject: $0, reason: reason)] }
    }.min()
  }
}

extension Finding {
  var possibleCauses: Set<FindingReason> {
    guard let reason else { return [] }
    return CauseIndex.causes[reason, default: []]
  }
}
