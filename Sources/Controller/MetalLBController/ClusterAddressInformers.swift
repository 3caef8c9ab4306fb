import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import MetalLBAPI
import Timekeeping

/// The informers for the nodes, and for the addresses that the cluster itself uses. All of them are optional.
struct ClusterAddressInformers: Sendable {
  /// The speakers' ConfigurationStates. The node addresses that they report are excluded from automatic allocation.
  let speakerStates: Informer<ConfigurationState>
  /// The Nodes. Their labels are used to detect node selectors that match nothing or that overlap.
  /// Their addresses are excluded from automatic allocation. Upstream's RBAC rules do not allow watching Nodes.
  let nodes: Informer<Node>
  /// The Service network, which is excluded from automatic allocation.
  let serviceCIDRs: Informer<ServiceCIDR>
  /// The API server's addresses, which are excluded from automatic allocation.
  let apiServerSlices: Informer<EndpointSlice>
  /// The egress IPs of OVN-Kubernetes, which are excluded from automatic allocation.
  let egressIPs: Informer<EgressIP>
  /// The virtual IPs of OpenShift, which are excluded from automatic allocation.
  let infrastructures: Informer<Infrastructure>

  init(client: APIClient, options: ControllerOptions, time: TimeSource, logger: Logger) {
    speakerStates = Informer(
      client: client, namespace: options.namespace,
      labelSelector: "\(StatusLabel.componentType)=speaker", isOptional: true, time: time,
      logger: logger
    ) { state in
      state.metadata.annotations = state.metadata.annotations.filter {
        $0.key == ConfigurationState.bgpSessionsAnnotation
      }
      state.status?.conditions = nil
      state.status?.errorSummary = nil
      state.status?.problems = nil
    }
    nodes = Informer(
      client: client, isOptional: true, listPolicy: ListPolicy(isCompressed: true), time: time,
      logger: logger
    ) { node in
      let (spec, addresses) = (node.spec, node.status?.addresses)
      let isUnready = node.isReportedUnready
      node = Node(
        metadata: ObjectMeta(
          name: node.metadata.name, uid: node.metadata.uid,
          resourceVersion: node.metadata.resourceVersion, labels: node.metadata.labels))
      var kept = Node.Spec()
      // Floating IP hooks identify the machine by its provider ID.
      kept.providerID = spec?.providerID
      kept.podCIDRs = spec?.podCIDRs ?? spec?.podCIDR.map { [$0] }
      if kept != Node.Spec() { node.spec = kept }
      var status = Node.Status()
      status.addresses = addresses
      if isUnready { status.conditions = [NodeCondition(type: "Ready", status: "False")] }
      if status != Node.Status() { node.status = status }
    }
    serviceCIDRs = Informer(client: client, isOptional: true, time: time, logger: logger)
    apiServerSlices = Informer(
      client: client, namespace: OccupiedAddresses.apiServerSlice.namespace,
      fieldSelector: OccupiedAddresses.apiServerSlice.selector, isOptional: true, time: time,
      logger: logger)
    // Most clusters do not have these kinds, so their absence is logged only when debugging.
    var quietLogger = logger
    if logger.logLevel == .info { quietLogger.logLevel = .warning }
    egressIPs = Informer(client: client, isOptional: true, time: time, logger: quietLogger)
    infrastructures = Informer(client: client, isOptional: true, time: time, logger: quietLogger)
  }

  var allInformers: [any AnyInformer] {
    [speakerStates, nodes, serviceCIDRs, apiServerSlices, egressIPs, infrastructures]
  }
}
