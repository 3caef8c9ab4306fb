package import KubernetesAPI
import MetalLBAPI

extension Container {
  /// Whether the image is an upstream speaker image. Upstream has one image per component, including in third-party
  /// builds (`metallb-speaker`), whereas this project has a single image.
  package var isUpstreamSpeaker: Bool { imageNameAndTag.first?.hasSuffix("speaker") ?? false }

  /// The last path component of the image's name, followed by the tag if there is one.
  package var imageNameAndTag: [Substring] {
    let path = (image ?? "").split(separator: "@", maxSplits: 1).first ?? ""
    return (path.split(separator: "/").last ?? "").split(separator: ":")
  }
}

extension ConfigurationSources {
  /// Returns the names of the IPAddressPools that enable `localSharing`, but did not in `before`.
  package func poolsEnablingLocalSharing(since before: ConfigurationSources) -> [String] {
    localSharingPools.subtracting(before.localSharingPools).sorted()
  }

  private var localSharingPools: Set<String> {
    Set(ipAddressPools.filter { $0.spec.extensions?.localSharing == .enabled }.map(\.metadata.name))
  }

  /// Returns why `localSharing` cannot be enabled, or nil if no upstream speaker is present.
  ///
  /// The rule applies only to changes. An upstream speaker that appears later must not take the address from a Service.
  ///
  /// - Parameter pods: The Pods in MetalLB's namespace.
  package static func localSharingDenial(pods: [Pod]) -> String? {
    let upstream = pods.filter { pod in
      let labels = pod.metadata.labels
      return (labels["component"] ?? labels["app.kubernetes.io/component"]) == "speaker"
        && pod.spec?.containers?.contains(where: \.isUpstreamSpeaker) == true
    }
    guard let node = upstream.compactMap(\.spec?.nodeName).min() else { return nil }
    return
      "spec.extensions.localSharing: node \(node) runs an upstream MetalLB speaker, which elects a node for each Service separately, so two nodes could announce a shared address: enable the setting after all speakers have been replaced"
  }
}
