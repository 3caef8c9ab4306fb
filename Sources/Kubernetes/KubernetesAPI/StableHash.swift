extension Sequence<UInt8> {
  /// The 64-bit FNV-1a hash, which is stable across processes, nodes and versions. It is not a cryptographic hash,
  /// so an attacker can construct collisions.
  @inlinable package var stableHash: UInt64 {
    reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
  }
}
