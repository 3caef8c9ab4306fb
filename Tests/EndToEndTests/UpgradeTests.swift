import Foundation
import OperatorRendering
import Testing

/// Upgrades from the last release to this version and rolls back, using `kubectl` and the manifest that the release
/// shipped.
extension SharedLabTests {
  @Suite struct UpgradeTests {
    @Test(.timeLimit(.minutes(8)))
    func `A Service keeps its address and connectivity across upgrade and rollback`() async throws {
      let release = "<(gzip -dc Tests/EndToEndTests/Releases/\(lastRelease).yaml.gz)"
      try await Shell.withInstallation(manifest: release) { shell in
        try await shell.runQuickStart()
        let longestGap = try await shell.output(
          """
          address=${ADDRESSES%%-*}
          witness() {
            local last=$(date +%s%3N) longest=0 now
            until [ -e "$HOME/moved" ]; do
              nsenter --net="$CLIENT" curl --silent --fail --noproxy '*' --max-time 0.3 "http://$address/" >/dev/null \\
                || continue
              now=$(date +%s%3N)
              if [ $((now - last)) -gt $longest ]; then longest=$((now - last)); fi
              last=$now
              sleep 0.05
            done
            printf $longest
          }
          # VERSION MANIFEST
          move() {
            kubectl apply --server-side --force-conflicts -f "$2" >/dev/null || return 1
            until kubectl -n metallb-system get daemonset speaker -o jsonpath='{..image}' | grep -q "v$1$"; do sleep 0.2; done
            kubectl -n metallb-system rollout status daemonset/speaker --timeout=2m || return 1
            kubectl -n metallb-system rollout status deployment/controller --timeout=2m || return 1
            kubectl -n metallb-system wait --for=condition=Available metallb/metallb --timeout=2m || return 1
            kubectl get service web -o jsonpath='{.status.loadBalancer.ingress[*].ip}' | grep -xF "$address" || return 1
            until nsenter --net="$CLIENT" curl --silent --fail --noproxy '*' --max-time 2 "http://$address/"; do sleep 0.1; done
          }
          witness & status=0
          move \(ProductVersion.current) bundle/metallb-operator.yaml >&2 && move \(lastRelease) \(release) >&2 || status=1
          touch "$HOME/moved"
          wait %1 && (exit $status)
          """)
        Benchmark.record(
          "milliseconds without a response during an upgrade", try #require(Int(longestGap)),
          atMost: 3000)
      }
    }
  }
}
