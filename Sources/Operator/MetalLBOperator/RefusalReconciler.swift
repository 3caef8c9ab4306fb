import KubernetesAPI
import Logging
import MetalLBAPI

/// Sets the status of MetalLB resources that are ignored because they have the wrong name or namespace.
struct RefusalReconciler: Sendable {
  let metalLBs: MetalLBObjects
  let reporter: MetalLBReporter

  func reconcile(_ name: NamespacedName) async throws {
    guard name != metalLBs.singleton, let object = metalLBs[name] else { return }
    let problem = problem(with: name)
    let present = object.status?.conditions ?? []
    let reason = present.first { $0.type == "Degraded" }?.reason
    // The namespace may have an operator of its own, whose status must not be overwritten.
    if name.namespace != metalLBs.namespace, !present.isEmpty, reason != problem.reason.rawValue {
      return
    }
    guard try await reporter.report(object, .unknown, problem) else { return }
    reporter.logger.warning(
      "ignoring MetalLB resource",
      metadata: ["object": "\(name)", "reason": "\(problem.reason.rawValue)"])
  }

  private func problem(with name: NamespacedName) -> MetalLBConditions.Problem {
    if name.namespace != metalLBs.namespace {
      return .init(
        reason: .incorrectNamespace,
        message: """
          this MetalLB resource is ignored because it is not in the operator's namespace; \
          create it in namespace \(metalLBs.namespace) with the name \(MetalLB.singletonName)
          """)
    }
    return .init(
      reason: .incorrectName,
      message: """
        this MetalLB resource is ignored because it is named \(name.name); the name must be \
        \(MetalLB.singletonName)
        """)
  }
}
