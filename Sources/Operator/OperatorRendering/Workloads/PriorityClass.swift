package import KubernetesAPI
import MetalLBAPI

/// The built-in Kubernetes priority classes for Pods that are critical to a node or a cluster.
///
/// By default, the speakers and the controller have one of these classes and a CPU request. Without the request, a
/// busy Pod can starve a speaker of CPU time. The speaker then stops replying to ARP and NDP requests, but no
/// failover occurs. Without the class, the CPU request can leave a speaker pending on a full node. The default
/// CPU and memory requests are therefore only set together with the class.
enum CriticalPriority: String {
  case node = "system-node-critical"
  case cluster = "system-cluster-critical"
}

/// Whether a namespace admits a workload's Pods with their default ``CriticalPriority`` and resource requests.
///
/// The operator does not retry after a rejection. Otherwise, the result would flip whenever an exiting Pod frees up
/// quota, and every change would restart the Pods. The associated values are the API server's messages.
package enum PriorityAdmission: Sendable, Hashable {
  case admitted
  /// Pods run with the class but without the default requests, typically because of a LimitRange.
  case requestRejected(String)
  /// Pods run with neither the priority class nor the requests. The API server can be configured to reserve the
  /// critical classes for other namespaces, and quotas can limit their use.
  case classRejected(String)
  /// The operator cannot determine whether the Pods would be admitted. To avoid a rejection, it omits both the
  /// priority class and the requests.
  case unknown

  /// The workload annotation that records why the priority class was rejected. It preserves the result across
  /// operator restarts.
  package static let classRejectionAnnotation = "metallb.io/priority-class-rejected"
  /// The workload annotation that records why the default requests were rejected.
  package static let requestRejectionAnnotation = "metallb.io/requests-rejected"

  /// Recovers the admission result from a live workload's annotations and Pod template.
  package init(annotations: [String: String], template: PodTemplateSpec?) {
    if let message = annotations[Self.classRejectionAnnotation] {
      self = .classRejected(message)
    } else if let message = annotations[Self.requestRejectionAnnotation] {
      self = .requestRejected(message)
    } else {
      let priority = template?.spec.priorityClassName.flatMap(CriticalPriority.init)
      self = priority == nil ? .unknown : .admitted
    }
  }
}

/// The priority class and the default requests of one workload's Pods.
struct PodPriority {
  var className: String?
  /// The default resource requests for the containers that need guaranteed CPU time. The user's settings override them.
  var resources: JSONValue?
  /// The annotations that record a rejection on the workload.
  var annotations: [String: String] = [:]
}

extension RenderingInput {
  /// Returns the priority of a workload's Pods. An empty class name in the MetalLB object means no class.
  func priority(of component: String) -> PodPriority {
    let isPerNode = [ComponentName.speaker, ComponentName.frrK8s].contains(component)
    let defaultClass: CriticalPriority = isPerNode ? .node : .cluster
    let configured = configuredPriorityClass(of: component)
    let admission = priorityAdmissions[component] ?? .admitted
    if configured == nil {
      if admission == .unknown { return PodPriority() }
      if case .classRejected(let message) = admission {
        return PodPriority(annotations: [PriorityAdmission.classRejectionAnnotation: message])
      }
    }
    let name = configured ?? defaultClass.rawValue
    guard CriticalPriority(rawValue: name) != nil else {
      return PodPriority(className: name.isEmpty ? nil : name)
    }
    if case .requestRejected(let message) = admission {
      return PodPriority(
        className: name, annotations: [PriorityAdmission.requestRejectionAnnotation: message])
    }
    return PodPriority(className: name, resources: ["requests": ["cpu": "100m", "memory": "64Mi"]])
  }

  /// Returns the priority class that the MetalLB object specifies for a workload, if any.
  package func configuredPriorityClass(of component: String) -> String? {
    let isController = component == ComponentName.controller
    return (isController ? spec.controllerConfig : spec.speakerConfig)?.priorityClassName
  }
}

extension Workloads {
  /// Returns a sample Pod for a dry run. The dry run tests whether the namespace admits a workload's priority class
  /// and resources.
  ///
  /// The Pod needs no privileges. The result of the dry run therefore does not depend on whether the namespace's Pod
  /// Security labels or the SecurityContextConstraints are already in place.
  package static func dryRunPod(of component: String, _ input: RenderingInput) -> Pod {
    let template =
      switch component {
      case ComponentName.speaker: SpeakerDaemonSet.render(input).spec?.template
      case ComponentName.frrK8s: FRRK8sDaemonSet.render(input).spec?.template
      case ComponentName.statusCleaner: StatusCleaner.deployment(input).spec?.template
      default: ControllerDeployment.render(input).spec?.template
      }
    var metadata = template?.metadata ?? ObjectMeta()
    (metadata.name, metadata.namespace) = ("\(component)-sample", input.namespace)
    metadata.annotations[SecurityContextConstraints.requiredAnnotation] = nil
    var pod = template?.spec ?? PodSpec()
    pod.hostNetwork = nil
    pod.runtimeClassName = nil
    pod.securityContext = .unprivileged(on: input.platform)
    pod.initContainers = pod.initContainers?.map(removingPrivileges)
    pod.containers = pod.containers?.map(removingPrivileges)
    return Pod(metadata: metadata, spec: pod)
  }

  private static func removingPrivileges(from container: Container) -> Container {
    var container = container
    container.securityContext = .restricted()
    // Since Kubernetes 1.34, Pod Security forbids probes that specify a host.
    for probe in [\Container.livenessProbe, \.readinessProbe, \.startupProbe] {
      container[keyPath: probe]?.httpGet?.host = nil
    }
    return container
  }
}
