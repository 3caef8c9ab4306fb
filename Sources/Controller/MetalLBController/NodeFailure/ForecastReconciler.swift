import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import FailoverForecasting
import KubernetesAPI
import MetalLBAPI

/// Exports what the crash of a node would cost as a metric. `metallb status` shows the same forecasts.
final class ForecastReconciler: SingletonReconciler {
  let trigger: Trigger
  private let marking: PodMarking?
  private let speakerStates: Informer<ConfigurationState>
  private let configuration: ConfigurationReconciler
  private let metrics: ControllerMetrics

  init(
    marking: PodMarking?, speakerStates: Informer<ConfigurationState>,
    configuration: ConfigurationReconciler,
    metrics: ControllerMetrics, manager: Manager
  ) {
    (self.marking, self.speakerStates) = (marking, speakerStates)
    (self.configuration, self.metrics) = (configuration, metrics)
    trigger = manager.makeTrigger(debounce: .seconds(1))
  }

  var watches: [Watch<Void>] {
    [
      configuration.assessments.watch.compactMap { _ in () },
      .changes(of: speakerStates, waitsForSync: false) {
        $0.old == nil || $0.new == nil || $0.old?.failover != $0.new?.failover
      },
    ]
  }

  func reconcile() -> ReconcileResult {
    let pools = configuration.currentAssessment?.configuration.pools ?? []
    var model = FailoverModel(states: speakerStates.store.list().partial)
    model.marking = marking
    metrics.record(
      model.summary(
        hasLayer2: pools.contains { !$0.l2Advertisements.isEmpty },
        hasBGP: pools.contains { !$0.bgpAdvertisements.isEmpty }))
    return .done
  }
}
