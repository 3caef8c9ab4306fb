/// The generation of an image, which determines the flags, probes and metrics of the controller and the speakers. The
/// operator can also run upstream images of any release.
enum ImageGeneration: Sendable, Hashable, Comparable {
  /// Upstream releases up to 0.12, which take the name of the `config` ConfigMap as a flag.
  case configMap
  /// Upstream 0.13 to 0.15, which serve metrics over HTTP and use the metrics endpoint for probes.
  case plainMetrics
  /// Upstream 0.16.0, which serves authenticated metrics over HTTPS and has no flag for a probe port.
  case secureMetrics
  /// Upstream 0.16.1, which adds a probe port.
  case healthPort
  /// Our images and later upstream releases, which add periodic gratuitous ARP.
  case current

  /// - Parameter tag: The tag of an upstream image. A tag that is not a version number, such as `main`, is treated as
  ///   the newest generation.
  init(upstreamTag tag: String?) {
    let version = tag.flatMap { SemanticVersion($0.hasPrefix("v") ? String($0.dropFirst()) : $0) }
    switch version {
    case (..<SemanticVersion(0, 13, 0))?: self = .configMap
    case (..<SemanticVersion(0, 16, 0))?: self = .plainMetrics
    case (..<SemanticVersion(0, 16, 1))?: self = .secureMetrics
    case SemanticVersion(0, 16, 1)?: self = .healthPort
    default: self = .current
    }
  }
}

extension OperatorEnvironment.Images {
  var controllerGeneration: ImageGeneration {
    generation(of: controller, component: ComponentName.controller)
  }
  var speakerGeneration: ImageGeneration {
    generation(of: speaker, component: ComponentName.speaker)
  }

  private func generation(of image: ImageReference, component: String) -> ImageGeneration {
    isUpstreamImage(image, for: component) ? ImageGeneration(upstreamTag: image.tag) : .current
  }
}
