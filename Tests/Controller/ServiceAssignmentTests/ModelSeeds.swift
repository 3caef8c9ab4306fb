import SeededRandomness

/// The seeds for model tests, which are the same in every run.
enum ModelSeeds {
  /// The batch numbers. Each test case runs one batch.
  static let batches = 0..<10

  static func seeds(ofBatch batch: Int) -> Range<UInt64> {
    let count: UInt64 = sampleSize(of: 500)
    let first: UInt64 = 10_404_000
    let (batch, batches) = (UInt64(batch), UInt64(batches.count))
    return (first + count * batch / batches)..<(first + count * (batch + 1) / batches)
  }
}
