import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import OperatorRendering
import TestEnvironment
import Testing

/// A combination of platform and backend. Tests derive their objects from its rendering, so they cover new objects
/// automatically.
struct RenderingVariant: Sendable, CustomTestStringConvertible {
  var platform: Platform
  var backend: BGPBackend

  var testDescription: String { "\(platform) \(backend.rawValue)" }

  /// All combinations if `METALLB_TEST_ALL=1`, and otherwise the one with the most objects.
  static var selected: [Self] {
    guard TestEnvironment.runsAllCases else {
      return [Self(platform: .openshift, backend: .frrK8s)]
    }
    return Platform.allCases.flatMap { platform in
      BGPBackend.allCases.map { Self(platform: platform, backend: $0) }
    }
  }

  var spec: MetalLB.Spec {
    var spec = MetalLB.Spec()
    spec.bgpBackend = backend.rawValue
    spec.frrk8sConfig = .init()
    spec.frrk8sConfig?.namespace = "frr-k8s-system"
    return spec
  }

  /// Makes the cluster look like the platform, and creates the service account that only some backends need.
  func prepare(_ fixture: OperatorFixture) async throws {
    if platform == .openshift { try await fixture.installOpenShiftCRDs() }
    _ = try await fixture.client.create(
      ServiceAccount(
        metadata: ObjectMeta(name: ServiceAccountName.frrK8s, namespace: fixture.namespace)))
  }

  /// Returns every object that the operator can apply for `spec`, including those that exist only during an upgrade.
  func render(_ spec: MetalLB.Spec, variables: [String: String] = [:], _ fixture: OperatorFixture)
    throws -> [RenderedObject]
  {
    let environment = try fixture.environment(variables)
    var input = RenderingInput(
      metalLB: MetalLB(metadata: ObjectMeta(name: "metallb"), spec: spec), environment: environment,
      platform: platform, backend: backend)
    input.prepullsSpeakerImage = true
    return try Workloads.render(input) + [
      TLSSettings.configMap(environment.tls, namespace: fixture.namespace)
    ]
  }
}
