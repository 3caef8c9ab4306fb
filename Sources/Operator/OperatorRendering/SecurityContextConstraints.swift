package import KubernetesAPI

/// `security.openshift.io/v1 SecurityContextConstraints`: the privileges that Pods may request on OpenShift.
package enum SecurityContextConstraints {
  package static let resource = ResourceKind(
    group: "security.openshift.io", version: "v1", kind: "SecurityContextConstraints",
    plural: "securitycontextconstraints", isNamespaced: false)

  /// Returns constraints that allow only host networking and the speaker's capabilities.
  ///
  /// With FRR in the Pod, they also allow FRR's capabilities and the default container capabilities, which FRR needs to
  /// switch to its own user. The role of the speaker's service account permits the use of these constraints.
  static func speaker(_ input: RenderingInput) -> RenderedObject {
    let capabilities =
      input.runsFRRInSpeaker ? FRRContainers.capabilities : SpeakerDaemonSet.capabilities(input)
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
        "requiredDropCapabilities": input.runsFRRInSpeaker ? [] : ["ALL"],
        "runAsUser": ["type": "RunAsAny"],
        "seLinuxContext": ["type": "RunAsAny"],
        "supplementalGroups": ["type": "RunAsAny"],
        "users": [],
        "groups": [],
        "volumes": ["configMap", "downwardAPI", "emptyDir", "projected", "secret"],
      ])
  }
}
