import BGP

/// The route changes that wait for the event loop.
///
/// Only the latest change of each source is kept. The loop applies all changes in one turn, during which it sends no
/// KEEPALIVE, so that turn must not get longer with the number of changes that were made while the loop was busy.
struct PendingRoutes {
  /// The changes, in the order in which their sources first changed.
  private(set) var changes: [(source: RouteSource, announcements: [RouteAnnouncement])] = []
  private var indicesBySource: [RouteSource: Int] = [:]

  mutating func set(_ announcements: [RouteAnnouncement], of source: RouteSource) {
    if let index = indicesBySource[source] {
      changes[index].announcements = announcements
    } else {
      indicesBySource[source] = changes.count
      changes.append((source, announcements))
    }
  }

  /// Discards the change of a source. The last change takes its place.
  mutating func remove(_ source: RouteSource) {
    guard let index = indicesBySource.removeValue(forKey: source) else { return }
    let last = changes.removeLast()
    guard index < changes.count else { return }
    changes[index] = last
    indicesBySource[last.source] = index
  }
}
