package import ChangePlanning
import ClusterModel
import KubernetesAPI
import KubernetesClient
import KubernetesYAML
package import MetalLBAPI
import OperatorRendering

extension Inspector {
  /// Compares this version with the running MetalLB, without writing anything or querying a speaker.
  ///
  /// - Parameter proposed: The MetalLB resource to preview. The default depends on the existing installation.
  /// - Throws: `InspectionError` if the user cannot read the objects needed to compute address assignments and
  ///   announcing nodes.
  package func migrationReport(with proposed: MetalLB? = nil) async throws -> MigrationReport {
    let reader = ClusterReader(client: client)
    async let found = reader.servicesUsingAddresses()
    var cluster = try await withoutProbes.readSnapshot(using: reader)
    let services = try await found.items
    let announced = AnnouncementModel(cluster).reportedLayer2Owners.keys
    let endpoints = try await reader.endpoints(
      of: services.map(\.namespacedName).filter { announced.contains($0) })
    cluster.copyReadFailures(from: reader)
    try cluster.requireReadable(
      Service.resource, Node.resource, Namespace.resource, EndpointSlice.resource,
      IPAddressPool.resource, L2Advertisement.resource, ServiceL2Status.resource,
      BGPAdvertisement.resource, BGPPeer.resource, MetalLB.resource, Pod.resource,
      Deployment.resource, DaemonSet.resource)
    let preview = try await MigrationPreview(
      ClusterReader(client: client), cluster: cluster, proposed: proposed)
    var report = try MigrationReport(services, endpoints: endpoints, in: cluster, preview: preview)
    report.prunedFields = try await ClusterReader(client: client).prunedFields(
      in: cluster.location.namespace)
    return report
  }
}

extension MigrationPreview {
  /// Reads the workloads from the cluster, and the objects that can refer to them.
  ///
  /// - Parameter proposed: The MetalLB resource to preview. The default is the cluster's resource, the resource that the
  ///   chart would render in place of upstream's chart, or an empty one.
  /// - Throws: `InspectionError` if the user may not read the workloads.
  init(_ reader: ClusterReader, cluster: ClusterSnapshot, proposed: MetalLB?) async throws {
    let namespace = cluster.location.namespace
    let deployments = try await reader.list(Deployment.resource, in: namespace).items
    let daemonSets = try await reader.list(DaemonSet.resource, in: namespace).items
    var cluster = cluster
    cluster.copyReadFailures(from: reader)
    try cluster.requireReadable(Deployment.resource, DaemonSet.resource)
    var configMap: ConfigMap?
    if let speaker = Self.workload(ComponentName.speaker, in: daemonSets), !speaker.isManaged,
      let name = speaker.excludedInterfacesConfigMap
    {
      configMap = try await reader.client.find(ConfigMap.self, name, namespace: namespace)
    }
    let groups = try await reader.client.apiGroups()
    var metalLB =
      proposed ?? cluster.metalLB ?? MetalLB(metadata: ObjectMeta(name: MetalLB.singletonName))
    metalLB.metadata.namespace = namespace
    try self.init(
      metalLB: metalLB,
      platform: Platform(apiGroups: groups),
      deployments: deployments, daemonSets: daemonSets, excludedInterfaces: configMap)
    let running = [
      Self.workload(ComponentName.controller, in: deployments),
      Self.workload(ComponentName.speaker, in: daemonSets),
    ]
    guard running.contains(where: { $0?.isManaged == false }) else { return }
    let workloads =
      deployments.map { RenderedObject(resource: Deployment.resource, value: $0) }
      + daemonSets.map { RenderedObject(resource: DaemonSet.resource, value: $0) }
    if proposed == nil, cluster.metalLB == nil {
      assumeChartSwitch(of: workloads, usesBGP: try await mayUseBGP(reader.client))
    }
    try await checkReferences(to: workloads, reader: reader, apiGroups: groups)
    var installers: [RenderedObject] = []
    for kind in installerKinds where groups.contains(kind.group) {
      // A failure does not make the preview inconclusive, because the installer can also run in another cluster.
      let result = try await reader.list(kind, reportsFailure: false)
      installers += result.items.map { RenderedObject(resource: kind, value: $0) }
    }
    checkInstaller(in: workloads + installers)
  }

  /// Returns false only if there is no BGP peer, and nothing but the speakers configures frr-k8s.
  private func mayUseBGP(_ client: APIClient) async throws -> Bool {
    do {
      let peers = try await client.list(
        BGPPeer.resource, namespace: renderingInput.environment.namespace
      ).items
      guard peers.isEmpty else { return true }
      guard renderingInput.backend == .frrK8s else { return false }
      return try await !client.list(FRRConfiguration.self).items.allSatisfy(\.isWrittenBySpeaker)
    } catch let error as KubernetesError where error.isForbidden || error.isNotFound {
      return true
    }
  }

  private mutating func checkReferences(
    to workloads: [RenderedObject], reader: ClusterReader, apiGroups: [String]
  ) async throws {
    let namespace = renderingInput.environment.namespace
    let labels = try await reader.client.find(Namespace.self, namespace, namespace: nil)?.metadata
      .labels
    var objects = workloads
    for kind in ReferenceChecker.localKinds + ReferenceChecker.clusterWideKinds {
      // The API server checks permissions first, so it forbids even a kind that it does not serve.
      guard kind.group.isEmpty || apiGroups.contains(kind.group) else { continue }
      let scope = ReferenceChecker.localKinds.contains(kind) ? namespace : nil
      let result = try await reader.list(kind, in: scope)
      objects += result.items.map { RenderedObject(resource: kind, value: $0) }
      if let failure = result.failure { readFailures.append(failure.message(kind.plural)) }
    }
    try checkReferences(in: objects, namespaceLabels: labels ?? [:])
  }
}

extension ClusterReader {
  /// Returns the stored fields that installing this version's CRDs would prune.
  ///
  /// The kinds of frr-k8s are not checked, because the operator never replaces their CRDs if fields would be lost.
  ///
  /// - Throws: `InspectionError` if a kind cannot be read.
  func prunedFields(in namespace: String) async throws -> [PrunedField] {
    var fields: [PrunedField] = []
    for (_, text) in CustomResourceDefinitions.packaged(namespace: namespace) {
      // An older installation may not serve the storage version.
      for schema in CRDSchema.all(in: try JSONValue(yaml: text)) {
        let result = try await list(schema.resource, in: namespace)
        if let failure = result.failure {
          throw InspectionError(failure.message(schema.resource.plural))
        }
        guard let objects = result.value else { continue }
        var namesByPath: [String: [String]] = [:]
        for object in objects {
          let name = object.namespacedName.name
          for path in schema.prunedFields(of: object) {
            namesByPath[path, default: []].append(name)
          }
        }
        fields += namesByPath.sorted { $0.key < $1.key }.map {
          PrunedField(kind: schema.resource.kind, path: $0.key, objects: $0.value.sorted())
        }
        break
      }
    }
    return fields
  }
}
