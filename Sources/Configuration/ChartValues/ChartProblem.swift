/// A value without an effect, or with a limited one.
package struct ChartProblem: Error, Sendable, Hashable {
  package enum Reason: String, Sendable, Hashable, CaseIterable {
    /// No known version of the chart or the pack has such a value.
    case unknown
    /// The value is known, but has no counterpart here.
    case withoutEffect
    /// The value is incomplete without the chart's own defaults.
    case assumed
    /// The value is invalid.
    case invalid
    /// It excludes another value.
    case contradiction
  }

  package var reason: Reason
  /// `speaker.frr.resources`; empty for the file as a whole.
  package var path: String
  package var message: String

  init(_ reason: Reason, path: String, _ message: String) {
    self.reason = reason
    self.path = path
    self.message = message
  }

  /// Whether it has to be fixed. The others are only notes.
  package var isError: Bool {
    switch reason {
    case .unknown, .withoutEffect, .assumed: false
    case .invalid, .contradiction: true
    }
  }
}

extension ChartProblem: CustomStringConvertible {
  package var description: String {
    let place = path.isEmpty ? "" : "\(path): "
    return switch reason {
    case .unknown: "\(place)unknown value, ignored\(message.isEmpty ? "" : ": \(message)")"
    case .withoutEffect: "\(place)has no effect: \(message)"
    case .assumed, .invalid, .contradiction: "\(place)\(message)"
    }
  }
}
