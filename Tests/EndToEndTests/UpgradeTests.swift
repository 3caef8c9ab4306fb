import KubernetesAPI
import LabScenarios
import OperatorRendering
import Testing

/// Upgrades an older installation to this version and rolls it back, using `kubectl`.
extension SharedLabTests {
  @Suite(.timeLimit(.minutes(10))) struct UpgradeTests {
    @Test(.enabled(if: previousBinary != nil, "needs METALLB_PREVIOUS_BINARY"))
    func `A Service keeps its address and connections in an upgrade from an older binary and back`()
      async throws
    {
      let binary = try #require(previousBinary)
      try await upgradeAndRollBack(
        from: "<(\(binary) render install --image \(LabImages.previous))", tag: "previous")
    }

    /// Both manifests run the current binary, so this test covers only the changes to the installed objects.
    @Test
    func
      `A Service keeps its address and connections when an older manifest is replaced and restored`()
      async throws
    {
      try await upgradeAndRollBack(
        from: "<(gzip -dc Tests/EndToEndTests/Releases/\(olderManifestVersion).yaml.gz)",
        tag: "v\(olderManifestVersion)")
    }

    /// - Parameters:
    ///   - manifest: The path of the older manifest, as a shell word.
    ///   - tag: The tag of its image.
    private func upgradeAndRollBack(from manifest: String, tag: String) async throws {
      try await Shell.withInstallation(manifest: manifest) { shell in
        try await shell.runQuickStart()
        for (manifest, tag) in [
          (Shell.defaultManifest, "v\(ProductVersion.current)"), (manifest, tag),
        ] {
          let counts = try await shell.withLoad(on: "${ADDRESSES%%-*}", streams: 20) {
            try await shell(
              """
              set -e
              kubectl apply --server-side --force-conflicts -f \(manifest)
              until kubectl -n metallb-system get daemonset speaker -o jsonpath='{..image}' | grep ':\(tag)$'; do sleep 0.2; done
              kubectl -n metallb-system rollout status daemonset/speaker --timeout=2m
              kubectl -n metallb-system rollout status deployment/controller --timeout=2m
              kubectl -n metallb-system wait --for=condition=Available metallb/metallb --timeout=2m
              kubectl get service web -o jsonpath='{.status.loadBalancer.ingress[*].ip}' | grep -xF "${ADDRESSES%%-*}"
              nsenter --net=$CLIENT ip neighbour flush to ${ADDRESSES%%-*}
              """)
            try await shell.fetch("${ADDRESSES%%-*}")
          }
          #expect(counts["streams"] == 20)
          #expect(counts["broken"] == 0, "\(tag)")
          Benchmark.record(
            "seconds of the slowest request during the change to \(tag)",
            try #require(counts["slowest"]?.doubleValue), atMost: 3)
        }
      }
    }
  }
}
