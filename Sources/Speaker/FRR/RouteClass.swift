import BGP
import KubernetesAPI
import NetworkAddresses

/// The attributes shared by prefixes that are announced in the same way.
///
/// In FRR, the routes of a class have a tag that is derived from a hash of the class. Tags are therefore stable
/// across configurations, and changing a route's attributes requires only retagging the route.
struct RouteClass: Hashable {
  /// The attributes that one source announces, and the peers that receive them.
  struct Term: Hashable {
    var peers: NameSelection
    var attributes: AnnouncementAttributes

    init(_ announcement: RouteAnnouncement) {
      peers = announcement.peers
      attributes = announcement.attributes
    }

    /// A textual form of the term, used for sorting and hashing.
    fileprivate var key: String {
      let numbers: [Int?] = [
        attributes.localPref.map { Int($0) }, attributes.multiExitDiscriminator.map { Int($0) },
        attributes.asPathPrepend, attributes.linkBandwidth, attributes.isDraining ? 1 : 0,
      ]
      let peerKey =
        switch peers {
        case .all, .allIncluding: "all"
        case .named(let names): "\(names.sorted())"
        }
      return """
        \(numbers.map { $0.map { "\($0)" } ?? "-" }) \(attributes.communities.map { "\($0)" }) \
        \(attributes.extendedCommunities.map(\.rawValue)) \(peerKey)
        """
    }
  }

  /// The terms, sorted by key and without duplicates.
  let terms: [Term]

  init(_ terms: Set<Term>) { self.terms = terms.sorted { $0.key < $1.key } }

  /// Returns the attributes for a peer, or nil if routes of this class are not advertised to it.
  func attributes(for peer: String) -> AnnouncementAttributes? {
    let matching = terms.filter { $0.peers.contains(peer) }.map(\.attributes)
    guard var union = matching.first else { return nil }
    for attributes in matching.dropFirst() { union.formUnion(attributes) }
    return union
  }

  /// Assigns each class a unique number from 1 to 65534.
  static func tags(for classes: Set<RouteClass>) -> [RouteClass: Int] {
    var numbers: [RouteClass: Int] = [:]
    var taken: Set<Int> = []
    for (key, routeClass) in classes.map({ ($0.key, $0) }).sorted(by: { $0.0 < $1.0 }) {
      var number = Int(key.utf8.stableHash % 65_534) + 1
      while !taken.insert(number).inserted { number = number % 65_534 + 1 }
      numbers[routeClass] = number
    }
    return numbers
  }

  private var key: String { terms.map(\.key).joined(separator: "\n") }
}
