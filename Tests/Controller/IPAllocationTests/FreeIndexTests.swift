import SeededRandomness
import Testing

@testable import IPAllocation

@Suite struct FreeIndexTests {
  @Test(arguments: [0, 1, 2, 62, 63, 64, 65, 127, 4_095, 4_096, 5_000] as [UInt128])
  func `Returns every position once, lowest first, and frees them all again`(last: UInt128) {
    var index = FreeIndex(last: last)
    for expected in 0...last {
      #expect(index.firstFree == expected)
      index.markUsed(expected)
    }
    #expect(index.firstFree == nil)
    for position in (0...last).reversed() {
      index.markFree(position)
      #expect(index.firstFree == position)
    }
  }

  @Test(
    arguments: [
      (0, 0, []), (0, 255, []), (0, 7, [7]), (3, 0, [1, 2, 3]), (31, 224, Array(224...254)),
      (63, 0, Array(1...63)), (63, 64, Array(64...127)), (127, 128, Array(128...254)),
      (255, 0, Array(1...254)), (511, 0, Array(1...254) + Array(257...510)),
    ] as [(UInt128, UInt8, [Int])])
  func `Skips addresses that end in .0 or .255`(last: UInt128, octet: UInt8, expected: [Int]) {
    var index = FreeIndex(last: last, firstAddressLastOctet: octet)
    var found: [Int] = []
    while let position = index.firstFree {
      found.append(Int(octet) + Int(position))
      index.markUsed(position)
    }
    #expect(found == expected)
  }

  @Test func `Skips .0 and .255 throughout a large block`() {
    var index = FreeIndex(last: (1 << 24) - 1, firstAddressLastOctet: 0)
    for octet in 1...254 as ClosedRange<UInt128> {
      #expect(index.firstFree == octet)
      index.markUsed(octet)
    }
    #expect(index.firstFree == 257)
    #expect(!index.isFree(255))
    #expect(!index.isFree(256))
    #expect(!index.isFree(0xffff00))
    #expect(!index.isFree(0xffffff))
    #expect(index.isFree(0xfffffe))
    index.markFree(200)
    #expect(index.firstFree == 200)
  }

  @Test func `Supports the entire IPv6 address space`() {
    var index = FreeIndex(last: .max)
    #expect(index.firstFree == 0)
    index.markUsed(.max)
    index.markUsed(0)
    index.markUsed(1 << 100)
    #expect(index.firstFree == 1)
    #expect(!index.isFree(.max))
    #expect(!index.isFree(1 << 100))
    #expect(index.isFree(1 << 100 + 1))
    index.markFree(0)
    index.markFree(.max)
    #expect(index.firstFree == 0)
    #expect(index.isFree(.max))
  }

  @Test(arguments: 0..<20 as Range<UInt64>)
  func `Matches a reference Set under random operations`(seed: UInt64) {
    var generator = SeededGenerator(seed: seed)
    let last = UInt128.random(in: 0...20_000, using: &generator)
    let octet: UInt8? = Bool.random(using: &generator) ? 0 : nil
    var index = FreeIndex(last: last, firstAddressLastOctet: octet)
    let usable = (0...last).filter { octet == nil || ($0 % 256 != 0 && $0 % 256 != 255) }
    var taken: Set<UInt128> = []
    for _ in 0..<2_000 {
      switch Int.random(in: 0..<4, using: &generator) {
      case 0, 1:
        let position = index.firstFree
        #expect(position == usable.first { !taken.contains($0) })
        if let position {
          index.markUsed(position)
          taken.insert(position)
        }
      case 2:
        guard let position = usable.randomElement(using: &generator) else { continue }
        #expect(index.isFree(position) == !taken.contains(position))
        index.markUsed(position)
        taken.insert(position)
      default:
        guard let position = taken.min() else { continue }
        index.markFree(position)
        taken.remove(position)
      }
    }
    #expect(!index.isFree(last + 1))
  }
}
