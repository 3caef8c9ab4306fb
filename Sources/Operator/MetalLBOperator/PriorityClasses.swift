import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering
import Synchronization

/// Determines whether the namespace admits Pods with the default priority classes of the speakers and the controller.
///
/// The rules of quotas and admission plugins cannot be read, so this type creates such a Pod as a dry run. It does so
/// before the first Pod is created, and again whenever Pods are missing. A rejection is recorded on the workload.
final class PriorityClasses: Sendable {
  private let objects: OwnedObjects
  private let client: APIClient
  private let namespace: String
  /// The components whose dry run fails even without the class, for example because the operator may not create Pods.
  /// They are not tried again.
  private let undecidable = Mutex<Set<String>>([])

  init(objects: OwnedObjects, client: APIClient, namespace: String) {
    self.objects = objects
    self.client = client
    self.namespace = namespace
  }

  /// Fills in the verdicts for the workloads.
  func settle(_ input: inout RenderingInput) async throws {
    let speakers: [DaemonSet] = try [ComponentName.speaker, ComponentName.frrK8s]
      .compactMap { try objects.object($0, namespace: namespace) }
    let controller: Deployment? = try objects.object(
      ComponentName.controller, namespace: namespace)
    let spec = input.metalLB.spec
    if spec?.speakerConfig?.priorityClassName == nil {
      input.nodePriority = try await verdict(
        ComponentName.speaker, known: speakers.map { PriorityVerdict($0) },
        isCritical: speakers.contains { PriorityVerdict.isCritical($0.spec?.template) }, input)
    }
    if spec?.controllerConfig?.priorityClassName == nil {
      input.clusterPriority = try await verdict(
        ComponentName.controller, known: controller.map { [PriorityVerdict($0)] } ?? [],
        isCritical: PriorityVerdict.isCritical(controller?.spec?.template), input)
    }
  }

  /// The API server's rejection message for each component whose Pods do not get their class.
  var refusals: [String: String] {
    let workloads = [
      (ComponentName.speaker, DaemonSet.resource), (ComponentName.controller, Deployment.resource),
    ]
    return Dictionary(
      uniqueKeysWithValues: workloads.compactMap { name, resource in
        let key = ObjectKey(resource, NamespacedName(namespace: namespace, name: name))
        return objects.object(key)?.metadata.annotations[PriorityVerdict.annotation].map {
          (name, $0)
        }
      })
  }

  /// - Parameters:
  ///   - known: The stored verdict of each workload in the cluster.
  ///   - isCritical: Whether Pods are already running with the class. Only a rejection removes the class from them.
  private func verdict(
    _ component: String, known: [PriorityVerdict?], isCritical: Bool, _ input: RenderingInput
  ) async throws -> PriorityVerdict {
    for case .refused(let text)? in known { return .refused(text) }
    if let first = known.first, let settled = first, !known.contains(nil) { return settled }
    let answer = try await ask(component, input)
    return answer == .unknown && isCritical ? .admitted : answer
  }

  private func ask(_ component: String, _ input: RenderingInput) async throws -> PriorityVerdict {
    guard !undecidable.withLock({ $0.contains(component) }) else { return .unknown }
    guard try await refusal(component, input, .admitted) != nil else { return .admitted }
    // If a Pod without the class is also rejected, the class is not the cause.
    if let other = try await refusal(component, input, .unknown) {
      if !other.isTransient { _ = undecidable.withLock { $0.insert(component) } }
      return .unknown
    }
    // The first rejection may have been a transient webhook error.
    return try await refusal(component, input, .admitted).map { .refused($0.message) } ?? .admitted
  }

  private func refusal(
    _ component: String, _ input: RenderingInput, _ verdict: PriorityVerdict
  ) async throws -> KubernetesError? {
    var input = input
    (input.nodePriority, input.clusterPriority) = (verdict, verdict)
    do {
      _ = try await client.create(
        Workloads.samplePod(of: component, input), options: WriteOptions(dryRun: true))
      return nil
    } catch let error as KubernetesError where !error.concernsAllRequests {
      return error
    }
  }
}
