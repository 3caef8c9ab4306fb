import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import LegacyConfiguration
import Logging
import MetalLBAPI
import OperatorRendering
import Timekeeping

/// Renders all AddressPools into the ConfigMap `config`, and reports in each pool's status whether it was included.
struct AddressPoolReconciler: Sendable {
  let metalLBs: MetalLBObjects
  let addressPools: Informer<AddressPool>
  let currentObjects: CurrentObjects
  /// All ConfigMaps of the namespace, including `config`.
  let configMaps: Informer<LiveObject>
  let objects: OwnedObjects
  let status: StatusWriter
  let recorder: EventRecorder
  let logger: Logger

  private var namespace: String { metalLBs.namespace }
  private var configKey: ObjectKey { .configuration(in: namespace) }

  func reconcile() async throws {
    let pools = addressPools.store.values
    let own = pools.filter { $0.metadata.namespace == namespace && !$0.isBeingDeleted }
    let configMap = objects.object(configKey) ?? configMaps.store[configKey.name]
    let chartsConfigMap = configMap == nil ? configMaps.store.values.chartsConfigMap : nil
    // Secrets are not read, so the passwords in them are not compared.
    var sources = ConfigurationSources(addressPools: own)
    currentObjects.fill(&sources)
    let ownership =
      chartsConfigMap.map { ConfigMapOwner.charts($0) }
      ?? ConfigMapOwner(configMap, sources: sources)
    let admission = AddressPoolAdmission(
      pools: own, ipAddressPools: currentObjects.ipAddressPools.store.values,
      rendered: LegacyDocument.read(configMap?.legacyText ?? "").document.pools)

    if ownership.isOurs {
      try await write(admission.document, isEmpty: own.isEmpty, configMap)
    }
    for verdict in admission.verdicts {
      try await report(
        Answer(verdict, ownership, configMap: configKey.name, isUsed: metalLBs.current != nil),
        on: verdict.pool)
    }
    for pool in pools where pool.metadata.namespace != namespace && !pool.isBeingDeleted {
      try await refuse(pool)
    }
    status.forget(
      except: Set(
        pools.compactMap(\.metadata.uid) + metalLBs.informer.store.values.compactMap(\.metadata.uid)
      )
    )
  }

  /// Writes or deletes the ConfigMap.
  ///
  /// Without a MetalLB resource, the ConfigMap is not needed. With one, it remains as an empty document after the last
  /// pool is deleted, because the controller and the speakers treat a missing ConfigMap as a temporary mistake.
  private func write(
    _ document: LegacyDocument, isEmpty: Bool, _ configMap: LiveObject?
  ) async throws {
    if let metalLB = metalLBs.current, !isEmpty || configMap?.isBeingDeleted == false {
      try await objects.apply(
        LegacyConfigMap.render(document, for: metalLB, namespace: namespace))
    } else if let configMap, configMap.isRenderedConfigMap, !configMap.isBeingDeleted {
      try await objects.delete(configMap, configKey)
    }
  }

  /// The result for one pool, as reported in its status.
  fileprivate struct Answer {
    var isAccepted: Bool
    var reason: String
    var message: String
  }

  private func report(_ answer: Answer, on pool: AddressPool) async throws {
    let type = "Accepted"
    let status = ConditionStatus(answer.isAccepted)
    let change = try await self.status.update(pool, conditions: pool.status?.conditions) {
      previous, now in
      let old = previous.first { $0.type == type }
      return [
        Condition(
          type: type, status: status, observedGeneration: pool.metadata.generation,
          lastTransitionTime: old?.status == status
            ? old?.lastTransitionTime ?? now : now,
          reason: answer.reason, message: answer.message)
      ]
    }
    guard let change, change.news(of: type) != nil else { return }
    if !answer.isAccepted {
      recorder.record(.warning, reason: answer.reason, answer.message, on: pool)
      logger.warning(
        "AddressPool was not accepted",
        metadata: [
          "pool": "\(pool.namespacedName)", "reason": "\(answer.reason)",
          "message": "\(answer.message)",
        ])
    } else if !change.previous.isEmpty {
      recorder.record(.normal, reason: answer.reason, answer.message, on: pool)
    }
  }

  /// Reports that a pool in another namespace has no effect.
  private func refuse(_ pool: AddressPool) async throws {
    let reason = AddressPoolReason.incorrectNamespace.rawValue
    // The namespace may have an operator of its own, whose status must not be overwritten.
    if let present = pool.status?.conditions?.first, present.reason != reason { return }
    try await report(
      Answer(
        isAccepted: false, reason: reason,
        message: """
          this AddressPool is ignored because it is not in the operator's namespace; create it \
          in namespace \(namespace)
          """), on: pool)
  }
}

extension AddressPoolReconciler.Answer {
  fileprivate init(
    _ verdict: AddressPoolAdmission.Verdict, _ ownership: ConfigMapOwner,
    configMap name: NamespacedName, isUsed: Bool
  ) {
    let configMap = "ConfigMap \(name)"
    switch ownership {
    case .users:
      self.init(
        isAccepted: false, reason: AddressPoolReason.configMapNotOwned.rawValue,
        message: """
          \(configMap) is not managed by the operator, so AddressPools have no effect; delete \
          the ConfigMap, or annotate it with \(LegacyConfigMap.adoptAnnotation)=true to let the \
          operator adopt it
          """)
    case .charts(let name):
      self.init(
        isAccepted: false, reason: AddressPoolReason.configMapNotOwned.rawValue,
        message: """
          the configuration comes from ConfigMap \(name), which a Helm chart created, so AddressPools have no \
          effect; apply the output of "metallb convert --from-cluster", then delete the \
          ConfigMap
          """)
    case .adoptionPending(let missing):
      self.init(
        isAccepted: false, reason: AddressPoolReason.configMapNotOwned.rawValue,
        message: """
          the operator cannot adopt \(configMap) yet; create equivalent custom resources for \
          these entries: \(missing.joined(separator: ", "))
          """)
    case .operators, .adopted:
      if let fault = verdict.fault {
        let consequence =
          verdict.entry == nil ? "the pool is ignored" : "the last valid version remains in use"
        self.init(
          isAccepted: false, reason: fault.reason.rawValue, message: "\(fault) (\(consequence))")
      } else {
        self.init(
          isAccepted: true, reason: AddressPoolReason.accepted.rawValue,
          message: isUsed
            ? "the pool was added to \(configMap)"
            : """
            the pool is valid and takes effect when a MetalLB resource named \
            \(MetalLB.singletonName) is created
            """)
      }
    }
  }
}

extension KubernetesResource {
  fileprivate var isBeingDeleted: Bool { metadata.deletionTimestamp != nil }
}
