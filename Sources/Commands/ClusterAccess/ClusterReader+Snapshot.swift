import ClusterConfiguration
package import ClusterModel
import ConfigurationWatch
package import KubernetesAPI
import KubernetesClient
import KubernetesYAML
package import MetalLBAPI
import OperatorRendering

extension ClusterSnapshot {
  /// - Throws: An error if the API server is unreachable or rejects the user's credentials.
  package init(_ reader: ClusterReader, location: MetalLBLocation, now: Timestamp) async throws {
    let namespace = location.namespace
    // The reads are grouped, because the compile time of a function grows steeply with its number of `async let`s.
    async let installation = reader.installation(in: namespace)
    async let reports = reader.speakerReports(in: namespace)
    async let kubeProxy = reader.kubeProxy()
    async let listedNodes = reader.list(Node.self)
    let sources = try await reader.configurationSources(in: namespace)
    let (components, metalLB, pods) = try await installation
    let nodes = try await listedNodes
    let statuses = try await reports
    let (proxyConfiguration, proxyPods) = try await kubeProxy
    self.init(
      location: location, components: components, metalLB: metalLB, sources: sources,
      nodes: nodes.value, pods: pods, layer2Statuses: statuses.layer2, bgpStatuses: statuses.bgp,
      configurationStates: statuses.states, bgpSessionStates: statuses.sessions, now: now)
    if let object = reader.undecodableObjects.first(where: { $0.kind == MetalLB.resource }) {
      var value = try object.encoded.value()
      value["spec"] = JSONValue?.none
      undecodableMetalLB = try? value.decode(MetalLB.self)
    }
    setKubeProxyPods(proxyPods)
    copyReadFailures(from: reader)
    if case .found(let configMap?) = proxyConfiguration, !areSpeakersDisabled {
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
  fileprivate func installation(in namespace: String) async throws -> (
    InstalledComponents?, MetalLB?, [Pod]?
  ) {
    async let components = self.components(in: namespace)
    async let pods = list(Pod.self, in: namespace)
    let metalLBs = try await list(
      MetalLB.self, in: namespace,
      options: ListOptions(fieldSelector: "metadata.name=\(MetalLB.singletonName)"))
    return try await (components, metalLBs.items.first, pods.value)
  }

  fileprivate func configurationSources(in namespace: String) async throws -> ConfigurationSources {
    async let namespaces = list(Namespace.self)
    var sources = try await ConfigurationSources(
      reading: client, namespace: namespace, readsNodes: false,
      onReadFailure: { self.record($0, in: namespace) })
    sources.namespaces = try await namespaces.items
    return sources
  }

  fileprivate func speakerReports(in namespace: String) async throws -> (
    layer2: ReadResult<[ServiceL2Status]>, bgp: ReadResult<[ServiceBGPStatus]>,
    states: ReadResult<[ConfigurationState]>, sessions: ReadResult<[BGPSessionState]>
  ) {
    async let layer2 = list(ServiceL2Status.self, in: namespace)
    async let bgp = list(ServiceBGPStatus.self, in: namespace)
    async let states = list(ConfigurationState.self, in: namespace)
    async let sessions = self.sessions(in: namespace)
    return try await (layer2, bgp, states, sessions)
  }

  fileprivate func kubeProxy() async throws -> (configuration: ReadResult<ConfigMap?>, [Pod]) {
    async let configuration = find(
      ConfigMap.self, "kube-proxy", in: "kube-system", reportsFailure: false)
    let pods = try await list(
      Pod.self, in: "kube-system", options: ListOptions(labelSelector: "k8s-app=kube-proxy"),
      reportsFailure: false)
    return try await (configuration, pods.items)
  }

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
