import ControllerRuntime
import MetalLBAPI

extension MetalLBSpeakerService {
  /// Creates the reconciler for layer 2.
  func makeLayer2Reconciler(
    manager: Manager, informers: SpeakerInformers, gossip: SpeakerGossip,
    core: SpeakerCore, statuses: StatusContext, recorder: EventRecorder
  ) -> Layer2Reconciler {
    let events = AnnouncementEventRecorder(
      protocolName: "layer2", node: options.nodeName, metrics: metrics, recorder: recorder,
      logger: manager.logger)
    return Layer2Reconciler(
      manager: manager, backend: backends.layer2, options: options, client: client,
      informers: informers, gossip: gossip, core: core,
      statuses: statuses,
      events: events, metrics: metricsFactory, runProbe: backends.runProbe)

  }

  /// Creates the reconciler for BGP, or returns nil if there is no BGP backend. If the backend uses FRR, this
  /// method also adds it to the manager.
  func makeBGPReconciler(
    manager: Manager, informers: SpeakerInformers, core: SpeakerCore, statuses: StatusContext,
    recorder: EventRecorder
  ) -> BGPReconciler? {
    let events = AnnouncementEventRecorder(
      protocolName: "bgp", node: options.nodeName, metrics: metrics, recorder: recorder,
      logger: manager.logger)
    let frr: (any FRRInstance)? =
      switch options.bgpType {
      case .native: nil
      case .frr: FRRSidecar(options, time: manager.time)
      case .frrK8s:
        FRRK8sInstance(
          options, client: client, nodes: informers.nodes.store, time: manager.time,
          logger: manager.logger)
      }
    let frrReconciler = frr.map {
      FRRReconciler(
        manager: manager, frr: $0, options: options, informers: informers, core: core,
        events: events)
    }
    if let frrReconciler { manager.add(frrReconciler, name: "frr") }
    guard let backend = backends.bgp ?? frrReconciler else { return nil }
    return BGPReconciler(
      manager: manager, backend: backend, bfdDaemon: backends.bfd, options: options, client: client,
      informers: informers, core: core, statuses: statuses,
      events: events,
      connections: backends.readConnections)
  }
}
