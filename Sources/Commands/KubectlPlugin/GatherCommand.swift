package import ArgumentParser
import ClusterInspection
import ErrorText
import Foundation
import KubernetesAPI

package struct GatherCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "gather",
    abstract: "Write one archive for a support case.",
    discussion: """
      It holds what status and peers say, MetalLB's objects, the states of all speakers, the rules of their nodes, events, and logs. Secrets are not read, and \
      passwords in other objects are removed. What you may not read is named in missing.txt.
      """)

  @Option(name: .shortAndLong, help: "The archive; by default metallb-TIME.tar.")
  var output: String?

  @Option(help: "The size of all files together, in MB. Logs are cut first.")
  var limit = 50

  @OptionGroup var cluster: ClusterOptions

  package init() {}

  package func validate() throws {
    guard 1...4000 ~= limit else { throw ValidationError("--limit is from 1 to 4000.") }
  }

  package func run() async throws {
    do {
      let inspector = try cluster.inspector("gather")
      let bytes = limit * 1_000_000
      let files = try await Progress.showing("reading the cluster") {
        try await inspector.gather(limit: bytes)
      }
      let now = Timestamp(seconds: Int64(Date().timeIntervalSince1970))
      let name = "metallb-\(now.rfc3339.replacing(":", with: ""))"
      var archive = TarArchive(modified: now.seconds)
      for file in files.files { archive.add(file.text, path: "\(name)/\(file.path)") }
      let path = output ?? "\(name).tar"
      try Data(archive.bytes).write(to: URL(filePath: path), options: .atomic)
      writeToStandardError(
        "\(files.files.count) files are in \(path). Look at them before you send them.")
    } catch {
      writeToStandardError("error: \(cluster.text(of: error))")
      throw ExitCode(1)
    }
  }
}
