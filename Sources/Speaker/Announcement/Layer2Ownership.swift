package import KubernetesAPI
package import Layer2
import MetalLBAPI
package import NetworkAddresses

/// Tracks the layer 2 announcements of one node for all Services, across successive decisions of ``Layer2Rules`` and
/// reports from the link.
///
/// ```
///                        ┌────────────── withheld ◀───────────────┐
///   another node leads   │                                        │ any other reason: withdraw
///   and answers: watch   ▼              this node is elected      │
///        yielded ──────────────────────▶ announced ───────────────┤
///                   it fell silent         ▲   │                  │ another node leads: keep answering
///                                          └───┘                  │ until that node announces
///                                interfaces, conflicts: report ───┘
/// ```
///
/// This type performs no I/O. It takes facts, reports and the time as input, and returns link commands and user-facing
/// events. A speaker has one instance, and the simulator has one per node.
package struct Layer2Ownership: Sendable {
  /// The result of the last decision about a Service.
  package enum Outcome: Hashable, Sendable {
    case announced(Layer2Announcement)
    case withheld(WithholdReason)
    /// This node is the leader, but has no suitable interface for any of the addresses.
    case interfacesMissing(InterfaceShortage)
    /// This node would be the leader, but a higher-ranked node that is partitioned from gossip answers on the link.
    case yielded(Layer2Announcement, to: String)

    package var announcement: Layer2Announcement? {
      guard case .announced(let announcement) = self else { return nil }
      return announcement
    }

    /// The reason code for a partitioned cluster, which is also used as an event reason.
    package static let splitBrain = EventReason.splitBrain.rawValue

    /// The reason why this node does not announce the Service, or nil if it does.
    package var reason: ReasonRow? {
      switch self {
      case .announced: nil
      case .withheld(let reason): reason.row
      case .interfacesMissing(let shortage): shortage.row
      case .yielded(_, let leader):
        ReasonRow(
          Self.splitBrain, "node \"\(leader)\" also announces the address and takes precedence")
      }
    }

    /// The addresses of other nodes that this node watches on the link.
    package var watched: [IPAddress] {
      switch self {
      case .announced(let announcement): announcement.watched
      case .yielded(let announcement, _): announcement.addresses
      case .withheld, .interfacesMissing: []
      }
    }
  }

  /// A command for the link.
  package enum Command: Hashable, Sendable {
    case announce(IPAddress, NameSelection, AnnouncementOptions)
    case withdraw(IPAddress)
    case handOver(IPAddress, within: Duration)
    case watch(IPAddress, NameSelection)
    case defend(IPAddress)
    /// Answer on behalf of an owner whose speaker is down, using the owner's MAC addresses.
    case assist(IPAddress, NameSelection, as: LinkAddresses)
    /// Stop assisting when the owner announces the address or the timeout expires.
    case endAssistance(IPAddress, within: Duration)
  }

  /// A change for one Service.
  package struct Change: Sendable, Hashable {
    package var commands: [Command] = []
    package var outcome: Outcome
    /// The previous outcome, or nil if this is the first decision for the Service.
    package var before: Outcome?
    /// The addresses that this node answered for before the change. `addresses` holds those after the change.
    package var addressesBefore: [IPAddress]
    package var addresses: [IPAddress]
    /// Whether owner recording was turned on or off for the Service, which changes its status object.
    package var changesMemory = false
    /// Whether the Service has to be reconciled after ``answerTime``.
    package var checksAnswers = false
    /// Whether the replies of an assisting node failed to arrive.
    package var missesAnswers = false

    package var isNews: Bool { before != outcome || addressesBefore != addresses }
  }

  /// The maximum time for which this node keeps answering after another node has become the leader.
  ///
  /// It stops as soon as the new leader announces the address. A long timeout is harmless, and helps if the new leader
  /// is busy or its first frames are lost.
  package static let handover = Duration.seconds(3)

  package let rules: Layer2Rules
  var table = Layer2AnnouncementTable()
  /// The last decision about each existing Service.
  private(set) var outcomes: [NamespacedName: Outcome] = [:]
  /// The addresses that this node answers for, by Service, as last reported in a ``Change``.
  private var told: [NamespacedName: [IPAddress]] = [:]
  var link = LinkKnowledge()
  /// The owner of each address, where owners are recorded.
  package private(set) var owners: AddressOwners
  var elections = ElectionMemory()
  /// The addresses for which this node answers on behalf of other nodes, by Service. `assistedServices` counts the
  /// Services per address.
  var assistance: [NamespacedName: [IPAddress: Assistance]] = [:]
  var assistedServices: [IPAddress: Int] = [:]
  var standIns = StandIns()
  var answerChecks: [IPAddress: AnswerCheck] = [:]
  /// The Services whose owners were recorded at the last decision.
  private var remembered: Set<NamespacedName> = []
  private var members: Set<String> = []
  /// The addresses that are waiting for their next owner while this process shuts down.
  var leaving: Set<IPAddress> = []
  package private(set) var isStopped = false

  package init(rules: Layer2Rules) {
    self.rules = rules
    owners = AddressOwners(node: rules.node)
  }

  package subscript(service: NamespacedName) -> Outcome? { outcomes[service] }

  /// Determines the actual owner of a Service. In a large cluster, ``reconcile(_:cluster:interfaces:now:)`` may have
  /// named a node that is not the leader.
  ///
  /// - Returns: The owner if this node is next in the election order, and nil otherwise.
  package mutating func review(
    _ situation: ServiceSituation, cluster: ClusterView, now: ContinuousClock.Instant
  ) -> String? {
    let key = situation.key
    guard case .withheld(.otherNodeLeads(var owner)) = outcomes[key],
      let service = try? situation.eligibility.get(), cluster.holders(of: service).isEmpty
    else { return nil }
    if !owners.remembers(key), witnesses(of: service.facts.addresses, cluster, now: now).isEmpty,
      let leader = elections.leader(for: service, situation.endpoints, cluster, rules),
      leader != rules.node
    {
      owner = leader
      outcomes[key] = .withheld(.otherNodeLeads(leader))
    }
    let isNext = elections.isNext(after: owner, for: service, situation.endpoints, cluster, rules)
    return isNext ? owner : nil
  }

  /// All Services with their last outcome, in no particular order.
  package var all: some Collection<(key: NamespacedName, value: Outcome)> { outcomes }

  /// The addresses of a Service that this node answers for.
  package func addresses(of service: NamespacedName) -> [IPAddress] { told[service] ?? [] }

  /// Returns the Services that use an address that is being announced or probed.
  package func services(of address: IPAddress) -> [NamespacedName] { table.services(of: address) }

  /// The addresses that are announced or probed, in order.
  package var announcedAddresses: [IPAddress] { table.addresses.sorted() }

  // MARK: Services

  /// Updates the addresses of a Service. Only addresses that are assigned while this process is running count as new to
  /// the network.
  ///
  /// - Parameter old: The previous addresses, or nil if this process sees the Service for the first time.
  package mutating func noteAddresses(
    from old: [IPAddress]?, to new: [IPAddress], now: ContinuousClock.Instant
  ) {
    let (before, after) = (Set(old ?? []), Set(new))
    link.noteReleased(before.subtracting(after))
    link.noteAssigned(after.subtracting(before), justNow: old != nil, now: now)
  }

  /// Reconciles one Service. Returns nil after ``stop()`` or ``leave(within:)``.
  ///
  /// - Parameter interfaces: This node's interfaces, with the address families that each supports.
  package mutating func reconcile(
    _ situation: ServiceSituation, cluster: ClusterView, interfaces: LocalInterfaces,
    now: ContinuousClock.Instant
  ) -> Change? {
    guard !isStopped else { return nil }
    follow(cluster.members)
    let key = situation.key
    owners.note(situation, extensions: cluster.extensions)
    let before = outcomes[key]
    var outcome = outcome(of: situation, cluster, interfaces, now: now)
    // An announced address stays announced until its next owner is decided.
    if outcome == .withheld(.ownerUnsettled), let before, before.announcement != nil {
      outcome = before
    }
    var assisted: [IPAddress: Assistance] = [:]
    switch absence(in: situation, outcome, cluster, interfaces) {
    case .assistance(let wanted): assisted = wanted
    case .takeover(let own): outcome = own
    }
    let remembers = owners.remembers(key)
    if remembers { noteOwners(outcome, of: situation) }
    let changesMemory = remembers != remembered.contains(key)
    if changesMemory { remembered.formSymmetricDifference([key]) }
    outcomes[key] = situation.facts == nil ? nil : outcome
    var commands: [Command] = []
    for change in table.set(outcome.announcement, for: key) {
      commands.append(command(change, outcome, now: now))
    }
    commands += endOfWatching(before, outcome)
    commands += setAssistance(assisted, for: key, cluster)
    let check = checkAnswers(of: situation, outcome, cluster, now: now)
    commands += check.commands
    let addressesBefore = told[key] ?? []
    let answered = (outcome.announcement?.addresses ?? []).filter { !link.probed.contains($0) }
    told[key] = answered.isEmpty ? nil : answered
    return Change(
      commands: commands, outcome: outcome, before: before, addressesBefore: addressesBefore,
      addresses: answered, changesMemory: changesMemory,
      checksAnswers: answerChecks.values.contains { $0.service == key && $0.isAnswered == nil },
      missesAnswers: check.isUnanswered)
  }

  private mutating func outcome(
    of situation: ServiceSituation, _ cluster: ClusterView, _ interfaces: LocalInterfaces,
    now: ContinuousClock.Instant
  ) -> Outcome {
    let addresses = situation.facts?.addresses ?? []
    let witnessed = witnesses(of: addresses, cluster, now: now)
    var known: ElectionMemory.Result?
    // The cached election does not include nodes that are seen only on the link.
    if witnessed.isEmpty, let service = try? situation.eligibility.get() {
      known = elections.result(
        for: service, situation.endpoints, cluster, rules,
        elects: !owners.remembers(situation.key))
    }
    let outcome = Self.outcome(
      of: rules.decide(
        situation, cluster: cluster, witnessed: witnessed, owners: owners, known: known),
      unserved: situation.unserved, interfaces: interfaces)
    // Both sides of a partition elect the same owners, unless one side has also lost the API server. A node that takes
    // over an address then has the more recent information.
    if let announcement = outcome.announcement, !cluster.partitioned.isEmpty,
      let successor = link.witnesses(of: announcement.addresses, now: now)
        .intersection(cluster.partitioned).min()
    {
      return .yielded(announcement, to: successor)
    }
    switch outcome {
    case .withheld(.otherNodeLeads(let leader)):
      link.noteKnown(addresses)
      guard witnessed.contains(leader),
        case .announce(let wish) = rules.decide(
          situation, cluster: cluster, owners: owners, known: nil)
      else { return outcome }
      return .yielded(wish, to: leader)
    case .announced(var announcement) where !announcement.elsewhere.isEmpty:
      link.noteKnown(announcement.elsewhere.keys)
      guard !witnessed.isDisjoint(with: announcement.elsewhere.values),
        case .announce(let wish) = rules.decide(
          situation, cluster: cluster, owners: owners, known: nil)
      else { return outcome }
      announcement.watched = wish.addresses.filter { announcement.elsewhere[$0] != nil }
      return .announced(announcement)
    case .announced, .withheld, .interfacesMissing, .yielded:
      return outcome
    }
  }

  /// Returns the nodes that remain candidates although they are partitioned from gossip. A frame on the link is not
  /// sufficient by itself, because any host can forge it.
  private mutating func witnesses(
    of addresses: [IPAddress], _ cluster: ClusterView, now: ContinuousClock.Instant
  ) -> Set<String> {
    guard !cluster.cutOff.isEmpty else { return [] }
    return link.witnesses(of: addresses, now: now).intersection(cluster.cutOff)
  }

  // MARK: Recorded owners

  /// Records which addresses this node gains and loses. While a Service is not announced, its addresses keep their
  /// owners.
  private mutating func noteOwners(_ outcome: Outcome, of situation: ServiceSituation) {
    switch outcome {
    case .announced(let announcement):
      owners.take(announcement.addresses)
      owners.leave(announcement.elsewhere.keys)
    case .withheld(.otherNodeLeads), .withheld(.noMatchingAdvertisement), .yielded:
      owners.leave(situation.facts?.addresses ?? [])
    case .withheld, .interfacesMissing: break
    }
  }

  /// Updates the ownership records of all nodes for a Service. Returns true if they changed, in which case the Service
  /// must be reconciled.
  package mutating func note(
    _ records: [AddressOwners.Record], about service: NamespacedName
  ) -> Bool { owners.note(records, about: service) }

  /// Records that every Service has been reconciled at least once.
  package mutating func noteCompleteness() { owners.isComplete = true }

  /// Chooses owners for addresses without one. Returns the Services that have to be reconciled.
  package mutating func settleOwners(_ cluster: ClusterView) -> Set<NamespacedName> {
    guard !isStopped else { return [] }
    return owners.settle(cluster, rules: rules)
  }

  // MARK: Steps

  /// Discards the observations of nodes that have left, so that their last frames do not prevent the next owners from
  /// announcing.
  private mutating func follow(_ members: Set<String>) {
    guard members != self.members else { return }
    link.forgetWitnesses(self.members.subtracting(members))
    self.members = members
  }

  static func outcome(
    of decision: Layer2Decision, unserved: Set<IPAddress>, interfaces: LocalInterfaces
  ) -> Outcome {
    switch decision {
    case .withhold(let reason): return .withheld(reason)
    case .announce(var announcement):
      if !unserved.isEmpty {
        announcement.addresses.removeAll { unserved.contains($0) }
        guard !announcement.addresses.isEmpty else { return .withheld(.notServedYet) }
      }
      guard announcement.terms != .silent,
        let shortage = interfaces.shortage(
          of: announcement.addresses, on: announcement.terms.interfaces)
      else { return .announced(announcement) }
      guard shortage.addresses != announcement.addresses else {
        return .interfacesMissing(shortage)
      }
      announcement.addresses.removeAll { shortage.addresses.contains($0) }
      announcement.shortage = shortage
      return .announced(announcement)
    }
  }

  private mutating func command(
    _ change: Layer2AnnouncementTable.Change, _ outcome: Outcome, now: ContinuousClock.Instant
  ) -> Command {
    switch change {
    case .announce(let address, let terms):
      // Keep probing an address that is already being probed, unless probing has been disabled.
      let mayProbe = link.isFresh(address, now: now) || link.probed.contains(address)
      let options = AnnouncementOptions(
        probesFirst: terms.detectsDuplicates && mayProbe, refreshInterval: terms.refreshInterval)
      link.noteKnown([address])
      // Other nodes are about to learn of the new owner, so only the frames that they send from now on count.
      link.forgetWitnesses(of: address)
      if options.probesFirst { link.beginProbing(address) }
      return .announce(address, terms.interfaces, options)
    case .withdraw(let address):
      let isAnswered = !link.probed.contains(address)
      link.forget(address)
      let hasNextOwner: Bool
      switch outcome {
      case .yielded(let announcement, _):
        return .watch(address, announcement.terms.interfaces)
      case .announced(let announcement):
        if announcement.watched.contains(address) {
          return .watch(address, announcement.terms.interfaces)
        }
        hasNextOwner = announcement.elsewhere[address] != nil
      case .withheld(let reason): hasNextOwner = reason.owner != nil
      case .interfacesMissing: hasNextOwner = false
      }
      // Only the responder sees the order of frames, so it decides whether the next owner has already announced the
      // address. A report may be delayed and refer to an earlier move.
      return isAnswered && hasNextOwner
        ? .handOver(address, within: Self.handover) : .withdraw(address)
    }
  }

  private func endOfWatching(_ before: Outcome?, _ outcome: Outcome) -> [Command] {
    guard let before else { return [] }
    let watched = outcome.watched
    return before.watched.filter { !watched.contains($0) && table.services(of: $0).isEmpty }
      .map { .withdraw($0) }
  }

  // MARK: Shutdown

  /// Stops announcing new addresses and starts handing over the current ones.
  ///
  /// This node keeps answering for each address until its next owner announces it or the timeout expires. Call
  /// ``stop()`` once ``hasLeft`` is true.
  ///
  /// - Parameter isComingBack: Whether the speaker is restarting. If so, addresses that use graceful restart stay on
  ///   this node, which answers for them until ``stop()``.
  package mutating func leave(
    within duration: Duration, isComingBack: Bool = false
  ) -> [Command] {
    isStopped = true
    leaving = Set(table.addresses).subtracting(link.probed).filter {
      !isComingBack || table.terms(of: $0)?.staysOnRestart == false
    }
    return leaving.sorted().map { .handOver($0, within: duration) }
  }

  package var hasLeft: Bool { isStopped && leaving.isEmpty }

  /// Withdraws everything; nothing is announced afterwards.
  /// - Returns: the commands for the link, and the announced Services with the addresses that this node answered for.
  package mutating func stop() -> (commands: [Command], announced: [NamespacedName: [IPAddress]]) {
    isStopped = true
    let announced = outcomes.compactMapValues(\.announcement).keys.map { ($0, told[$0] ?? []) }
    outcomes = [:]
    told = [:]
    let commands = table.removeAll().compactMap { change -> Command? in
      guard case .withdraw(let address) = change else { return nil }
      return .withdraw(address)
    }
    let assisted = assistedServices.keys.sorted().map { Command.withdraw($0) }
    (assistance, assistedServices) = ([:], [:])
    return (commands + assisted, Dictionary(uniqueKeysWithValues: announced))
  }
}
