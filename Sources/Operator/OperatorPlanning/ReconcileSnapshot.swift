import CodingErrorText
package import KubernetesAPI
package import MetalLBAPI
package import OperatorRendering

/// The state of the cluster as a ``Reconciliation`` sees it.
///
/// The informers' caches are copied once. After that, the snapshot changes only through the reconciliation's own writes.
package struct ReconcileSnapshot: Sendable {
  /// The operator's options. On OpenShift, their environment includes the cluster's current TLS settings.
  var options: ReconcileOptions
  var cluster: ClusterInfo
  var now: ContinuousClock.Instant
  var wallClock: Timestamp

  /// The MetalLB resource, even if it is being deleted.
  package var metalLB = Presence<MetalLB>.unknown(.notListed(MetalLB.resource))
  /// The objects with the inventory label.
  private(set) var objects: [ObjectKey: LiveObject] = [:]
  /// The decoded DaemonSets of ``objects``, keyed by name.
  private(set) var daemonSets: [String: DaemonSet] = [:]
  /// The decoded Deployments of ``objects``, keyed by name.
  private(set) var deployments: [String: Deployment] = [:]
  /// The DaemonSets and Deployments of ``objects`` that cannot be decoded.
  private var undecodableWorkloads: [ObjectKey: ReadFailure] = [:]
  /// The content that this process last applied to each object.
  package var lastApplied: [ObjectKey: RenderedObject] = [:]
  /// Whether the owned kinds can be read.
  package var availability: [ResourceKind: Availability] = [:]
  /// The reasons why AddressPools cannot be read.
  package var addressPoolFailures: [ReadFailure] = []
  /// A message for each object that another client keeps changing or deleting.
  package var writeConflicts: [String] = []
  /// The ServiceAccounts in the operator's namespace, or `nil` if they cannot be read.
  package var serviceAccounts: [ServiceAccount]?
  /// The names of the installed CRDs that lack fields of this version.
  package var outdatedCRDs: [String] = []
  /// Whether an L2Advertisement has a floating IP hook, or `nil` if that is unknown.
  package var hasFloatingIPHooks: Bool? = false
  package var platformInfo = PlatformInfo()
  /// Whether ``platformInfo`` is the result of a scan.
  package var isPlatformKnown = true
  /// Whether the scan has included the DaemonSets of all namespaces.
  package var hasScannedDaemonSets = true
  package var speakerReports = SpeakerReports()
  /// The error message from the last attempt to write the ConfigMap `config`, or `nil` if it succeeded.
  package var configMapWriteFailure: String?
  /// The ClusterOperator object of OpenShift's network operator.
  package var networkOperator: JSONValue?
  /// The configuration of OpenShift's network operator.
  package var network: JSONValue?

  var environment: OperatorEnvironment { options.environment }

  /// The owned kinds that the cluster is confirmed not to have.
  var unservedKinds: Set<ResourceKind> {
    Set(availability.filter { $0.value == .notInstalled }.keys)
  }

  /// The reason why a workload may exist although ``workload(_:)`` does not return it.
  var workloadFailure: ReadFailure? {
    for kind in [DaemonSet.resource, Deployment.resource] {
      if let error = availability[kind]?.rejection { return .rejected(kind, error) }
    }
    return undecodableWorkloads.min { $0.key.name < $1.key.name }?.value
  }

  /// The owner for cluster-scoped objects. While it is uncertain, the objects keep the owner that they have.
  var clusterOwner: OwnerReference? {
    guard !cluster.isComplete else { return cluster.clusterOwner }
    let clusterScoped = objects.filter { !$0.key.resource.isNamespaced }.values
    return clusterScoped.flatMap(\.metadata.ownerReferences).first ?? cluster.clusterOwner
  }

  package init(
    options: ReconcileOptions, cluster: ClusterInfo, now: ContinuousClock.Instant,
    wallClock: Timestamp
  ) {
    self.options = options
    self.cluster = cluster
    self.now = now
    self.wallClock = wallClock
  }

  /// Stores an object with the inventory label, or removes it if `object` is `nil`.
  package mutating func setObject(_ object: LiveObject?, for key: ObjectKey) throws {
    objects[key] = object
    undecodableWorkloads[key] = nil
    do {
      if key.resource == DaemonSet.resource {
        daemonSets[key.name.name] = try object?.value.decode(DaemonSet.self)
      } else if key.resource == Deployment.resource {
        deployments[key.name.name] = try object?.value.decode(Deployment.self)
      }
    } catch {
      undecodableWorkloads[key] = try object.map {
        let encoded = try EncodedObject(parsing: $0.value.jsonBytes)
        return .undecodable(
          UndecodableObject(encoded, kind: key.resource, reason: error.codingText))
      }
    }
  }

  /// Applies OpenShift's cluster-wide TLS settings. While they are unknown, the settings that were last rendered stay in
  /// effect, unless the environment has its own. Call this after storing the objects.
  package mutating func setClusterTLS(_ tls: Presence<OperatorEnvironment.TLSOptions>) {
    switch tls {
    case .present(let tls): options.environment.tls = tls
    case .absent: break
    case .unknown:
      guard environment.tls == OperatorEnvironment.TLSOptions() || cluster.tls != nil else { break }
      let rendered = objects[key(ConfigMap.resource, ObjectName.tlsConfigMap)]
      options.environment.tls =
        rendered.map { TLSSettings.options(in: $0.value) } ?? cluster.tls ?? environment.tls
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
}
