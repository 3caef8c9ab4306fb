package import ArgumentParser
import ClusterAccess
import ClusterModel
import FoundationEssentials
import KubernetesAPI
import Reports

package struct GatherCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "gather",
    abstract: "Collect diagnostic data into an archive for a support case.",
    discussion: """
      The archive contains the output of status and peers, the MetalLB resources, the state of each speaker, the \
      nftables rules of each node if the speakers use nftables, events and logs. Only fields that are known to be harmless are \
      collected. Secrets, passwords, the paths of URLs, raw FRR configuration, other tools' annotations, and other \
      applications' containers and ConfigMaps are left out. Anything that could not be collected is listed in missing.txt.

      Examples:
        # Write metallb-TIMESTAMP.tar to the current directory
        kubectl metallb gather

        # Collect at most 10 MB
        kubectl metallb gather --limit 10 --output-file case.tar
      """)

  @Option(
    help: ArgumentHelp("Path of the archive. Defaults to metallb-TIMESTAMP.tar.", valueName: "file")
  )
  var outputFile: String?

  @Option(
    help: ArgumentHelp(
      "Maximum total size of the collected files. Logs are truncated first.", valueName: "megabytes"
    ))
  var limit = 50

  @OptionGroup var cluster: ClusterOptions

  package init() {}

  package func validate() throws {
    guard 1...4000 ~= limit else { throw ValidationError("--limit must be between 1 and 4000.") }
  }

  package func run() async throws {
    try await cluster.exitingOnError {
      let inspector = try await cluster.makeInspector(commandName: "gather")
      let bundle = try await ProgressIndicator.withProgress("Collecting diagnostic data") {
        try await inspector.gatherSupportBundle(sizeLimit: limit * 1_000_000)
      }
      let now = Timestamp(seconds: Int64(Date().timeIntervalSince1970))
      let name = "metallb-\(now.rfc3339.replacing(":", with: ""))"
      var archive = TarArchive(modificationTime: now.seconds)
      for file in bundle.files { archive.add(file.text, path: "\(name)/\(file.path)") }
      let path = outputFile ?? "\(name).tar"
      try writeOutputFile(Data(archive.bytes), to: URL(filePath: path))
      for omission in bundle.omissions { writeToStandardError("warning: \(omission)") }
      writeToStandardError(
        "Wrote \(bundle.files.count.counted("file")) to \(path). Review the contents before you share the archive."
      )
    }
  }
}
