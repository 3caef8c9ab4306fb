package import ClusterConfiguration
package import ControllerRuntime
package import KubernetesAPI
package import KubernetesClient
package import Logging
package import MetalLBAPI
import Synchronization
package import Timekeeping

/// Maintains a component's `ConfigurationState` object, which shows whether the component accepts the current
/// configuration and which objects it rejects.
///
/// A reconciler watches ``assessmentUpdates`` and the object's informer, and calls ``reconcile()``. The object is
/// therefore updated whenever the state changes, and restored if another client modifies or deletes it.
///
/// The object belongs to the component's Pod. A speaker's object in turn owns the node's Service statuses, so two
/// writes pass all of them to the next Pod: the old speaker calls ``release(to:)``, and the new one adopts the object.
package final class ConfigurationStateWriter: Sendable {
  /// The component that the `ConfigurationState` describes.
  package struct Component: Sendable {
    /// The name of the object: `controller` or `speaker-NODE`.
    package var name: String
    package var labels: [String: String]
    /// Upstream's name for the validating reconciler. It is the field manager and the prefix of the condition types.
    package var reconcilerName: String
    /// Whether the component responds to queries from the command-line tools.
    package var acceptsQueries = false

    package static let controller = Component(
      name: "controller", labels: [StatusLabel.componentType: "controller"],
      reconcilerName: "poolReconciler")

    package static func speaker(node: String) -> Component {
      Component(
        name: "speaker-\(node)",
        labels: [
          StatusLabel.componentType: "speaker",
          StatusLabel.nodeName: StatusLabel.value(ofNode: node),
        ],
        reconcilerName: "configReconciler", acceptsQueries: true)
    }
  }

  /// The retry interval while the CRD is not installed, or lacks `status.problems`.
  private static let retryInterval = Duration.seconds(60)

  /// Sends an event after each ``report(_:)``, and when the metrics endpoint opens or closes.
  package let assessmentUpdates = EventSource<Void>()
  private let component: Component
  private let name: NamespacedName
  private let states: Store<ConfigurationState>
  private let metricsEndpoint: MetricsEndpointState
  private let client: APIClient
  private let time: TimeSource
  private let owner: @Sendable () async throws -> OwnerReference?
  private let assessment = Mutex<ConfigurationAssessment?>(nil)
  /// The time until which `status.problems` is omitted, because the installed CRD is upstream's and rejects it.
  private let schemaRetryTime = Mutex<ContinuousClock.Instant?>(nil)
  private let isReleased = Atomic(false)
  /// Upstream's RBAC rules may forbid writing these objects.
  private let permission: PermissionBackoff

  /// - Parameters:
  ///   - namespace: MetalLB's namespace.
  ///   - owner: Returns a reference to this process's Pod, so that the object is deleted with the Pod.
  package init(
    _ component: Component, namespace: String, states: Store<ConfigurationState>,
    metricsEndpoint: MetricsEndpointState, client: APIClient, time: TimeSource, logger: Logger,
    owner: @escaping @Sendable () async throws -> OwnerReference?
  ) {
    self.component = component
    name = NamespacedName(namespace: namespace, name: component.name)
    self.states = states
    self.client = client
    self.time = time
    permission = PermissionBackoff(
      warning:
        "not permitted to write ConfigurationState resources; configuration errors are logged instead",
      time: time, logger: logger)
    self.owner = owner
    self.metricsEndpoint = metricsEndpoint
    metricsEndpoint.setObserver { [assessmentUpdates] in assessmentUpdates.send(()) }
  }

  /// Sets the assessment that the next ``reconcile()`` writes.
  package func report(_ assessment: ConfigurationAssessment) {
    self.assessment.withLock { $0 = assessment }
    assessmentUpdates.send(())
  }

  /// Creates the object if it is missing, and updates its status to match the latest assessment.
  package func reconcile() async throws -> ReconcileResult {
    do {
      return try await permission.run {
        try await write(assessment.withLock { $0 })
        try await adopt()
        return .done
      }
    } catch let error as KubernetesError where error.isNotFound {
      guard error.isObjectNotFound || states.availability == .notInstalled else { throw error }
      // The object was deleted between two requests, or the kind does not exist (yet).
      return .requeue(after: Self.retryInterval)
    }
  }

  /// Lets the object outlive this process's Pod, by making the Pod's controller its owner.
  package func release(to controller: OwnerReference) async throws {
    guard states.lookup(name).ifPresent != nil else { return }
    isReleased.store(true, ordering: .relaxed)
    _ = try await applyMetadata(owner: controller)
  }

  /// Makes this process's Pod the owner of an object that no Pod owns.
  private func adopt() async throws {
    guard !isReleased.load(ordering: .relaxed), let existing = states.lookup(name).ifPresent,
      !existing.metadata.ownerReferences.contains(where: { $0.kind == Pod.resource.kind }),
      let owner = try await owner()
    else { return }
    _ = try await applyMetadata(owner: owner)
  }

  private func applyMetadata(owner: OwnerReference?) async throws -> ConfigurationState {
    let metadata = ObjectMeta(
      name: name.name, namespace: name.namespace, labels: component.labels,
      ownerReferences: owner.map { [$0] } ?? [])
    return try await client.apply(
      ConfigurationState(metadata: metadata), fieldManager: component.reconcilerName, force: true)
  }

  private func write(_ assessment: ConfigurationAssessment?) async throws {
    let presence = states.lookup(name)
    // Keep the status that the previous process wrote until there is a new assessment.
    guard assessment != nil || presence.isAbsent else { return }
    var existing = presence.ifPresent
    // The response for an undecodable object would be undecodable too. Replacing its status may repair it.
    let isUndecodable = if case .unknown(.undecodable) = presence { true } else { false }
    if existing == nil, !isUndecodable { existing = try await applyMetadata(owner: owner()) }
    var status = ConfigurationState.Status(
      assessment, by: component, metricsFailure: metricsEndpoint.failure,
      previous: existing?.status, now: time.wallClock)
    if let retryTime = schemaRetryTime.withLock({ $0 }), time.now < retryTime {
      status.problems = nil
    }
    do {
      try await apply(status, to: existing)
    } catch let error as KubernetesError where error.serverMessage.reportsUndeclaredField {
      schemaRetryTime.withLock { $0 = time.now + Self.retryInterval }
      status.problems = nil
      try await apply(status, to: existing)
    }
  }

  private func apply(_ status: ConfigurationState.Status, to existing: ConfigurationState?)
    async throws
  {
    // Leave `extensions` out of the comparison, because other writers own those fields.
    var storedStatus = existing?.status
    storedStatus?.extensions = nil
    guard status != storedStatus else { return }
    let object = ConfigurationState(
      metadata: ObjectMeta(name: name.name, namespace: name.namespace), status: status)
    _ = try await client.apply(
      object, fieldManager: component.reconcilerName, force: true, subresource: "status")
  }
}
