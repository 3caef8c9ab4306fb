import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI
import ServiceAssignment

/// The advice that `status` and `explain` share.
extension CommandBuilder {
  func inspectAdvice(node: String) -> Advice {
    .nextStep("inspect the node", command: kubectl("describe node \(node)"))
  }

  func inspectAdvice(for pod: Pod) -> Advice {
    .nextStep(
      "inspect the Pod",
      command: kubectl("describe pod \(pod.metadata.name)", in: pod.metadata.namespace))
  }

  func readLogAdvice(for pod: Pod) -> Advice {
    .nextStep(
      "read the Pod's log",
      command: kubectl("logs \(pod.metadata.name)", in: pod.metadata.namespace))
  }

  var checkGossipAdvice: Advice {
    .nextStep("check which speakers can reach each other", command: metallb("status nodes"))
  }

  /// Advice for speakers that have different gossip keys. Upstream's speakers read the key only when they start.
  func gossipKeyAdvice(in cluster: ClusterSnapshot) -> Advice {
    .nextStep(
      "check that all speakers use the same memberlist Secret, and restart them to load its current key",
      command: cluster.components?[.speaker].map {
        kubectl("rollout restart daemonset \($0.objectName)", in: cluster.location.namespace)
      })
  }

  /// Returns the next steps for one of MetalLB's Pods that is not ready or has restarted.
  func repairAdvice(for pod: Pod) -> [Advice] {
    guard let restart = pod.lastRestart else { return [inspectAdvice(for: pod)] }
    guard restart.cause != "OOMKilled" else {
      return [
        .nextStep(
          "raise the memory limit of the \(pod.component?.rawValue ?? "Pod"), or free memory on its node"
        ),
        inspectAdvice(for: pod),
      ]
    }
    let logs: ShellCommand = "logs \(pod.metadata.name) -c \(restart.container) --previous"
    return [
      .nextStep(
        "read the log of the container that exited",
        command: kubectl(logs, in: pod.metadata.namespace))
    ]
  }

  func unresponsiveSpeakerAdvice(on node: String, in cluster: ClusterSnapshot) -> [Advice] {
    let check = Advice.nextStep(
      "check that \(node) is up and can reach the API server",
      command: kubectl("describe node \(node)"))
    guard let pod = cluster.speaker(on: node) else { return [check] }
    return [check, readLogAdvice(for: pod)]
  }

  func repairAdvice(for session: SessionReport.Session) -> Advice {
    if let step = session.nextStep { return .nextStep(step) }
    return .nextStep(
      "inspect the sessions", command: metallb("peers \(session.peer)"))
  }

  /// Advice to enable strict ARP and restart kube-proxy. It is not labeled as a fix, because Kubernetes distributions
  /// differ in how they write and manage the kube-proxy ConfigMap.
  var enableStrictARPAdvice: Advice {
    .nextStep(
      "set ipvs.strictARP to true and restart kube-proxy",
      command: [
        kubectl("edit configmap kube-proxy", in: "kube-system"),
        kubectl("rollout restart daemonset kube-proxy", in: "kube-system"),
      ].chained)
  }

  /// Returns advice to rename a misspelled annotation, or to edit the Service if that is not possible.
  func correctionAdvice(for warning: AnnotationWarning, of service: Service) -> Advice {
    let value = service.metadata.annotations[warning.key] ?? ""
    // A command with an escaped value would be too hard to review before pasting.
    let rename = warning.replacement.map {
      kubectl(
        "annotate service \(service.metadata.name) \(warning.key)- \($0)=\(value)",
        in: service.metadata.namespace)
    }
    guard let rename, !rename.isOmitted, value.escapedForDisplay == value else {
      return .nextStep("correct the Service", command: edit(service: service.namespacedName))
    }
    return .nextStep(
      "rename the annotation, which may change the Service's address", command: rename)
  }

  /// Returns advice to edit an object that is invalid or probably misconfigured.
  func editAdvice(for reference: ObjectReference) -> Advice {
    .nextStep("correct the \(reference.kind ?? "object")", command: edit(reference))
  }

  func replaceAddressesAdvice(for pool: ConfiguredPool) -> Advice {
    .nextStep(
      "replace the addresses of pool \(pool.name) with unused addresses on your network",
      command: edit(pool.source.reference))
  }

  /// Returns advice on how to make an address available in a full pool.
  ///
  /// - Parameter editCommand: The command that edits the pool.
  func fullPoolAdvice(pool: String, editCommand: ShellCommand) -> [Advice] {
    [
      .nextStep("add addresses to the pool", command: editCommand),
      .nextStep(
        "alternatively, delete one of the Services that use the pool",
        command: metallb("status pools \(pool)")),
    ]
  }

  /// Returns advice for a missing MetalLB resource. Only Helm has a record of its settings.
  func restoreMetalLBAdvice(in namespace: String, helmRelease: String?, isOperatorReady: Bool)
    -> Advice
  {
    guard let release = helmRelease else {
      return .nextStep(
        "apply the MetalLB resource from your files or your backup, or create one with the default settings",
        command: apply(MetalLB.resource, MetalLB.singletonName, in: namespace, spec: nil))
    }
    // A rollback to the current revision recreates its objects, and needs no copy of the chart.
    let command: ShellCommand =
      "helm -n \(namespace) rollback \(release) $(helm -n \(namespace) get all \(release) --template '{{.Release.Version}}')"
    // Helm's connection options differ from those of kubectl.
    guard clusterOptions == "", isOperatorReady else {
      return .nextStep(
        "with Helm connected to this cluster, apply the current revision of the release again",
        command: command)
    }
    return .fix(command, caveat: "this also reverts manual changes to the release's other objects")
  }

  /// Returns advice to create a pool, with example addresses for the user to replace.
  func createPoolAdvice(in namespace: String) -> Advice {
    let spec: JSONValue = ["addresses": ["192.0.2.240-192.0.2.250"]]
    return .nextStep(
      "create a pool, replacing the example range with unused addresses on your network",
      command: apply(IPAddressPool.resource, "first", in: namespace, spec: spec))
  }

  /// Returns advice to create a BGPPeer, with an example address and AS numbers for the user to replace.
  func createPeerAdvice(in namespace: String) -> Advice {
    let spec: JSONValue = ["myASN": 64_512, "peerASN": 64_513, "peerAddress": "192.0.2.1"]
    return .nextStep(
      "create a BGPPeer, replacing the example address and ASNs with your own",
      command: apply(BGPPeer.resource, "router", in: namespace, spec: spec))
  }

  /// Returns advice to configure a pool so that it treats `externalIPs` as an address request.
  func allowExternalIPsAdvice(for pool: ConfiguredPool) -> Advice {
    .nextStep(
      "set spec.extensions.externalIPs to Request in pool \(pool.name); this applies to Services without an address",
      command: patchExtensionsCommand(for: pool, ["externalIPs": "Request"]))
  }

  /// Returns a command that changes `spec.extensions` of a pool, or nil if the pool is not an IPAddressPool.
  func patchExtensionsCommand(for pool: ConfiguredPool, _ extensions: JSONValue) -> ShellCommand? {
    let reference = pool.source.reference
    guard reference.kind == IPAddressPool.resource.kind else { return nil }
    let patch: JSONValue = ["spec": ["extensions": extensions]]
    return mergePatch("ipaddresspool \(pool.name)", in: reference.namespace, patch)
  }
}
