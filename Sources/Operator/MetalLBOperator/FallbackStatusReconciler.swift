import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering
import Synchronization
import Timekeeping

/// Writes the status of the configuration resources while no controller does. See ``ControllerPresence``.
///
/// Otherwise, resources would stay ready after an uninstallation, and deployment tools would wait forever for a new one.
struct FallbackStatusReconciler: SingletonReconciler {
  /// Limits how often a controller's report is replaced. A controller that runs without a Deployment restores it each time.
  private final class Overwrites: Sendable {
    let limiter = Mutex(BackoffLimiter.repairs)
  }

  private let overwrites = Overwrites()
  let metalLBs: MetalLBObjects
  let deployments: Informer<Deployment>
  let customResources: CustomResourceInformers
  let environment: OperatorEnvironment
  let client: APIClient
  let time: TimeSource
  let trigger: Trigger

  var watches: [Watch<Void>] {
    [
      .changes(of: metalLBs.informer), .changes(of: deployments),
      customResources.watchIncludingStatus.isolated,
    ]
  }

  func waitUntilReady() { trigger.schedule() }

  func reconcile() async throws -> ReconcileResult {
    let deployments = deployments.store.list()
    let controller = ControllerPresence(
      deployments: deployments.partial, hasMetalLB: try metalLBs.activeMetadata() != nil,
      environment: environment)
    // A Deployment that cannot be read may be a controller.
    if controller == .absent, deployments.gap != nil { return .done }
    var sources = ConfigurationSources()
    customResources.populate(&sources)
    // Peers come last, because writing their status can depend on the conversion webhook.
    let kinds: [[any ConfigurationResource]] = [
      sources.ipAddressPools, sources.l2Advertisements, sources.bgpAdvertisements,
      sources.bfdProfiles, sources.communities, sources.knownPeers,
    ]
    if controller == .absent, kinds.joined().contains(where: { $0.hasVerdict }) {
      let delay = overwrites.limiter.withLock { $0.delay(at: time.now) }
      guard delay == .zero else { return .requeue(after: delay) }
      overwrites.limiter.withLock { $0.record(at: time.now) }
    }
    // A replaced CRD must not hold up the other kinds.
    var rejection: KubernetesError?
    for object in kinds.joined() {
      do {
        try await updateStatus(of: object, controller: controller)
      } catch let error as KubernetesError where error.failure == .badRequest {
        rejection = error
      }
    }
    if let rejection { throw rejection }
    return .done
  }

  private func updateStatus(of object: some ConfigurationResource, controller: ControllerPresence)
    async throws
  {
    var updated = object
    updated.status = controller.status(of: object, now: time.wallClock)
    guard updated.status != object.status else { return }
    do {
      // Another installer may have replaced the CRD since the object was cached. Without strict validation, the API
      // server would then drop the fields and store an empty status.
      _ = try await client.updateConfigurationStatus(
        updated, options: WriteOptions(fieldValidation: "Strict"))
    } catch let error as KubernetesError where error.isNotFound || error.isConflict {
      // The object has changed, which triggers another reconcile.
    }
  }
}
