import CompactCollections
package import CoreMetrics
import Synchronization

/// Stores all of the process's metrics and renders them in the Prometheus text format.
///
/// Components use the registry as their `MetricsFactory`. It replaces invalid characters in names with `_`.
/// Otherwise, it exports names and labels unchanged and adds no suffixes.
///
/// Counters, meters and non-aggregating recorders are exported as single values. Aggregating recorders and timers
/// are exported as histograms, with timers in seconds. Requesting the same series twice returns the same handler.
/// Destroying a handler immediately removes its series from the output.
package final class PrometheusRegistry: Sendable {
  enum Kind: String {
    case counter
    case gauge
    case histogram
  }

  private struct Family {
    var kind: Kind?
    var help: String?
    var series: CompactDictionary<LabelSet, any RenderableSeries> = [:]
  }

  private let families = Mutex<[String: Family]>([:])

  /// - Parameter help: Tables of HELP texts by metric name.
  package init(help: [[String: String]] = []) {
    families.withLock { families in
      for (name, text) in help.joined() {
        families[sanitized(name, allowingColons: true)] = Family(help: text)
      }
    }
  }

  /// The histogram bucket bounds, from 1 ms to 10 s.
  private static let buckets = [
    0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
  ]

  /// Renders all metrics in the text exposition format 0.0.4, sorted by name and then by labels.
  package func render() -> String {
    var output = ""
    let snapshot = families.withLock { $0 }
    for (name, family) in snapshot.sorted(by: { $0.key < $1.key }) {
      guard let kind = family.kind, !family.series.isEmpty else { continue }
      if let help = family.help {
        output += "# HELP \(name) \(escaped(help, includingQuotes: false))\n"
      }
      output += "# TYPE \(name) \(kind.rawValue)\n"
      for (labels, series) in family.series.sorted(by: { $0.key < $1.key }) {
        series.render(name: name, labels: labels, into: &output)
      }
    }
    return output
  }

  /// The `Content-Type` of the output of ``render()``.
  package static let contentType = "text/plain; version=0.0.4; charset=utf-8"

  /// Returns the series with this name and these labels, creating it on first use.
  ///
  /// All series of a metric must have the same kind. A series of a different kind works but is not exported, because
  /// two TYPE lines for one name would make the entire output unparsable.
  private func series<Series: RenderableSeries>(
    _ label: String, _ dimensions: [(String, String)], kind: Kind,
    make: (SeriesKey) -> Series
  ) -> Series {
    let key = SeriesKey(name: sanitized(label, allowingColons: true), labels: LabelSet(dimensions))
    return families.withLock { families in
      // Avoid holding a copy of the family here. Adding a series would then trigger copy-on-write of the whole family.
      let knownKind = families[key.name]?.kind
      guard knownKind == nil || knownKind == kind else { return make(key) }
      if let existing = families[key.name]?.series[key.labels] as? Series { return existing }
      let series = make(key)
      families[key.name, default: Family()].kind = kind
      families[key.name, default: Family()].series[key.labels] = series
      return series
    }
  }

  private func remove(_ handler: AnyObject) {
    guard let series = handler as? any RenderableSeries else { return }
    families.withLock { families in
      guard families[series.key.name]?.series[series.key.labels] === series else { return }
      families[series.key.name]?.series[series.key.labels] = nil
    }
  }
}

extension PrometheusRegistry: MetricsFactory {
  package func makeCounter(
    label: String, dimensions: [(String, String)]
  ) -> any CounterHandler {
    series(label, dimensions, kind: .counter, make: ScalarSeries.init)
  }

  package func makeFloatingPointCounter(
    label: String, dimensions: [(String, String)]
  ) -> any FloatingPointCounterHandler {
    series(label, dimensions, kind: .counter, make: ScalarSeries.init)
  }

  package func makeMeter(label: String, dimensions: [(String, String)]) -> any MeterHandler {
    series(label, dimensions, kind: .gauge, make: ScalarSeries.init)
  }

  package func makeRecorder(
    label: String, dimensions: [(String, String)], aggregate: Bool
  ) -> any RecorderHandler {
    if aggregate {
      series(label, dimensions, kind: .histogram) {
        HistogramSeries(key: $0, upperBounds: Self.buckets)
      }
    } else {
      series(label, dimensions, kind: .gauge, make: ScalarSeries.init)
    }
  }

  package func makeTimer(label: String, dimensions: [(String, String)]) -> any TimerHandler {
    series(label, dimensions, kind: .histogram) {
      HistogramSeries(key: $0, upperBounds: Self.buckets)
    }
  }

  package func destroyCounter(_ handler: any CounterHandler) { remove(handler) }
  package func destroyFloatingPointCounter(_ handler: any FloatingPointCounterHandler) {
    remove(handler)
  }
  package func destroyMeter(_ handler: any MeterHandler) { remove(handler) }
  package func destroyRecorder(_ handler: any RecorderHandler) { remove(handler) }
  package func destroyTimer(_ handler: any TimerHandler) { remove(handler) }
}
