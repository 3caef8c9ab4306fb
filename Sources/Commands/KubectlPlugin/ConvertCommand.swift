package import ArgumentParser
import ChangePlanning
import ClusterAccess
import FoundationEssentials
import KubernetesAPI
import KubernetesClient
import KubernetesYAML
import LegacyConfiguration
import OperatorRendering
import Reports

package struct ConvertCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "convert",
    abstract: "Convert a legacy ConfigMap and AddressPools to current MetalLB resources.",
    discussion: """
      Prints the equivalent resources as YAML. Services keep their addresses during the migration, because MetalLB \
      treats a ConfigMap entry and an equivalent resource as the same configuration. If a pool name is not a valid \
      Kubernetes name, the pool is renamed and the Services that request it are listed. The resources are in the \
      namespace of the ConfigMap, unless you specify --metallb-namespace.

      If the file contains the values of a Spectro Cloud Palette pack, prints values for the Helm chart instead.

      Examples:
        # Convert a ConfigMap manifest
        kubectl metallb convert -f config.yaml --output-file resources.yaml

        # Convert a vendor pack to Helm values
        kubectl metallb convert -f pack.yaml --output-file values.yaml

        # Replace the AddressPools of a running cluster, if the plan finds that no Service is affected
        kubectl metallb convert --from-cluster | kubectl apply -f - &&
          kubectl metallb plan --delete "$(kubectl -n metallb-system get addresspools -o name)" &&
          kubectl -n metallb-system delete addresspools --all

        # Replace a ConfigMap that you maintain yourself
        kubectl metallb convert --from-cluster | kubectl apply -f - &&
          kubectl metallb plan --delete configmap/config &&
          kubectl -n metallb-system delete configmap config
      """)

  @Option(
    name: [.customShort("f"), .long], parsing: .singleValue,
    help: ArgumentHelp(
      "File or directory that contains the ConfigMap, AddressPools or a vendor pack. Use - for standard input. Can be repeated.",
      valueName: "file"))
  var filename: [String] = []

  @Flag(
    help: "Treat the input as the value of the ConfigMap's \"config\" key instead of a manifest.")
  var onlyData = false

  @Flag(help: "Read the ConfigMap and AddressPools from the cluster.")
  var fromCluster = false

  @OptionGroup var cluster: ClusterOptions

  @Flag(help: "Store BGP passwords in Secrets instead of in the BGPPeers.")
  var secrets = false

  @Option(
    help: ArgumentHelp("Write to this file instead of standard output.", valueName: "file"))
  var outputFile: String?

  package init() {}

  package func validate() throws {
    guard filename.isEmpty == fromCluster else {
      throw ValidationError("Specify either --filename or --from-cluster.")
    }
    guard !onlyData || !fromCluster else {
      throw ValidationError("--only-data cannot be used with --from-cluster.")
    }
  }

  package func run() async throws {
    do {
      let files = try InputFile.read(filename)
      let documents = onlyData ? [] : try files.flatMap { try $0.documents() }
      let file = outputFile.map { URL(filePath: $0) }
      if documents.count == 1, VendorPack.isPack(documents[0]) {
        let pack = try VendorPack(documents[0])
        for warning in pack.warnings { writeToStandardError("warning: \(warning)") }
        try writeOutput(pack.values.yamlText(), to: file)
      } else {
        try await readInput(files, documents: documents).writeConvertedResources(
          namespace: cluster.specifiedNamespace, createsSecrets: secrets, to: file)
      }
    } catch {
      writeError(error)
      throw ExitCode.failure
    }
  }

  private func readInput(_ files: [InputFile], documents: [JSONValue]) async throws
    -> ConversionInput
  {
    if fromCluster {
      let client = try await cluster.makeClient("convert")
      return try await ConversionInput(
        reading: client,
        namespace: try await cluster.resolveNamespace(client))
    }
    guard onlyData else { return try ConversionInput(objects: documents) }
    guard files.count == 1 else { throw ValidationError("--only-data accepts only one file.") }
    return ConversionInput(data: files[0].bytes)
  }
}

/// The equivalent of upstream's conversion tool, with the same name and options.
package struct ConfigMapToCRsCommand: ParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "configmaptocrs",
    abstract: "Convert a ConfigMap in /var/input. Compatible with upstream's configmaptocrs tool.",
    shouldDisplay: false)

  /// The input directory of upstream's tool inside its container.
  static let directory = URL(filePath: "/var/input", directoryHint: .isDirectory)

  // Like Go's flag parser, accept each option with one dash or two.
  @Option(
    name: [.customLong("source", withSingleDash: true), .customLong("source")],
    help: ArgumentHelp("Input file, relative to /var/input.", valueName: "file"))
  var source = "./config.yaml"

  @Flag(
    name: [.customLong("only-data", withSingleDash: true), .customLong("only-data")],
    help: "Treat the input as the value of the ConfigMap's \"config\" key instead of a manifest.")
  var onlyData = false

  @Flag(
    name: [.customLong("stdout", withSingleDash: true), .customLong("stdout")],
    help: "Write to standard output instead of /var/input/resources.yaml.")
  var stdout = false

  package init() {}

  package func run() throws {
    do {
      let url = Self.directory.appending(path: source).standardizedFileURL.resolvingSymlinksInPath()
      guard url.pathComponents.starts(with: Self.directory.pathComponents) else {
        throw ValidationError("--source \(source) is outside \(Self.directory.path)")
      }
      let file = InputFile(name: url.path, bytes: try readFile(url.path))
      var input =
        onlyData
        ? ConversionInput(data: file.bytes) : try ConversionInput(objects: file.documents())
      // Upstream's tool ignores unknown keys, and the scripts that call it must keep working.
      input.skipsUnknownKeys = true
      try input.writeConvertedResources(
        to: stdout ? nil : Self.directory.appending(path: "resources.yaml"))
    } catch {
      writeError(error)
      throw ExitCode.failure
    }
  }
}

extension ConversionInput {
  /// Converts the input and writes any diagnostics to standard error.
  ///
  /// - Parameter file: The output file, or nil for standard output.
  fileprivate func writeConvertedResources(
    namespace: String? = nil, createsSecrets: Bool = false, to file: URL?
  ) throws {
    var options = LegacyConversion.Options()
    options.namespace = namespace ?? self.namespace ?? options.namespace
    options.createsSecrets = createsSecrets
    let result = try convert(options)
    for message in result.messages { writeToStandardError("\(message)") }
    try writeOutput(result.manifestYAML, to: file)
  }
}

/// Writes to a file, or to standard output if `file` is nil.
private func writeOutput(_ text: String, to file: URL?) throws {
  guard let file else { return print(text, terminator: "") }
  try writeOutputFile(Data(text.utf8), to: file)
}
