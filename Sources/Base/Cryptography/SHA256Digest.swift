import CLibCrypto

/// A 32-byte SHA-256 digest (FIPS 180-4). Digests are compared lexicographically as unsigned bytes.
package struct SHA256Digest: Sendable, Hashable, Comparable {
  // The most significant word comes first.
  private let word0, word1, word2, word3: UInt64

  fileprivate init(_ bytes: UnsafeRawBufferPointer) {
    func word(_ index: Int) -> UInt64 {
      UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: index * 8, as: UInt64.self))
    }
    (word0, word1, word2, word3) = (word(0), word(1), word(2), word(3))
  }

  package init(of bytes: [UInt8]) {
    var hash = SHA256Hasher()
    bytes.withUnsafeBytes { hash.update($0) }
    self = hash.finalize()
  }

  package var bytes: [UInt8] {
    [word0, word1, word2, word3].flatMap { word in
      (0..<8).map { UInt8(truncatingIfNeeded: word >> (56 - 8 * $0)) }
    }
  }

  package static func < (left: Self, right: Self) -> Bool {
    (left.word0, left.word1, left.word2, left.word3)
      < (right.word0, right.word1, right.word2, right.word3)
  }
}

/// Computes a ``SHA256Digest`` incrementally, without allocating memory.
package struct SHA256Hasher {
  private var context = SHA256_CTX()

  package init() { SHA256_Init(&context) }

  package mutating func update(_ bytes: UnsafeRawBufferPointer) {
    SHA256_Update(&context, bytes.baseAddress, bytes.count)
  }

  package consuming func finalize() -> SHA256Digest {
    withUnsafeTemporaryAllocation(byteCount: Int(SHA256_DIGEST_LENGTH), alignment: 8) { buffer in
      SHA256_Final(buffer.baseAddress?.assumingMemoryBound(to: UInt8.self), &context)
      return SHA256Digest(UnsafeRawBufferPointer(buffer))
    }
  }
}
