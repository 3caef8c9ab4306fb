@testable import Diagnosis

extension FindingReason {
  /// The description in the JSON reference, in Markdown.
  var documentation: String {
    switch self {
    case .notLoadBalancer: "The Service is not of type `LoadBalancer`."
    case .otherClass: "The load balancer class of the Service differs from MetalLB's class."
    case .foreignAddress: "The status of the Service lists an address that MetalLB did not assign."
    case .statusOverwritten: "Another controller keeps overwriting the status of the Service."
    case .gatewayAddressMissing: "An address that a Gateway requests is missing from its Service."
    case .externalIPNotAnnounced: "An address in `spec.externalIPs` is not announced."
    case .unknownAnnotation:
      "An annotation or label appears to be meant for MetalLB but has no effect."
    case .noPool: "No pool is configured."
    case .noPoolFits: "No pool is allowed to assign an address to the Service."
    case .poolsFull: "The matching pools are exhausted."
    case .addressHeld: "The address is in use or retained, and cannot be shared."
    case .addressNotInPool: "The requested address is not in a usable pool."
    case .unknownPool: "The requested pool does not exist."
    case .familyMismatch: "The IP families of the addresses do not match the Service."
    case .invalidRequest: "The address request of the Service is invalid."
    case .controllerUnresponsive: "The controller has not assigned an available address."
    case .quarantined: "The address is excluded from allocation because another host uses it."
    case .noPodSelected: "The selector of the Service matches no Pod."
    case .noReadyEndpoints: "The Service has no ready endpoints."
    case .nodeFailed: "The speakers have lost a node that has endpoints or routes of the Service."
    case .endpointWithoutNode: "With the `Local` traffic policy, an endpoint has no `nodeName`."
    case .noTargetPort:
      "No endpoint exposes a port of the Service, or no container declares its target."
    case .unevenTraffic: "External traffic reaches only some of the Pods."
    case .notAdvertised: "No advertisement selects the pool."
    case .announcedExternally: "Other software is expected to announce the address."
    case .otherServicesOnly:
      "The `serviceSelectors` of the advertisements do not match the Service."
    case .sharedWithSelector:
      "The Service has a sharing key, and its advertisement uses `serviceSelectors`."
    case .advertisementRejected: "An advertisement for the pool is invalid."
    case .noNode: "No node is eligible to announce the Service, or any Service."
    case .noOwner: "No node announces the Service."
    case .multipleOwners: "Several nodes announce the same layer 2 address."
    case .duplicateAddress: "Several Services have an address that they are not allowed to share."
    case .otherOwner: "A node other than the expected node announces the address."
    case .interfaceMissing: "The node lacks the interfaces that the advertisement names."
    case .outsideSubnet: "The address is not announced on a network whose subnet contains it."
    case .proxyNotReady: "The service proxy of a node is not ready."
    case .otherProxy: "A label makes kube-proxy ignore the Service."
    case .documentationAddress: "The address is reserved for documentation."
    case .untranslatedFlow: "A stale conntrack entry keeps a UDP flow from reaching a Pod."
    case .strictARPMissing: "kube-proxy runs in IPVS mode without `strictARP`."
    case .noNeighborReply: "No host replies to ARP or NDP requests for the address."
    case .otherHost: "Another host uses the address."
    case .multipleResponders: "Several hosts reply to ARP or NDP requests for the address."
    case .noSpeakerToQuery: "No speaker is available to probe the address."
    case .queryForbidden: "You lack the permission to query speakers."
    case .speakerUnresponsive: "A speaker is busy or did not respond in time."
    case .connectionRefused: "A test connection was refused."
    case .noReply: "A test connection timed out."
    case .unreachableFromLocalHost: "Your machine cannot connect to the Service."
    case .outsideSourceRanges:
      "`loadBalancerSourceRanges` excludes the source of the test connection."
    case .insideCluster:
      "The command runs inside the cluster, so its connections bypass the announcement."
    case .notProbed: "Some ports were not tested, such as UDP and SCTP ports."
    case .sourceRangesIgnored: "The data plane does not enforce `loadBalancerSourceRanges`."
    case .stalledAfterHandshake:
      "The handshake succeeded, but the next packet was not acknowledged."
    case .forwardingDisabled: "IP forwarding is off on an interface that receives Service traffic."
    case .reversePathFilter: "`rp_filter` dropped the request."
    case .interfaceWithoutAddress:
      "The node runs Cilium, and the request arrived on an interface without an address."
    case .notTranslated: "The service proxy did not send the request to an endpoint."
    case .firewallDrops: "The request did not leave the node, probably because of a firewall."
    case .firewallRejects: "A firewall rejected the request."
    case .endpointUnreachable: "The node cannot connect to an endpoint."
    case .familyNotServed: "A Pod accepts connections in only one IP family."
    case .returnPath: "The Pod replied, but your machine did not receive the reply."
    case .withoutHostRules:
      "MetalLB's nftables rules are enabled, but are inactive on some nodes or for this address."
    case .handoverLimited: "Connection handover does not cover all connections of the Service."
    case .longHandoverChain:
      "Connection handover may forward a packet through more nodes than is recommended."
    case .noPeer: "No BGPPeer is available for the advertisement."
    case .sessionDown: "A BGP session is not established."
    case .sessionUnknown: "The state of a BGP session or of its routes is unknown."
    case .familyNotCarried: "The BGP session cannot carry the IP family of the route."
    case .routeNotAccepted: "The route is advertised, but connections fail."
    case .sessionImpaired:
      "A BGP session is established or was shut down deliberately, but needs attention."
    case .routeUnverified: "The command cannot verify that the router accepted the route."
    case .imageNotPulled: "A node cannot pull the image of a component."
    case .notInstalled: "MetalLB is not installed in the namespace."
    case .componentNotReady: "A workload is missing or has Pods that are not ready."
    case .conflictingInstallation:
      "A second installation has taken over the role binding or the webhooks."
    case .incompleteInstallation: "An object of the installation was deleted or overwritten."
    case .operatorMissing: "A `MetalLB` resource exists, but the operator is not deployed."
    case .serviceAccountRecreated:
      "The token of a Pod is invalid because its ServiceAccount was recreated."
    case .degraded: "The `MetalLB` resource is `Degraded` or `Stalled`."
    case .inactiveOption: "An option of the `MetalLB` resource has no effect in this cluster."
    case .nodesWithoutSpeaker: "Some nodes match the speakers' node selector, but run no speaker."
    case .objectRejected: "A configuration resource is invalid."
    case .likelyMistake: "The configuration is valid, but is probably a mistake."
    case .webhookUnavailable: "A webhook has no ready Pod."
    case .webhookUnreachable: "The API server cannot reach a webhook that has ready Pods."
    case .rejectedByFRR: "FRR rejected the configuration."
    case .componentUpdating: "A Pod is starting or stopping, as it does during an update."
    case .componentRestarted:
      "A Pod is ready, but a container restarted within the last ten minutes."
    case .metricsUnavailable: "The metrics endpoint of the controller or a speaker is closed."
    case .speakersPartitioned: "Some speakers cannot reach each other through gossip."
    case .unevenShare: "A node announces more than its share of the addresses."
    case .platform: "The platform is unsupported or needs additional settings."
    case .poolNearlyFull:
      "A pool has few free addresses or none. Pools with one address per IP family are ignored."
    case .unreadable: "The command could not read the resources that the check needs."
    }
  }
}
