import Foundation
import OperatorRendering
import Subprocess
import Testing

/// The folder of cosign, oras and helm.
private let programs = ProcessInfo.processInfo.environment["METALLB_TEST_RELEASE_PROGRAMS"]
  .flatMap { $0.isEmpty ? nil : $0 }

extension Trait where Self == ConditionTrait {
  fileprivate static var needsReleasePrograms: Self {
    .enabled(if: programs != nil, "needs METALLB_TEST_RELEASE_PROGRAMS, which hack/test sets")
  }
}

/// What needs no cluster.
@Suite(.needsReleasePrograms, .timeLimit(.minutes(5))) struct ReleaseScriptTests {
  private func run(_ script: String) async throws {
    let folder = FileManager.default.temporaryDirectory.appending(
      path: "metallb-release-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    let result = try await Subprocess.run(
      .name("env"),
      arguments: [
        "--chdir", Program.checkout.path, "bash", "-euo", "pipefail", "-c",
        "PATH=$PATH:\(programs ?? "")\n\(script)", "bash", folder.path,
      ], output: .string(limit: 1 << 20), error: .string(limit: 1 << 20))
    #expect(
      result.terminationStatus.isSuccess, "\(result.standardOutput)\(result.standardError)")
  }

  @Test func `A release is whole or absent`() async throws {
    try await run("Tests/EndToEndTests/release-faults.sh $1 \(ProductVersion.current)")
  }

  @Test func `The workflows are valid, and only call scripts`() async throws {
    try await run(
      """
      actionlint .github/workflows/*.yml
      ! grep -hE '^ *(- )?run:' .github/workflows/*.yml | grep -vE 'run: hack/[a-z]+( |$)'
      """)
  }

  @Test func `chart-testing finds no fault in the chart`() async throws {
    try await run(
      """
      settings=$(dirname "$(readlink -f "$(type -P ct)")")/../etc
      HOME=$1 ct lint --charts bundle/chart --validate-maintainers=false --lint-conf $settings/lintconf.yaml \
        --chart-yaml-schema $settings/chart_schema.yaml
      """)
  }
}

/// From a release to a Service that answers, by the commands of the pages that people install by, as they stand there.
extension SharedLabTests {
  @Suite(.needsReleasePrograms) struct ReleaseTests {
    /// Commands that other tests run, or none.
    private static let elsewhere = [
      "metallb explain web -n shop": "ToolsTests has a Service with that fault",
      "hack/lab demo": "LabDemoTests",
      "hack/image": "it would compile for an hour; `hack/release` calls it here with a program",
      "kubectl apply --server-side -f bundle/metallb-operator.yaml": "QuickStartTests",
    ]

    @Test(.timeLimit(.minutes(20)))
    func `Who follows the pages gets a release, checks it, and reaches a Service`() async throws {
      try await Shell.withCleanCluster { shell in
        var shell = shell
        try await shell.release(programs: programs ?? "")

        var pages: [String: [String]] = [:]
        for page in ["README.md", "docs/installation.md"] {
          for section in try DocumentedCommands(page: page).sections {
            pages["\(page): \(section.heading)"] = section.commands
          }
        }
        func run(_ heading: String) async throws {
          let commands = pages.removeValue(forKey: heading)
          for command in try #require(commands, "\(heading)") {
            guard !Self.elsewhere.keys.contains(where: command.hasPrefix) else { continue }
            try await shell("cd $HOME/page && { \(command)\n}")
          }
        }

        try await run("README.md: Install on a cluster")
        try await shell.fetchWeb()
        try await run("docs/installation.md: Check a release")
        try await run("docs/installation.md: A support case on OpenShift")
        try await shell(
          "tar -xOf $HOME/page/must-gather.local.*/*/metallb.tar --wildcards '*/services.json' | grep web"
        )
        try await run("README.md: Come from upstream")
        try await shell.fetchWeb()
        try await run("docs/installation.md: Upgrade, and remove")
        try await shell("! kubectl get namespace metallb-system")

        try await run("docs/installation.md: Helm")
        try await shell(
          """
          kubectl apply -f $HOME/page/samples/ipaddresspool.yaml
          helm -n metallb-system list | grep metallb-\(ProductVersion.current)
          kubectl -n metallb-system get pods -o jsonpath='{..image}' | grep -F "$REGISTRY/metallb@sha256:"
          """)
        try await shell.fetchWeb()
        // Here the release is of this chart, and so little is left over.
        try await run("docs/installation.md: Coming from")
        try await shell.fetchWeb()

        // What is left has a reason.
        let rest = pages.values.joined().filter { command in
          !Self.elsewhere.keys.contains(where: command.hasPrefix)
        }
        #expect(rest == [])
      }
    }
  }
}

extension Shell {
  /// Commits the files of this checkout as they are, in a copy at `$HOME/clone` that uses the same build.
  static let clone = """
    git clone --quiet --shared . $HOME/clone
    git ls-files -co --exclude-standard | tar -cf - --ignore-failed-read -T - 2>/dev/null | tar -C $HOME/clone -xf -
    ln -s $PWD/.build $HOME/clone/.build
    echo .build >>$HOME/clone/.git/info/exclude
    git -C $HOME/clone add --all
    git -C $HOME/clone -c user.name=test -c user.email=test@example.org commit --quiet --allow-empty --message test
    """

  /// Makes a release of the files of this checkout, twice, in a registry that every node reaches as `localhost`. Afterwards there are
  /// `RELEASE`, `REGISTRY`, and a folder `page` as it is for somebody who has put in addresses of the network.
  fileprivate mutating func release(programs: String) async throws {
    let folder = try Program.path().dropLast("/metallb".count)
    variables["PATH"] = "\(variables["HOME"] ?? "")/bin:\(variables["PATH"] ?? ""):\(programs)"
    variables["REGISTRY"] = "localhost:5077/lab"
    variables["RELEASE"] = "\(variables["HOME"] ?? "")/release"
    variables["COSIGN_PASSWORD"] = "secret"
    try await self(
      """
      set -e
      \(Self.clone)
      mkdir -p $HOME/page $HOME/bin
      cp -r samples bundle $HOME/page/
      sed -i "s/192.0.2.240-192.0.2.250/$ADDRESSES/" $HOME/page/samples/ipaddresspool.yaml
      (cd $HOME/page && cosign generate-key-pair)
      # Helm wants to be told that a registry of this machine speaks no TLS.
      cat >$HOME/bin/helm <<'END'
      #!/bin/sh
      case "$*" in *oci://*) set -- "$@" --plain-http ;; esac
      exec \(programs)/helm "$@"
      END
      chmod +x $HOME/bin/helm
      ln -s \(folder)/metallb $HOME/bin/metallb
      cat >$HOME/registry.yaml <<END
      version: 0.1
      storage: {filesystem: {rootdirectory: $HOME/registry}}
      http: {addr: "127.0.0.1:5077"}
      log: {level: error, accesslog: {disabled: true}}
      END
      nodes=$(kubectl get nodes -o jsonpath='{.items[*].metadata.name}')
      # It ends with the folder, and with the tests.
      setsid -f bash -c '
        trap "kill 0" EXIT
        docker-registry serve $HOME/registry.yaml &
        for node in $0; do nsenter --net=${CLIENT%client}$node docker-registry serve $HOME/registry.yaml & done
        while [ -e $HOME/registry.yaml ] && kill -0 \(getpid()); do sleep 1; done
      ' "$nodes" >$HOME/registry.log 2>&1 </dev/null
      until curl --silent --fail --noproxy '*' http://127.0.0.1:5077/v2/; do sleep 0.1; done
      """)
    // The second one would be refused if any digest were another.
    for (attempt, key) in [(1, ""), (2, "--key $HOME/page/cosign.key")] {
      try await self(
        """
        set -e
        cd $HOME/clone
        METALLB_BINARY=\(folder)/metallb METALLB_PLUGIN_BINARY=\(folder)/kubectl-metallb \\
          hack/release \(ProductVersion.current) --registry $REGISTRY --parts $HOME/parts-\(attempt) --output $RELEASE \(key)
        """)
    }
  }

  /// Returns once the Service of the samples answers the client.
  fileprivate func fetchWeb() async throws {
    try await self(
      """
      kubectl wait --for=condition=Available deployment/web --timeout=3m
      until nsenter --net="$CLIENT" curl --silent --fail --noproxy '*' --max-time 1 "http://${ADDRESSES%%-*}/"; do :; done
      """)
  }
}
