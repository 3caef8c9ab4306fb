/// The GIF variant of LZW compression: codes are packed least significant bit first, literals have 8 bits, and codes
/// grow from 9 to 12 bits.
///
/// Code 256 clears the table, and code 257 ends the data. The encoder starts with a clear code and emits another when
/// it would assign code 4095, so that its output matches memberlist's byte for byte.
enum LZW {
  private static let clearCode: UInt32 = 256
  private static let endCode: UInt32 = 257
  private static let minimumWidth = 9
  private static let maximumWidth = 12
  private static let maximumCode: UInt32 = 4095

  // MARK: Writing

  static func compress(_ bytes: [UInt8]) -> [UInt8] {
    var output = BitWriter()
    var table = CodeTable(expectedCount: bytes.count)
    var width = minimumWidth
    var newest = endCode
    output.write(clearCode, width: width)
    guard var code = bytes.first.map(UInt32.init) else {
      output.write(endCode, width: width)
      return output.finish()
    }

    /// Allocates the next code in step with the decoder's table. Returns false if the table was full and has been
    /// cleared.
    func advance() -> Bool {
      newest += 1
      if newest == 1 << UInt32(width) { width += 1 }
      guard newest == maximumCode else { return true }
      output.write(clearCode, width: width)
      table.removeAll()
      width = minimumWidth
      newest = endCode
      return false
    }

    for literal in bytes.dropFirst() {
      let key = code << 8 | UInt32(literal)
      if let known = table[key] {
        code = known
        continue
      }
      output.write(code, width: width)
      code = UInt32(literal)
      if advance() { table.insert(newest, for: key) }
    }
    output.write(code, width: width)
    _ = advance()
    output.write(endCode, width: width)
    return output.finish()
  }

  /// A hash table with open addressing. Each slot holds the key in its upper 20 bits and the code in its lower 12 bits,
  /// or 0 if it is free.
  private struct CodeTable {
    private var slots: [UInt32]

    init(expectedCount count: Int) {
      var size = 256
      while size < 4 * min(count, Int(maximumCode)) { size *= 2 }
      slots = Array(repeating: 0, count: size)
    }

    private func slotIndex(for key: UInt32) -> Int {
      var slot = Int(key >> 12 ^ key &* 0x9e5) & (slots.count - 1)
      while slots[slot] != 0, slots[slot] >> 12 != key { slot = (slot + 1) & (slots.count - 1) }
      return slot
    }

    subscript(key: UInt32) -> UInt32? {
      let entry = slots[slotIndex(for: key)]
      return entry == 0 ? nil : entry & 0xfff
    }

    mutating func insert(_ code: UInt32, for key: UInt32) {
      slots[slotIndex(for: key)] = key << 12 | code
    }

    mutating func removeAll() {
      slots = Array(repeating: 0, count: slots.count)
    }
  }

  private struct BitWriter {
    private var bytes: [UInt8] = []
    private var bitBuffer: UInt32 = 0
    private var bufferedBitCount = 0

    mutating func write(_ code: UInt32, width: Int) {
      bitBuffer |= code << UInt32(bufferedBitCount)
      bufferedBitCount += width
      while bufferedBitCount >= 8 {
        bytes.append(UInt8(truncatingIfNeeded: bitBuffer))
        bitBuffer >>= 8
        bufferedBitCount -= 8
      }
    }

    mutating func finish() -> [UInt8] {
      if bufferedBitCount > 0 { bytes.append(UInt8(truncatingIfNeeded: bitBuffer)) }
      return bytes
    }
  }

  // MARK: Reading

  /// Decompresses data to at most `limit` bytes.
  ///
  /// - Throws: `truncated` if the end code is missing, `malformed` for a code that is not defined yet, and `tooLarge`
  ///   if the output would exceed the limit.
  static func decompress(_ bytes: [UInt8], limit: Int) throws(WireError) -> [UInt8] {
    var output: [UInt8] = []
    // A code expands to the expansion of its prefix followed by one suffix byte. Literals expand to themselves.
    var prefixes = [UInt16](repeating: 0, count: Int(maximumCode) + 1)
    var suffixes = [UInt8](repeating: 0, count: Int(maximumCode) + 1)
    var width = minimumWidth
    var next = endCode
    var last: UInt32?
    var pending: UInt32 = 0
    var pendingBits = 0
    var chain: [UInt8] = []

    for byte in bytes {
      pending |= UInt32(byte) << UInt32(pendingBits)
      pendingBits += 8
      guard pendingBits >= width else { continue }
      let code = pending & (1 << UInt32(width) - 1)
      pending >>= UInt32(width)
      pendingBits -= width

      if code == endCode { return output }
      if code == clearCode {
        width = minimumWidth
        next = endCode
        last = nil
        continue
      }
      guard code < next || (code == next && last != nil) else { throw .malformed }

      // Collect the bytes of the expansion in reverse order.
      chain.removeAll(keepingCapacity: true)
      var step = code
      if code == next, let last {
        // The code is not in the table yet. It expands to the previous expansion followed by that expansion's first
        // byte, which is filled in below.
        chain.append(0)
        step = last
      }
      while step > endCode {
        chain.append(suffixes[Int(step)])
        step = UInt32(prefixes[Int(step)])
      }
      guard step < clearCode else { throw .malformed }
      let first = UInt8(truncatingIfNeeded: step)
      chain.append(first)
      if code == next { chain[0] = first }
      guard output.count + chain.count <= limit else { throw .tooLarge(limit: limit) }
      output.append(contentsOf: chain.reversed())

      // Once full, the table stays unchanged until the next clear code.
      guard next <= maximumCode else { continue }
      if let last {
        prefixes[Int(next)] = UInt16(last)
        suffixes[Int(next)] = first
      }
      next += 1
      last = next <= maximumCode ? code : nil
      if next == 1 << UInt32(width), width < maximumWidth { width += 1 }
    }
    throw .truncated
  }
}
