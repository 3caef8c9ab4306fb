import Foundation
import OperatorRendering
import Subprocess
import Testing

/// The directory that contains cosign, oras and helm.
private let toolsDirectory = ProcessInfo.processInfo.environment["METALLB_TEST_RELEASE_PROGRAMS"]
  .flatMap { $0.isEmpty ? nil : $0 }

extension Trait where Self == ConditionTrait {
  fileprivate static var needsReleaseTools: Self {
    .enabled(if: toolsDirectory != nil, "needs METALLB_TEST_RELEASE_PROGRAMS, which hack/test sets")
  }
}

/// Release tests that need no cluster.
@Suite(.needsReleaseTools, .timeLimit(.minutes(5))) struct ReleaseScriptTests {
  private func run(_ script: String) async throws {
    let directory = FileManager.default.temporaryDirectory.appending(
      path: "metallb-release-\(UUID().uuidString)")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: directory) }
    let result = try await Subprocess.run(
      .name("env"),
      arguments: [
        "--chdir", MetalLBBinary.checkout.path, "bash", "-euo", "pipefail", "-c",
        "PATH=$PATH:\(toolsDirectory ?? "")\n\(script)", "bash", directory.path,
      ], output: .string(limit: 1 << 20), error: .string(limit: 1 << 20))
    #expect(
      result.terminationStatus.isSuccess, "\(result.standardOutput)\(result.standardError)")
  }

  @Test func `A release is either complete or absent`() async throws {
    try await run("Tests/EndToEndTests/release-faults.sh $1 \(ProductVersion.current)")
  }

  @Test func `The GitHub workflows are valid and only run commands that also work locally`()
    async throws
  {
    try await run(
      """
      actionlint .github/workflows/*.yml
      ! grep -hE '^ *(- )?run:' .github/workflows/*.yml | grep -vE 'run: (hack/[a-z-]+|swift|docker|git config)( |$)'
      """)
  }

  @Test func `A build after that of the benchmarks builds the main package`() async throws {
    try await run(
      #"""
      install -D hack/build-debug $1/hack/build-debug
      cd $1
      for package in .:Main Benchmarks:Other; do
        mkdir -p ${package%:*}/Sources/${package#*:}
        touch ${package%:*}/Sources/${package#*:}/Empty.swift
        printf '// swift-tools-version:6.0\nimport PackageDescription\nlet package = Package(name: "%s", targets: [.target(name: "%s")])' \
          ${package#*:} ${package#*:} >${package%:*}/Package.swift
      done
      # SwiftPM reuses a plan only after the second build.
      for _ in 1 2; do hack/build-debug --package-path Benchmarks; done
      hack/build-debug
      test -e .build/scripts/debug/Modules/Main.swiftmodule
      """#)
  }

  @Test func `The lab prints the compiler output only if the build fails`() async throws {
    try await run(
      #"""
      install -D hack/lab $1/hack/lab
      cd $1
      fake() { printf '#!/bin/sh\n%s\n' "$2" | install -D /dev/stdin $1; }
      fake hack/install-packages true
      fake bin/id 'echo 0'
      fake .build/scripts/debug/metallb-lab 'echo started'
      PATH=$PWD/bin:$PATH
      fake hack/build-debug 'echo Compiling; echo warning >&2'
      diff <(hack/lab --help 2>&1) <(printf '%s\n' 'building metallb' 'building metallb-lab' started)
      fake hack/build-debug 'echo cause >&2; exit 1'
      output=$(! hack/lab --help 2>&1)
      [[ $output == *cause*'error: the build of metallb failed' ]]
      """#)
  }

  @Test func `The release build fails above its size budget`() async throws {
    try await run(
      #"""
      install -D hack/build $1/hack/build
      cd $1
      install /bin/true hack/install-packages
      install -D /dev/stdin bin/swift <<<$'#!/bin/sh\npwd'
      PATH=$PWD/bin:$PATH
      truncate -s 45MB metallb
      hack/build
      truncate -s 50MB metallb
      output=$(! hack/build 2>&1)
      [[ $output == *'exceeds the budget'* ]]
      """#)
  }

  @Test func `Every Swift package is pinned to an exact version`() async throws {
    try await run(
      #"""
      pins=$(sed -n 's/.*"\(identity\|version\)" : "\(.*\)".*/\2/p' Package.resolved | paste - -)
      while read -r name version; do
        grep -F "/$name\", exact: \"$version\"" Package.swift hack/pins/Package.swift || { echo "pin $name $version" && exit 1; }
      done <<<"$pins"
      """#)
  }

  @Test func `The toolchain has the same version everywhere`() async throws {
    try await run(
      """
      . hack/versions
      [ "$(grep -ohE 'swift:[0-9.]+' Containerfile .github/workflows/*.yml | sort -u)" = "swift:$SWIFT_VERSION" ]
      """)
  }

  @Test func `The image has the license of every linked package, and a missing one is an error`()
    async throws
  {
    try await run(
      """
      hack/image-root \(try MetalLBBinary.path()) $1/root
      for name in swift-nio boringssl llhttp swift-runtime icu openssl libyaml glibc; do
        grep -x "===== $name =====" $1/root/licenses/THIRD_PARTY_LICENSES
      done
      # A release links these libraries statically.
      toolchain=$(swiftc -print-target-info | sed -n 's/.*"runtimeResourcePath": "\\(.*\\)".*/\\1/p')
      for library in $(readelf -d \(try MetalLBBinary.path()) | sed -n 's/.*NEEDED.*\\[\\(.*\\)]/\\1/p'); do
        [ ! -e $toolchain/linux/$library ] || continue
        package=$(dpkg -S "*/$(uname -m)-linux-gnu/$library" | sed -n '1s/:.*//p')
        [[ $(<$1/root/licenses/THIRD_PARTY_LICENSES) == *"$(</usr/share/doc/$package/copyright)"* ]] ||
          { echo "add $library to hack/contents" && exit 1; }
      done
      mkdir -p $1/copy/.build/scripts
      cp -r LICENSE hack $1/copy/
      cp -rs $PWD/.build/scripts/{checkouts,workspace-state.json} $1/copy/.build/scripts/
      rm $1/copy/.build/scripts/checkouts/swift-log/LICENSE*
      (! $1/copy/hack/contents --licenses 2>&1) | grep -F 'no license text for swift-log'
      """)
  }

  @Test(arguments: [
    "hack/test", "hack/test unit", "hack/lab demo", "hack/build", "hack/image", "hack/plugin",
  ])
  func `Without apt or a recent Swift, a script stops and names the container command`(
    command: String
  ) async throws {
    try await run(
      """
      mkdir $1/bin
      for name in bash dirname id ps sed sort uname; do ln -s "$(type -P $name)" $1/bin/; done
      ln -s "$(type -P false)" $1/bin/sudo
      for version in 5.10 6.3; do
        printf '#!/bin/sh\\necho Swift version %s\\n' $version | install /dev/stdin $1/bin/swift
        message=$(! PATH=$1/bin \(command) 2>&1)
        [[ $message == error:*"run: hack/in-container \(command)" && $message != *$'\\n'* ]] || { echo "$message" && exit 1; }
      done
      """)
  }

  /// Each case breaks a simulated workstation, whose user has sudo and apt but lacks the lab's packages.
  @Test(arguments: [
    ("fake sudo 'exit 1'", "hack/lab demo", "as root: apt-get install iproute2"),
    ("rm bin/sudo", "hack/lab demo", "as root: hack/lab demo"),
    (
      "fake id 'echo 0'", "unshare --map-root-user hack/lab demo", "sudo hack/in-container hack/lab"
    ),
    ("fake apt-get 'exit 100'", "hack/lab demo", "check the network"),
    ("fake apt-get 'echo Remv arping [2.22]'", "hack/lab demo", "installed ones: arping."),
    ("fake python3 'exit 0'", "hack/docs build", "run: hack/in-container hack/docs build"),
    ("rm bin/apt-get; fake clang 'echo libmissing.a'", "hack/build", "packages: libssl-dev"),
    ("rm bin/apt-get", "hack/kubernetes --api", "run: hack/in-container hack/kubernetes --api"),
    ("export PIP_NO_INDEX=1", "hack/docs build", "Check the network"),
    ("true", "hack/in-container hack/test", "Install Podman or Docker"),
    ("fake podman 'exit 1'", "hack/in-container hack/test", "podman machine start"),
  ])
  func `On an unsuitable workstation, a script installs nothing and prints one error with the fix`(
    fault: String, command: String, fix: String
  ) async throws {
    try await run(
      #"""
      mkdir $1/bin
      cp -r --parents hack docs/requirements.txt $1
      cd $1
      for name in awk bash cat clang cmp dirname env grep mkdir ps rm sed sort swift uname unshare; do
        ln -s "$(type -P $name)" bin/
      done
      ln -s "$(python3 -c 'import sys; print(sys.executable)')" bin/python3
      fake() { rm -f bin/$1 && printf '#!/bin/sh\n%s\n' "$2" | install /dev/stdin bin/$1; }
      fake id 'echo 1000'
      fake apt-get true
      fake sudo 'echo "$*" >>log; [ "$1" != env ] || exec "$@"'
      \#(fault)
      message=$(! PATH=$1/bin \#(command) 2>&1)
      echo "$message"
      [[ $(grep ^error: <<<"$message") == *"\#(fix)"* && $(grep -c ^error: <<<"$message") = 1 ]]
      ! grep -s 'apt-get.* install --no-remove' log
      """#)
  }

  @Test func `chart-testing finds no errors in the chart`() async throws {
    try await run(
      """
      settings=$(dirname "$(readlink -f "$(type -P ct)")")/../etc
      HOME=$1 ct lint --charts bundle/chart --validate-maintainers=false --lint-conf $settings/lintconf.yaml \
        --chart-yaml-schema $settings/chart_schema.yaml
      """)
  }
}

extension SharedLabTests {
  /// Builds a release, then runs the commands of the README and the installation guide as written.
  @Suite(.needsReleaseTools) struct ReleaseTests {
    @Test(.timeLimit(.minutes(20)))
    func `The documented commands verify, install, migrate and remove a release`() async throws {
      try await Shell.withCleanCluster { shell in
        var shell = shell
        try await shell.publishRelease(toolsDirectory: toolsDirectory ?? "")
        for stage in InstallationScenario.stages {
          try await withThrowingDiscardingTaskGroup { [shell] group in
            for step in stage {
              group.addTask {
                for script in try step.scripts() {
                  try await shell("set -e\ncd $HOME/page\n\(script)")
                }
              }
            }
          }
        }
      }
    }
  }
}

extension Shell {
  /// A script that copies the working tree to `$HOME/clone` and commits it there. The copy shares this checkout's build
  /// directory. It has no tags, because a release tag would not point to the new commit.
  static let cloneScript = """
    git clone --quiet --shared --no-tags . $HOME/clone
    git ls-files -co --exclude-standard | tar -cf - --ignore-failed-read -T - 2>/dev/null | tar -C $HOME/clone -xf -
    ln -s $PWD/.build $HOME/clone/.build
    echo .build >>$HOME/clone/.git/info/exclude
    git -C $HOME/clone add --all
    git -C $HOME/clone -c user.name=test -c user.email=test@example.org commit --quiet --allow-empty --message test
    """

  /// Releases this checkout twice, to a registry that every node reaches as `localhost`.
  ///
  /// Sets `RELEASE` and `REGISTRY`, and prepares `$HOME/page`, the directory in which the documented commands run. The
  /// sample pool in that directory uses addresses from the lab's network.
  fileprivate mutating func publishRelease(toolsDirectory: String) async throws {
    let directory = try MetalLBBinary.path().dropLast("/metallb".count)
    variables["PATH"] =
      "\(variables["HOME"] ?? "")/bin:\(variables["PATH"] ?? ""):\(toolsDirectory)"
    variables["REGISTRY"] = "localhost:5077/lab"
    variables["RELEASE"] = "\(variables["HOME"] ?? "")/release"
    variables["COSIGN_PASSWORD"] = "secret"
    try await self(
      """
      set -e
      \(Self.cloneScript)
      mkdir -p $HOME/page $HOME/bin
      cp -r samples bundle $HOME/page/
      sed -i "s/192.0.2.240-192.0.2.250/$ADDRESSES/" $HOME/page/samples/ipaddresspool.yaml
      (cd $HOME && cosign generate-key-pair)
      # Helm needs an option to use a local registry without TLS.
      cat >$HOME/bin/helm <<'END'
      #!/bin/sh
      case "$*" in *oci://*) set -- "$@" --plain-http ;; esac
      exec \(toolsDirectory)/helm "$@"
      END
      chmod +x $HOME/bin/helm
      ln -s \(directory)/metallb $HOME/bin/metallb
      cat >$HOME/registry.yaml <<END
      version: 0.1
      storage: {filesystem: {rootdirectory: $HOME/registry}}
      http: {addr: "127.0.0.1:5077"}
      log: {level: error, accesslog: {disabled: true}}
      END
      nodes=$(kubectl get nodes -o jsonpath='{.items[*].metadata.name}')
      # The registry exits when the directory is removed or the tests exit.
      setsid -f bash -c '
        trap "kill 0" EXIT
        docker-registry serve $HOME/registry.yaml &
        for node in $0; do nsenter --net=${CLIENT%client}$node docker-registry serve $HOME/registry.yaml & done
        while [ -e $HOME/registry.yaml ] && kill -0 \(getpid()); do sleep 1; done
      ' "$nodes" >$HOME/registry.log 2>&1 </dev/null
      until curl --silent --fail --noproxy '*' http://127.0.0.1:5077/v2/; do sleep 0.1; done
      """)
    // Releasing twice checks reproducibility, because the second release is rejected if any digest differs.
    for (attempt, key) in [(1, ""), (2, "--key $HOME/cosign.key")] {
      try await self(
        """
        set -e
        cd $HOME/clone
        METALLB_BINARY=\(directory)/metallb METALLB_PLUGIN_BINARY=\(directory)/kubectl-metallb \\
          hack/release \(ProductVersion.current) --registry $REGISTRY --parts $HOME/parts-\(attempt) --output $RELEASE \(key)
        """)
    }
    // According to the guide, users of a release use its manifest in place of the checkout's.
    try await self("cp $RELEASE/metallb-operator.yaml $HOME/page/bundle/")
  }
}
