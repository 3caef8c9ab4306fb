import Foundation
import KubernetesAPI
import NetworkLab
import Subprocess
import Synchronization

/// Runs command lines as a user would type them, in the root of the checkout.
struct Shell: Sendable {
  var variables: [String: String]

  /// The shell for the cluster that all tests in ``SharedLabTests`` use.
  @TaskLocal static var shared: Shell?

  private static var router: RouterSoftware { Benchmark.isRunning ? .frr : .bird }

  struct Failure: Error, CustomStringConvertible {
    var description: String
  }

  init(variables: [String: String]) { self.variables = variables }

  /// Runs `body` with a cluster on this machine that has three nodes and a router (BIRD, or FRR for benchmarks).
  ///
  /// - Parameter options: Additional arguments of `metallb-lab up`.
  static func withLab(
    options: [String] = [], _ body: @escaping @Sendable (Shell) async throws -> Void
  ) async throws {
    let directory = FileManager.default.temporaryDirectory.appending(
      path: "metallb-lab-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    let kubeconfig = directory.appending(path: "kubeconfig").path
    var arguments =
      [
        "up", "--dual-stack", "--kubeconfig", kubeconfig, "--router", router.rawValue,
        "--image", "localhost/metallb:v\(SharedLabTests.olderManifestVersion)",
      ] + options
    // Benchmarks use the default Kubernetes timing.
    if !Benchmark.isRunning { arguments += ["--node-grace-period", "16"] }
    if let binary = SharedLabTests.previousBinary { arguments += ["--previous", binary] }
    if let directory = Implementation.upstreamDirectory { arguments += ["--upstream", directory] }
    _ = try await RunningProcess.run(executable: "metallb-lab", arguments) { lab in
      // Stop the cluster if the tests are killed.
      async let _ = Subprocess.run(
        .name("sh"),
        arguments: [
          "-c", "while kill -0 $0 2>/dev/null; do sleep 1; done; kill $1", "\(getpid())",
          "\(lab.processID)",
        ], output: .discarded, error: .discarded)
      try await body(Shell(waitingFor: lab, kubeconfig: kubeconfig, directory: directory.path))
    }
  }

  /// Waits until `lab up` reports that it is ready. Commands can use these variables:
  /// - `CLIENT`: the client's network namespace.
  /// - `ADDRESSES` and `ADDRESSES6`: address ranges for Services.
  /// - `ROUTER_OBJECTS`: the manifest that configures BGP advertisements to the router.
  /// - `LAB_NAME`: the lab's name, for `hack/lab env`.
  private init(
    waitingFor lab: RunningProcess, kubeconfig: String, directory: String
  ) async throws {
    let toolsDirectory = MetalLBBinary.checkout.appending(path: ".build/kubernetes/bin").path
    variables = [
      "KUBECONFIG": kubeconfig, "KUBECACHEDIR": "\(directory)/cache", "HOME": directory,
      "PATH": "\(toolsDirectory):\(ProcessInfo.processInfo.environment["PATH"] ?? "")",
    ]
    for await line in lab.outputLines {
      guard let name = line.firstMatch(of: /mlab-[0-9a-f]+/)?.output else { continue }
      variables["LAB_NAME"] = String(name)
      for (variable, value) in [
        ("CLIENT", "/run/netns/$LAB_CLIENT_NETNS"), ("ADDRESSES", "$LAB_ADDRESSES"),
        ("ADDRESSES6", "$LAB_IPV6_ADDRESSES"), ("ROUTER_OBJECTS", "$LAB_ROUTER_MANIFEST"),
      ] {
        variables[variable] = try await output(
          "eval \"$(hack/lab env \(name))\" && printf %s \(value)")
      }
      return
    }
    throw RunningProcess.ExitedError(expectedText: "the name of the lab")
  }

  /// Runs a Bash command line.
  ///
  /// - Throws: ``Failure`` if the command fails or takes longer than `timeoutSeconds`.
  func callAsFunction(_ line: String, timeoutSeconds: Int = 240) async throws {
    let words =
      ["--chdir", MetalLBBinary.checkout.path] + variables.map { "\($0.key)=\($0.value)" }
      + ["timeout", "\(timeoutSeconds)", "bash", "-o", "pipefail", "-c", line]
    let result = try await Subprocess.run(
      .name("env"), arguments: Arguments(words), output: .string(limit: 1 << 20),
      error: .string(limit: 1 << 20))
    guard result.terminationStatus.isSuccess else {
      throw Failure(
        description:
          "\(line): \(result.terminationStatus)\n\(result.standardOutput)\(result.standardError)")
    }
  }
}

extension Shell {
  /// Runs a command and returns its standard output.
  func output(_ line: String) async throws -> String {
    let file = "\(variables["HOME"] ?? "")/output"
    try await self("{ \(line); } >\(file)")
    return try String(contentsOfFile: file, encoding: .utf8)
  }

  /// Runs a command in the background while `body` runs, and stops it afterwards.
  ///
  /// - Parameter line: A single command with its arguments.
  /// - Returns: The command's standard output and standard error.
  func runInBackground(_ line: String, _ body: () async throws -> Void) async throws -> String {
    let file = "\(variables["HOME"] ?? "")/beside-\(UUID().uuidString)"
    async let background: Void = self(
      """
      (exec \(line)) >\(file) 2>&1 &
      until [ -e \(file).end ]; do sleep 0.1; done
      kill $!
      """)
    do {
      try await body()
    } catch {
      _ = FileManager.default.createFile(atPath: "\(file).end", contents: nil)
      try? await background
      throw error
    }
    _ = FileManager.default.createFile(atPath: "\(file).end", contents: nil)
    try await background
    return try String(contentsOfFile: file, encoding: .utf8)
  }

  static let defaultManifest = "bundle/metallb-operator.yaml"

  /// The manifest that the previous test may have applied, and whether its operator still runs unchanged.
  private static let previousInstallation = Mutex<(manifest: String, isReusable: Bool)?>(nil)

  /// Runs `body` in the shared cluster with a freshly deployed controller and speakers, and with no pools or Services.
  ///
  /// Installing and removing the operator takes longer than most tests, so consecutive tests with the default manifest share it.
  ///
  /// - Parameter manifest: The path of the operator's manifest, as a shell word.
  static func withInstallation(
    manifest: String = defaultManifest, _ body: (Shell) async throws -> Void
  ) async throws {
    let canShare = manifest == defaultManifest
    let isInstalled = canShare && previousInstallation.withLock { $0?.isReusable == true }
    try await withCluster(manifest: manifest, keepsOperator: isInstalled) { shell in
      if !isInstalled {
        try await shell("kubectl apply --server-side -f \(manifest)")
        // From now on, the API server sends every MetalLB object to the webhooks, so wait until they are available.
        try await shell(
          "kubectl -n metallb-system wait --for=condition=Available deployment --all --timeout=3m")
      }
      try await shell("kubectl apply -f samples/metallb.yaml")
      try await shell(
        "kubectl -n metallb-system wait --for=condition=Available metallb/metallb --timeout=3m")
      try await body(shell)
    }
    previousInstallation.withLock { $0?.isReusable = canShare }
  }

  /// Runs `body` in the shared cluster without MetalLB, for tests that install it themselves.
  static func withCleanCluster(_ body: (Shell) async throws -> Void) async throws {
    try await withCluster(manifest: defaultManifest, keepsOperator: false, body)
  }

  private static func withCluster(
    manifest: String, keepsOperator: Bool, _ body: (Shell) async throws -> Void
  ) async throws {
    guard var shell = shared else { throw Failure(description: "no lab is running") }
    // Each test has its own home directory.
    let home = "\(shell.variables["HOME"] ?? "")/\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: home, withIntermediateDirectories: true)
    shell.variables["HOME"] = home
    let leftover = previousInstallation.withLock { state in
      defer { state = (manifest, false) }
      return state?.manifest
    }
    do {
      if let leftover { try await shell.cleanUp(removing: keepsOperator ? nil : leftover) }
      try await body(shell)
    } catch {
      let state = try? await shell.output(
        """
        kubectl get nodes,pods,services -A -o wide
        kubectl get events -A
        tail -n 20 ${ROUTER_OBJECTS%.yaml}.log 2>&1 || true
        """)
      throw Failure(description: "\(error)\n\(state ?? "")")
    }
  }

  /// Removes the objects of the previous test, and the operator if its manifest is given.
  private func cleanUp(removing manifest: String?) async throws {
    let removal =
      manifest.map {
        """
        kubectl delete --ignore-not-found --timeout=3m -f \($0)
        kubectl delete --ignore-not-found crd {bgpsessionstates,frrconfigurations,frrk8sconfigurations,frrnodestates}.frrk8s.metallb.io
        """
      } ?? """
        # The webhooks reject the deletion of an object that another one refers to.
        kubectl -n metallb-system delete --all \
          l2advertisements,bgpadvertisements,bgppeers,bfdprofiles,ipaddresspools,addresspools,communities
        kubectl -n metallb-system delete --ignore-not-found secret floating-ip
        until [ -z "$(kubectl -n metallb-system get -o name pods -l 'component in (speaker, controller)')" ] &&
          [ -z "$(kubectl -n metallb-system get -o name daemonsets,servicel2statuses,servicebgpstatuses)" ]
        do sleep 0.2; done
        """
    try await self(
      """
      set -e
      kubectl label nodes --all node.kubernetes.io/exclude-from-external-load-balancers-
      kubectl delete services,deployments --all --wait=false
      ! kubectl get crd metallbs.metallb.io >/dev/null 2>&1 || kubectl -n metallb-system delete metallb --all --timeout=2m
      \(removal)
      until [ -z "$(kubectl get pods -o name)" ]; do sleep 0.2; done
      """)
    // The router must not carry any state into the next test either.
    try await self(#"eval "$(hack/lab env)" && on_router \#(Self.router.resetCommand)"#)
  }

  /// Applies the sample pool and the sample Service, and waits until the Service responds.
  func runQuickStart() async throws {
    try await self(
      "sed \"s/192.0.2.240-192.0.2.250/$ADDRESSES/\" samples/ipaddresspool.yaml | kubectl apply -f -"
    )
    // Without a CPU request, the server would be the first process to be starved of CPU time.
    try await self(
      "sed '/image: /a\\        resources: {requests: {cpu: 200m}}' samples/service.yaml | kubectl apply -f -"
    )
    try await self("kubectl wait --for=condition=Available deployment/web --timeout=3m")
    try await self(
      "until kubectl get service web | grep -F \"${ADDRESSES%%-*}\"; do sleep 0.1; done")
    try await self(
      """
      until nsenter --net="$CLIENT" curl --silent --fail --noproxy '*' --max-time 1 \
        "http://${ADDRESSES%%-*}/"; do :; done
      """)
  }

  /// Waits until exactly one node reports that it announces the only layer 2 Service, and returns that node.
  func announcingNode() async throws -> String {
    try await output(
      """
      until nodes=$(kubectl -n metallb-system get servicel2statuses -o jsonpath='{.items[*].status.node}') &&
        [ $(wc -w <<<"$nodes") = 1 ]; do sleep 0.2; done
      printf %s $nodes
      """)
  }

  /// Exposes the quick start's Pods through a second Service, `routed`, which is advertised over BGP without BFD.
  /// Returns the Service's address once the router has all three nodes as next hops.
  func announceToRouter() async throws -> String {
    try await output(
      """
      set -e
      sed '0,/^kind: BFDProfile/d' $ROUTER_OBJECTS | sed '0,/^---/d; /bfdProfile/d' | kubectl apply -f - >&2
      kubectl expose deployment web --name routed --type LoadBalancer --port 80 --target-port 8080 \
        --overrides '{"metadata": {"annotations": {"metallb.io/address-pool": "router"}}}' >&2
      ip='{.status.loadBalancer.ingress[0].ip}'
      kubectl wait service/routed --for=jsonpath="$ip" --timeout=1m >&2
      address=$(kubectl get service routed -o jsonpath="$ip")
      until [ $(nsenter --net=${CLIENT%client}router ip route show $address | grep -c nexthop) = 3 ]; do sleep 0.2; done
      printf $address
      """)
  }

  /// Generates load on an address while `body` runs: long-lived TCP streams, and 20 new connections per second. Returns
  /// the final counts from `load.py`.
  ///
  /// - Parameter usesSlowStreams: Whether streams send a line every 2 s instead of four per second. More than 200 fast streams
  ///   overload the test server.
  func withLoad(
    on address: String, streams: Int = 200, usesSlowStreams: Bool = false,
    _ body: () async throws -> Void
  ) async throws -> JSONValue {
    let report = try await runInBackground(
      "nsenter --net=$CLIENT Tests/EndToEndTests/load.py \(address) \(streams) '/stream\(usesSlowStreams ? "?slow" : "")'"
    ) {
      try await self(
        """
        until [ $(nsenter --net=$CLIENT ss -Htn state established dst \(address) | wc -l) -ge \(streams) ]; do sleep 0.2; done
        """)
      try await body()
    }
    return try JSONValue(parsing: String(report.split(separator: "\n").last ?? ""))
  }
}
