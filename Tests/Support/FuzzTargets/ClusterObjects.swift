import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI

/// The decoded objects of a cluster. An object that cannot be decoded is skipped, as an informer would skip it.
struct ClusterObjects {
  var services: [Service]
  let nodes: [Node]
  var slices: [EndpointSlice]
  let statuses: [ServiceL2Status]
  let assessment: ConfigurationAssessment

  /// - Parameter list: An array of objects.
  init(_ list: JSONValue) {
    func all<R: KubernetesResource>() -> [R] {
      (list.arrayValue ?? []).filter { $0["kind"]?.stringValue == R.resource.kind }
        .compactMap { try? $0.decode(R.self) }
    }
    (services, nodes, slices, statuses) = (all(), all(), all(), all())
    var sources = ConfigurationSources(
      ipAddressPools: all(), l2Advertisements: all(), bgpAdvertisements: all(),
      bgpPeers: all() as [BGPPeer], bfdProfiles: all(), communities: all(),
      nodes: nodes.map(\.metadata.labels))
    sources.occupiedAddresses = OccupiedAddresses(nodes, services: services)
    sources.occupiedAddresses.interfaceAddresses = NodeInterfaceAddresses(
      all() as [ConfigurationState], nodes: nodes)
    sources.retainedAddresses = RetainedAddresses.entries(of: (all() as [ConfigMap]).first)
    var assembler = ConfigurationAssembler()
    assessment = assembler.assemble(sources)
  }

  /// A valid cluster that uses the fields that hold numbers, durations, times and addresses.
  static let example: JSONValue =
    (try? JSONValue(
      parsing: """
        [
          {"kind": "IPAddressPool", "metadata": {"name": "gold", "creationTimestamp": "2026-01-01T00:00:00Z"},
           "spec": {"addresses": ["192.0.2.16/28", "2001:db8::10-2001:db8::1f"], "avoidBuggyIPs": true,
                    "serviceAllocation": {"priority": 5, "namespaces": ["a"]}, "extensions": {"retainFor": "1h"}}},
          {"kind": "IPAddressPool", "metadata": {"name": "silver"}, "spec": {"addresses": ["198.51.100.0/24"]}},
          {"kind": "L2Advertisement", "metadata": {"name": "l2"},
           "spec": {"preferredNodeSelectors": [{"weight": 10, "preference": {}}, {"weight": 20, "preference": {}}],
                    "extensions": {"placement": "Balanced",
                                   "floatingIPHook": {"url": "https://example.org:8443/"}}}},
          {"kind": "BGPAdvertisement", "metadata": {"name": "bgp"},
           "spec": {"aggregationLength": 32, "aggregationLengthV6": 128, "localPref": 100,
                    "communities": ["64512:1", "large:1:2:3", "blue"],
                    "asPathPrepend": 2, "extensions": {"med": 5, "maxNextHops": 2, "linkBandwidth": "Endpoints"}}},
          {"kind": "Community", "metadata": {"name": "colors"},
           "spec": {"communities": [{"name": "blue", "value": "64512:2"}]}},
          {"kind": "BFDProfile", "metadata": {"name": "fast"},
           "spec": {"receiveInterval": 100, "transmitInterval": 100, "detectMultiplier": 3, "echoInterval": 50,
                    "minimumTtl": 254}},
          {"kind": "BGPPeer", "metadata": {"name": "router"},
           "spec": {"myASN": 64513, "peerASN": 64514, "peerAddress": "192.0.2.254", "peerPort": 179, "holdTime": "90s",
                    "keepaliveTime": "30s", "connectTime": "10s", "routerID": "192.0.2.1", "bfdProfile": "fast",
                    "extensions": {"gracefulRestartTime": "15s", "ttlSecurityHops": 1}}},
          {"kind": "Node", "metadata": {"name": "node1"}, "spec": {"podCIDRs": ["10.0.1.0/24"]},
           "status": {"addresses": [{"type": "InternalIP", "address": "192.0.2.1"}]}},
          {"kind": "Node", "metadata": {"name": "node2"}},
          {"kind": "Node", "metadata": {"name": "node3"}},
          {"kind": "EndpointSlice", "metadata": {"name": "web"}, "addressType": "IPv4",
           "endpoints": [{"addresses": ["10.0.1.2"], "nodeName": "node1", "conditions": {"ready": true}}]},
          {"kind": "Service", "metadata": {"name": "web", "namespace": "a", "creationTimestamp": "2026-01-01T00:00:00Z"},
           "spec": {"type": "LoadBalancer", "clusterIPs": ["10.96.0.2", "fd00::2"], "ipFamilyPolicy": "RequireDualStack",
                    "ports": [{"port": 80}]},
           "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.16"}, {"ip": "2001:db8::10"}]}}},
          {"kind": "Service",
           "metadata": {"name": "spread", "namespace": "a",
                        "annotations": {"metallb.io/addresses": "2", "metallb.io/last-addresses": "192.0.2.18"}},
           "spec": {"type": "LoadBalancer", "clusterIPs": ["10.96.0.3"], "externalTrafficPolicy": "Local",
                    "healthCheckNodePort": 30000},
           "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.17"}]}}},
          {"kind": "Service",
           "metadata": {"name": "shared", "namespace": "b",
                        "annotations": {"metallb.io/loadBalancerIPs": "198.51.100.1", "metallb.io/allow-shared-ip": "key",
                                        "metallb.io/ip-configured-on-nodes": "198.51.100.1=node2"}},
           "spec": {"type": "LoadBalancer", "clusterIPs": ["10.96.0.4"], "ports": [{"port": 53, "protocol": "UDP"}]}},
          {"kind": "Service", "metadata": {"name": "external", "namespace": "b"}, "spec": {"externalIPs": ["198.51.100.2"]}},
          {"kind": "ServiceL2Status",
           "metadata": {"name": "l2-web", "annotations": {"metallb.io/successors": "192.0.2.16=node3@7"},
                        "labels": {"metallb.io/service-name": "web", "metallb.io/service-namespace": "a"}},
           "status": {"node": "node2", "extensions": {"addresses": [{"address": "192.0.2.16", "term": 7}]}}},
          {"kind": "ConfigurationState", "metadata": {"name": "speaker-node2"},
           "status": {"extensions": {"nodeAddresses": ["198.51.100.1"]}}},
          {"kind": "ConfigMap", "metadata": {"name": "metallb-retained-addresses"},
           "data": {"a.old": "192.0.2.20 2026-01-01T00:00:00Z"}}
        ]
        """)) ?? .null
}
