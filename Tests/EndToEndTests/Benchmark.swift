import Foundation
import Testing

/// Measurements that depend on the speed and load of the machine.
///
/// Tests assert what happens and in which order. Durations and packet loss are only checked when `hack/bench` runs the same
/// scenarios on an idle machine.
enum Benchmark {
  /// Whether `hack/bench` started this process.
  static let isRunning = ProcessInfo.processInfo.environment["METALLB_BENCHMARK"] == "1"

  /// Under `hack/bench`, prints a measurement and fails if it exceeds its threshold. Otherwise does nothing.
  static func record<Value: Comparable>(
    _ name: String, _ value: Value, atMost threshold: Value,
    sourceLocation: SourceLocation = #_sourceLocation
  ) {
    guard isRunning else { return }
    print("result: \(name): \(value) (threshold: \(threshold))")
    #expect(value <= threshold, "\(name)", sourceLocation: sourceLocation)
  }
}
