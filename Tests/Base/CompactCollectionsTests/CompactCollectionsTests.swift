import OrderedCollections
import SeededRandomness
import Testing

@testable import CompactCollections

@Suite struct CompactCollectionsTests {
  @Test func `A compact dictionary behaves like a Dictionary while it grows and shrinks`() {
    var generator = SeededGenerator(seed: 1)
    var compact = CompactDictionary<Int, [Int]>()
    var model: [Int: [Int]] = [:]
    for step in 0..<8000 {
      let key = Int.random(in: 0..<300, using: &generator)
      let isGrowing = step % 2000 < 1000
      switch Int.random(in: isGrowing ? 0...4 : 3...6, using: &generator) {
      case 0:
        let old = compact.updateValue([step], forKey: key)
        #expect(old == model[key])
        model[key] = [step]
      case 1:
        compact[key, default: []].append(step)
        model[key, default: []].append(step)
      case 2:
        _ = exchange(&compact[key], with: [step])
        model[key] = [step]
      case 3:
        compact[key]?.append(step)
        model[key]?.append(step)
      case 4:
        _ = exchange(&compact[key], with: nil)
        model[key] = nil
      default:
        let old = compact.removeValue(forKey: key)
        #expect(old == model[key])
        model[key] = nil
      }
      guard step.isMultiple(of: 100) else { continue }
      #expect(Dictionary(uniqueKeysWithValues: zip(compact.keys, compact.values)) == model)
      #expect(compact.map(\.value) == compact.keys.compactMap { compact[$0] })
    }
  }

  @Test func `Collections free their storage when most elements are removed`() {
    var compact = CompactDictionary<Int, Int>()
    var dictionary: [Int: Int] = [:]
    var set = Set(0..<2000)
    for key in set {
      compact[key] = key
      dictionary[key] = key
    }
    for key in 10..<2000 {
      compact[key] = nil
      dictionary[key] = nil
      dictionary.shrinkIfSparse()
      set.remove(key)
      set.shrinkIfSparse()
    }
    for capacity in [
      compact.slots.capacity, compact.keySet.elements.capacity, dictionary.capacity, set.capacity,
    ] { #expect(capacity <= 64) }
    for keys in [Set(compact.keys), Set(dictionary.keys), set] { #expect(keys == Set(0..<10)) }
  }

  @Test func `A multimap keeps distinct values in order, and no empty keys`() {
    var map = CompactMultimap<String, Int>()
    for value in [3, 3, 1, 2, 1] { map.insert(value, forKey: "a") }
    #expect(map["a"] == [3, 1, 2])
    for value in [3, 2, 4] { map.remove(value, forKey: "a") }
    #expect(map["a"] == [1])
    map.remove(1, forKey: "a")
    #expect(map.keys.isEmpty)
  }

  @Test func `An interner shares storage, and remembers a limited number of values`() {
    let interner = Interner<[Int]>(capacity: 2)
    let first = interner.intern(Array(0..<3))
    func isShared() -> Bool {
      interner.intern(Array(0..<3)).withUnsafeBufferPointer { other in
        first.withUnsafeBufferPointer { $0.baseAddress == other.baseAddress }
      }
    }
    #expect(isShared())
    for value in [[1], [2]] { _ = interner.intern(value) }
    #expect(!isShared())
  }
}
