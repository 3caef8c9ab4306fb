import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import ErrorText
import KubernetesAPI
import KubernetesClient
import LegacyConfiguration
import Logging
import MetalLBAPI
import OperatorPlanning
import OperatorRendering
import Timekeeping

/// Renders all AddressPools into the ConfigMap `config`, and reports in each pool's status whether it was included.
struct AddressPoolReconciler: SingletonReconciler {
  let metalLBs: MetalLBObjects
  let addressPools: Informer<AddressPool>
  /// The informers for MetalLB's custom resources. They are used to detect overlapping pools, and to check whether
  /// every entry in a user's ConfigMap has an equivalent resource.
  let customResources: CustomResourceInformers
  /// The informer for all ConfigMaps in the operator's namespace, including `config`.
  let configMaps: Informer<LiveObject>
  /// The informer for all Deployments in the operator's namespace.
  let deployments: Informer<Deployment>
  let objects: OwnedObjects
  let client: APIClient
  let statusWriter: StatusWriter
  let recorder: EventRecorder
  let logger: Logger
  let trigger: Trigger
  /// Publishes the outcome of each reconcile: an error message, or `nil` on success.
  let failures = EventSource<String?>()

  private var namespace: String { metalLBs.namespace }
  private var configMapKey: ObjectKey { .configuration(in: namespace) }

  var informers: [any AnyInformer] {
    [addressPools, configMaps, deployments] + customResources.informers
  }

  /// The reasons why the AddressPools in the operator's namespace cannot be read.
  var readFailures: [ReadFailure] {
    addressPools.readFailures.filter { failure in
      guard case .undecodable(let object) = failure else { return true }
      return object.metadata.namespace == namespace
    }
  }

  var watches: [Watch<Void>] {
    let (singleton, configKey, trigger) = (metalLBs.singletonKey, configMapKey, trigger)
    return [
      // Ignore the address counts, which the controller updates whenever it assigns an address.
      .changes(of: addressPools) {
        $0.isSpecChange
          || $0.old?.metadata.conflictWinners != $0.new?.metadata.conflictWinners
          || $0.old?.status?.conditions != $0.new?.status?.conditions
          || $0.old?.status?.observedGeneration != $0.new?.status?.observedGeneration
      }.isolated,
      Watch(waitingFor: [customResources.ipAddressPools]) { _ in }.isolated,
      customResources.watch.optional,
      // Reconcile when the MetalLB resource is created or deleted, because the ConfigMap exists only while that
      // resource does.
      .changes(of: metalLBs.informer) {
        $0.key == singleton && ($0.old == nil || $0.new?.isBeingDeleted ?? true)
      },
      .changes(of: configMaps) {
        $0.key == configKey.name || $0.old?.configMap != nil || $0.new?.configMap != nil
      },
      .changes(of: deployments) { $0.old?.isMetalLBController != $0.new?.isMetalLBController },
      objects.watch { key, repairDelay in
        if key == configKey { trigger.schedule(after: repairDelay ?? .zero) }
      },
    ]
  }

  func waitUntilReady() { trigger.schedule() }

  func reconcile() async throws -> ReconcileResult {
    do {
      try await renderPools()
    } catch let error where !(error is CancellationError) {
      // A conflict means that a cache was outdated, which the retry resolves.
      if error.asKubernetesError?.isConflict != true {
        failures.send("AddressPools: \(error.plainText)")
      }
      throw error
    }
    failures.send(nil)
    return .done
  }

  private func renderPools() async throws {
    let isListed = addressPools.store.availability == .listed
    var errors: [String: FieldError] = [:]
    let listing = addressPools.store.list { object in
      if object.metadata.namespace == namespace {
        let advice = ReadFailure.undecodable(object).advice
        errors[object.metadata.name] = FieldError(
          .unreadable, field: "", "\(object.reason); \(advice)")
      }
      return AddressPool(standingInFor: object)
    }
    // Without the list, every entry would seem to be deleted. ``InstallationReconciler`` reports the cause.
    guard let pools = listing.ifComplete else { return }
    let localPools = pools.filter { $0.metadata.namespace == namespace && !$0.isBeingDeleted }
    let metalLB = try metalLBs.activeMetadata().map { MetalLB(metadata: $0) }
    let configMap =
      try objects.object(configMapKey) ?? configMaps.store.lookup(configMapKey.name).get()
    let legacyChartConfigMap =
      try configMap == nil ? configMaps.store.list().complete().legacyChartConfigMap : nil
    // The operator does not read Secrets here, so BGP passwords stored in Secrets are not compared with the ConfigMap's
    // entries.
    var sources = ConfigurationSources(addressPools: localPools)
    customResources.populate(&sources)
    let ownership =
      legacyChartConfigMap.map { ConfigMapOwner.ownedByChart($0) }
      ?? ConfigMapOwner(configMap, sources: sources)
    let rendered = LegacyDocument.read(configMap?.legacyText ?? "").document.pools
    // A restore can create the CRD, the pools and the ConfigMap before the informer notices the CRD.
    if !isListed, !rendered.isEmpty {
      guard await client.isConfirmedMissing(AddressPool.resource) else { return }
    }
    // A pool that has lost a conflict stays excluded while the winner cannot be read.
    let ipAddressPools = customResources.ipAddressPools.store.list()
    var undecided: Set<String> = []
    if let gap = ipAddressPools.gap {
      undecided = Set(localPools.filter(\.hasLostToIPAddressPool).map(\.metadata.name))
      for name in undecided { errors[name] = FieldError(.unreadable, field: "", gap.description) }
    }
    let admission = AddressPoolAdmission(
      pools: localPools, ipAddressPools: ipAddressPools.partial, rendered: rendered, errors: errors)

    if ownership.isManagedByOperator {
      try await syncConfigMap(
        admission.document, isEmpty: localPools.isEmpty, existing: configMap, owner: metalLB)
    }
    // An orphaned controller keeps serving the ConfigMap as it was last written.
    let mayHaveController =
      deployments.store.list().ifComplete?.contains(where: \.isMetalLBController) ?? true
    for decision in admission.decisions where !undecided.contains(decision.pool.metadata.name) {
      let isUsed = metalLB != nil || mayHaveController && rendered.contains { $0 == decision.entry }
      try await report(
        Readiness(decision, ownership, configMap: configMapKey.name, isUsed: isUsed),
        on: decision.pool)
    }
    for pool in pools where pool.metadata.namespace != namespace && !pool.isBeingDeleted {
      try await reportIgnored(pool)
    }
    let metalLBUIDs = metalLBs.informer.store.list { MetalLB(metadata: $0.metadata) }.partial.map(
      \.metadata.uid)
    statusWriter.removeAll(
      except: Set((pools.map(\.metadata.uid) + metalLBUIDs).compactMap(\.self)))
  }

  /// Writes the ConfigMap. ``InstallationReconciler`` deletes it together with the other objects.
  ///
  /// Deleting the last pool only empties the document, because the controller and the speakers treat a missing
  /// ConfigMap as a temporary error. If a user then writes a document, the ConfigMap becomes the user's.
  ///
  /// Throws a conflict if `configMap` is outdated, because the write could destroy a user's document.
  private func syncConfigMap(
    _ document: LegacyDocument, isEmpty: Bool, existing configMap: LiveObject?, owner: MetalLB?
  ) async throws {
    if isEmpty {
      guard let configMap, !configMap.isBeingDeleted else { return }
      if let patch = try configMap.releasePatch() {
        _ = try await client.patch(
          ConfigMap.resource, configMapKey.name.name, namespace: namespace, .merge(patch))
        return logger.info(
          "stopped managing a ConfigMap that a user has overwritten",
          metadata: ["object": "\(configMapKey)"])
      }
    }
    guard let metalLB = owner else { return }
    if configMap?.isOwnedByMetalLB == false {
      // After a deletion with `--cascade=orphan`, a restored owner reference would get the ConfigMap garbage collected.
      let stored = try await client.find(MetalLB.self, MetalLB.singletonName, namespace: namespace)
      guard let stored, stored.metadata.uid == metalLB.metadata.uid, !stored.isBeingDeleted else {
        return
      }
    }
    try await objects.apply(
      LegacyConfigMap.render(document, for: metalLB, namespace: namespace),
      precondition: .init(basedOn: configMap))
  }

  private func report(_ readiness: Readiness, on pool: AddressPool) async throws {
    // Our CRD has a default for `observedGeneration`. Upstream's CRD declares no status fields and rejects the write.
    guard pool.status?.observedGeneration != nil else {
      if readiness.state == .stalled {
        recorder.record(.warning, reason: readiness.reason, readiness.message, on: pool)
      }
      return
    }
    let generation = pool.metadata.generation
    let change = try await statusWriter.update(
      pool, conditions: pool.status?.conditions, observedGeneration: generation,
      field: .init("conflictsWith", old: pool.status?.conflictsWith, new: readiness.conflictsWith)
    ) { readiness.conditions(generation: generation, previous: $0, now: $1) }
    guard let change, change.transition(of: Readiness.State.ready.rawValue) != nil else { return }
    if readiness.state != .ready {
      recorder.record(.warning, reason: readiness.reason, readiness.message, on: pool)
      logger.warning(
        "AddressPool was not accepted",
        metadata: [
          "pool": "\(pool.namespacedName)", "reason": "\(readiness.reason)",
          "message": "\(readiness.message)",
        ])
    } else if !change.previous.isEmpty {
      recorder.record(.normal, reason: readiness.reason, readiness.message, on: pool)
    }
  }

  /// Reports that a pool in another namespace has no effect.
  private func reportIgnored(_ pool: AddressPool) async throws {
    let reason = ReadinessReason.incorrectNamespace.rawValue
    // Another operator may be running in that namespace, so do not overwrite a status that it wrote.
    if let existing = pool.status?.conditions?.first, existing.reason != reason { return }
    try await report(
      Readiness(
        .stalled, reason: reason,
        message: """
          this AddressPool is ignored because it is not in the operator's namespace; create it \
          in namespace \(namespace)
          """), on: pool)
  }
}

extension Readiness {
  fileprivate init(
    _ decision: AddressPoolAdmission.Decision, _ ownership: ConfigMapOwner,
    configMap name: NamespacedName, isUsed: Bool
  ) {
    let configMap = "ConfigMap \(name)"
    switch ownership {
    case .ownedByUser:
      self.init(
        .stalled, reason: ReadinessReason.configMapNotOwned.rawValue,
        message: """
          \(configMap) is not managed by the operator, so AddressPools have no effect; delete \
          the ConfigMap, or annotate it with \(LegacyConfigMap.adoptAnnotation)=true to let the \
          operator adopt it
          """)
    case .foreign:
      self.init(
        .stalled, reason: ReadinessReason.configMapNotOwned.rawValue,
        message: """
          \(configMap) belongs to another application, so AddressPools have no effect; use an \
          IPAddressPool instead
          """)
    case .ownedByChart(let name):
      self.init(
        .stalled, reason: ReadinessReason.configMapNotOwned.rawValue,
        message: """
          the configuration comes from ConfigMap \(name), which a Helm chart created, so AddressPools have no \
          effect; apply the output of "metallb convert --from-cluster", then delete the \
          ConfigMap
          """)
    case .adoptionPending(let missing):
      self.init(
        .stalled, reason: ReadinessReason.configMapNotOwned.rawValue,
        message: """
          the operator cannot adopt \(configMap) yet; create equivalent custom resources for \
          these entries: \(missing.joined(separator: ", "))
          """)
    case .ownedByOperator, .adopted:
      if let error = decision.error {
        let consequence =
          decision.entry == nil ? "the pool is ignored" : "the last valid version remains in use"
        self.init(
          .stalled, reason: error.reason.rawValue, message: "\(error) (\(consequence))",
          conflictsWith: error.conflictsWith)
      } else if isUsed {
        self.init(
          .ready, reason: ReadinessReason.accepted.rawValue,
          message: "the pool was added to \(configMap)")
      } else {
        self = .unserved
      }
    }
  }
}

extension AddressPool {
  fileprivate var hasLostToIPAddressPool: Bool {
    let winners = metadata.conflictWinners.union(status?.conflictsWith ?? [])
    return winners.contains { $0.hasPrefix("\(IPAddressPool.resource.kind)/") }
  }
}

extension KubernetesResource {
  fileprivate var isBeingDeleted: Bool { metadata.deletionTimestamp != nil }
}
