import ErrorText
import FoundationEssentials

/// The error thrown when a configuration file cannot be read or is invalid.
struct InvalidFileError: Error, CustomStringConvertible {
  /// The file's path. It is empty until ``parseFile(at:with:)`` sets it.
  var path = ""
  var reason: String

  var description: String { "\(path): \(reason)" }
}

/// Reads a text file and parses it. Any error is thrown as an ``InvalidFileError`` with the file's path.
func parseFile<Value>(at path: String, with parse: (String) throws -> Value)
  throws(InvalidFileError) -> Value
{
  do {
    return try parse(String(contentsOf: URL(filePath: path), encoding: .utf8))
  } catch {
    throw InvalidFileError(
      path: path, reason: (error as? InvalidFileError)?.reason ?? error.plainText)
  }
}
