import ClusterConfiguration
package import ClusterModel
import ConfigurationWatch
package import KubernetesAPI
import KubernetesClient
import KubernetesYAML
package import MetalLBAPI

extension ClusterSnapshot {
  /// - Throws: An error if the API server is unreachable or rejects the user's credentials.
  package init(_ reader: ClusterReader, location: MetalLBLocation, now: Timestamp) async throws {
    let namespace = location.namespace
    async let components = reader.components(in: namespace)
    async let metalLB = reader.list(
      MetalLB.self, in: namespace,
      options: ListOptions(fieldSelector: "metadata.name=\(MetalLB.singletonName)"))
    async let nodes = reader.list(Node.self)
    async let namespaces = reader.list(Namespace.self)
    async let pods = reader.list(Pod.self, in: namespace)
    async let proxy = reader.find(
      ConfigMap.self, "kube-proxy", in: "kube-system", reportsFailure: false)
    async let proxyPods = reader.list(
      Pod.self, in: "kube-system", options: ListOptions(labelSelector: "k8s-app=kube-proxy"),
      reportsFailure: false)
    async let layer2Statuses = reader.list(ServiceL2Status.self, in: namespace)
    async let bgpStatuses = reader.list(ServiceBGPStatus.self, in: namespace)
    async let states = reader.list(ConfigurationState.self, in: namespace)
    async let sessions = reader.sessions(in: namespace)
    async let configuration = ConfigurationSources(
      reading: reader.client, namespace: namespace, readsNodes: false,
      onReadFailure: { reader.record($0, in: namespace) })
    var sources = try await configuration
    sources.namespaces = try await namespaces.items
    try await self.init(
      location: location, components: components, metalLB: metalLB.items.first, sources: sources,
      nodes: nodes.value, pods: pods.value, layer2Statuses: layer2Statuses,
      bgpStatuses: bgpStatuses, configurationStates: states, bgpSessionStates: sessions, now: now)
    if let object = reader.undecodableObjects.first(where: { $0.kind == MetalLB.resource }) {
      var value = try object.encoded.value()
      value["spec"] = JSONValue?.none
      undecodableMetalLB = try? value.decode(MetalLB.self)
    }
    setKubeProxyPods(try await proxyPods.items)
    copyReadFailures(from: reader)
    if case .found(let configMap?) = try await proxy, !areSpeakersDisabled {
      isStrictARPMissing = KubeProxySettings(configMap)?.isStrictARPMissing ?? false
    }
  }

  /// Copies the reader's current unreadable and failed kinds.
  mutating func copyReadFailures(from reader: ClusterReader) {
    unreadableKinds = reader.unreadableKinds
    failedKinds = reader.failedKinds
  }
}

extension ClusterReader {
  /// Lists the BGP session states. All namespaces are tried first, because frr-k8s may run in a separate namespace.
  package func sessions(in namespace: String) async throws -> ReadResult<[BGPSessionState]> {
    let all = try await list(BGPSessionState.self, reportsFailure: false)
    guard all.isUnreadable else { return all }
    // Repeat a partial list too, so that its undecodable objects are reported.
    return try await list(BGPSessionState.self, in: all.isPartial ? nil : namespace)
  }

  /// Returns the components in a namespace, or nil if neither Deployments nor DaemonSets can be read.
  package func components(in namespace: String) async throws -> InstalledComponents? {
    async let deployments = list(Deployment.self, in: namespace)
    async let daemonSets = list(DaemonSet.self, in: namespace)
    let (controllers, speakers) = try await (deployments, daemonSets)
    guard controllers.partialValue != nil || speakers.partialValue != nil else { return nil }
    return InstalledComponents(
      deployments: controllers.partialValue, daemonSets: speakers.partialValue,
      isPartial: controllers.isPartial || speakers.isPartial)
  }
}
