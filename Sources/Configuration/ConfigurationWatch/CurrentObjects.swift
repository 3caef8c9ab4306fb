package import ClusterConfiguration
package import ControllerRuntime
package import KubernetesAPI
package import KubernetesClient
package import Logging
package import MetalLBAPI
package import Timekeeping

/// Watches the objects of all current kinds (``ConfigurationSources/currentKinds``) in one namespace.
package struct CurrentObjects: Sendable {
  /// The watch for one kind.
  private struct Watch: Sendable {
    var informer: any AnyInformer
    var onSpecificationChange: @Sendable (@escaping @Sendable () -> Void) -> Void
    var fill: @Sendable (inout ConfigurationSources) -> Void
  }

  package let ipAddressPools: Informer<IPAddressPool>
  package let l2Advertisements: Informer<L2Advertisement>
  private let watches: [Watch]

  /// - Parameter required: kinds that must be readable. Others count as empty when they are missing or forbidden.
  package init(
    client: APIClient, namespace: String, required: Set<ResourceKind> = [], time: TimeSource,
    logger: Logger
  ) {
    func informer<R: KubernetesResource>(_ type: R.Type) -> Informer<R> {
      Informer(
        client: client, type, namespace: namespace, isOptional: !required.contains(R.resource),
        time: time, logger: logger)
    }
    let ipAddressPools = informer(IPAddressPool.self)
    let l2Advertisements = informer(L2Advertisement.self)
    let named: [any AnyInformer] = [ipAddressPools, l2Advertisements]
    func watch<Kind: AnyConfiguringKind>(_ kind: Kind) -> Watch {
      let informer =
        named.lazy.compactMap { $0 as? Informer<Kind.Object> }.first ?? informer(Kind.Object.self)
      let place = kind.objects
      return Watch(
        informer: informer, onSpecificationChange: informer.onSpecificationChange,
        fill: { sources in
          let objects = informer.store.values
          // A kind that was never readable stays unknown.
          if informer.unavailable == nil || !objects.isEmpty { sources[keyPath: place] = objects }
        })
    }
    self.ipAddressPools = ipAddressPools
    self.l2Advertisements = l2Advertisements
    watches = ConfigurationSources.currentKinds.map { watch($0) }
  }

  package var informers: [any AnyInformer] { watches.map(\.informer) }

  /// Calls the handler after changes of specifications only, as the status may change with every Service.
  package func onSpecificationChange(_ handler: @escaping @Sendable () -> Void) {
    for watch in watches { watch.onSpecificationChange(handler) }
  }

  /// Adds the cached objects to the sources.
  package func fill(_ sources: inout ConfigurationSources) {
    for watch in watches { watch.fill(&sources) }
  }
}

extension Informer {
  fileprivate func onSpecificationChange(_ handler: @escaping @Sendable () -> Void) {
    onChange { change in
      guard
        change.isGenerationChange || change.old?.metadata.labels != change.new?.metadata.labels
      else { return }
      handler()
    }
  }
}
