import ControllerRuntime
import KubernetesClient
import PrometheusMetrics

@testable import MetalLBSpeaker

extension SpeakerCore {
  /// Creates a core whose informers never run, for tests of a single component.
  static func idle(manager: Manager, options: SpeakerOptions, client: APIClient) throws
    -> SpeakerCore
  {
    let (time, logger, registry) = (
      manager.time, manager.logger, PrometheusRegistry.withHelpTexts()
    )
    let informers = SpeakerInformers(client: client, options: options, time: time, logger: logger)
    return SpeakerCore(
      manager: manager, options: options, informers: informers,
      gossip: try SpeakerGossip(
        options: options, informers: informers, metrics: registry, time: time, logger: logger),
      metrics: SpeakerMetrics(factory: registry, node: options.nodeName), fetchProxyStatus: { nil })
  }
}
