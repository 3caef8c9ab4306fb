package import ArgumentParser
import ChangePlanning
import ClusterAccess
import KubernetesAPI
import KubernetesClient
import KubernetesYAML
import MetalLBAPI
import Reports

package struct PlanCommand: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "plan",
    abstract:
      "Preview how a configuration change, a node drain or a migration would affect Services.",
    discussion: """
      Applies each object in a server-side dry run, as the tool that applied it before would, and changes no \
      configuration and no workload. Objects that the files omit are assumed to stay, unless you name them with --delete.

      Exits with 0 if every Service keeps its addresses and their announcement, 2 if the change is disruptive, and 1 if \
      it is not verified or an error occurs. The command does not check whether your applications keep working. A change \
      is disruptive if a Service would lose or change its address, if an announcement would fail, or if an object would \
      be rejected, in any order in which the objects can be applied.

      If a change or a drain affects a working announcement, the command asks the speakers for the state of their nodes. \
      The result is not verified if a node that would take over does not confirm its state and its interfaces, or if \
      the effect depends on a router, as with a new BGP password, community or prefix length. A change that \
      can affect an announcement in other ways, such as that of a Node or of the speakers' DaemonSet, is not verified either.

      The plan also lists Services that would be announced with a new protocol, on a new interface or to a new BGP peer. \
      This is disruptive only if it is known to fail, or happens temporarily because of the order of the objects.

      If connection handover is active, --drain also shows how many open connections the node holds. With --wait, the \
      command exits with 0 as soon as the node announces no address and holds no connection. When the timeout expires, \
      it exits with 3 if addresses or connections remain, 2 if an address has no other eligible node, and 1 if the \
      connections cannot be counted.

      Run --migrate before you migrate from upstream MetalLB. It reports Services that would get a different address or \
      layer 2 node, objects that would be rejected, and stored fields that this version's CRDs would prune. If the \
      running workloads have settings that would be lost, it lists them and prints a MetalLB resource that keeps them. \
      It also lists the monitors, alerting rules and other objects that select a name, a label or a port that would \
      change. Any difference counts as disruptive.

      Examples:
        # Preview the effect of a changed pool
        kubectl metallb plan -f pool.yaml

        # Preview a kustomization
        kubectl kustomize config | kubectl metallb plan -f -

        # Preview the deletion of a pool
        kubectl metallb plan --delete ipaddresspool/gold

        # Show where the addresses of a node would move
        kubectl metallb plan --drain worker-1

        # Wait up to 10 minutes for the connections on a cordoned node to close
        kubectl metallb plan --drain worker-1 --wait 10m

        # Preview a migration from upstream MetalLB with the MetalLB resource in a file
        kubectl metallb plan --migrate -f metallb.yaml
      """)

  @Option(
    name: [.customShort("f"), .long], parsing: .singleValue,
    help: ArgumentHelp(
      "Manifest or directory with the objects to create or update. Use - for standard input. Can be repeated.",
      valueName: "file"))
  var filename: [String] = []

  @Option(
    parsing: .singleValue,
    help: ArgumentHelp(
      "Preview the deletion of this object, or of all objects in the output of kubectl get -o name. Name a Service outside the current namespace as service/NAMESPACE/NAME. Can be repeated.",
      valueName: "kind/name"))
  var delete: [String] = []

  @Option(help: ArgumentHelp("Preview draining this node.", valueName: "node"))
  var drain: String?

  @Option(
    help: ArgumentHelp(
      "With --drain, wait until the node announces no address and holds no connection, or until the timeout expires, for example 30s or 10m. Without a value, the timeout is \(WaitDuration.defaultArgument).",
      valueName: "duration"))
  var wait: WaitDuration?

  @Flag(
    help:
      "Preview a migration from upstream MetalLB. Uses the MetalLB resource from --filename or from the cluster. Without one, assumes that upstream's Helm chart is replaced with this project's chart, and prints the values to add."
  )
  var migrate = false

  @Flag(
    help: "Exit with 0 if a change or a drain is not verified, unless it is known to be disruptive."
  )
  var allowUnverified = false

  @OptionGroup var cluster: ClusterOptions

  @Option(name: .shortAndLong, help: OutputFormat.help)
  var output = OutputFormat.table

  package init() {}

  package func validate() throws {
    guard migrate || drain != nil || !filename.isEmpty || !delete.isEmpty else {
      throw ValidationError("Specify --filename, --delete, --drain or --migrate.")
    }
    guard !migrate || drain == nil && delete.isEmpty else {
      throw ValidationError("--migrate cannot be used with --drain or --delete.")
    }
    guard drain == nil || filename.isEmpty && delete.isEmpty else {
      throw ValidationError("--drain cannot be used with --filename or --delete.")
    }
    guard !migrate || !allowUnverified else {
      throw ValidationError("--migrate cannot be used with --allow-unverified.")
    }
    guard wait == nil || drain != nil else { throw ValidationError("--wait requires --drain.") }
    guard deletionWords.allSatisfy({ DeletionArgument($0) != nil }) else {
      throw ValidationError(
        "--delete must have the form KIND/NAME or KIND/NAMESPACE/NAME, for example ipaddresspool/gold."
      )
    }
  }

  /// The objects to delete. `kubectl get -o name` prints one per line.
  private var deletionWords: [Substring] {
    delete.flatMap { $0.split(whereSeparator: \.isWhitespace) }
  }

  package func run() async throws {
    if migrate { return try await showMigrationReport() }
    if let drain { return try await showDrainPlan(of: drain) }
    let report = try await cluster.exitingOnError {
      try InputFile.rejectKustomizations(in: filename)
      let files = try InputFile.read(filename)
      let objects = try files.flatMap { try $0.documents() }
      let deletions = deletionWords.compactMap { DeletionArgument($0) }
      guard !objects.isEmpty || !deletions.isEmpty else { throw ConfigurationChangeError.noObjects }
      var report = try await cluster.makeInspector(commandName: "plan")
        .plan(applying: objects, deleting: deletions)
      report.problems += files.compactMap(\.separatorProblem)
      return report
    }
    let text = report.text(.standardOutput(), isWide: output == .wide)
    print(try output.render(text: text, json: report.json), terminator: "")
    if report.isDisruptive { throw ExitCode(.problemFound) }
    if !report.isVerified { try failUnlessAllowed() }
  }

  private func failUnlessAllowed() throws {
    guard !allowUnverified else { return }
    writeToStandardError("The plan is not verified. To accept the risk, add --allow-unverified.")
    throw ExitCode(.error)
  }

  private func showMigrationReport() async throws {
    let report = try await cluster.exitingOnError {
      let proposed = try readMetalLB(filename)
      return try await cluster.makeInspector(commandName: "plan").migrationReport(with: proposed)
    }
    let text = report.text(.standardOutput())
    print(try output.render(text: text, json: report.json), terminator: "")
    if report.hasDifferences { throw ExitCode(.problemFound) }
    if !report.readFailures.isEmpty { throw ExitCode(.error) }
  }

  private func showDrainPlan(of node: String) async throws {
    let plan = try await cluster.exitingOnError {
      let inspector = try await cluster.makeInspector(commandName: "plan")
      guard let timeout = wait?.duration else { return try await inspector.drainPlan(for: node) }
      return try await ProgressIndicator.withProgress("Waiting for \(node) to drain") {
        try await inspector.waitUntilDrained(node, timeout: timeout)
      }
    }
    print(try output.render(text: plan.text(.standardOutput()), json: plan.json), terminator: "")
    if wait != nil, plan.progress != .drained { throw ExitCode(plan.progress.exitStatus) }
    if plan.isDisruptive { throw ExitCode(.problemFound) }
    if !plan.isVerified { try failUnlessAllowed() }
  }
}
