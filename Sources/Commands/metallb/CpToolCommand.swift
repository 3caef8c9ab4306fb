import ArgumentParser
import ErrorText
import FoundationEssentials
import Glibc

/// Copies a file from the image into a volume. In FRR mode, init containers use this command to provide binaries
/// that are missing from the FRR image.
struct CpToolCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "cp-tool", abstract: "Copy a binary from the image to a shared volume.",
    shouldDisplay: false)

  @Argument(help: "File to copy. Symbolic links are followed.") var source: String
  @Argument(help: "Destination path, including the file name.") var destination: String

  func run() throws {
    let source = URL(filePath: source).resolvingSymlinksInPath()
    let destination = URL(filePath: destination)
    let partial = destination.appendingPathExtension("part")
    do {
      try? FileManager.default.removeItem(at: partial)
      try FileManager.default.copyItem(at: source, to: partial)
    } catch {
      throw ValidationError("cannot copy \(self.source) to \(self.destination): \(error.plainText)")
    }
    // After a container restart the previous copy may be in use, so replace it atomically.
    guard rename(partial.path, destination.path) == 0 else {
      throw ValidationError(
        "cannot write \(self.destination): \(String(cString: strerror(errno)))")
    }
  }
}
