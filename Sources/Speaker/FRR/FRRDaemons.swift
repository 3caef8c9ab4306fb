/// The FRR daemons that MetalLB depends on.
package enum FRRDaemons {
  /// The daemons that must all be running.
  package static let requiredNames: Set<String> = ["bfdd", "bgpd", "staticd", "watchfrr", "zebra"]

  /// Returns the required daemons that are not running.
  ///
  /// - Parameter output: The output of `show daemons`, a space-separated list of names.
  package static func missingNames(in output: String) -> Set<String> {
    requiredNames.subtracting(output.split(whereSeparator: \.isWhitespace).map(String.init))
  }
}
