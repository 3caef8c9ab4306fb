import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import LegacyConfiguration
import Logging
import ManualTime
import MetalLBAPI
import PrometheusMetrics
import Synchronization
import Testing
import Timekeeping

@testable import MetalLBController

/// Tests which configuration problems the controller reports, and when.
@Suite struct ConfigurationReconcilerTests {
  /// Counts the errors that are logged.
  private final class ErrorCounter: Sendable {
    private let count = Atomic(0)
    var value: Int { count.load(ordering: .relaxed) }
    func increment() { count.add(1, ordering: .relaxed) }
  }

  private struct ErrorCountingLogHandler: LogHandler {
    let errors: ErrorCounter
    var metadata: Logger.Metadata = [:]
    var logLevel = Logger.Level.error

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
      get { metadata[key] }
      set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { errors.increment() }
  }

  private let errors = ErrorCounter()
  private let clock = ManualClock()
  private let legacyConfigMap = SharedConfigMap()

  private final class SharedConfigMap: Sendable {
    private let map = Mutex<ConfigMap?>(nil)
    var value: ConfigMap? { map.withLock { $0 } }
    func set(_ value: ConfigMap?) { map.withLock { $0 = value } }
  }

  private func makeReconciler() -> ConfigurationReconciler {
    let time = TimeSource(clock: clock)
    let client = APIClient(configuration: ClientConfiguration(server: "http://127.0.0.1:1"))
    let logger = Logger(label: "test") { [errors] _ in ErrorCountingLogHandler(errors: errors) }
    return ConfigurationReconciler(
      ControllerInformers(
        client: client, options: ControllerOptions(namespace: "metallb-system"), time: time,
        logger: logger),
      tracker: ConfigurationTracker(time: time) { [legacyConfigMap] in
        ConfigurationSources(legacy: legacyConfigMap.value)
      },
      recorder: EventRecorder(client: client, component: "test", time: time, logger: logger),
      metrics: ControllerMetrics(factory: PrometheusRegistry()),
      manager: Manager(time: time, logger: logger))
  }

  private static let renderedConfigMap = ConfigMap(
    metadata: ObjectMeta(
      name: "config", namespace: "metallb-system",
      labels: [LegacyDocument.renderedByLabel: LegacyDocument.renderedByOperator]),
    data: [
      "config": "address-pools: [{name: a, protocol: layer2, addresses: [192.0.2.0/28]}]"
    ])

  @Test func `A ConfigMap that is missing only briefly is not reported as an error`() {
    legacyConfigMap.set(Self.renderedConfigMap)
    let reconciler = makeReconciler()
    #expect(reconciler.reconcile() == .done)
    legacyConfigMap.set(nil)
    #expect(reconciler.reconcile() == .requeue(after: .seconds(10)))
    #expect(errors.value == 0)
    // The pool is kept even though nothing has been reported yet.
    #expect(reconciler.currentAssessment?.configuration.pools.map(\.name) == ["a"])
    legacyConfigMap.set(Self.renderedConfigMap)
    clock.advance(by: .seconds(1))
    #expect(reconciler.reconcile() == .done)
    clock.advance(by: .seconds(60))
    #expect(reconciler.reconcile() == .done)
    #expect(errors.value == 0)
  }

  @Test func `A ConfigMap that stays missing is reported as an error once`() {
    legacyConfigMap.set(Self.renderedConfigMap)
    let reconciler = makeReconciler()
    _ = reconciler.reconcile()
    legacyConfigMap.set(nil)
    _ = reconciler.reconcile()
    clock.advance(by: .seconds(10))
    #expect(reconciler.reconcile() == .done)
    #expect(errors.value == 1)
    clock.advance(by: .seconds(60))
    _ = reconciler.reconcile()
    #expect(errors.value == 1)
  }

  @Test func `A permanent error is reported immediately`() {
    var map = Self.renderedConfigMap
    map.data = ["config": "address-pools: [{name: a, protocol: layer2, addresses: [x]}]"]
    legacyConfigMap.set(map)
    #expect(makeReconciler().reconcile() == .done)
    #expect(errors.value == 1)
  }
}
