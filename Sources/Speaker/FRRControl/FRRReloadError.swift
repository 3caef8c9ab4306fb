internal import FRR

/// An error indicating that FRR's reload tool could not apply a configuration.
package struct FRRReloadError: Error, Hashable, CustomStringConvertible {
  /// The reason extracted from FRR's output, with passwords redacted.
  package let description: String

  /// The message used when no FRR daemon responds. In that case, the configuration was not actually rejected.
  static let notRunningMessage = "FRR is not running: check the logs of the frr container"

  package init(output: String) {
    description =
      FRROutput.reportsNoDaemons(output)
      ? Self.notRunningMessage
      : FRROutput.errorLines(in: output.redactingPasswords).joined(separator: "; ")
  }
}
