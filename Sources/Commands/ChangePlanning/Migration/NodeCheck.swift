import Announcement
package import KubernetesAPI
import MetalLBAPI

/// Checks that the nodes can run the new image, before an installer deletes the workloads of upstream's chart.
///
/// An installer cannot undo that deletion, and some react to a timeout by also deleting the new workloads. The chart's
/// hook Job therefore runs the image once on each node, and fails while upstream is still intact.
package struct NodeCheck: Sendable {
  /// The error with which the Job stops the migration.
  package struct Failure: Error, CustomStringConvertible {
    package let description: String

    package init(messages: [String]) {
      description = """
        upstream keeps running, because \(messages.joined(separator: "; ")); fix the problem and \
        repeat the upgrade, or set the chart value checkNodes to false
        """
    }
  }

  private static let name = "node-check"

  /// The Pods for the nodes that have none yet. The Job owns them, so its retries reuse them.
  package private(set) var podsToCreate: [JSONValue] = []
  /// A message for each node that cannot run the image.
  package private(set) var failures: [String] = []
  /// The nodes whose Pod has no result yet.
  package private(set) var pendingNodes: Set<String> = []

  /// Whether no node is left to wait for.
  package var isFinished: Bool { podsToCreate.isEmpty && pendingNodes.isEmpty }

  /// Returns whether a Pod in MetalLB's namespace is a controller or a speaker of upstream's chart.
  package static func isReplaced(_ pod: Pod) -> Bool {
    let isFromOperator = pod.metadata.labels["component"] != nil
    let isActive = !pod.hasExited && pod.metadata.deletionTimestamp == nil
    return [.controller, .speaker].contains(pod.component) && !isFromOperator && isActive
  }

  /// Selects the ready nodes that run upstream's Pods or that fit the Job, which has the controller's placement.
  ///
  /// - Parameters:
  ///   - jobPod: The Pod that runs the check.
  ///   - otherImages: The images of the BGP backend, which only the nodes of speakers need.
  ///   - pods: The Pods in MetalLB's namespace.
  package init(jobPod: Pod, otherImages: [String], pods: [Pod], nodes: [Node]) throws {
    let replacedByNode = Dictionary(grouping: pods.filter(Self.isReplaced)) { $0.spec?.nodeName }
    let owners = jobPod.metadata.ownerReferences.map {
      OwnerReference(apiVersion: $0.apiVersion, kind: $0.kind, name: $0.name, uid: $0.uid)
    }
    let checks = pods.filter {
      $0.metadata.labels["component"] == Self.name && $0.metadata.ownerReferences == owners
    }
    let checksByNode = Dictionary(grouping: checks) { $0.spec?.nodeName }
    for node in nodes where node.isReady {
      let name = node.metadata.name
      let replaced = replacedByNode[name, default: []]
      guard !replaced.isEmpty || jobPod.spec?.fits(node) == true else { continue }
      if let check = checksByNode[name]?.first {
        record(check, on: name)
      } else {
        let hasSpeaker = replaced.contains { $0.component == .speaker }
        podsToCreate.append(
          try Self.pod(
            on: name, like: jobPod, otherImages: hasSpeaker ? otherImages : [],
            usesHostNetwork: hasSpeaker, owners: owners))
      }
    }
  }

  private mutating func record(_ check: Pod, on node: String) {
    // A kubelet that rejects this Pod for lack of resources would still admit a speaker, which has a higher priority.
    if check.status?.reason?.hasPrefix("OutOf") == true { return }
    if check.status?.phase == "Failed" {
      return failures.append("node \(node) cannot run a Pod (\(check.status?.reason ?? "Failed"))")
    }
    // An admission webhook may have added other containers.
    for container in check.spec?.containers ?? [] where container.name.hasPrefix("image-") {
      let state = check.status?.containerStatuses?.first { $0.name == container.name }?.state
      if state?[path: ["terminated", "exitCode"]] == 0 { continue }
      let problem = state?["waiting"] ?? state?["terminated"]
      guard let reason = problem?["reason"]?.stringValue,
        !["ContainerCreating", "PodInitializing"].contains(reason)
      else {
        pendingNodes.insert(node)
        continue
      }
      let details = problem?["message"]?.stringValue.map { ": \($0)" } ?? ""
      failures.append(
        "node \(node) cannot run the image \(container.image ?? "") (\(reason)\(details))")
    }
  }

  private static func pod(
    on node: String, like jobPod: Pod, otherImages: [String], usesHostNetwork: Bool,
    owners: [OwnerReference]
  ) throws -> JSONValue {
    let source = jobPod.spec?.containers?.first { $0.command?.first == "/metallb" }
    var spec = PodSpec()
    spec.containers = ([source?.image ?? ""] + otherImages).enumerated().map { index, image in
      var container = Container(name: "image-\(index)", image: image)
      container.command = index == 0 ? ["/metallb", "--version"] : ["/bin/sh", "-c", "true"]
      container.resources = source?.resources
      container.securityContext = source?.securityContext
      return container
    }
    spec.nodeName = node
    spec.tolerations = [Toleration(operator: .exists)]
    // The service account lists the image pull Secrets.
    spec.serviceAccountName = jobPod.spec?.serviceAccountName
    spec.automountServiceAccountToken = false
    // The node of a speaker may lack a network plugin, and without speakers, Pod Security may forbid the host network.
    spec.hostNetwork = usesHostNetwork
    spec.securityContext = jobPod.spec?.securityContext
    var metadata = ObjectMeta(name: "", namespace: jobPod.metadata.namespace)
    metadata.generateName = "metallb-\(name)-"
    metadata.labels = ["app": "metallb", "component": name]
    metadata.ownerReferences = owners
    var pod = try Pod(metadata: metadata, spec: spec).jsonValue()
    pod[path: ["spec", "restartPolicy"]] = "OnFailure"
    return pod
  }
}
