import ConfigurationWatch
import ControllerRuntime
import KubernetesClient
import ServiceLifecycle

extension MetalLBControllerService {
  /// Creates the manager for one term of leadership.
  func makeLeaderManager(elector: LeaderElector) -> Manager {
    metrics.resetLeaderGauges()
    let manager = Manager(elector: elector, time: time, logger: logger)
    // A write may take as long as the slowest admission webhook. It still does not outlive the Lease, because the
    // manager cancels all requests when leadership ends.
    let client = manager.guardingWrites(of: client)
    let recorder = EventRecorder(
      client: client, component: "metallb-controller", time: time, logger: logger)
    // Our Role grants the Lease together with everything that upstream's rules lack. A controller that holds the Lease
    // is therefore meant to read all of its inputs.
    let informers = ControllerInformers(
      client: client, options: options, time: time, logger: logger,
      hasUpstreamRules: { elector.runsWithoutElection })
    manager.add(services: [recorder])
    manager.add(leaderServices: informers.allInformers)

    let configuration = ConfigurationReconciler(
      informers, tracker: informers.makeTracker(options: options, time: time),
      recorder: recorder, metrics: metrics, manager: manager)
    configuration.assessments.subscribe { [onReadinessChange] _ in onReadinessChange(nil) }
    let secret = MemberlistSecretReconciler(
      options: options, informer: informers.memberlistSecret, client: client, logger: logger,
      trigger: manager.makeTrigger())
    let state = ConfigurationStateReconciler(
      options, configurationStates: informers.controllerState, configuration: configuration,
      metricsEndpoint: metricsEndpoint, client: client, manager: manager)
    let services = ServiceReconciler(
      options, informers: informers, configuration: configuration, stateReconciler: state,
      client: client, recorder: recorder, metrics: metrics, manager: manager)
    let retention = RetentionReconciler(
      namespace: options.namespace, configMaps: informers.retainedAddresses, services: services,
      client: client, manager: manager)
    let resourceStatus = ResourceStatusReconciler(
      informers, configuration: configuration,
      services: services, client: client, metrics: metrics, manager: manager)
    let floatingIPs = FloatingIPReconciler(
      options, informers: informers, configuration: configuration, client: client,
      hookClient: makeFloatingIPClient(), recorder: recorder, metrics: metrics, manager: manager)
    let releasedStates = ReleasedStateReconciler(
      speakerStates: informers.cluster.speakerStates, client: client, manager: manager)
    let forecast = ForecastReconciler(
      marking: options.podMarking, speakerStates: informers.cluster.speakerStates,
      configuration: configuration,
      metrics: metrics, manager: manager)

    // Services stop in reverse order, so this one stops after the reconcilers, and before the Lease is released.
    let lastWrite = ClosureService {
      try await gracefulShutdown()
      await retention.recordAllServices()
    }
    manager.add(services: [lastWrite])
    manager.add(secret, name: "secret")
    manager.add(configuration, name: "configuration", watchdog: watchdog)
    manager.add(state, name: "configurationState")
    manager.add(releasedStates, name: "releasedStates")
    manager.add(forecast, name: "forecast")
    manager.add(retention, name: "retention")
    manager.add(resourceStatus, name: "resourceStatus")
    manager.add(floatingIPs, name: "floatingIPs")
    manager.add(services, name: "services", watchdog: watchdog)
    return manager
  }
}
