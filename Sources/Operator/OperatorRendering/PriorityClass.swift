package import KubernetesAPI
import MetalLBAPI

/// The built-in Kubernetes priority classes for Pods that are critical to a node or a cluster.
///
/// By default, the speakers and the controller have such a class and a CPU request. Without the request, a busy Pod can
/// starve a speaker of CPU time, so that its addresses neither respond nor fail over. Without the class, the request
/// can leave a speaker pending on a full node. A Pod therefore has both or neither.
enum CriticalPriority: String {
  case node = "system-node-critical"
  case cluster = "system-cluster-critical"
}

/// Whether a namespace admits Pods with a ``CriticalPriority``. The API server can be configured to reserve these
/// classes for other namespaces, and quotas can limit them.
package enum PriorityVerdict: Sendable, Hashable {
  case admitted
  /// Pods run without the class permanently, because an exhausted quota would admit another Pod whenever one exits. The
  /// value is the API server's message.
  case refused(String)
  /// The result is unknown. Pods run without the class, which is better than not running at all.
  case unknown

  /// The workload annotation that records why its Pods run without the class, so that the verdict survives a restart of
  /// the operator.
  package static let annotation = "metallb.io/priority-class-refused"

  /// The verdict that is stored in a live workload. Nil when the API server has to be asked.
  ///
  /// - Parameter hasAllPods: whether every Pod of the workload could be created.
  package init?(annotations: [String: String], template: PodTemplateSpec?, hasAllPods: Bool) {
    if let refusal = annotations[Self.annotation] {
      self = .refused(refusal)
    } else if hasAllPods, Self.isCritical(template) {
      self = .admitted
    } else {
      return nil
    }
  }

  package init?(_ daemonSet: DaemonSet) {
    let status = daemonSet.status
    self.init(
      annotations: daemonSet.metadata.annotations, template: daemonSet.spec?.template,
      hasAllPods: status.map { $0.currentNumberScheduled >= $0.desiredNumberScheduled } ?? false)
  }

  package init?(_ deployment: Deployment) {
    self.init(
      annotations: deployment.metadata.annotations, template: deployment.spec?.template,
      hasAllPods: (deployment.status?.updatedReplicas ?? 0) >= deployment.spec?.replicas ?? 1)
  }

  /// Whether Pods of a template have one of the classes.
  package static func isCritical(_ template: PodTemplateSpec?) -> Bool {
    template?.spec.priorityClassName.flatMap(CriticalPriority.init) != nil
  }
}

extension RenderingInput {
  /// The priority class of Pods. An empty name in the MetalLB object means none.
  func priorityClass(
    _ configuration: MetalLB.ComponentConfig?, _ standard: CriticalPriority
  ) -> String? {
    if let named = configuration?.priorityClassName { return named.isEmpty ? nil : named }
    return verdict(standard) == .admitted ? standard.rawValue : nil
  }

  /// The annotations of a workload whose Pods run without their default class.
  func priorityAnnotations(
    _ configuration: MetalLB.ComponentConfig?, _ standard: CriticalPriority
  ) -> [String: String] {
    guard configuration?.priorityClassName == nil, case .refused(let text) = verdict(standard)
    else { return [:] }
    return [PriorityVerdict.annotation: text]
  }

  private func verdict(_ standard: CriticalPriority) -> PriorityVerdict {
    switch standard {
    case .node: nodePriority
    case .cluster: clusterPriority
    }
  }
}

extension PodSpec {
  /// The default CPU request of a container. It depends on the priority class, so set that first.
  var standardResources: JSONValue? {
    priorityClassName.flatMap(CriticalPriority.init).map { _ in ["requests": ["cpu": "100m"]] }
  }
}
