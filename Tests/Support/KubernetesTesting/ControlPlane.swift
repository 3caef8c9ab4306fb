internal import KubernetesAPI
internal import TestEnvironment
internal import FoundationEssentials
internal import KubernetesClient
internal import LabCluster
internal import Subprocess
internal import Timekeeping

/// The reason why a control plane could not be started.
package struct ControlPlaneError: Error, CustomStringConvertible {
  package var description: String
}

/// A local control plane of etcd, kube-apiserver and kube-controller-manager. The processes listen on loopback, keep
/// their data in a temporary directory, and run until this process exits.
///
/// Only the controllers that every object relies on are enabled: those for namespaces, garbage collection, service
/// accounts and aggregated roles. There are no nodes, and Deployments are not rolled out.
struct ControlPlane: Sendable {
  private static let enabledControllers = [
    "namespace-controller", "garbage-collector-controller", "serviceaccount-controller",
    "clusterrole-aggregation-controller",
  ]

  /// As on OpenShift, Pod Security enforces `restricted` in namespaces without a label. The administrator is exempt, so
  /// that tests can create any Pod.
  private static let admissionConfiguration = """
    apiVersion: apiserver.config.k8s.io/v1
    kind: AdmissionConfiguration
    plugins:
    - name: PodSecurity
      configuration:
        apiVersion: pod-security.admission.config.k8s.io/v1
        kind: PodSecurityConfiguration
        defaults: {enforce: restricted, enforce-version: latest}
        exemptions: {usernames: [admin]}

    """

  /// An administrator's kubeconfig.
  let kubeconfig: String
  /// Issues certificates for additional users.
  let pki: ClusterPKI
  /// The URL of etcd.
  let etcdURL: String
  private let directory: String

  /// Returns the path of a binary in the `KUBEBUILDER_ASSETS` directory, or otherwise where `hack/lib/kubernetes` installs
  /// it.
  static func path(ofBinary name: String) throws -> String {
    let own = URL(filePath: #filePath).appending(path: "../../../../.build/kubernetes/bin")
    for directory in [
      processEnvironment()["KUBEBUILDER_ASSETS", default: ""], own.standardized.path,
    ]
    where !directory.isEmpty && FileManager.default.isExecutableFile(atPath: "\(directory)/\(name)")
    {
      return "\(directory)/\(name)"
    }
    throw ControlPlaneError(
      description:
        "there is no \(name): run hack/lib/kubernetes, or name a folder that has it in KUBEBUILDER_ASSETS"
    )
  }

  static func start() async throws -> ControlPlane {
    let directory = FileManager.default.temporaryDirectory.appending(
      path: TestCluster.uniqueName("control-plane")
    ).path
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: false)
    let ports = try (0..<4).map { _ in try ReservedPort.next() }
    let identities = try ClusterPKI(
      directory: "\(directory)/pki", server: "https://localhost:\(ports[2])", addresses: [])
    let plane = ControlPlane(
      kubeconfig: try identities.addAccount("admin", user: "admin", group: "system:masters"),
      pki: identities, etcdURL: "http://127.0.0.1:\(ports[0])", directory: directory)
    try Data(admissionConfiguration.utf8).write(to: URL(filePath: "\(directory)/admission.yaml"))
    let script = "\(directory)/run"
    try Data(plane.startupScript(ports: ports).utf8)
      .write(to: URL(filePath: script))
    let (ends, ended) = AsyncStream<Void>.makeStream()
    // The script exits when its standard input is closed, which happens when this process exits.
    Task {
      _ = try? await Subprocess.run(
        .name("sh"), arguments: [script], input: .inputWriter, output: .discarded,
        error: .discarded
      ) { _ in for await _ in ends {} }
    }
    do {
      try await plane.waitUntilReady(log: "\(directory)/kube-apiserver.log")
    } catch {
      ended.finish()
      throw error
    }
    return plane
  }

  private func startupScript(ports: [Int]) throws -> String {
    let shared = ControlPlaneCommands(
      pkiDirectory: "\(directory)/pki", etcdURL: etcdURL, serviceCIDRs: "10.96.0.0/16")
    let commands = [
      shared.etcd(directory: "\(directory)/etcd", peerURL: "http://127.0.0.1:\(ports[1])"),
      shared.apiServer(address: "127.0.0.1", port: ports[2], authorization: "RBAC")
        + [
          "--bind-address=127.0.0.1",
          "--enable-admission-plugins=OwnerReferencesPermissionEnforcement",
          "--admission-control-config-file=\(directory)/admission.yaml",
        ],
      [
        "kube-controller-manager", "--kubeconfig=\(directory)/pki/admin.conf",
        "--leader-elect=false",
        "--bind-address=127.0.0.1", "--secure-port=\(ports[3])",
        "--controllers=\(Self.enabledControllers.joined(separator: ","))",
      ],
    ]
    let starts = try commands.map { command in
      let words = [try Self.path(ofBinary: command[0])] + command.dropFirst()
      let text = words.map { "'\($0)'" }.joined(separator: " ")
      let start =
        "\(text) >'\(directory)/\(command[0]).log' 2>&1 </dev/null & echo $! >'\(directory)/\(command[0]).pid'"
      guard command[0] == "kube-controller-manager" else { return start }
      // Run kube-controller-manager in a restart loop. It exits if the API server takes more than 10 seconds to start,
      // which happens on a busy machine.
      return
        "while :; do \(start); wait $!; sleep 1; done </dev/null & echo $! >'\(directory)/keeper.pid'"
    }
    // With the default GOGC, garbage collection takes much of the API server's CPU time.
    return """
      export GOGC=400 GOMEMLIMIT=1GiB
      \(starts.joined(separator: "\n"))
      cat >/dev/null
      kill -KILL $(cat '\(directory)'/*.pid)
      rm -rf '\(directory)'

      """
  }

  private func waitUntilReady(log: String) async throws {
    let client = APIClient(configuration: try .kubeconfig(text: kubeconfig))
    do {
      try await pollUntil(
        "the API server is ready", within: .seconds(120), every: .milliseconds(200)
      ) {
        (try? await client.withTimeout(.seconds(2)).getText("/readyz")) != nil
      }
      // The aggregation of this role is the last thing that the controllers do in an empty cluster.
      try await pollUntil("the controllers run", every: .milliseconds(200)) {
        try await client.getText(ClusterRole.resource.path(namespace: nil, name: "admin")).contains(
          "pods/log")
      }
    } catch {
      let text = (try? String(contentsOf: URL(filePath: log), encoding: .utf8)) ?? ""
      let tail = text.split(separator: "\n").suffix(20).joined(separator: "\n")
      throw ControlPlaneError(description: "\(error)\n\(tail)")
    }
  }
}
