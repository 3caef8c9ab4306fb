import Announcement
import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import Layer2
import Layer2Transport
import NetworkAddresses
import ServiceLifecycle
import Synchronization
import Timekeeping

extension Layer2Reconciler {
  /// Runs the backend and passes its events to the reconciler.
  ///
  /// The events bypass the queue, because they must be handled in order and cannot wait for the initial sync.
  struct BackendRunner: ServiceLifecycle.Service {
    let reconciler: Layer2Reconciler

    func run() async throws {
      let backend = reconciler.backend
      try await withGracefulShutdownHandler {
        try await withThrowingTaskGroup(of: Void.self) { group in
          group.addTask {
            for await _ in backend.interfaceChanges { reconciler.handleInterfaceChange() }
          }
          group.addTask {
            for await addressEvent in backend.events { reconciler.handle(addressEvent) }
          }
          try await backend.run()
          group.cancelAll()
        }
      } onGracefulShutdown: {
        backend.stop()
      }
    }
  }

  private func handle(_ addressEvent: AddressEvent) {
    let now = time.now
    let (reaction, isHandoverComplete) = state.withLock { state in
      let reaction = state.ownership.handle(addressEvent, now: now)
      backend.perform(reaction.commands)
      return (reaction, state.ownership.isHandoverComplete)
    }
    enqueueReconcileAndStatusUpdate(reaction.services, after: .zero)
    if let (services, delay) = reaction.requeue {
      enqueueReconcileAndStatusUpdate(services, after: delay)
    }
    if isHandoverComplete { handoverComplete.open() }
    events.record(addressEvent)
    if let event = reaction.event { events.record(event, on: reaction.services) }
  }

  private func enqueueReconcileAndStatusUpdate(_ services: [NamespacedName], after delay: Duration)
  {
    for name in services {
      queue.add(.service(name), after: delay)
      statusWriter.schedule(name, after: delay)
    }
  }

  private func handleInterfaceChange() {
    viewStore.setKernelAddresses(backend.kernelAddresses)
    interfacesLoaded.open()
    publishInterfaces()
    for (name, outcome) in state.withLock({ Array($0.ownership.outcomes) }) {
      switch outcome {
      case .announced(let announcement):
        queue.add(.service(name))
        // If the advertisement selects interfaces by name, the status lists them and may need an update.
        if announcement.settings.interfaces != .all { statusWriter.schedule(name) }
      case .interfacesMissing: queue.add(.service(name))
      case .withheld, .yielded: break
      }
    }
  }

  /// Publishes the interfaces in gossip, unless ``CarrierLossDebouncer`` postpones the update.
  func publishInterfaces() {
    // Hold the lock so that changes are published in order.
    state.withLock { state in
      let interfaces = backend.interfaces
      if let delay = state.carrierLossDebouncer.delay(
        for: interfaces, gossipAddress: gossipAddress, kernel: backend.kernelAddresses,
        now: time.now)
      {
        schedule(.publishInterfaces, after: delay)
      } else {
        gossip.updateMetadata { $0.setInterfaces(interfaces) }
      }
    }
  }

  /// Returns warnings if advertisements name interfaces that are missing or unusable on this node.
  func warnings(
    about configuration: ValidatedConfiguration, labels: [String: String]
  ) -> [ConfigurationWarning] {
    let interfaces = LocalInterfaces(backend.interfaces)
    let unusable = interfaces.supportByName.keys.compactMap { name in
      interfaces.problem(with: name).map { (name, "\($0)") }
    }
    return configuration.interfaceWarnings(
      node: policy.node, labels: labels, interfaces: Set(interfaces.supportByName.keys),
      unusable: Dictionary(unusable) { first, _ in first })
  }
}
