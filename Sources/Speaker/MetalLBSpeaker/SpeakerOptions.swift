package import ClusterConfiguration
package import NodeRules
import LegacyConfiguration

/// The options of `metallb speaker`, from flags and environment variables (see the command's help). The defaults match
/// those of the flags.
package struct SpeakerOptions: Sendable, Hashable {
  /// The BGP implementation: `METALLB_BGP_TYPE`.
  package enum BGPType: String, Sendable, Hashable, CaseIterable {
    case native
    case frr
    case frrK8s = "frr-k8s"
  }

  /// `--namespace`, `METALLB_NAMESPACE`: MetalLB's own namespace.
  package var namespace: String
  /// `--node-name`, `METALLB_NODE_NAME`: the Node that this process runs on.
  package var nodeName: String
  /// `--pod-name`, `METALLB_POD_NAME`: the Pod that this process runs in, or empty if it is unknown.
  package var podName = ""
  /// `--config`: the name of the legacy configuration ConfigMap.
  package var configMapName = LegacyDocument.configMapName
  /// `--lb-class`: the class of Services to handle. If empty, Services without a class are handled.
  package var loadBalancerClass = ""
  /// `--ignore-exclude-lb`: also announce from Nodes that are excluded from external load balancers.
  package var ignoresExclusionLabel = false
  /// `METALLB_CONTROL_PLANE_EXEMPTION`: if this is `Enabled`, that exclusion does not apply to control plane nodes.
  package var exemptsControlPlane = false
  /// `--gratuitous-arp-interval`: the interval at which gratuitous ARP is repeated.
  package var gratuitousARPInterval: Duration?
  /// `--ml-labels`, `METALLB_ML_LABELS`: the label selector for all speaker Pods. If empty, every Node is assumed to
  /// run a speaker.
  package var speakerLabels = ""
  /// The gossip options. If this is nil or ``speakerLabels`` is empty, membership is based on Pod and Node readiness
  /// instead.
  package var gossip: GossipOptions?
  /// The version of this binary, which is published to the other speakers.
  package var version = ""
  package var bgpType = BGPType.native
  /// `METALLB_BFD_SCHEDULING=Realtime`: run the BFD thread with real-time priority. Requires SYS_NICE.
  package var runsBFDInRealTime = false
  /// `METALLB_SERVICE_PROBES`: unless this is `Disabled`, probe Services through a node while a move is postponed.
  package var usesServiceProbes = true
  /// `METALLB_ICMP_REPLIES=Enabled`: announced addresses respond to ping and reject connections to closed ports. Requires
  /// NET_ADMIN.
  package var hasICMPReplies = false
  /// `METALLB_RETURN_PATHS=Enabled`: apply the `returnPath` of advertisements and peers. Requires NET_ADMIN.
  package var hasReturnPaths = false
  /// `METALLB_RETURN_PATH_FIRST_MARK_BIT`, `METALLB_RETURN_PATH_FIRST_TABLE` and
  /// `METALLB_RETURN_PATH_FIRST_RULE_PRIORITY`.
  package var returnPaths = ReturnPathSettings()
  /// Unless `METALLB_CONNECTION_HANDOVER=Disabled`: forward the packets of connections on other nodes to those nodes,
  /// and keep new connections away from the Pods of failed nodes. Has no effect without NET_ADMIN.
  package var hasConnectionHandover = true
  /// `METALLB_DRAIN_ON`: the states in which this node transfers its traffic to other nodes.
  package var drainOn: Set<DrainTrigger> = []
  /// The settings for the `frr` and `frr-k8s` backends.
  package var frr = FRROptions()
  /// The path of a file with regular expressions for interfaces to ignore. If the file is missing, no interface is
  /// excluded.
  package var excludedInterfacesPath = "/etc/metallb/excludel2.yaml"

  /// The `spec.loadBalancerClass` of the Services to handle, or nil to handle Services without a class.
  var handledClass: String? { loadBalancerClass.isEmpty ? nil : loadBalancerClass }

  /// The features whose rules this speaker keeps in the kernel.
  var nodeFeatures: Set<NodeFeature> {
    let enabled: [NodeFeature: Bool] = [
      .bypass: hasConnectionHandover, .handover: hasConnectionHandover, .ping: hasICMPReplies,
      .returnPaths: hasReturnPaths,
    ]
    return Set(enabled.filter(\.value).keys)
  }

  package init(namespace: String, nodeName: String) {
    self.namespace = namespace
    self.nodeName = nodeName
  }
}
