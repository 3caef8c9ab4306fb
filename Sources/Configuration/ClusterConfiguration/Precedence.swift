import KubernetesAPI

extension FieldError.Reason {
  /// Whether precedence decides which of two objects has this error.
  var isConflict: Bool {
    [
      .overlappingAddresses, .duplicateName, .conflictingLocalPref, .conflictingAttribute,
      .conflictingGateways, .duplicateCommunity, .conflictingPeers,
    ].contains(self)
  }
}

extension Array where Element: KubernetesResource {
  /// The objects in order of precedence: oldest first, and then by name. An object that has not been stored yet ranks
  /// last. A ``LostConflictMark`` overrides this order.
  var sortedByPrecedence: [Element] {
    let byAge = sorted { $0.metadata.precedence < $1.metadata.precedence }
    guard contains(where: { !$0.metadata.conflictWinners.isEmpty }) else { return byAge }
    return Contender.ranking(byAge.map { Contender($0, value: $0) })
  }
}

/// A value that is ranked by the ``LostConflictMark`` of its object.
struct Contender<Value> {
  private let name: String
  private let winners: Set<String>
  private let value: Value

  init(_ object: some KubernetesResource, value: Value) {
    name = object.markName
    winners = object.metadata.conflictWinners
    self.value = value
  }

  /// Returns the values in the given order, except that a loser moves directly behind the last of its winners. Objects
  /// whose marks form a cycle come last.
  static func ranking(_ contenders: [Self]) -> [Value] {
    var unranked = Set(contenders.map(\.name))
    var ranked: [Value] = []
    var waiting: [Self] = []
    for contender in contenders {
      waiting.append(contender)
      while let index = waiting.firstIndex(where: { $0.winners.isDisjoint(with: unranked) }) {
        let next = waiting.remove(at: index)
        unranked.remove(next.name)
        ranked.append(next.value)
      }
    }
    return ranked + waiting.map(\.value)
  }
}

extension ObjectMeta {
  fileprivate var precedence: (Int64, NamespacedName) {
    (creationTimestamp?.microseconds ?? .max, namespacedName)
  }
}
