import Membership

/// Manages the gossip keys while the key files on the nodes are being rotated.
///
/// Each kubelet updates its node's files at a different time, within a minute or two. A previously unknown key, such as
/// one from a recreated Secret, is therefore used for decryption immediately but for encryption only later. A key that
/// was already present as `secretkey.1` is used for encryption immediately, because all nodes have it. Removed keys are
/// still accepted for a few minutes.
///
/// ```
///  files   A A A A B B B B B B B B B B B B
///  encrypt A A A A A A A B B B B B B B B B     propagation: 2 min
///  accept  A A A A A A A A A A A A A B B B     retention: 5 min
///                  B B B B B B B B B
/// ```
struct GossipKeyring {
  /// How long a changed Secret may take to reach every node. The kubelet syncs Secrets every minute, and its cache
  /// may be another minute out of date.
  static let propagationDelay = Duration.seconds(120)
  static let retentionPeriod = Duration.seconds(300)

  /// The keys that were last read from the key files.
  private var fileKeys: [GossipKey]
  /// The key for encryption.
  private var primaryKey: GossipKey?
  /// The time at which the first key in the files replaces `primaryKey`.
  private var primaryKeySwitchTime: ContinuousClock.Instant?
  private var retiredKeys: [(key: GossipKey, until: ContinuousClock.Instant)] = []

  /// - Parameter fileKeys: The initial keys, with the encryption key first.
  init(_ fileKeys: [GossipKey]) {
    self.fileKeys = fileKeys
    primaryKey = fileKeys.first
  }

  /// The keys in use. The first is the default for encryption, and all are used for decryption.
  var keys: [GossipKey] {
    var keys: [GossipKey] = []
    for key in [primaryKey].compactMap(\.self) + fileKeys + retiredKeys.map(\.key)
    where !keys.contains(key) {
      keys.append(key)
    }
    return keys
  }

  /// Updates the keyring with the keys currently in the files. Call this periodically.
  mutating func update(_ read: [GossipKey], now: ContinuousClock.Instant) {
    if read != fileKeys { replaceFileKeys(with: read, now: now) }
    if let primaryKeySwitchTime, primaryKeySwitchTime <= now { switchPrimaryKey() }
    retiredKeys.removeAll { $0.until <= now }
  }

  private mutating func replaceFileKeys(with read: [GossipKey], now: ContinuousClock.Instant) {
    let known = keys
    // Keys that are already retired keep their deadline.
    let used = ([primaryKey].compactMap(\.self) + fileKeys).filter { !read.contains($0) }
    retiredKeys += used.map { ($0, now.advanced(by: Self.retentionPeriod)) }
    fileKeys = read
    guard let first = read.first, first != primaryKey else { return primaryKeySwitchTime = nil }
    if known.contains(first) {
      switchPrimaryKey()
    } else {
      primaryKeySwitchTime = now.advanced(by: Self.propagationDelay)
    }
  }

  private mutating func switchPrimaryKey() {
    primaryKey = fileKeys.first
    primaryKeySwitchTime = nil
  }
}
