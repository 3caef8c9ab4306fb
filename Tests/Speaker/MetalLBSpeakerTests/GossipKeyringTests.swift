import Membership
import Testing

@testable import MetalLBSpeaker

@Suite struct GossipKeyringTests {
  private let start = ContinuousClock.now
  private let keyA = GossipKey(secret: Array("a".utf8))
  private let keyB = GossipKey(secret: Array("b".utf8))
  private let keyC = GossipKey(secret: Array("c".utf8))

  private func time(atSecond seconds: Int) -> ContinuousClock.Instant {
    start.advanced(by: .seconds(seconds))
  }

  @Test func `A new key is used to decrypt immediately and to encrypt after a delay`() {
    var keyring = GossipKeyring([keyA])
    keyring.update([keyB], now: start)
    #expect(keyring.keys == [keyA, keyB])
    keyring.update([keyB], now: time(atSecond: 119))
    #expect(keyring.keys == [keyA, keyB])
    keyring.update([keyB], now: time(atSecond: 120))
    #expect(keyring.keys == [keyB, keyA])
    keyring.update([keyB], now: time(atSecond: 299))
    #expect(keyring.keys == [keyB, keyA])
    keyring.update([keyB], now: time(atSecond: 300))
    #expect(keyring.keys == [keyB])
  }

  /// Two nodes that read a new key at different times can decrypt each other's messages throughout the rotation.
  @Test(arguments: [10, 60, 110]) func `Nodes that get a key late can still communicate`(
    late: Int
  ) {
    var (early, other) = (GossipKeyring([keyA]), GossipKeyring([keyA]))
    for second in stride(from: 0, through: 600, by: 10) {
      early.update([keyB], now: time(atSecond: second))
      other.update(second < late ? [keyA] : [keyB], now: time(atSecond: second))
      #expect(early.keys.contains(other.keys[0]), "\(second) s")
      #expect(other.keys.contains(early.keys[0]), "\(second) s")
    }
    #expect(early.keys == [keyB])
    #expect(other.keys == [keyB])
  }

  @Test func `A promoted secondary key is used for encryption immediately`() {
    var keyring = GossipKeyring([keyA])
    keyring.update([keyA, keyB], now: start)
    #expect(keyring.keys == [keyA, keyB])
    keyring.update([keyB, keyA], now: time(atSecond: 200))
    #expect(keyring.keys == [keyB, keyA])
    keyring.update([keyB], now: time(atSecond: 400))
    #expect(keyring.keys == [keyB, keyA])
    keyring.update([keyB], now: time(atSecond: 700))
    #expect(keyring.keys == [keyB])
  }

  @Test func `A key change that is reverted early keeps the encryption key`() {
    var keyring = GossipKeyring([keyA])
    keyring.update([keyB], now: start)
    keyring.update([keyA], now: time(atSecond: 60))
    #expect(keyring.keys == [keyA, keyB])
    keyring.update([keyA], now: time(atSecond: 130))
    #expect(keyring.keys == [keyA, keyB])
    keyring.update([keyA], now: time(atSecond: 360))
    #expect(keyring.keys == [keyA])
  }

  @Test func `The last of several key changes takes effect`() {
    var keyring = GossipKeyring([keyA])
    keyring.update([keyB], now: start)
    keyring.update([keyC], now: time(atSecond: 60))
    #expect(keyring.keys == [keyA, keyC, keyB])
    keyring.update([keyC], now: time(atSecond: 180))
    #expect(keyring.keys == [keyC, keyA, keyB])
    keyring.update([keyC], now: time(atSecond: 360))
    #expect(keyring.keys == [keyC])
  }
}
