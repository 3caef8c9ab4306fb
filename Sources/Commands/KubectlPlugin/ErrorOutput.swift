import ChangePlanning
import ErrorText
import KubernetesAPI
import KubernetesClient
import Reports

/// Writes an error to standard error. Only errors that consist of several lines by design take more than one.
///
/// - Parameter message: The text to show instead of the error's own.
func writeError(_ error: any Error, message: String? = nil) {
  let message = message ?? error.plainText
  var lines = [message]
  if case ConversionError.invalid(let errors) = error { lines = errors }
  // The installation hint of a credential plugin comes from the user's kubeconfig.
  if (error as? KubernetesError)?.failure == .credentials {
    lines = message.split(separator: "\n").map(String.init)
  }
  let escaped: [TerminalText] = lines.map { "\($0)" }
  writeToStandardError("error: " + escaped.joined(separator: "\n"))
}
