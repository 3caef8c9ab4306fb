import Foundation
import SeededRandomness

/// The seeds for model tests, which default to the same ones in every run. To reproduce a failure, set the count with
/// `METALLB_MODEL_SEEDS` and the first seed with `METALLB_MODEL_FIRST_SEED`.
enum ModelSeeds {
  /// The batch numbers. Each test case runs one batch.
  static let batches = 0..<10

  static func seeds(ofBatch batch: Int) -> Range<UInt64> {
    let environment = ProcessInfo.processInfo.environment
    let count = environment["METALLB_MODEL_SEEDS"].flatMap(UInt64.init) ?? sampleSize(of: 500)
    let first = environment["METALLB_MODEL_FIRST_SEED"].flatMap(UInt64.init) ?? 10_404_000
    let (batch, batches) = (UInt64(batch), UInt64(batches.count))
    return (first + count * batch / batches)..<(first + count * (batch + 1) / batches)
  }
}
