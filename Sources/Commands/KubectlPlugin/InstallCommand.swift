import ArgumentParser
import ErrorText
import Installing
import NetworkAddresses
import OperatorRendering
import Reports

struct InstallCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "install",
    abstract: "Install MetalLB and wait until it is ready.",
    discussion: """
      Checks the cluster, applies the manifest that 'render install' prints, and creates the MetalLB resource. With \
      --addresses, also creates a pool that is announced in layer 2 mode. Running the command again completes an \
      interrupted installation, and restores objects that were deleted or overwritten. Installations \
      from upstream MetalLB, Helm, OLM or GitOps tools are never changed.

      Exits with 0 if MetalLB is installed or a dry run passed, 2 if a check failed or the timeout expired, and 1 on error.

      Examples:
        # Check the cluster without changing it
        kubectl metallb install --dry-run

        # Install MetalLB with a pool of 11 addresses
        kubectl metallb install --image registry.example.org/metallb:v\(ProductVersion.current) --addresses 192.0.2.240-192.0.2.250
      """)

  @Option(
    help: """
      Container image for the operator, controller and speakers. Defaults to the installed image, or to \
      \(OperatorManifest.defaultImage).
      """)
  var image: ImageReference?

  @Option(
    name: .customLong("architecture"),
    help: """
      CPU architecture for which the image was built. Pods run only on matching nodes. Can be repeated. \
      Defaults to the installed setting, or to both architectures.
      """)
  var architectures: [Architecture] = []

  @Option(
    help: ArgumentHelp(
      "Unused addresses in the nodes' subnet, as FIRST-LAST or in CIDR notation. Can be repeated.",
      valueName: "range"))
  var addresses: [String] = []

  @Option(
    name: .shortAndLong, parsing: .singleValue,
    help: ArgumentHelp(
      "File or directory that contains a MetalLB resource. Use - for standard input. Can be repeated.",
      valueName: "file"))
  var filename: [String] = []

  @Flag(help: "Only check the cluster.")
  var dryRun = false

  @OptionGroup var options: InstallerOptions

  func validate() throws {
    var ranges: [AddressRange] = []
    for text in addresses {
      let range: AddressRange
      do {
        range = try AddressRange(notation: text)
      } catch {
        throw ValidationError("--addresses: \(error.plainText)")
      }
      if let other = ranges.first(where: range.overlaps) {
        throw ValidationError("--addresses: \(text) overlaps \(other)")
      }
      ranges.append(range)
    }
  }

  func run() async throws {
    let request = InstallRequest(
      image: image, architectures: architectures, addresses: addresses,
      metalLB: try readMetalLB(filename))
    try await options.withInstaller(commandName: "install") {
      try await $0.install(request, isDryRun: dryRun)
    }
  }
}

/// The common options of `install` and `uninstall`.
struct InstallerOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp("Maximum time to wait for each step. Defaults to 5m.", valueName: "duration")
  )
  var timeout: WaitDuration?

  @Flag(help: ArgumentHelp("Has no effect, because the command always waits.", visibility: .hidden))
  var wait = false

  @OptionGroup var cluster: ClusterOptions

  /// Runs `body`, and converts its errors to exit statuses.
  func withInstaller(commandName: String, _ body: (Installer) async throws -> Void) async throws {
    let isComplete = try await cluster.exitingOnError {
      let installer = Installer(
        client: try await cluster.makeClient(commandName), commands: cluster.commandBuilder,
        namespace: cluster.specifiedNamespace, timeout: timeout?.duration ?? .seconds(300),
        style: .standardOutput(), write: { writeToStandardOutput($0.description) })
      do {
        try await body(installer)
        return true
      } catch is Installer.Stopped {
        return false
      }
    }
    guard isComplete else { throw ExitCode(.problemFound) }
  }
}
