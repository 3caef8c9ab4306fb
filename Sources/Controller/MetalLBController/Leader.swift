import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import ServiceLifecycle
import Timekeeping

/// The service that runs the controller's reconcilers while this replica is the leader.
struct Leader: ServiceLifecycle.Service {
  let elector: LeaderElector
  /// A client that checks the lease deadline before every write.
  let client: APIClient
  let recorder: EventRecorder
  let options: ControllerOptions
  let metrics: ControllerMetrics
  let time: TimeSource
  let logger: Logger
  let readiness: @Sendable (_ failure: String?) -> Void
  let makeEndpoint: @Sendable () -> any FloatingIPCalling

  func run() async throws {
    readiness("waiting for leadership")
    do {
      try await cancelWhenGracefulShutdown { try await waitForLeadership() }
    } catch is CancellationError {
      return
    }
    readiness("loading the cluster state")
    try await ServiceGroup(parts: services(), logger: logger).run()
  }

  /// Waits for leadership. A standby replica reports ready once it sees that another replica holds the Lease.
  private func waitForLeadership() async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await elector.waitForLeadership() }
      group.addTask {
        while elector.holder.map({ $0 == elector.identity }) ?? true {
          try await time.sleep(for: .seconds(1))
        }
        readiness(nil)
        try await elector.waitForLeadership()
      }
      try await group.next()
      group.cancelAll()
    }
  }

  /// Informers come first, so that they stop last.
  private func services() -> [any ServiceLifecycle.Service] {
    let informers = Informers(client: client, options: options, time: time, logger: logger)
    let poolStatusAgenda = PoolStatusReconciler.Agenda(time: time)
    let retentionQueue = WorkQueue<SingleKey>(time: time)
    let reporter = AllocationReporter(
      namespace: options.namespace, states: informers.states.store, client: client, time: time,
      logger: logger)
    let serviceReconciler = ServiceReconciler(
      services: informers.services.store, namespace: options.namespace, client: client,
      recorder: recorder,
      loadBalancerClass: options.loadBalancerClass, metrics: metrics, reporter: reporter,
      time: time, logger: logger,
      onAllocationChange: {
        poolStatusAgenda.schedule()
        RetentionReconciler.schedule(in: retentionQueue)
      })
    let retentions = RetentionReconciler(
      namespace: options.namespace, configMaps: informers.retained.store,
      services: serviceReconciler,
      client: client)
    let pod = OwnPod(options.podName, namespace: options.namespace, client: client)
    let stateWriter = ConfigurationStateWriter(
      .controller, namespace: options.namespace, states: informers.states.store, client: client,
      time: time, logger: logger, owner: { try await pod.reference() })
    let stateQueue = WorkQueue<String>(time: time)
    stateWriter.reports.subscribe { stateQueue.add("state") }
    let floatingIPs = FloatingIPReconciler(
      options, informers: informers, client: client, endpoint: makeEndpoint(), recorder: recorder,
      metrics: metrics, time: time, logger: logger)
    let configuration = ConfigurationReconciler(
      follower: ConfigurationFollower(
        informers.configuration, nodes: { informers.nodeLabels },
        occupied: { informers.occupied },
        retained: { RetainedAddresses.entries(of: informers.retained.store.values.first) },
        bgpType: options.bgpType, time: time), recorder: recorder,
      metrics: metrics, time: time,
      logger: logger,
      apply: {
        serviceReconciler.configure($0)
        floatingIPs.configure($0.configuration)
      },
      report: {
        serviceReconciler.setOccupied($0.occupied)
        stateWriter.report($0)
        readiness(nil)
      })
    let poolStatusReconciler = PoolStatusReconciler(
      agenda: poolStatusAgenda, pools: informers.configuration.current.ipAddressPools.store,
      client: client, metrics: metrics, logger: logger,
      configuration: { configuration.current?.configuration },
      counters: { serviceReconciler.counters(ofPools: $0) })

    recorder.makeWay { _ in serviceReconciler.isBusy }
    informers.services.expectEchoes(
      of: { serviceReconciler.written($0) },
      areMany: { serviceReconciler.isBusy })
    informers.services.onChange { change in
      serviceReconciler.noteChange(change)
      floatingIPs.note(change.key)
      if change.old?.spec?.clusterIPs != change.new?.spec?.clusterIPs,
        let current = configuration.current?.configuration,
        [change.old, change.new].flatMap({ $0?.parsedClusterIPs ?? [] })
          .contains(where: { current.pool(containing: $0) != nil })
      {
        configuration.schedule()
      }
    }
    informers.speakerStates.onChange { change in
      if change.old?.status?.extensions?.nodeAddresses
        != change.new?.status?.extensions?.nodeAddresses
      {
        configuration.schedule()
      }
    }
    informers.retained.onChange { _ in RetentionReconciler.schedule(in: retentionQueue) }
    informers.serviceCIDRs.onChange { _ in configuration.schedule() }
    informers.apiServerSlices.onChange { _ in configuration.schedule() }
    informers.configuration.onChange { configuration.schedule() }
    informers.configuration.current.ipAddressPools.onChange { _ in poolStatusAgenda.schedule() }
    informers.nodes.onChange { change in
      let isMoved = change.old?.status != change.new?.status || change.old?.spec != change.new?.spec
      if isMoved || change.old?.metadata.labels != change.new?.metadata.labels {
        configuration.schedule()
      }
    }
    informers.states.onChange { _ in
      stateQueue.add("state")
      reporter.schedule()
    }
    informers.layer2Statuses.onChange { change in
      serviceReconciler.noteStatus(change.new)
      if let service = change.new?.announcedService ?? change.old?.announcedService {
        floatingIPs.note(service)
      }
    }

    let secret = MemberlistSecret(options: options, client: client, logger: logger)
    let secretKey = SingleKey("memberlist secret")
    let secretQueue = WorkQueue<SingleKey>(time: time)
    secretQueue.add(secretKey)
    // Recreate a deleted Secret immediately, because speakers wait for it at startup.
    informers.memberlistSecret?.enqueue(into: secretQueue) { $0.new == nil ? secretKey : nil }
    return informers.all + [
      Controller(
        name: "secret", queue: secretQueue, logger: logger,
        reconcile: { _ in
          try await secret.ensure()
          return .done
        }),
      Controller(
        name: "configuration", queue: configuration.queue, logger: logger,
        ready: {
          try await informers.waitForSync()
          try await informers.waitForOccupiedAddresses(time)
          configuration.schedule()
        },
        reconcile: { _ in configuration.reconcile() }),
      Controller(
        name: "configurationState", queue: stateQueue, logger: logger,
        ready: { try await informers.states.waitForSync() },
        reconcile: { _ in try await stateWriter.reconcile() }),
      Controller(
        name: "allocationStatus", queue: reporter.queue, logger: logger,
        ready: { try await informers.states.waitForSync() },
        reconcile: { _ in try await reporter.reconcile() }),
      Controller(
        name: "retention", queue: retentionQueue, logger: logger,
        reconcile: { _ in try await retentions.reconcile() }),
      Controller(
        name: "poolStatus", queue: poolStatusAgenda.queue, logger: logger,
        reconcile: { _ in try await poolStatusReconciler.reconcile() }),
      Controller(
        name: "floatingIPs", queue: floatingIPs.queue, workers: FloatingIPReconciler.workers,
        logger: logger,
        ready: {
          try await informers.layer2Statuses.waitForSync()
          try await informers.nodes.waitForSync()
        }, reconcile: { try await floatingIPs.reconcile($0) }),
      Controller(
        name: "services", queue: serviceReconciler.queue, workers: ServiceReconciler.writers,
        executor: RequestThread.shared,
        logger: logger, reconcile: { try await serviceReconciler.reconcile($0) }),
    ]
  }
}
