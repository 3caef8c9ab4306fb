/// Excludes interfaces by name. An interface is excluded if any regular expression matches part of its name.
///
/// The type is not `Sendable` because `Regex` is not. Each thread creates its own instance.
package struct InterfaceExclusion {
  /// A regular expression that does not compile.
  package struct InvalidPattern: Error, Hashable, Sendable, CustomStringConvertible {
    package let pattern: String
    package let reason: String

    package var description: String {
      "invalid regular expression \"\(pattern)\" in the interface exclusion list: \(reason)"
    }
  }

  /// The default exclusions: interfaces of container runtimes and network plugins, virtual machines, tunnels, and the
  /// loopback.
  package static let defaultPatterns = [
    "^docker.*", "^cbr.*", "^dummy.*", "^virbr.*", "^lxcbr.*", "^veth.*", "^lo$", "^cali.*",
    "^tunl.*", "^flannel.*", "^kube-ipvs.*", "^cni.*", "^nodelocaldns.*", "^lxc.*",
  ]

  private let expressions: [Regex<AnyRegexOutput>]

  package init(_ patterns: [String] = defaultPatterns) throws(InvalidPattern) {
    expressions = try patterns.map { pattern throws(InvalidPattern) in
      do {
        return try Regex(pattern)
      } catch {
        throw InvalidPattern(pattern: pattern, reason: "\(error)")
      }
    }
  }

  package func excludes(_ name: String) -> Bool {
    expressions.contains { name.contains($0) }
  }
}
