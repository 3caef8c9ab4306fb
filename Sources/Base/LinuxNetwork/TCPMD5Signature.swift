import CLinuxNetwork
package import NetworkAddresses

/// Manages TCP MD5 signature keys (RFC 2385) on a socket that another component owns; see ``TCPOptions``.
///
/// A connecting socket needs its peer's key before it connects. A listening socket holds the keys of all peers.
/// Changing a listener's keys does not affect existing connections.
///
/// A listener with keys is useful even if no peer connects, because it lets the kernel sign TCP resets. After this
/// host crashes, a signed reset makes the peer drop its stale connection.
package enum TCPMD5Signature {
  /// The maximum key length that the kernel accepts, in bytes.
  package static let maximumKeyLength = Int(CLN_TCP_KEY_LIMIT)

  /// The peers to which a key applies.
  package struct PeerRange: Hashable, Sendable {
    /// The peers' addresses. If several blocks contain a peer, the most specific block applies.
    package var block: CIDRBlock
    /// The interface index of the VRF device, or 0 for no VRF.
    package var vrfIndex: Int32

    package init(_ block: CIDRBlock, vrfIndex: Int32 = 0) {
      self.block = block
      self.vrfIndex = vrfIndex
    }
  }

  /// Sets a key. From then on, segments from these peers with a different key or no key are ignored. Errors never
  /// include the key.
  package static func setKey(
    _ key: String, for peers: PeerRange, on descriptor: Int32
  ) throws(LinuxError) {
    let bytes = Array(key.utf8)
    let operation = "set TCP MD5 key for \(peers.block)"
    guard !bytes.isEmpty else { throw LinuxError("\(operation) (the key is empty)", code: EINVAL) }
    guard bytes.count <= maximumKeyLength else {
      throw LinuxError(
        "\(operation) (the key is longer than \(maximumKeyLength) bytes)", code: EINVAL)
    }
    try updateKey(bytes, for: peers, on: descriptor, operation: operation)
  }

  /// Removes a key. The socket accepts unsigned connections from these peers again, unless a less specific CIDR
  /// block has a key.
  package static func removeKey(for peers: PeerRange, on descriptor: Int32) throws(LinuxError) {
    try updateKey(
      [], for: peers, on: descriptor, operation: "remove TCP MD5 key for \(peers.block)")
  }

  private static func updateKey(
    _ key: [UInt8], for peers: PeerRange, on descriptor: Int32, operation: String
  ) throws(LinuxError) {
    var address = TransportAddress(peers.block.address, port: 0).cAddress
    try LinuxError.check(
      cln_set_tcp_key(
        descriptor, &address, UInt8(truncatingIfNeeded: peers.block.prefixLength),
        UInt32(bitPattern: peers.vrfIndex), key, UInt32(key.count)), operation)
  }
}
