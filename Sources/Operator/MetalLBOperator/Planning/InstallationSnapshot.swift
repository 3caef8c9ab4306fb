import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering

/// The input of an ``InstallationPlan``: the state of the cluster during one reconcile.
///
/// The informers' caches are copied once. After that, the snapshot changes only by recording the results of the
/// reconcile's own lookups and steps.
struct InstallationSnapshot: Sendable {
  /// The operator's options. On OpenShift, their environment includes the cluster's current TLS settings.
  var options: OperatorOptions
  var cluster: ClusterInfo
  var now: ContinuousClock.Instant
  var wallClock: Timestamp
  var history = InstallationHistory()

  /// The MetalLB resource, even if it is being deleted.
  var metalLB: MetalLB?
  /// The objects with the inventory label.
  private(set) var objects: [ObjectKey: LiveObject] = [:]
  /// The decoded DaemonSets of ``objects``, keyed by name.
  private(set) var daemonSets: [String: DaemonSet] = [:]
  /// The decoded Deployments of ``objects``, keyed by name.
  private(set) var deployments: [String: Deployment] = [:]
  /// The content that this process last applied to each object.
  var lastApplied: [ObjectKey: RenderedObject] = [:]
  /// The owned kinds that the API server does not serve.
  var unservedKinds: Set<ResourceKind> = []
  /// The optional kinds whose objects have not been listed yet.
  var unlistedKinds: Set<ResourceKind> = []
  /// A message for each object that another client keeps changing or deleting.
  var writeConflicts: [String] = []
  /// The ServiceAccounts in the operator's namespace, or `nil` if they cannot be read.
  var serviceAccounts: [ServiceAccount]?
  /// The names of the installed CRDs that lack fields of this version.
  var outdatedCRDs: [String] = []
  var hasFloatingIPHooks = false
  var platformInfo = PlatformInfo()
  /// Whether ``platformInfo`` is the result of a scan.
  var isPlatformKnown = true
  var speakerReports = SpeakerReports()
  /// The error message from the last attempt to write the ConfigMap `config`, or `nil` if it succeeded.
  var configMapWriteFailure: String?
  /// The ClusterOperator object of OpenShift's network operator.
  var networkOperator: JSONValue?
  /// The configuration of OpenShift's network operator.
  var network: JSONValue?

  var lookupResults: [Lookup: Result<Lookup.Response, KubernetesError>] = [:]
  /// The results of the steps that this reconcile has performed.
  var stepResults: [ObjectKey: Result<Void, KubernetesError>] = [:]

  var environment: OperatorEnvironment { options.environment }

  /// Stores an object with the inventory label, or removes it if `object` is `nil`.
  mutating func setObject(_ object: LiveObject?, for key: ObjectKey) throws {
    objects[key] = object
    if key.resource == DaemonSet.resource {
      daemonSets[key.name.name] = try object?.value.decode(DaemonSet.self)
    } else if key.resource == Deployment.resource {
      deployments[key.name.name] = try object?.value.decode(Deployment.self)
    }
  }

  /// Returns the key of an object that is cluster-scoped or in the operator's namespace.
  func key(_ kind: ResourceKind, _ name: String) -> ObjectKey {
    ObjectKey(kind, name, namespace: environment.namespace)
  }

  /// Returns the operator's DaemonSet or Deployment with the given name.
  func workload(_ name: String) -> LiveWorkload? {
    daemonSets[name].map { LiveWorkload($0) } ?? deployments[name].map { LiveWorkload($0) }
  }

  /// Returns a MetalLB object that another installation created.
  func unmanagedObject(_ kind: ResourceKind, _ name: String) throws -> LiveObject? {
    guard objects[key(kind, name)] == nil else { return nil }
    return try storedObject(key(kind, name)).flatMap { $0.isMarkedAsMetalLB ? $0 : nil }
  }

  /// Returns the DaemonSet of the running speakers, whether this operator or a previous installation created it.
  func runningSpeakers() throws -> DaemonSet? {
    try daemonSets[ComponentName.speaker]
      ?? unmanagedObject(DaemonSet.resource, ComponentName.speaker)?.value.decode(DaemonSet.self)
  }

  /// Returns whether the operator manages the speakers' SCC on OpenShift, which the manifest for Kubernetes does not permit.
  ///
  /// An existing SCC remains in use if the operator loses its permissions, so that the speakers do not restart.
  func managesSCC() throws -> Bool {
    let key = key(SecurityContextConstraints.resource, ObjectName.speakerSecurityContextConstraints)
    guard objects[key] == nil else { return true }
    if case .failure(let error) = stepResults[key] { return !error.isRBACDenied }
    do {
      _ = try storedObject(key)
      return true
    } catch let error as KubernetesError where error.isRBACDenied {
      return false
    }
  }

  /// Returns the keys of the rendered objects whose names are taken by other applications' objects. An optional
  /// object that cannot be read is not a conflict, but must not be applied either.
  func nameConflicts(of rendered: [RenderedObject]) throws -> [ObjectKey] {
    let new = rendered.filter {
      objects[ObjectKey($0)] == nil && !unservedKinds.contains($0.resource)
    }
    // Optional objects come last, because a timeout also fails the remaining lookups.
    let keys = new.map { ObjectKey($0) }
    let ordered = keys.filter { !$0.isOptional } + keys.filter(\.isOptional)
    try require(ordered.map { .object($0) })
    return try new.compactMap { object in
      let key = ObjectKey(object)
      do {
        return try storedObject(key)?.isReplaceable(by: object) == false ? key : nil
      } catch let error as KubernetesError where error.isForbidden && key.isBestEffort {
        return nil
      } catch is KubernetesError where key.isOptional && !key.belongsToOperator {
        return nil
      }
    }
  }
}
