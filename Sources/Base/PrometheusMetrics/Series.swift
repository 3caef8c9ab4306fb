import CoreMetrics
import Synchronization

/// The key of a series in the registry.
struct SeriesKey: Hashable, Sendable {
  let name: String
  let labels: LabelSet
}

/// A series that renders as one or more lines of output.
protocol RenderableSeries: AnyObject, Sendable {
  var key: SeriesKey { get }
  func render(name: String, labels: LabelSet, into output: inout String)
}

/// A series with a single value: a counter or a gauge.
final class ScalarSeries: RenderableSeries {
  let key: SeriesKey
  /// The value as the bit pattern of a `Double`, because Prometheus samples are 64-bit floats.
  private let valueBitPattern = Atomic<UInt64>(0)

  init(key: SeriesKey) {
    self.key = key
  }

  func render(name: String, labels: LabelSet, into output: inout String) {
    let value = Double(bitPattern: valueBitPattern.load(ordering: .relaxed))
    output += "\(name)\(labels) \(formatSampleValue(value))\n"
  }

  private func add(_ amount: Double) {
    var current = valueBitPattern.load(ordering: .relaxed)
    while true {
      let desired = (Double(bitPattern: current) + amount).bitPattern
      let (exchanged, original) = valueBitPattern.compareExchange(
        expected: current, desired: desired, ordering: .relaxed)
      if exchanged { return }
      current = original
    }
  }
}

extension ScalarSeries: CounterHandler, FloatingPointCounterHandler {
  // Counters never decrease, so negative amounts and NaN are ignored.
  func increment(by amount: Int64) { if amount > 0 { add(Double(amount)) } }
  func reset() { set(0.0) }
}

extension ScalarSeries: MeterHandler, RecorderHandler {
  /// Adds `amount` if it is positive. Both floating-point counters and meters use this method.
  func increment(by amount: Double) { if amount > 0 { add(amount) } }
  func decrement(by amount: Double) { if amount > 0 { add(-amount) } }
  func set(_ value: Int64) { set(Double(value)) }
  func set(_ value: Double) { valueBitPattern.store(value.bitPattern, ordering: .relaxed) }
  func record(_ value: Int64) { set(Double(value)) }
  func record(_ value: Double) { set(value) }
}

/// A histogram with fixed upper bounds.
final class HistogramSeries: RenderableSeries {
  private struct State {
    /// The non-cumulative number of observations in each bucket. The last bucket has no upper bound.
    var bucketCounts: [UInt64]
    var sum = 0.0
  }

  let key: SeriesKey
  private let upperBounds: [Double]
  private let state: Mutex<State>

  init(key: SeriesKey, upperBounds: [Double]) {
    self.key = key
    self.upperBounds = upperBounds
    state = Mutex(State(bucketCounts: Array(repeating: 0, count: upperBounds.count + 1)))
  }

  func render(name: String, labels: LabelSet, into output: inout String) {
    let state = state.withLock { $0 }
    var total: UInt64 = 0
    for (bound, count) in zip(upperBounds + [.infinity], state.bucketCounts) {
      total += count
      output += "\(name)_bucket\(labels.adding("le", formatSampleValue(bound))) \(total)\n"
    }
    output += "\(name)_sum\(labels) \(formatSampleValue(state.sum))\n"
    output += "\(name)_count\(labels) \(total)\n"
  }
}

extension HistogramSeries: RecorderHandler, TimerHandler {
  func record(_ value: Double) {
    let bucket = upperBounds.firstIndex { value <= $0 } ?? upperBounds.count
    state.withLock { state in
      state.bucketCounts[bucket] += 1
      state.sum += value
    }
  }

  func record(_ value: Int64) { record(Double(value)) }

  /// Records a duration in seconds, as the Prometheus naming conventions require.
  func recordNanoseconds(_ duration: Int64) { record(Double(duration) / 1e9) }
}
