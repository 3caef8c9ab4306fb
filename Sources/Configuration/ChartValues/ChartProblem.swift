/// A problem with a Helm value: it is invalid, has no effect, or has only a limited effect.
package struct ChartProblem: Error, Sendable, Hashable {
  package enum Reason: String, Sendable, Hashable, CaseIterable {
    /// No known version of the Helm chart or the vendor pack defines this value.
    case unknown
    /// The chart defines the value, but this implementation has no equivalent.
    case withoutEffect
    /// The value is incomplete, such as an image repository without a tag. The chart's default fills in the rest.
    case assumed
    /// The value is invalid.
    case invalid
    /// The value is mutually exclusive with another value.
    case contradiction
  }

  package var reason: Reason
  /// The path of the value, such as `speaker.frr.resources`. Empty for a problem with the whole file.
  package var path: String
  package var message: String

  init(_ reason: Reason, path: String, _ message: String) {
    self.reason = reason
    self.path = path
    self.message = message
  }

  /// Whether the problem prevents installation. If false, the problem is only a warning.
  package var isError: Bool {
    switch reason {
    case .unknown, .withoutEffect, .assumed: false
    case .invalid, .contradiction: true
    }
  }
}

extension ChartProblem: CustomStringConvertible {
  package var description: String {
    let location = path.isEmpty ? "" : "\(path): "
    return switch reason {
    case .unknown: "\(location)unknown value, ignored\(message.isEmpty ? "" : ": \(message)")"
    case .withoutEffect: "\(location)has no effect: \(message)"
    case .assumed, .invalid, .contradiction: "\(location)\(message)"
    }
  }
}
