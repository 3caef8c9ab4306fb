import Timekeeping
import Announcement
import ClusterConfiguration
import ControllerRuntime
import KubernetesClient
import Layer2
import Layer2Transport
import ServiceLifecycle

extension Layer2Reconciler {
  /// Runs the backend and passes its events to the reconciler.
  struct BackendRunner: ServiceLifecycle.Service {
    let reconciler: Layer2Reconciler

    func run() async throws {
      let backend = reconciler.backend
      try await withGracefulShutdownHandler {
        try await withThrowingTaskGroup(of: Void.self) { group in
          group.addTask {
            for await _ in backend.interfaceChanges { reconciler.handleInterfaceChange() }
          }
          group.addTask(executorPreference: EventLoopTaskExecutor.shared) {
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
    core.submit(.address(addressEvent))
    events.record(addressEvent)
  }

  private func handleInterfaceChange() {
    core.submit(.interfaces(LocalInterfaces(backend.interfaces, kernel: backend.kernelAddresses)))
    interfacesLoaded.open()
    core.configurationChecks.send(())
  }

  /// Returns warnings if advertisements name interfaces that are missing or unusable on this node.
  func warnings(
    about configuration: ValidatedConfiguration, labels: [String: String]
  ) -> [ConfigurationWarning] {
    let interfaces = LocalInterfaces(backend.interfaces, kernel: backend.kernelAddresses)
    let unusable = interfaces.supportByName.keys.compactMap { name in
      interfaces.problem(with: name).map { (name, "\($0)") }
    }
    return configuration.interfaceWarnings(
      node: node, labels: labels, interfaces: Set(interfaces.supportByName.keys),
      unusable: Dictionary(unusable) { first, _ in first })
  }
}
