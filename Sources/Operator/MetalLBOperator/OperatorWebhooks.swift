import ClusterConfiguration
import ErrorText
import KubernetesAPI
package import KubernetesClient
import MetalLBAPI
package import OperatorRendering
package import WebhookServer

/// Validates `MetalLB` and `AddressPool` objects before they are stored.
///
/// An object that the operator will ignore, because it has the wrong name or is in another namespace, is admitted with
/// a warning. The reconcilers report the problem in its status. Changes outside the spec are always allowed, so that an
/// object that predates these rules can still be labeled and deleted.
package struct OperatorWebhooks: Sendable {
  private let client: APIClient
  private let environment: OperatorEnvironment

  package init(client: APIClient, environment: OperatorEnvironment) {
    // Use a short timeout, because the API server waits only ten seconds for the webhook.
    self.client = client.withTimeout(.seconds(5))
    self.environment = environment
  }

  /// The handlers, keyed by URL path.
  package var handlers: [String: WebhookHandler] {
    [
      ValidatingWebhookDescriptor.metalLB.path: .admission { request in
        await request.validated(MetalLB.self, comparesLabels: false) { await validate($0) }
      },
      ValidatingWebhookDescriptor.addressPool.path: .admission { request in
        await request.validated(AddressPool.self, comparesLabels: false) { pool in
          await validate(pool, request)
        }
      },
    ]
  }

  // MARK: MetalLB

  private func validate(_ metalLB: MetalLB) async -> AdmissionResponse {
    let problems = MetalLBValidation.problems(
      in: metalLB.spec ?? MetalLB.Spec(), environment: environment)
    guard problems.isEmpty else {
      return .denied(problems.map(\.description).joined(separator: "; "))
    }
    var warnings: [String] = []
    if metalLB.metadata.namespace != environment.namespace {
      warnings.append(
        """
        this MetalLB resource will be ignored: metadata.namespace must be \
        \(environment.namespace)
        """)
    } else if metalLB.metadata.name != MetalLB.singletonName {
      warnings.append(
        "this MetalLB resource will be ignored: metadata.name must be \(MetalLB.singletonName)")
    } else if let backend = try? await backend(for: metalLB) {
      warnings += MetalLBValidation.warnings(about: metalLB, backend: backend).map(\.message)
    }
    return .allowed(warnings: warnings)
  }

  private func backend(for metalLB: MetalLB) async throws -> BGPBackend {
    let speakers = try await client.find(
      DaemonSet.self, ComponentName.speaker, namespace: environment.namespace)
    return .effective(for: metalLB, environment: environment, speaker: speakers)
  }

  // MARK: AddressPool

  private func validate(_ pool: AddressPool, _ request: AdmissionRequest) async -> AdmissionResponse
  {
    let name = pool.namespacedName
    let isInOwnNamespace = name.namespace == environment.namespace
    let (pools, ipAddressPools): ([AddressPool], [IPAddressPool])
    do {
      // A pool that cannot be decoded must not block other changes, or its own repair.
      async let allPools = client.listSeparately(AddressPool.self, namespace: nil).objects
      // List IPAddressPools only in the operator's namespace. Pools in other namespaces have no effect, and the
      // operator's ServiceAccount may lack permission to read them.
      async let otherPools =
        isInOwnNamespace
        ? client.listSeparately(IPAddressPool.self, namespace: environment.namespace).objects : []
      (pools, ipAddressPools) = try await (allPools, otherPools)
    } catch {
      return .failed("failed to list existing pools: \(error.plainText)")
    }
    if request.operation == .create,
      let other = pools.first(where: { $0.metadata.name == name.name && $0.namespacedName != name })
    {
      return .denied(
        """
        AddressPool \(name.name) already exists in namespace \
        \(other.namespacedName.namespace); AddressPool names must be unique across namespaces
        """)
    }
    var candidate = pool
    // Clear the creation time so that the pool being validated ranks last, and existing pools win every conflict.
    candidate.metadata.creationTimestamp = nil
    let others = pools.filter {
      $0.metadata.namespace == name.namespace && $0.namespacedName != name
        && $0.metadata.deletionTimestamp == nil
    }
    let admission = AddressPoolAdmission(
      pools: others + [candidate], ipAddressPools: ipAddressPools, rendered: [])
    let decision = admission.decisions.first { $0.pool.namespacedName == name }
    if let error = decision?.error { return .denied("\(error)") }
    // The controller's advisory webhook warns about likely mistakes, because it reads the whole configuration.
    let ignored =
      "this AddressPool will be ignored: metadata.namespace must be \(environment.namespace)"
    return .allowed(warnings: isInOwnNamespace ? [] : [ignored])
  }
}
