import Testing

/// Runs the README's quick start with the real `kubectl` and the shipped files. Only the addresses and the web server's
/// image differ, as they would on any cluster.
extension SharedLabTests {
  @Suite struct QuickStartTests {
    @Test(.timeLimit(.minutes(8)))
    func `The shipped files are enough to give a Service a reachable address`() async throws {
      try await Shell.withInstallation { shell in
        try await shell.runQuickStart()

        // Check the commands that go through the kubelet.
        try await shell(
          "kubectl -n metallb-system logs deployment/controller | grep -F '\"level\"'")
        try await shell("kubectl exec deployment/web -- /metallb --version | grep -E '^[0-9]'")
        let response = try await shell.output(
          """
          kubectl port-forward deployment/web 18080:http >$HOME/forward & forward=$!
          until grep -q Forwarding $HOME/forward; do sleep 0.1; done
          curl --silent --fail --noproxy '*' http://127.0.0.1:18080/; status=$?
          kill $forward; (exit $status)
          """)
        #expect(response.hasPrefix("pod "), "\(response)")
      }
    }
  }
}
