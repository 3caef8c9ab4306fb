import Membership
import Testing

@testable import MetalLBSpeaker

@Suite struct GossipKeyringTests {
  private let start = ContinuousClock.now
  private let a = GossipKey(secret: Array("a".utf8))
  private let b = GossipKey(secret: Array("b".utf8))
  private let c = GossipKey(secret: Array("c".utf8))

  private func time(atSecond seconds: Int) -> ContinuousClock.Instant {
    start.advanced(by: .seconds(seconds))
  }

  @Test func `A new key is used to decrypt immediately and to encrypt after a delay`() {
    var keyring = GossipKeyring([a])
    keyring.update([b], now: start)
    #expect(keyring.keys == [a, b])
    keyring.update([b], now: time(atSecond: 119))
    #expect(keyring.keys == [a, b])
    keyring.update([b], now: time(atSecond: 120))
    #expect(keyring.keys == [b, a])
    keyring.update([b], now: time(atSecond: 299))
    #expect(keyring.keys == [b, a])
    keyring.update([b], now: time(atSecond: 300))
    #expect(keyring.keys == [b])
  }

  /// Two nodes that read a new key at different times can decrypt each other's messages throughout the rotation.
  @Test(arguments: [10, 60, 110]) func `Nodes that get a key late can still communicate`(
    late: Int
  ) {
    var (early, other) = (GossipKeyring([a]), GossipKeyring([a]))
    for second in stride(from: 0, through: 600, by: 10) {
      early.update([b], now: time(atSecond: second))
      other.update(second < late ? [a] : [b], now: time(atSecond: second))
      #expect(early.keys.contains(other.keys[0]), "\(second) s")
      #expect(other.keys.contains(early.keys[0]), "\(second) s")
    }
    #expect(early.keys == [b])
    #expect(other.keys == [b])
  }

  @Test func `A promoted secondary key is used for encryption immediately`() {
    var keyring = GossipKeyring([a])
    keyring.update([a, b], now: start)
    #expect(keyring.keys == [a, b])
    keyring.update([b, a], now: time(atSecond: 200))
    #expect(keyring.keys == [b, a])
    keyring.update([b], now: time(atSecond: 400))
    #expect(keyring.keys == [b, a])
    keyring.update([b], now: time(atSecond: 700))
    #expect(keyring.keys == [b])
  }

  @Test func `A key change that is reverted early keeps the encryption key`() {
    var keyring = GossipKeyring([a])
    keyring.update([b], now: start)
    keyring.update([a], now: time(atSecond: 60))
    #expect(keyring.keys == [a, b])
    keyring.update([a], now: time(atSecond: 130))
    #expect(keyring.keys == [a, b])
    keyring.update([a], now: time(atSecond: 360))
    #expect(keyring.keys == [a])
  }

  @Test func `The last of several key changes takes effect`() {
    var keyring = GossipKeyring([a])
    keyring.update([b], now: start)
    keyring.update([c], now: time(atSecond: 60))
    #expect(keyring.keys == [a, c, b])
    keyring.update([c], now: time(atSecond: 180))
    #expect(keyring.keys == [c, a, b])
    keyring.update([c], now: time(atSecond: 360))
    #expect(keyring.keys == [c])
  }
}
