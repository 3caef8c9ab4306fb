import KubernetesAPI
import OperatorRendering

/// The parts of a DaemonSet's or Deployment's state that show whether its Pods could be created and started.
struct LiveWorkload: Sendable, Hashable {
  var key: ObjectKey
  var metadata: ObjectMeta
  var selector: LabelSelector?
  var template: PodTemplateSpec?
  /// The number of Pods that should exist.
  var desiredCount: Int
  /// The number of Pods that exist. A Deployment creates new Pods before it deletes old ones, so its count includes
  /// only Pods with the current template.
  var createdCount: Int
  /// The number of Pods that have the current template.
  var updatedCount: Int
  var readyCount: Int
  /// The number of a DaemonSet's Pods on nodes that are no longer eligible, such as nodes that became unreachable.
  var misscheduledCount = 0
  /// Whether the workload's controller has observed the current spec, so that the counts are up to date.
  var isGenerationObserved: Bool
  var isRolledOut: Bool
  /// The reason why a Deployment's controller failed to create a Pod. The status of a DaemonSet has no such
  /// information.
  var podCreationFailure: String?

  /// Returns the names of the long-running workloads that MetalLB needs with the given backend.
  static func components(of backend: BGPBackend) -> [String] {
    [ComponentName.speaker, ComponentName.controller]
      + (backend == .frrK8s ? [ComponentName.frrK8s, ComponentName.statusCleaner] : [])
  }

  init(_ daemonSet: DaemonSet) {
    let (name, status) = (daemonSet.metadata.name, daemonSet.status)
    metadata = daemonSet.metadata
    key = ObjectKey(DaemonSet.resource, daemonSet.namespacedName)
    selector = daemonSet.spec?.selector
    template = daemonSet.spec?.template
    desiredCount = status?.desiredNumberScheduled ?? 0
    createdCount = status?.currentNumberScheduled ?? 0
    updatedCount = status?.updatedNumberScheduled ?? 0
    readyCount = status?.numberReady ?? 0
    misscheduledCount = status?.numberMisscheduled ?? 0
    isGenerationObserved = status?.observedGeneration == daemonSet.metadata.generation
    isRolledOut = RolloutState([.daemonSet(name, daemonSet)]).isRolledOut
  }

  init(_ deployment: Deployment) {
    let (name, status) = (deployment.metadata.name, deployment.status)
    metadata = deployment.metadata
    key = ObjectKey(Deployment.resource, deployment.namespacedName)
    selector = deployment.spec?.selector
    template = deployment.spec?.template
    desiredCount = deployment.spec?.replicas ?? 1
    createdCount = status?.updatedReplicas ?? 0
    updatedCount = status?.updatedReplicas ?? 0
    readyCount = status?.readyReplicas ?? 0
    isGenerationObserved = status?.observedGeneration == deployment.metadata.generation
    isRolledOut = RolloutState([.deployment(name, deployment)]).isRolledOut
    let condition = status?.conditions?.first {
      $0["type"]?.stringValue == "ReplicaFailure" && $0["status"]?.stringValue == "True"
    }
    podCreationFailure = condition?["message"]?.stringValue
  }

  /// The Pod counts, which change whenever a rollout makes progress.
  var counts: [Int] { [desiredCount, createdCount, updatedCount, readyCount, misscheduledCount] }

  var hasAllPods: Bool { createdCount >= desiredCount }

  /// Whether some of a DaemonSet's Pods may still use an earlier template.
  var hasOutdatedPods: Bool {
    createdCount > 0 && (!isGenerationObserved || updatedCount < createdCount)
  }

  /// The optional capabilities that the speakers were rendered without.
  var capabilityRejections: CapabilityRejections {
    OptionalCapability.allCases.reduce(into: [:]) {
      $0[$1] = metadata.annotations[$1.rejectionAnnotation]
    }
  }

  /// Whether the default priority class and resource requests were admitted when the workload was rendered.
  var priorityAdmission: PriorityAdmission {
    PriorityAdmission(annotations: metadata.annotations, template: template)
  }
}
