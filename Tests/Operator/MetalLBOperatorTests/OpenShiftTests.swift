import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import OperatorRendering
import Testing

/// Tests how OpenShift's cluster-wide settings affect an installation. The tests need an exclusive cluster, because the
/// settings objects have fixed names.
@Suite(.serialized, .timeLimit(.minutes(3)), .needsExclusiveCluster) struct OpenShiftTests {
  @Test func `A change of the TLS profile is applied to the Pods immediately`() async throws {
    try await withOperatorFixture(isExclusive: true) { fixture in
      try await fixture.installOpenShiftCRDs()
      try await create(TLSProfile.resource, "cluster", [:], fixture)
      try await fixture.createMetalLB()
      try await fixture.withOperator(["TLS_MIN_VERSION": "VersionTLS13"]) {
        // An empty TLS profile defaults to Intermediate (TLS 1.2), which overrides the operator's environment.
        try await fixture.cluster.eventually(Deployment.self, "controller", "TLS 1.2") {
          containerArguments(of: $0).contains("--tls-min-version=VersionTLS12")
        }
        try await fixture.cluster.eventually(ConfigMap.self, "metallb-tls-config") {
          $0?.data?["TLS_MIN_VERSION"] == "VersionTLS12"
        }
        _ = try await fixture.client.patch(
          TLSProfile.resource, "cluster",
          .merge(["spec": ["tlsSecurityProfile": ["type": "Modern"]]]))
        try await fixture.cluster.eventually(Deployment.self, "controller", "TLS 1.3") {
          containerArguments(of: $0).contains("--tls-min-version=VersionTLS13")
        }
        try await fixture.cluster.eventually(ConfigMap.self, "metallb-tls-config") {
          $0?.data?["TLS_MIN_VERSION"] == "VersionTLS13"
        }
        // The ConfigMap remains, because the webhook server also uses it.
        try await fixture.client.delete(MetalLB.self, "metallb", namespace: fixture.namespace)
        try await fixture.cluster.waitForDeletion(Deployment.self, "controller")
        try await fixture.eventuallyExists(ConfigMap.self, "metallb-tls-config")
      }
    }
  }

  @Test func `The operator's own servers follow the TLS profile`() async throws {
    try await withOperatorFixture(isExclusive: true) { fixture in
      try await fixture.installOpenShiftCRDs()
      try await create(TLSProfile.resource, "cluster", [:], fixture)
      let (updates, continuation) = AsyncStream.makeStream(of: OperatorEnvironment.TLSOptions.self)
      try await fixture.withOperator(
        ["TLS_MIN_VERSION": "VersionTLS13"], onTLSChange: { continuation.yield($0) }
      ) {
        let changes: [(JSONValue, String)] = [
          (.null, "VersionTLS12"),
          (["tlsSecurityProfile": ["type": "Modern"]], "VersionTLS13"),
          (
            ["tlsSecurityProfile": ["type": "Old"], "tlsAdherence": "StrictAllComponents"],
            "VersionTLS12"
          ),
        ]
        for (spec, version) in changes {
          _ = try await fixture.client.patch(
            TLSProfile.resource, "cluster", .merge(["spec": spec]))
          for await options in updates {
            #expect(options.minVersion == version)
            break
          }
        }
      }
    }
  }

  @Test func `frr-k8s is enabled in the network operator once that operator is new enough`()
    async throws
  {
    try await withOperatorFixture(isExclusive: true) { fixture in
      try await fixture.installOpenShiftCRDs()
      let network = NetworkOperator.networkResource
      try await create(
        NetworkOperator.clusterOperatorResource, "network",
        clusterOperatorStatus(version: "4.16.9"), fixture)
      try await create(
        network, "cluster",
        ["spec": ["additionalRoutingCapabilities": ["providers": ["Other"]]]], fixture)
      let variables = [
        "DEPLOY_FRRK8S_FROM_CNO": "true", "CNO_MIN_FRRK8S_VERSION": "4.17.0-0",
        "FRRK8S_EXTERNAL_NAMESPACE": "openshift-frr-k8s",
        "CONTROLLER_IMAGE": "example.org/controller:v1", "SPEAKER_IMAGE": "example.org/speaker:v1",
      ]
      try await fixture.createMetalLB()
      try await fixture.withOperator(variables) {
        let degraded = try await fixture.eventuallyCondition(
          "Degraded", "True", reason: "WaitingForClusterNetworkOperator")
        #expect(degraded.message.contains("4.16.9"))
        // The workloads are installed anyway, because layer 2 mode does not need frr-k8s.
        try await fixture.reportWorkloadsReady()
        try await fixture.eventuallyCondition("Available", "True")
        _ = try await fixture.client.patch(
          NetworkOperator.clusterOperatorResource, "network",
          .merge(clusterOperatorStatus(version: "4.17.0-0.nightly")))
        try await fixture.cluster.eventually(network, "cluster", "both providers") {
          routingProviders(of: $0) == ["Other", "FRR"]
        }
        try await fixture.eventuallyCondition("Degraded", "False")
        // The operator restores the FRR provider if it is removed manually.
        _ = try await fixture.client.patch(
          network, "cluster",
          .merge(["spec": ["additionalRoutingCapabilities": ["providers": ["Other"]]]]))
        try await fixture.cluster.eventually(network, "cluster", "FRR returns") {
          routingProviders(of: $0) == ["Other", "FRR"]
        }
      }
    }
  }

  private func create(
    _ kind: ResourceKind, _ name: String, _ content: JSONValue, _ fixture: OperatorFixture
  ) async throws {
    var object = content
    object["apiVersion"] = .string(kind.apiVersion)
    object["kind"] = .string(kind.kind)
    object["metadata"] = ["name": .string(name)]
    _ = try await fixture.client.create(object, kind)
  }

  private func clusterOperatorStatus(version text: String) -> JSONValue {
    ["status": ["versions": [["name": "operator", "version": .string(text)]]]]
  }
}

private func containerArguments(of deployment: Deployment?) -> [String] {
  deployment?.spec?.template.spec.containers?.first?.args ?? []
}

private func routingProviders(of network: JSONValue?) -> [String] {
  let list = network?[path: ["spec", "additionalRoutingCapabilities", "providers"]]
  return list?.arrayValue?.compactMap(\.stringValue) ?? []
}
