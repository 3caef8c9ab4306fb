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
///  encrypt A A A A A A A B B B B B B B B B     spreading: 2 min
///  accept  A A A A A A A A A A A A A B B B     retirement: 5 min
///                  B B B B B B B B B
/// ```
struct GossipKeyring {
  /// A kubelet checks Secrets every minute, and its cache may be a minute old.
  static let spreading = Duration.seconds(120)
  static let retirement = Duration.seconds(300)

  /// The keys in the files at the last read.
  private var files: [GossipKey]
  /// The key for encryption.
  private var sending: GossipKey?
  /// The time at which the first key in the files replaces `sending`.
  private var change: ContinuousClock.Instant?
  private var retired: [(key: GossipKey, until: ContinuousClock.Instant)] = []

  /// - Parameter files: The initial keys, with the encryption key first.
  init(_ files: [GossipKey]) {
    self.files = files
    sending = files.first
  }

  /// The keys in use. The first is used for encryption, and all are used for decryption.
  var keys: [GossipKey] {
    var keys: [GossipKey] = []
    for key in [sending].compactMap(\.self) + files + retired.map(\.key) where !keys.contains(key) {
      keys.append(key)
    }
    return keys
  }

  /// Updates the keyring with the keys currently in the files. Call this periodically.
  mutating func update(_ read: [GossipKey], now: ContinuousClock.Instant) {
    if read != files { take(read, now) }
    if let change, change <= now { switchOver() }
    retired.removeAll { $0.until <= now }
  }

  private mutating func take(_ read: [GossipKey], _ now: ContinuousClock.Instant) {
    let known = keys
    // Keys that are already retired keep their deadline.
    let used = ([sending].compactMap(\.self) + files).filter { !read.contains($0) }
    retired += used.map { ($0, now.advanced(by: Self.retirement)) }
    files = read
    guard let first = read.first, first != sending else { return change = nil }
    if known.contains(first) {
      switchOver()
    } else {
      change = now.advanced(by: Self.spreading)
    }
  }

  private mutating func switchOver() {
    sending = files.first
    change = nil
  }
}
