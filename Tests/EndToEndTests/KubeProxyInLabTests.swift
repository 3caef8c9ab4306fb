import Foundation
import Testing

/// Tests a node that loses kube-proxy's rules while kube-proxy and the speaker keep running.
extension SharedLabTests {
  @Suite struct KubeProxyTests {
    @Test(.timeLimit(.minutes(8)))
    func `After an nftables flush, the address stays and explain names the node`()
      async throws
    {
      try await Shell.withInstallation { shell in
        try await shell.runQuickStart()
        let owners = "kubectl -n metallb-system get servicel2statuses -o jsonpath='{..status.node}'"
        let node = try await shell.output(
          "until [ $(\(owners) | wc -w) = 1 ]; do sleep 0.2; done; \(owners)")
        let onNode = "nsenter --net=${CLIENT%client}\(node)"
        let fetch = """
          until nsenter --net=$CLIENT curl --silent --fail --noproxy '*' --max-time 1 \
            "http://${ADDRESSES%%-*}/"; do sleep 0.1; done
          """
        // The lab's own table is not restored automatically, and kube-proxy restores its rules only when it restarts.
        let repair = """
          set -e
          \(onNode) nft -f $HOME/lab-pods.nft
          for pid in $(ip netns pids $(basename ${CLIENT%client}\(node))); do
            [ "$(cat /proc/$pid/comm 2>/dev/null)" != kube-proxy ] || kill $pid
          done
          """
        let explain = "nsenter --net=$CLIENT '\(try MetalLBBinary.path())' explain web"
        // A pending change of the endpoints would make kube-proxy restore its rules. It syncs at most once per second.
        try await shell("kubectl rollout status deployment/web && \(explain) --wait 1m && sleep 2")
        try await shell("\(onNode) nft list table ip lab-pods >$HOME/lab-pods.nft")
        do {
          try await shell("\(onNode) nft flush ruleset")
          try await shell(
            """
            set -e
            if \(explain) >$HOME/explanation; then exit 1; fi
            cat $HOME/explanation
            grep -E 'proxy.*\(node)|\(node).*proxy' $HOME/explanation
            [ "$(\(owners))" = \(node) ]
            """)
        } catch {
          try? await shell(repair)
          throw error
        }
        try await shell(repair)
        try await shell(fetch)
      }
    }
  }
}
