import ClusterConfiguration
import MetalLBAPI
import ServiceAssignment

@testable import MetalLBOperator

/// The descriptions of event reasons and conditions, in Markdown.
///
/// The switches are exhaustive, so a new reason does not compile until it has a description.
enum ReasonDescriptions {
  /// The object that an event is recorded on.
  enum Subject {
    case service, peer, node, metalLB
  }

  static func of(_ reason: ServiceEvent.Reason) -> String {
    switch reason {
    case .ipAllocated:
      "The controller assigned an address to the Service."
    case .clearAssignment:
      "The controller released the address of the Service, because the address is no longer in a pool or is no longer allowed for the Service."
    case .additionalAssignFailed:
      "The Service has an address, but the controller could not assign the address of the second IP family, or all the addresses that `metallb.io/addresses` requests. The controller tries again when addresses become available."
    case .allocationFailed:
      "The controller could not assign an address. For example, no pool matches the Service, the matching pools are exhausted, or the requested address is in use. The message gives the cause."
    case .loadBalancerFailed:
      "The address request of the Service is invalid. For example, an annotation contains a malformed address, or two requests conflict."
    case .noLBIPsIPFamily:
      "The status of the Service contains invalid addresses. The controller discards them and assigns new addresses."
    case .noClusterIPsIPFamily:
      "The controller cannot determine the IP families of the Service from its cluster IPs."
    case .notEnoughClusterIPs:
      "The Service has `ipFamilyPolicy: RequireDualStack`, but does not have a cluster IP in both families. This reason contains spaces for compatibility with upstream MetalLB."
    case .deprecatedAnnotation:
      "The Service uses an annotation with the deprecated prefix `metallb.universe.tf`. Replace the prefix with `metallb.io`."
    case .unknownAnnotation:
      "The Service has an annotation that looks like a MetalLB annotation but has no effect. Check its spelling against the [annotation reference](annotations.md)."
    case .foreignIngress:
      "The status of the Service contains entries that belong to no pool. They usually come from another load balancer controller. The message includes a command that removes them."
    case .addressOfNode:
      "The Service has the address of a node, or a virtual IP that is configured on a node. If the Node's status lists the address, that node announces the Service as long as it is eligible. The Service captures traffic to that address on its ports. Request a different address unless you intend this."
    case .addressOfAPIServer:
      "The Service has an address of the API server, which can cut off the nodes from the control plane. Request a different address unless you intend this."
    case .addressOfPlatform:
      "The Service has the address of an EgressIP, or one of OpenShift's virtual IPs. Announcing the address can interrupt the traffic that already uses it. Request a different address unless you intend this."
    case .addressInServiceNetwork:
      "The Service has an address in the Service network, where it can collide with a cluster IP. Request a different address unless you intend this."
    case .statusOverwritten:
      "Another controller keeps overwriting the status or the pool annotation of the Service. The message explains how to resolve the conflict."
    case .addressNotAnnounced:
      "An address in `spec.externalIPs`, or in the status of a Service of another class, is not announced. The message names the cause and the fix. See [Gateway API](../configuration/gateway-api.md)."
    case .retentionOverridden:
      "The Service received an address that was retained for a deleted Service, because it is in the same namespace and requested the address or found the pool full."
    case .invalidAnnotation:
      "The `metallb.io/last-addresses` annotation is malformed and is ignored. The controller maintains this annotation, so remove it from your manifest."
    case .addressExpiring:
      "A change of the configuration has made an address of the Service invalid. The Service keeps the address for 10 seconds, and loses it unless the configuration allows it again."
    case .addressLost:
      "The Service has lost one of its addresses and keeps the others. The `ClearAssignment` event gives the reason."
    case .statusUpdateFailed:
      "The API server rejected the status or the annotations of the Service, or did not respond in time. The controller retries. Rejected annotations do not affect the address. While the status is rejected, no other Service gets the old or the new address."
    case .internalError:
      "An assigned address does not belong to any known pool. This indicates a bug in MetalLB."
    }
  }

  static func of(_ reason: EventReason) -> (subject: Subject, type: String, text: String) {
    switch reason {
    case .nodeAssigned:
      (
        .service, "Normal",
        "A node started to announce the Service. The message names the node and the protocol. In BGP mode, the event is recorded after the node has sent a route to at least one peer. A restarted speaker does not repeat the event."
      )
    case .serviceWithdrawn:
      (
        .service, "Normal or Warning",
        "A node stopped announcing the Service in layer 2 mode for a reason other than a move to another node. The message gives the cause."
      )
    case .announceFailed:
      (
        .service, "Warning",
        "A node should announce the Service but cannot. For example, the node has no suitable interface, two BGPAdvertisements conflict, or FRR rejected the configuration."
      )
    case .notAnnounced:
      (
        .service, "Warning",
        "The Service has an address, but no node announces it. The message names the cause, such as a pool that no advertisement selects, or a shared address whose announcing nodes have no Pod of the Service."
      )
    case .notAggregated:
      (
        .service, "Warning",
        "The speakers advertise host routes instead of the configured aggregate, because the Service has `externalTrafficPolicy: Local`. If the aggregate is skipped because it contains node addresses, this event is recorded on the BGPAdvertisement instead."
      )
    case .foreignIngress:
      (
        .service, "Warning",
        "A speaker does not announce some entries in the status of the Service, because they belong to no pool."
      )
    case .addressInUse:
      (
        .service, "Warning",
        "Another host on the network already uses the newly assigned address, so the speaker does not announce it. The controller quarantines the address and assigns another. If the Service requested the address, the speaker announces it as soon as the other host releases it. Remove the address from the pool, or reconfigure the other host."
      )
    case .addressConflict:
      (
        .service, "Warning",
        "Another host claims an address that a node is already announcing. The node continues to announce it, but some clients might reach the other host. The message contains the MAC address of that host."
      )
    case .splitBrain:
      (
        .service, "Warning",
        "Two nodes announce the same address. This usually means that their speakers cannot reach each other. Check that TCP and UDP port 7946 are open between the nodes."
      )
    case .nodeFailure:
      (
        .service, "Warning",
        "The controller marked the Service's Pods on a failed node as not ready. The message explains how to opt out."
      )
    case .floatingIPMoved:
      (
        .service, "Normal",
        "The floating IP hook of an L2Advertisement moved the address to a node."
      )
    case .floatingIPFailed:
      (
        .service, "Warning",
        "A call to the floating IP hook failed. The controller retries the call."
      )
    case .sessionUp:
      (.peer, "Normal", "A node established a BGP session with the router.")
    case .sessionDown:
      (
        .peer, "Warning",
        "A node lost its BGP session with the router. The message gives the cause."
      )
    case .sessionFailed:
      (
        .peer, "Warning",
        "A node cannot establish a BGP session with the router. The message gives the cause."
      )
    case .noNextHop:
      (
        .peer, "Warning",
        "A node cannot advertise the routes of one IP family to the router, because it has no next-hop address for that family."
      )
    case .kernelAnswersARP:
      (
        .node, "Warning",
        "The node's kernel responds to ARP requests for Service addresses, so clients might reach the wrong node. Run kube-proxy in nftables mode, or enable `strictARP` in IPVS mode."
      )
    case .nodeNotServing:
      (
        .node, "Warning",
        "The node's speaker is down, and probes show that clients cannot reach some Services through the node, so other eligible nodes take over their addresses. Check the node's Pods, service proxy and network."
      )
    case .hostRulesRemoved:
      (
        .node, "Warning",
        "Another process removed rules from one of MetalLB's nftables tables, and the speaker restored them."
      )
    case .available:
      (.metalLB, "Normal", "The controller and the speakers became ready.")
    case .imagePullTimedOut:
      (
        .metalLB, "Warning",
        "Not every node pulled the new speaker image within five minutes. The operator restarts the speakers anyway."
      )
    }
  }

  static func of(_ reason: FieldError.Reason) -> String {
    switch reason {
    case .missingName:
      "A pool has no name."
    case .noAddresses:
      "A pool has no addresses."
    case .invalidAddress:
      "An entry of a pool is not a valid CIDR block or address range."
    case .overlappingAddresses:
      "The addresses of a pool overlap with each other or with another pool."
    case .duplicateName:
      "Two definitions have the same name, for example an IPAddressPool and a pool in the ConfigMap."
    case .duplicateNamespace:
      "A pool lists the same namespace twice."
    case .duplicatePool:
      "An advertisement lists the same pool twice."
    case .duplicateSelector:
      "A list contains the same label selector twice."
    case .invalidSelector:
      "A label selector has an invalid key, operator, or value."
    case .invalidWeight:
      "The weight of a preferred node selector is not between 1 and 100."
    case .duplicateEntry:
      "A BGPAdvertisement lists the same peer or community twice."
    case .invalidAggregationLength:
      "An aggregation length is out of range, covers addresses outside the pool, or is combined with a field that does not support aggregation."
    case .conflictingLocalPref:
      "Two BGPAdvertisements set different local preferences on the same route to the same peer."
    case .conflictingAttribute:
      "Two BGPAdvertisements set different values for `med`, `asPathPrepend`, or `linkBandwidth` on the same route to the same peer."
    case .conflictingGateways:
      "Two L2Advertisements set different `gateways` for the same pool, interface and node. The gateways of the newer advertisement are ignored."
    case .invalidCommunity:
      "A BGP community is malformed."
    case .unknownCommunity:
      "A BGPAdvertisement uses a community name that no Community resource defines."
    case .duplicateCommunity:
      "A community name is defined twice."
    case .invalidASN:
      "An ASN of a BGPPeer is missing or conflicts with another field."
    case .invalidPeerAddress:
      "The address, source address, interface, VRF, or port of a BGPPeer is missing or invalid."
    case .invalidRouterID:
      "The router ID of a BGPPeer is not an IPv4 address."
    case .invalidTimer:
      "The hold time, keepalive time, or connect time of a BGPPeer is invalid."
    case .invalidASPathPrepend:
      "`asPathPrepend` is not between 0 and 10."
    case .invalidPassword:
      "A BGP password is too long, contains a control character, or contains a space while an FRR backend is selected. Also used if both `password` and `passwordSecret` are set."
    case .secretNotFound:
      "The Secret that a BGPPeer refers to does not exist in MetalLB's namespace."
    case .invalidSecret:
      "The Secret that a BGPPeer refers to has the wrong type or has no `password` key."
    case .invalidBFDProfile:
      "A value in a BFDProfile is out of range or is not supported by the backend."
    case .unknownBFDProfile:
      "A BGPPeer refers to a BFDProfile that does not exist."
    case .echoWithIPv6:
      "A peer that receives IPv6 routes uses BFD echo mode, which the FRR backends do not support."
    case .conflictingPeers:
      "Two BGPPeers cannot be used on the same node. They refer to the same router, or they have different router IDs or local ASNs with an FRR backend."
    case .rejectedByFRR:
      "FRR or frr-k8s rejected the generated configuration. The last accepted configuration stays in effect."
    case .invalidExtension:
      "A field under `spec.extensions` has an invalid value."
    case .invalidAdvertisement:
      "An entry in `spec.bgpAdvertisements` of an AddressPool is invalid."
    case .invalidDocument:
      "The ConfigMap `config` contains invalid YAML, an unknown key, or a value of the wrong type."
    case .configMapGone:
      "The ConfigMap `config` was deleted, and it had entries that no custom resource replaces."
    case .unreadable:
      "MetalLB cannot decode the resource, cannot list its kind, or cannot read something that the resource refers to. While a source of pools is unreadable, Services keep their addresses."
    }
  }

  static func of(_ reason: ConfigurationWarning.Reason) -> String {
    switch reason {
    case .unknownPool:
      "An advertisement names a pool that does not exist."
    case .unreadableInput:
      "The controller or a speaker cannot read a Service, the record of retained addresses, or another object outside the configuration. An unreadable Service keeps its addresses. Pools with `retainFor` assign no new addresses until the record has been read."
    case .selfAnnouncedPool:
      "An advertisement names an AddressPool or a pool in the ConfigMap. Such a pool is announced according to its own `protocol` field."
    case .unknownPeer:
      "A BGPAdvertisement names a peer that does not exist."
    case .noPeer:
      "A BGPAdvertisement exists, but no BGPPeer does."
    case .familyNotCarried:
      "No BGP session carries one of the IP families of an advertised pool. Add a peer for that family, or set `dualStackAddressFamily`."
    case .unknownInterface:
      "An L2Advertisement names an interface that a node does not have. This warning appears in the ConfigurationState of that node's speaker instead of in an event."
    case .noInterface:
      "An L2Advertisement selects a node that has none of the listed interfaces."
    case .noPoolSelected:
      "The pool selectors of an advertisement match no pool."
    case .noNodeSelected:
      "The node selectors of a resource match no node."
    case .poolNotAdvertised:
      "No L2Advertisement or BGPAdvertisement selects the pool. Unless an AddressPool or the ConfigMap also defines the pool, its addresses are assigned but not announced."
    case .duplicateDefinition:
      "The ConfigMap or an AddressPool repeats the definition of another resource. MetalLB treats the two as one."
    case .suspiciousAddresses:
      "A pool contains addresses that clients are unlikely to reach, or a CIDR block that is written with a host address."
    case .inheritedAdvertisement:
      "An advertisement applies to a pool only because the pool names another pool in `spec.extensions.replaces`. Add the pool to the advertisement, or remove the name from `replaces`."
    case .poolReplaced:
      "Another pool names this pool in `spec.extensions.replaces`, and has taken over some or all of its addresses. Remove those addresses, or delete the pool."
    case .occupiedAddresses:
      "A pool contains addresses of nodes or the API server, egress IPs or OpenShift's virtual IPs, or overlaps the Pod network or the Service network."
    case .outsideSubnet:
      "A layer 2 pool has IPv4 addresses outside the subnets of all nodes, so clients cannot reach them without a route."
    case .differentOwnership:
      "Two L2Advertisements for the same Services differ in `placement`, `addressResolution`, or `floatingIPHook`."
    case .unsupportedByBackend:
      "A field has no effect with the selected BGP backend, or the installed frr-k8s is too old for it."
    case .ignoredField:
      "A field of a BGPPeer has no effect, such as a `passwordSecret.namespace` that is not the MetalLB namespace."
    case .unknownValue:
      "A field has a value that only a later version supports. The resource [stays in effect](stability.md#version-skew)."
    case .emptyPassword:
      "The Secret that a BGPPeer refers to has an empty password, so the session does not use TCP MD5 authentication."
    case .portInUse:
      "A speaker cannot open a port that BGP or BFD needs, usually because another process on the node uses it."
    case .nothingMovesAddresses:
      "An L2Advertisement has `addressResolution: Disabled` but no `floatingIPHook`, so clients cannot reach its addresses."
    case .noReturnPath:
      "A node cannot send replies through one of the `gateways` of an L2Advertisement, or through a BGPPeer with `returnPath`. The message names the cause and the setting to change."
    case .noHostRules:
      "`icmpReplies` is enabled, but a node cannot use the nftables rules. This warning appears in the ConfigurationState of that node's speaker instead of in an event."
    }
  }

  static func of(_ type: MetalLB.ConditionType) -> String {
    switch type {
    case .available:
      "`True` when the controller and the speakers are ready."
    case .upgradeable:
      "`True` when the installation is available and is not degraded."
    case .progressing:
      "`True` while the operator waits for Pods to become ready."
    case .degraded:
      "`True` when a problem needs your attention. The reason and the message describe the problem."
    case .reconciling:
      "`True` while the operator is still working toward the spec. Helm and Flux keep waiting. The reason and the message are those of `Progressing`, or those of `Degraded` if the operator retries a failed step."
    case .stalled:
      "`True` when the rollout cannot finish until you fix the problem in the `Degraded` condition, whose reason and message it repeats. Helm and Flux treat the resource as failed."
    case .platformSupported:
      "`False` if MetalLB is not expected to work on this cluster, and `Unknown` if the operator cannot determine that. It is advisory and never blocks the installation."
    }
  }

  static func of(_ reason: MetalLBReason) -> (
    condition: MetalLB.ConditionType, text: String
  ) {
    switch reason {
    case .resourcesNotReady:
      (
        .progressing,
        "Some Pods are not ready. The message names the workloads, and shows why a Pod cannot be scheduled or started."
      )
    case .failedToSync:
      (.degraded, "A request to the API server failed. The operator retries it.")
    case .noNodeSelected:
      (
        .degraded,
        "No node runs a speaker. Check `spec.nodeSelector` and `spec.speakerTolerations`."
      )
    case .podsRejected:
      (
        .degraded,
        "The API server rejects the Pods of a workload, for example because of Pod Security, an SCC, a quota, a LimitRange or an unknown RuntimeClass. The message contains the API server's reason."
      )
    case .outdatedCRDs:
      (
        .degraded,
        "Installed CRDs come from upstream or from an older version, so the API server drops fields such as `spec.extensions`. [Repair the installation](../installation/cli.md#repair-an-installation)."
      )
    case .unreadableInput:
      (
        .degraded,
        "The operator cannot list or decode the `MetalLB` resource, its workloads or AddressPools, and leaves what depends on them unchanged. The message names the permission or the field."
      )
    case .invalidSpec:
      (.degraded, "A field of the MetalLB resource is invalid. The message names the field.")
    case .incorrectName:
      (.degraded, "The resource is not named `metallb`, so the operator ignores it.")
    case .incorrectNamespace:
      (.degraded, "The resource is not in the operator's namespace, so the operator ignores it.")
    case .invalidEnvironment:
      (
        .degraded,
        "The [operator's environment variables](operator-environment.md) conflict with each other or with the selected backend."
      )
    case .waitingForNetworkOperator:
      (.degraded, "The OpenShift Cluster Network Operator cannot deploy frr-k8s yet.")
    case .monitorsUnavailable:
      (
        .degraded,
        "Monitors or alerting rules are enabled, but the CRDs of the Prometheus Operator are not installed."
      )
    case .imageUnavailable:
      (
        .degraded,
        "No node can pull the new speaker image. The speakers continue to run the previous image."
      )
    case .takeoverBlocked:
      (
        .degraded,
        "The workloads of another installation have settings that the MetalLB resource would not keep, so the operator leaves those workloads running. See [Keep custom settings](../installation/migration.md#keep-custom-settings)."
      )
    case .serviceAccountMissing:
      (
        .degraded,
        "The ServiceAccount of running Pods was deleted. Apply the installation manifest again, and the operator restarts the Pods."
      )
    case .conflictingWriter:
      (
        .degraded,
        "Another client, such as a GitOps tool, keeps changing or deleting an object that the operator manages. The operator restores the object less and less often, down to once a minute."
      )
    case .nameConflict:
      (
        .degraded,
        "An object of another application has the name of an object that the operator creates. The operator leaves that object unchanged. See [Share a namespace](../installation/manifest.md#share-a-namespace)."
      )
    case .nodesNotReady:
      (
        .degraded,
        "Some nodes with MetalLB Pods are not ready. A rollout that has finished on all other nodes still counts as successful."
      )
    case .progressDeadlineExceeded:
      (
        .degraded,
        "A rollout has made no progress for ten minutes. The message names the workloads that are not ready."
      )
    case .nodeFailureUnavailable:
      (
        .platformSupported,
        "`failedNodePods: MarkNotReady` has no effect. The message gives the [reason](forecast.md#why-pods-are-not-marked)."
      )
    case .kubernetesTooOld:
      (.platformSupported, "The Kubernetes version is older than the oldest supported version.")
    case .rejectedByFRR:
      (
        .degraded,
        "FRR rejected the configuration on some nodes, so routers do not receive changes from those nodes."
      )
    case .supported:
      (.platformSupported, "The operator found no problem.")
    case .supportedWithAdvice:
      (
        .platformSupported,
        "MetalLB works on this infrastructure provider after you follow the steps in the message."
      )
    case .cloudUnsupported:
      (
        .platformSupported,
        "The nodes run on a cloud provider whose network does not support MetalLB."
      )
    case .cloudUnknown:
      (
        .platformSupported,
        "The operator cannot determine whether MetalLB works on this infrastructure provider."
      )
    case .otherMetalLBPresent:
      (
        .platformSupported,
        "Speakers of another MetalLB installation run in the cluster. Remove one of the installations."
      )
    case .ipFailoverPresent:
      (
        .platformSupported,
        "OpenShift IP failover runs in the cluster. It is incompatible with MetalLB."
      )
    case .statusOverwritten:
      (
        .platformSupported,
        "Another load balancer controller, such as MicroShift's, keeps overwriting the status of Services. Disable it, or set `spec.loadBalancerClass`."
      )
    case .microShiftLoadBalancerPresent:
      (
        .platformSupported,
        "MicroShift's built-in load balancer handles the same Services. [Set `spec.loadBalancerClass`](../installation/openshift.md#microshift)."
      )
    case .serviceLBPresent:
      (
        .platformSupported,
        "The ServiceLB of K3s handles the same Services. Disable it, or set `spec.loadBalancerClass`."
      )
    case .strictARPRequired:
      (
        .platformSupported,
        "kube-proxy runs in IPVS mode without `strictARP`, so every node responds to ARP requests for every Service address."
      )
    case .priorityClassRejected:
      (
        .platformSupported,
        "The namespace does not allow the system-critical priority classes, so the Pods run without a priority class and without CPU and memory requests."
      )
    case .netAdminRejected:
      (
        .platformSupported,
        "Admission rejects the `NET_ADMIN` capability, so the speakers run without it, as with `connections: Reset`. The operator adds the capability once it has been allowed for five minutes."
      )
    case .netBindServiceRejected:
      (
        .platformSupported,
        "Admission rejects the `NET_BIND_SERVICE` capability, so the speakers run without it. That matters only for peers with `connectionMode: ActiveAndPassive`. The operator adds the capability once it has been allowed for five minutes."
      )
    case .lowMemoryLimit:
      (
        .platformSupported,
        "The memory limit of the speakers or the controller is below the smallest limit that was tested."
      )
    case .ignoredField:
      (
        .platformSupported,
        "A field of the MetalLB resource has no effect, typically because it belongs to another BGP backend."
      )
    case .unknownValue:
      (
        .platformSupported,
        "A field of the MetalLB resource has a value that only a later version supports. The resource [stays in effect](stability.md#version-skew)."
      )
    case .hostRulesOff:
      (
        .platformSupported,
        "The MetalLB resource sets `icmpReplies: Enabled`, but the rules are not in effect on some nodes. Or it sets `connections: Handover`, but admission rejects the `NET_ADMIN` capability."
      )
    }
  }

  static func of(_ reason: ReadinessReason) -> String {
    switch reason {
    case .accepted:
      "The resource is valid and is part of the configuration."
    case .noMetalLBResource:
      "Nothing serves the resource, because there is no `MetalLB` resource. The condition is `Unserved`."
    case .otherController:
      "The controller has another image than the operator or belongs to another installation, and has not reported on the resource. The condition is `Unverified`."
    case .configMapNotOwned:
      "The operator does not manage the ConfigMap `config`, so it cannot add the AddressPool. Delete the ConfigMap, or let the operator adopt it with the `metallb.io/adopt` annotation."
    case .incorrectNamespace:
      "The AddressPool is not in the operator's namespace."
    }
  }

  /// The conditions of a ConfigurationState, with the reasons that each can have.
  static let configurationState: [(type: String, reasons: [String], text: String)] = [
    (
      "poolReconcilerValid", ["ConfigurationError", "Reconciled"],
      "`True` if the controller accepted the whole configuration. Otherwise, the message lists the [errors](#configuration-errors)."
    ),
    (
      "poolReconcilerWarnings", ["LikelyMistakes", "NoWarnings"],
      "`True` if the controller found likely mistakes. The message lists the [warnings](#configuration-warnings)."
    ),
    (
      "configReconcilerValid", ["ConfigurationError", "Reconciled"],
      "`True` if the speaker accepted the whole configuration. Otherwise, the message lists the errors."
    ),
    (
      "configReconcilerWarnings", ["LikelyMistakes", "NoWarnings"],
      "`True` if the speaker found likely mistakes. The message lists the warnings."
    ),
    (
      "AcceptsQueries", ["Supported"],
      "Present if the speaker responds to queries from commands such as `metallb explain`. Upstream's speakers do not."
    ),
    (
      "RejectedByFRR", ["RejectedByFRR"],
      "Present only while FRR rejects the configuration of the speaker's node."
    ),
    (
      "MetricsUnavailable", ["EndpointClosed"],
      "Present only while the component cannot serve metrics, for example because the port is in use."
    ),
    (
      "WithoutHostRules", ["NoHostRules"],
      "Present only while `icmpReplies` is enabled but is not in effect on the speaker's node."
    ),
  ]
}
