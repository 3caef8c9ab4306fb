/// The generation of an image, which decides about the flags, probes and metrics of controller and speakers. This
/// operator also runs upstream's images of any release.
enum ImageGeneration: Sendable, Hashable, Comparable {
  /// Upstream's 0.12 and older: the ConfigMap `config` is named by a flag.
  case configMap
  /// Upstream's 0.13 to 0.15: metrics over HTTP, whose page answers probes as well.
  case plainMetrics
  /// Upstream's 0.16.0: metrics over HTTPS for known users only, and no flag for a port for probes.
  case secureMetrics
  /// Upstream's 0.16.1: a port for probes.
  case healthPort
  /// Ours, and later ones of upstream: repeated gratuitous ARP.
  case current

  private static let firstWithObjects = SemanticVersion(0, 13, 0)
  private static let firstWithSecureMetrics = SemanticVersion(0, 16, 0)
  private static let firstWithHealthPort = SemanticVersion(0, 16, 1)

  /// - Parameter tag: the tag of an upstream image. One that is no release, such as `main`, counts as the newest.
  init(upstreamTag tag: String?) {
    guard let tag,
      let version = SemanticVersion(tag.hasPrefix("v") ? String(tag.dropFirst()) : tag),
      version <= Self.firstWithHealthPort
    else {
      self = .current
      return
    }
    if version < Self.firstWithObjects {
      self = .configMap
    } else if version < Self.firstWithSecureMetrics {
      self = .plainMetrics
    } else {
      self = version < Self.firstWithHealthPort ? .secureMetrics : .healthPort
    }
  }
}

extension OperatorEnvironment.Images {
  var controllerGeneration: ImageGeneration { generation(controller, ComponentName.controller) }
  var speakerGeneration: ImageGeneration { generation(speaker, ComponentName.speaker) }

  private func generation(_ image: ImageReference, _ component: String) -> ImageGeneration {
    isUpstreams(image, component) ? ImageGeneration(upstreamTag: image.tag) : .current
  }
}
