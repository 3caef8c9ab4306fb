import Announcement
import BGP
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

@Suite struct BGPAnnouncementsTests {
  private let start = ContinuousClock.now

  private func look(
    _ announcements: inout BGPAnnouncements, after time: Duration, isDrained: Bool = false,
    isGone: Bool = false, others: Bool = true
  ) -> BGPAnnouncements.Change {
    var advertisement = ConfiguredBGPAdvertisement(source: .object)
    advertisement.drainTriggers = [.cordoned]
    let pool = ConfiguredPool(
      name: "gold", source: .object, ranges: ["192.168.1.0/24"].compactMap { AddressRange($0) },
      bgpAdvertisements: [advertisement])
    return announcements.reconcile(
      ServiceSituation(
        ServiceFacts.web.key, isGone ? nil : .web,
        endpoints: UsableEndpoints(exist: true, nodes: []),
        configuration: ValidatedConfiguration(pools: [pool])),
      cluster: ClusterView(
        nodes: [
          "node1": NodeFacts(drainTriggers: isDrained ? [.cordoned] : []), "node2": NodeFacts(),
        ], members: others ? ["node1", "node2"] : ["node1"]), now: start + time)
  }

  private func draining(_ change: BGPAnnouncements.Change) -> [Bool] {
    change.routes.map(\.attributes.isDraining)
  }

  @Test func `A drained node asks routers to prefer other nodes and withdraws its routes later`() {
    var announcements = BGPAnnouncements(rules: BGPRules(node: "node1"))
    #expect(draining(look(&announcements, after: .zero)) == [false])
    let begin = look(&announcements, after: .seconds(1), isDrained: true)
    #expect(draining(begin) == [true])
    #expect(begin.isRouteChange)
    // Reconciling again does not restart the drain timer.
    let middle = look(&announcements, after: .seconds(5), isDrained: true)
    #expect(draining(middle) == [true])
    #expect(!middle.isRouteChange)
    let end = look(&announcements, after: .seconds(6), isDrained: true)
    #expect(end.outcome == .withheld(.node(.draining)))
    #expect(end.routes.isEmpty)
    #expect(end.isRouteChange)
    #expect(draining(look(&announcements, after: .seconds(7))) == [false])
  }

  @Test func `A drained node announces again when it is the only member`() {
    var announcements = BGPAnnouncements(rules: BGPRules(node: "node1"))
    _ = look(&announcements, after: .zero)
    _ = look(&announcements, after: .seconds(1), isDrained: true)
    let alone = look(&announcements, after: .seconds(2), isDrained: true, others: false)
    #expect(draining(alone) == [false])
  }

  @Test func `A speaker that starts on a drained node announces nothing`() {
    var announcements = BGPAnnouncements(rules: BGPRules(node: "node1"))
    let first = look(&announcements, after: .zero, isDrained: true)
    #expect(first.outcome == .withheld(.node(.draining)))
    #expect(!first.isRouteChange)
  }

  @Test func `A deleted Service is withdrawn and its state is discarded`() {
    var announcements = BGPAnnouncements(rules: BGPRules(node: "node1"))
    _ = look(&announcements, after: .zero)
    #expect(announcements.announced == [ServiceFacts.web.key])
    let gone = look(&announcements, after: .seconds(1), isGone: true)
    #expect(gone.outcome == .withheld(.ineligible(.serviceDeleted)))
    #expect(gone.isRouteChange)
    #expect(announcements[ServiceFacts.web.key] == nil)
    #expect(announcements.announced.isEmpty)
  }
}
