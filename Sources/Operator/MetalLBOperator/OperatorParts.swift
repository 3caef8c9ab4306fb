import ConfigurationWatch
import ControllerRuntime
import ErrorText
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import OperatorRendering
import ServiceLifecycle
import Timekeeping

/// The operator's components for one cluster: its informers, the mapping from changes to queue keys, and the reconciler
/// for each key.
struct OperatorParts: Sendable {
  let queue: WorkQueue<OperatorKey>
  /// `nil` on Kubernetes.
  let openShift: OpenShiftSettings?
  private let metalLBs: MetalLBObjects
  private let survey: PlatformSurvey
  private let recorder: EventRecorder
  private let informers: [any AnyInformer]
  private let installation: InstallationReconciler
  private let addressPools: AddressPoolReconciler
  private let refusals: RefusalReconciler

  /// - Parameter client: A client that writes only while this operator is the leader.
  init(
    _ facts: ClusterFacts, options: OperatorOptions, client: APIClient, time: TimeSource,
    logger: Logger
  ) {
    let namespace = options.environment.namespace
    let queue = WorkQueue<OperatorKey>(maximumDelay: .seconds(60), time: time)
    let openShift =
      facts.platform == .openshift
      ? OpenShiftSettings(client: client, time: time, logger: logger) : nil
    let settings = OperatorSettings(options.environment, openShift: openShift)
    let metalLBs = MetalLBObjects(
      informer: Informer(client: client, time: time, logger: logger), namespace: namespace)
    let objects = OwnedObjects(
      client: client, kinds: OwnedKinds.all(on: facts.platform), namespace: namespace, time: time,
      logger: logger
    ) { key, delay in
      guard key == .configuration(in: namespace) else {
        return queue.add(.installation, after: delay)
      }
      queue.add(.addressPools, after: delay)
      // The status of the MetalLB resource reports the conflict.
      queue.add(.installation)
    }
    let stalePods = StalePodRestarter(
      settings: settings, objects: objects, client: client, time: time, logger: logger)
    stalePods.accounts.enqueue(into: queue) {
      $0.old?.metadata.uid == $0.new?.metadata.uid ? nil : .installation
    }
    // These objects are read only to check whether they replace all entries of a user's ConfigMap.
    let currentObjects = CurrentObjects(
      client: client, namespace: namespace, time: time, logger: logger)
    let status = StatusWriter(client: client, time: time)
    recorder = EventRecorder(
      client: client, component: "metallb-operator", time: time, logger: logger)
    survey = PlatformSurvey(
      client: client, namespace: namespace, version: facts.version,
      interval: options.platformSurveyInterval, time: time, logger: logger,
      onChange: { queue.add(.installation) })
    let priorities = PriorityClasses(objects: objects, client: client, namespace: namespace)
    let speakerReports = SpeakerReports(
      client: client, namespace: namespace, time: time, logger: logger)
    speakerReports.enqueue(into: queue, .installation)
    let reporter = MetalLBReporter(
      status: status, recorder: recorder, survey: survey, priorities: priorities,
      speakerReports: speakerReports, logger: logger)

    installation = InstallationReconciler(
      metalLBs: metalLBs, settings: settings,
      installer: WorkloadInstaller(
        settings: settings, facts: facts, objects: objects,
        predecessor: PredecessorObjects(client: client, platform: facts.platform, logger: logger),
        priorities: priorities,
        clusterOwner: ClusterOwner(
          facts.clusterOwner, client: client, environment: options.environment),
        floatingIPPorts: { currentObjects.l2Advertisements.store.values.floatingIPPorts }),
      imagePull: ImagePull(
        settings: settings, objects: objects, client: client, time: time,
        onTimeout: { [recorder] message in
          guard let metalLB = metalLBs.current else { return }
          recorder.record(
            .warning, reason: EventReason.imagePullTimedOut.rawValue, message, on: metalLB)
        }),
      speakers: RunningSpeakers(objects: objects, client: client, namespace: namespace),
      pods: PodDiagnosis(
        objects: objects, client: client, namespace: namespace,
        interval: options.podDiagnosisInterval, time: time),
      sweep: FRRConfigurationSweep(
        client: client, namespace: namespace,
        external: options.environment.externalFRRK8sNamespace,
        isEarly: options.environment.images.areUpstreams, logger: logger),
      frrK8sDefinitions: FRRK8sDefinitions(client: client, logger: logger),
      webhookServer: WebhookServerSettings(
        settings: settings, owner: facts.deployment, objects: objects, client: client,
        restarts: options.restartsWebhookServers, logger: logger),
      networkOperator: openShift.map {
        NetworkOperatorHandover(openShift: $0, client: client, logger: logger)
      }, speakerReports: speakerReports, reporter: reporter,
      takeover: TakeoverCheck(
        settings: settings, platform: facts.platform, objects: objects, client: client,
        logger: logger),
      stalePods: stalePods, deadline: ProgressDeadline(limit: options.progressDeadline), time: time)
    addressPools = AddressPoolReconciler(
      metalLBs: metalLBs,
      addressPools: Informer(client: client, isOptional: true, time: time, logger: logger),
      currentObjects: currentObjects,
      configMaps: Informer(
        client: client, kind: ConfigMap.resource, namespace: namespace, time: time, logger: logger),
      objects: objects, status: status, recorder: recorder, logger: logger)
    refusals = RefusalReconciler(metalLBs: metalLBs, reporter: reporter)

    self.queue = queue
    self.openShift = openShift
    self.metalLBs = metalLBs
    informers =
      [
        metalLBs.informer, addressPools.addressPools, addressPools.configMaps,
        speakerReports.states, stalePods.accounts,
      ]
      + currentObjects.informers + objects.informers + (openShift?.informers ?? [])
    enqueueChanges(of: objects)
  }

  /// The services that run alongside the reconcilers.
  var services: [any ServiceLifecycle.Service] { [recorder, survey] + informers }

  /// Why the operator cannot work at the moment.
  var obstacle: String? { metalLBs.obstacle }

  /// Returns once all needed informers are in sync.
  func waitForSync() async throws {
    for informer in informers { try await informer.waitForSync() }
    try await survey.waitForFirst()
  }

  /// Queues all keys, as a missing MetalLB object causes no event.
  func enqueueAll() {
    queue.add(.installation)
    queue.add(.addressPools)
  }

  func reconcile(_ key: OperatorKey) async throws -> ReconcileResult {
    switch key {
    case .installation: return try await installation.reconcile()
    case .refusal(let name): try await refusals.reconcile(name)
    case .addressPools:
      do {
        try await addressPools.reconcile()
        note(configFailure: nil)
      } catch is CancellationError {
        throw CancellationError()
      } catch {
        note(configFailure: "AddressPools: \(error.plainText)")
        throw error
      }
    }
    return .done
  }

  private func note(configFailure failure: String?) {
    if installation.note(configFailure: failure) { queue.add(.installation) }
  }

  /// Registers handlers that enqueue the keys that each change affects.
  private func enqueueChanges(of objects: OwnedObjects) {
    let singleton = metalLBs.singleton
    metalLBs.informer.onChange { [queue] change in
      guard change.key == singleton else {
        queue.add(.refusal(change.key))
        return
      }
      queue.add(.installation)
      // The creation and the deletion of the MetalLB object decide whether there is a ConfigMap.
      if change.old == nil || change.new?.metadata.deletionTimestamp != nil || change.new == nil {
        queue.add(.addressPools)
      }
    }
    addressPools.addressPools.enqueue(into: queue) { _ in .addressPools }
    addressPools.currentObjects.onSpecificationChange { [queue] in queue.add(.addressPools) }
    // Network policies let the controller reach the endpoints that move floating IPs.
    addressPools.currentObjects.l2Advertisements.enqueue(into: queue) {
      $0.isGenerationChange ? .installation : nil
    }
    let configuration = ObjectKey.configuration(in: metalLBs.namespace)
    addressPools.configMaps.enqueue(into: queue) { change in
      let mayMatter =
        change.key == configuration.name || change.old?.configMap != nil
        || change.new?.configMap != nil
      return mayMatter ? .addressPools : nil
    }
    for informer in openShift?.informers ?? [] {
      informer.enqueue(into: queue) { _ in .installation }
    }
    for informer in objects.informers {
      let kind = informer.kind
      informer.enqueue(into: queue) { change in
        ObjectKey(kind, change.key) == configuration ? .addressPools : .installation
      }
    }
  }
}
