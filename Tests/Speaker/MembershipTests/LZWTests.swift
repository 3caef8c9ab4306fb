import SeededRandomness
import Testing

@testable import Membership

struct LZWTests {
  @Test(arguments: [
    ("", "000302"),
    ("A", "008304 04"),
    ("AAAAAAA", "0083081c182420"),
  ])
  func `Known inputs compress to known bytes`(text: String, code: String) throws {
    #expect(LZW.compress(Array(text.utf8)) == bytes(code))
    #expect(try LZW.decompress(bytes(code), limit: 100) == Array(text.utf8))
  }

  @Test(arguments: [1, 255, 256, 257, 3838, 3839, 3840, 3841, 8191, 70_000])
  func `Compressed data decompresses to the original`(length: Int) throws {
    var generator = SeededGenerator(seed: UInt64(length))
    let noise = generator.bytes(length)
    let letters = noise.map { $0 % 3 }
    let same = [UInt8](repeating: 9, count: length)
    for input in [noise, letters, same] {
      #expect(try LZW.decompress(LZW.compress(input), limit: length) == input)
    }
  }

  @Test func `A full table is used until it is cleared`() throws {
    // Simulate an encoder that never clears the table: it keeps writing 12-bit codes and adds no entries.
    let input = (0..<5000).map { UInt8(truncatingIfNeeded: $0 &* 7 ^ $0 >> 5) }
    var codes: [(code: UInt32, width: UInt32)] = [(256, 9)]
    var next = 257
    for byte in input {
      codes.append((UInt32(byte), next < 512 ? 9 : next < 1024 ? 10 : next < 2048 ? 11 : 12))
      next += 1
    }
    codes.append((258, 12))  // expands to the first two input bytes
    codes.append((4095, 12))  // the last table entry
    codes.append((257, 12))
    var packed: [UInt8] = []
    var (pending, bits): (UInt64, UInt64) = (0, 0)
    for (code, width) in codes {
      pending |= UInt64(code) << bits
      bits += UInt64(width)
      while bits >= 8 {
        packed.append(UInt8(truncatingIfNeeded: pending))
        pending >>= 8
        bits -= 8
      }
    }
    packed.append(UInt8(truncatingIfNeeded: pending))
    let expected = input + input[0..<2] + input[3837..<3839]
    #expect(try LZW.decompress(packed, limit: 6000) == expected)
  }

  @Test func `A decompression bomb stops at the limit`() throws {
    let bomb = LZW.compress([UInt8](repeating: 0, count: 1 << 20))
    #expect(bomb.count < 2000)
    #expect(throws: WireError.tooLarge(limit: (1 << 20) - 1)) {
      try LZW.decompress(bomb, limit: (1 << 20) - 1)
    }
    #expect(try LZW.decompress(bomb, limit: 1 << 20).count == 1 << 20)
  }

  @Test func `Undefined codes and a missing end code are rejected`() throws {
    // The input is a clear code, followed by code 258 before any literal has defined it.
    #expect(throws: WireError.malformed) { try LZW.decompress(bytes("000502"), limit: 100) }
    // The input is a clear code, the literal 'A' and the undefined code 260.
    #expect(throws: WireError.malformed) { try LZW.decompress(bytes("00831004"), limit: 100) }
    let complete = LZW.compress(Array("banana bandana".utf8))
    for length in 0..<complete.count - 1 {
      #expect(throws: WireError.truncated) {
        try LZW.decompress(Array(complete.prefix(length)), limit: 100)
      }
    }
  }
}
