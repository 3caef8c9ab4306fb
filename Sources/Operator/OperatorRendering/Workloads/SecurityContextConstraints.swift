package import KubernetesAPI

/// `security.openshift.io/v1 SecurityContextConstraints`: the privileges that Pods may request on OpenShift.
package enum SecurityContextConstraints {
  package static let resource = ResourceKind(
    group: "security.openshift.io", version: "v1", kind: "SecurityContextConstraints",
    plural: "securitycontextconstraints", isNamespaced: false)
  /// The Pod annotation that requires a specific SCC for the Pod.
  static let requiredAnnotation = "openshift.io/required-scc"
  /// The built-in SCC for unprivileged Pods, which assigns a user from the namespace's range.
  static let restricted = "restricted-v2"
  /// The built-in SCC that frr-k8s uses, as it does upstream.
  static let privileged = "privileged"

  /// Returns constraints that allow only host networking and the speaker's capabilities.
  ///
  /// With FRR in the Pod, they also allow FRR's capabilities and the default container capabilities, which FRR needs to
  /// switch to its own user. The role of the speaker's service account permits the use of these constraints.
  ///
  /// The constraints also allow ``RenderingInput/capabilitiesInUse``, because OpenShift would otherwise reject a
  /// speaker Pod that is recreated from an earlier template. They allow an optional capability even while another policy
  /// rejects it, so that a dry run can detect the end of that rejection.
  static func speaker(_ input: RenderingInput) -> RenderedObject {
    var input = input
    input.capabilityRejections = [:]
    let needed =
      input.runsFRRInSpeaker ? FRRContainers.capabilities : SpeakerDaemonSet.capabilities(input)
    // Keep only capabilities that a speaker can need, so that users cannot gain others by editing the DaemonSet.
    let retained = input.capabilitiesInUse.intersection(FRRContainers.capabilities + ["SYS_NICE"])
    let capabilities = needed + retained.subtracting(needed).sorted()
    let allowsFRR = Set(capabilities).isSuperset(of: FRRContainers.capabilities)
    return RenderedObject(
      resource,
      [
        "metadata": [
          "name": .string(ObjectName.speakerSecurityContextConstraints),
          "annotations": [
            "kubernetes.io/description": """
            Allows MetalLB speakers to use the host network and raw sockets.
            """
          ],
        ],
        "allowHostDirVolumePlugin": false,
        "allowHostIPC": false,
        "allowHostNetwork": true,
        "allowHostPID": false,
        "allowHostPorts": true,
        "allowPrivilegeEscalation": false,
        "allowPrivilegedContainer": false,
        "allowedCapabilities": .strings(capabilities),
        "defaultAddCapabilities": [],
        "fsGroup": ["type": "RunAsAny"],
        "readOnlyRootFilesystem": false,
        "requiredDropCapabilities": allowsFRR ? [] : ["ALL"],
        "runAsUser": ["type": "RunAsAny"],
        "seLinuxContext": ["type": "RunAsAny"],
        "supplementalGroups": ["type": "RunAsAny"],
        "users": [],
        "groups": [],
        "volumes": ["configMap", "downwardAPI", "emptyDir", "projected", "secret"],
      ])
  }
}

extension PodTemplateSpec {
  /// Creates a template whose Pods OpenShift admits only under the SCC `scc`, unless it is `nil`.
  ///
  /// Without this requirement, OpenShift prefers any higher-priority SCC that the service account may use. One example
  /// is `anyuid`, which assigns no user, so the kubelet would refuse to start a container that must not run as root.
  init(
    labels: [String: String], annotations: [String: String] = [:], spec: PodSpec, scc: String?,
    on platform: Platform
  ) {
    self.init(metadata: ObjectMeta(labels: labels, annotations: annotations), spec: spec)
    if platform == .openshift, let scc {
      metadata.annotations[SecurityContextConstraints.requiredAnnotation] = scc
    }
  }
}

extension PodSpec {
  /// The Linux capabilities that the Pod's containers and init containers add.
  package var addedCapabilities: Set<String> {
    let all = (initContainers ?? []) + (containers ?? [])
    return Set(all.flatMap { $0.securityContext?.capabilities?.add ?? [] })
  }
}
