import ControllerRuntime
import KubernetesAPI
import Logging
import MetalLBAPI
import OperatorPlanning
import OperatorRendering

/// Sets the status of MetalLB resources that are ignored because they have the wrong name or namespace.
struct IgnoredMetalLBReconciler: Reconciler {
  let metalLBs: MetalLBObjects
  let reporter: MetalLBStatusReporter
  let platformScanner: PlatformScanner
  let queue: WorkQueue<NamespacedName>

  var watches: [Watch<NamespacedName>] {
    [
      Watch(metalLBs.informer) { [singleton = metalLBs.singletonKey] in
        $0.key == singleton ? nil : $0.key
      }
    ]
  }

  func reconcile(_ name: NamespacedName) async throws -> ReconcileResult {
    guard let object = metalLBs.informer.store.lookup(name).ifPresent,
      object.metadata.deletionTimestamp == nil
    else { return .done }
    let problem = problem(with: name)
    let conditions = object.status?.conditions ?? []
    let reason = conditions.first { $0.type == MetalLB.ConditionType.degraded.rawValue }?
      .reason
    // Another operator may be running in that namespace, so do not overwrite a status that it wrote.
    if name.namespace != metalLBs.namespace, !conditions.isEmpty, reason != problem.reason.rawValue
    {
      return .done
    }
    let platform = PlatformSupport(
      platformScanner.platformInfo, loadBalancerClass: object.spec?.loadBalancerClass,
      extensions: object.spec?.extensions)
    let status = MetalLBConditions(
      problem: problem, platform: platform, isPlatformKnown: platformScanner.hasScanned)
    guard try await reporter.report(status, on: object) else { return .done }
    reporter.logger.warning(
      "ignoring MetalLB resource",
      metadata: ["object": "\(name)", "reason": "\(problem.reason.rawValue)"])
    return .done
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
