/// A snapshot of an API server's storage before a test, used to restore that state for the next test. Restoring
/// is fast, whereas starting a new server takes seconds of CPU time.
struct StorageBaseline: Sendable {
  /// The etcd key prefixes that are not restored, because the control plane updates them continuously.
  private static let ignoredPrefixes = [
    "/registry/masterleases/", "/registry/leases/", "/registry/events/",
  ]

  private let etcd: EtcdClient
  private var entries: [String: EtcdClient.Entry] = [:]

  init(of plane: ControlPlane) async throws {
    etcd = EtcdClient(of: plane)
    entries = try await readEntries(keysOnly: false)
  }

  /// Restores the original entries and deletes all others. Returns whether the original CRDs were still unchanged.
  ///
  /// A changed CRD is deleted instead, because there would be no event when the API server starts to serve it again.
  @discardableResult
  mutating func restore() async throws -> Bool {
    let present = try await readEntries(keysOnly: true)
    let changed = entries.filter { present[$0.key]?.revision != $0.value.revision }
    let changedCRDs = changed.keys.filter { $0.hasPrefix("/registry/apiextensions.k8s.io/") }
    try await etcd.delete(present.keys.filter { entries[$0] == nil } + changedCRDs)
    for (key, entry) in changed where !changedCRDs.contains(key) {
      let revision = try await etcd.put(key, value: entry.value)
      entries[key]?.revision = revision
    }
    return changedCRDs.isEmpty
  }

  private func readEntries(keysOnly: Bool) async throws -> [String: EtcdClient.Entry] {
    try await etcd.entries(keysOnly: keysOnly).filter {
      !Self.ignoredPrefixes.contains(where: $0.key.hasPrefix)
    }
  }
}
