import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ClusterModel
@testable import Diagnosis

/// A broken cluster, and the failure that `metallb explain` must report for it.
struct ExplainCase: CustomTestStringConvertible {
  var testDescription: String
  var cluster: ShopCluster
  var probeReport = ProbeReport.none
  /// The name of the first check that is expected to fail.
  var expectedCheck: String
  var expectedReason: FindingReason
  /// The objects and values that the failed check must name.
  var expectedMentions: [String]
  /// The commands that the next steps must contain.
  var expectedCommands: [String]
  /// The exact list of commands that must be labeled as fixes.
  var expectedFixes: [String]

  init(
    _ description: String, _ change: @escaping (inout ShopCluster) -> Void,
    probeReport: ProbeReport = .none, expectedCheck: String, expectedReason: FindingReason,
    expectedMentions: [String],
    expectedCommands: [String] = [], expectedFixes: [String] = []
  ) {
    testDescription = description
    cluster = ShopCluster(change)
    self.probeReport = probeReport
    self.expectedCheck = expectedCheck
    self.expectedReason = expectedReason
    self.expectedMentions = expectedMentions
    self.expectedCommands = expectedCommands
    self.expectedFixes = expectedFixes
  }
}

extension ExplainCase {
  private static func webPod(ports: [(String, Int, PortProtocol)]) -> Pod {
    var pod = ShopCluster.pod("web", in: "shop", labels: ["app": "web"])
    pod.spec?.containers?[0].ports = ports.map {
      ContainerPort(name: $0.0, containerPort: $0.1, protocol: $0.2)
    }
    return pod
  }

  /// Returns the state that the controller records for an address that another host uses.
  static func quarantineState(_ address: String, seconds: Int) -> ConfigurationState {
    var state = ConfigurationState(
      metadata: ObjectMeta(name: "controller"), status: .init(result: "Valid"))
    state.status?.extensions = .init(quarantined: [
      .init(
        address: address, macAddress: "02:00:5e:10:00:01",
        until: ShopCluster.now.advanced(by: .seconds(seconds)))
    ])
    return state
  }

  /// Returns a probe result in which one speaker gets a reply from the owner and connects to port 80.
  static func makeProbeReport(connection outcome: SpeakerResponse.Connection.Outcome) -> ProbeReport
  {
    var response = SpeakerResponse(id: "1")
    response.neighbors = [
      .init(
        address: "192.0.2.8", interface: "eth0", from: "02:00:5e:00:00:02", node: "worker-2",
        microseconds: 210)
    ]
    response.connection = [.init(address: "192.0.2.8", port: 80, outcome: outcome)]
    return ProbeReport(queryFailure: nil, responses: ["worker-3": response])
  }

  static let all = commonCases + misleadingCases

  /// Failures whose cause is easy to miss, or for which an obvious command would not be a fix.
  private static let misleadingCases = [
    ExplainCase(
      "the Service is headless",
      { ($0.service.spec, $0.endpoints) = (headlessSpec, []) },
      expectedCheck: "class", expectedReason: .notLoadBalancer, expectedMentions: ["ClusterIP"]),
    ExplainCase(
      "the Service is not a load balancer, and MetalLB handles one class",
      {
        $0.service.spec?.type = "ClusterIP"
        $0.loadBalancerClass = "lab"
      },
      expectedCheck: "class", expectedReason: .notLoadBalancer, expectedMentions: ["ClusterIP"],
      expectedFixes: [
        #"kubectl -n shop patch service web -p '{"spec":{"type":"LoadBalancer","loadBalancerClass":"lab"}}'"#
      ]),
    ExplainCase(
      "only the second pool that assigns on request has the Service's IP family",
      {
        $0.service = ShopCluster.service("web", [])
        $0.pools = [("a", "2001:db8::/120"), ("b", "192.0.2.0/28")].map { name, block in
          ShopCluster.pool(name, [block]) { $0.autoAssign = false }
        }
      },
      expectedCheck: "address", expectedReason: .noPoolFits, expectedMentions: ["autoAssign"],
      expectedFixes: ["kubectl -n shop annotate --overwrite service web metallb.io/address-pool=b"]),
    ExplainCase(
      "the advertisement with the pool's name is restricted and selects another pool",
      {
        $0.l2Advertisements = [
          ShopCluster.l2Advertisement("gold") {
            ($0.ipAddressPools, $0.interfaces) = (["office"], ["eth9"])
          }
        ]
      },
      expectedCheck: "advertised", expectedReason: .notAdvertised, expectedMentions: ["office"],
      expectedFixes: [
        #"echo '{"apiVersion":"metallb.io/v1beta1","kind":"L2Advertisement","metadata":{"name":"gold-2","namespace":"metallb-system"},"spec":{"ipAddressPools":["gold"]}}' | kubectl apply -f -"#
      ]),
    ExplainCase(
      "a routed pool has no advertisement",
      {
        $0.configureBGP()
        $0.bgpAdvertisements = []
      },
      expectedCheck: "advertised", expectedReason: .notAdvertised, expectedMentions: ["gold"],
      expectedFixes: [
        #"echo '{"apiVersion":"metallb.io/v1beta1","kind":"BGPAdvertisement","metadata":{"name":"gold","namespace":"metallb-system"},"spec":{"ipAddressPools":["gold"]}}' | kubectl apply -f -"#
      ]),
    ExplainCase(
      "the excluded nodes have no local endpoint either",
      {
        for index in $0.nodes.indices {
          $0.nodes[index].metadata.labels[
            "node.kubernetes.io/exclude-from-external-load-balancers"] = ""
        }
        $0.service.spec?.externalTrafficPolicy = "Local"
        $0.endpoints = [("10.0.0.1", "worker-9", true)]
      },
      expectedCheck: "nodes", expectedReason: .noNode,
      expectedMentions: ["exclude-from-external-load-balancers"]),
    ExplainCase(
      "the Pod with similar labels is not ready",
      {
        $0.endpoints = []
        $0.namespacePods = [
          ShopCluster.pod("web-1", in: "shop", labels: ["app": "wep"], isReady: false)
        ]
      },
      expectedCheck: "endpoints", expectedReason: .noPodSelected, expectedMentions: ["app=wep"]),
    ExplainCase(
      "no endpoint has a nodeName",
      {
        $0.service.spec?.externalTrafficPolicy = "Local"
        $0.endpoints = [("10.0.0.1", "", true)]
      },
      expectedCheck: "endpoints", expectedReason: .endpointWithoutNode,
      expectedMentions: ["nodeName", "web-1"],
      expectedCommands: ["kubectl -n shop edit endpointslice web-1"],
      expectedFixes: [
        #"kubectl -n shop patch service web -p '{"spec":{"externalTrafficPolicy":"Cluster"}}'"#
      ]),
    ExplainCase(
      "kube-proxy ignores the Service",
      { $0.service.metadata.labels["service.kubernetes.io/service-proxy-name"] = "other" },
      probeReport: makeProbeReport(connection: .timedOut),
      expectedCheck: "data plane", expectedReason: .otherProxy,
      expectedMentions: ["service-proxy-name=other"],
      expectedFixes: ["kubectl -n shop label service web service.kubernetes.io/service-proxy-name-"]
    ),
    ExplainCase(
      "the speakers reject the password of the only peer",
      {
        $0.configureBGP()
        $0.configurationStates = $0.nodes.map {
          ShopCluster.invalidConfigurationState(
            on: $0.metadata.name, error: "BGPPeer metallb-system/router-a: the password is too long"
          )
        }
      },
      expectedCheck: "router-a", expectedReason: .sessionDown,
      expectedMentions: ["the password is too long"]),
  ]

  private static var headlessSpec: Service.Spec {
    var spec = Service.Spec(type: "ClusterIP")
    spec.clusterIP = "None"
    return spec
  }

  private static let commonCases = [
    ExplainCase(
      "the Service is not a load balancer", { $0.service.spec?.type = "ClusterIP" },
      expectedCheck: "class", expectedReason: .notLoadBalancer, expectedMentions: ["ClusterIP"],
      expectedFixes: [#"kubectl -n shop patch service web -p '{"spec":{"type":"LoadBalancer"}}'"#]),
    ExplainCase(
      "the Service has another class", { $0.service.spec?.loadBalancerClass = "other" },
      expectedCheck: "class", expectedReason: .otherClass, expectedMentions: ["other"],
      expectedFixes: [
        #"kubectl -n metallb-system patch ipaddresspool gold --type=merge -p '{"spec":{"extensions":{"announceForClasses":["other"]}}}'"#
      ]),
    ExplainCase(
      "the Service has another class and no address",
      { $0.service = ShopCluster.service("web", []) { $0.spec?.loadBalancerClass = "other" } },
      expectedCheck: "class", expectedReason: .otherClass, expectedMentions: ["other"]),
    ExplainCase(
      "no pool has an available address",
      {
        $0.service = ShopCluster.service("web", [])
        $0.otherServices = (0..<16).map { ShopCluster.service("other-\($0)", ["192.0.2.\($0)"]) }
        $0.pools += [
          ShopCluster.pool("office", ["198.51.100.0/28"]) {
            $0.serviceAllocation = .init(namespaces: ["office", "it"])
          }, ShopCluster.pool("reserved", ["203.0.113.0/28"]) { $0.autoAssign = false },
        ]
      },
      expectedCheck: "address", expectedReason: .poolsFull,
      expectedMentions: ["gold", "16", "office", "reserved", "autoAssign"],
      expectedCommands: [
        "kubectl -n metallb-system edit ipaddresspool gold", "kubectl metallb status pools gold",
      ]),
    ExplainCase(
      "the requested address is in use",
      {
        $0.service = ShopCluster.service("web", []) {
          $0.metadata.annotations["metallb.io/loadBalancerIPs"] = "192.0.2.7"
        }
        $0.otherServices = [ShopCluster.service("shop", ["192.0.2.7"])]
      },
      expectedCheck: "address", expectedReason: .addressHeld,
      expectedMentions: ["192.0.2.7", "shop/shop", "metallb.io/loadBalancerIPs"],
      expectedCommands: ["kubectl -n shop edit service web"]),
    ExplainCase(
      "the controller has not assigned an address", { $0.service = ShopCluster.service("web", []) },
      expectedCheck: "address", expectedReason: .controllerUnresponsive,
      expectedMentions: ["gold", "192.0.2.0"],
      expectedCommands: ["kubectl metallb status"]),
    ExplainCase(
      "no Pod matches the selector", { $0.endpoints = [] },
      expectedCheck: "endpoints", expectedReason: .noPodSelected, expectedMentions: ["app=web"]),
    ExplainCase(
      "no Pod is ready",
      {
        $0.endpoints = [("10.0.0.1", "worker-1", false)]
        $0.servicePods = [
          ShopCluster.pod("web-7d9f", in: "shop", isReady: false, waiting: "CrashLoopBackOff")
        ]
      },
      expectedCheck: "endpoints", expectedReason: .noReadyEndpoints,
      expectedMentions: ["web-7d9f", "CrashLoopBackOff"],
      expectedCommands: ["kubectl -n shop describe pod web-7d9f"]),
    ExplainCase(
      "the advertisement selects another pool",
      {
        $0.l2Advertisements = [
          ShopCluster.l2Advertisement("office") { $0.ipAddressPools = ["office"] }
        ]
        $0.pools.append(ShopCluster.pool("office", ["198.51.100.0/28"]))
        $0.layer2Owners = []
      },
      expectedCheck: "advertised", expectedReason: .notAdvertised,
      expectedMentions: ["gold", "L2Advertisement office"],
      expectedFixes: [
        #"kubectl -n metallb-system patch l2advertisement office --type=json -p '[{"op":"add","path":"/spec/ipAddressPools/-","value":"gold"}]'"#
      ]),
    ExplainCase(
      "no advertisement exists",
      {
        $0.l2Advertisements = []
        $0.layer2Owners = []
      },
      expectedCheck: "advertised", expectedReason: .notAdvertised, expectedMentions: ["gold"],
      expectedFixes: [
        #"echo '{"apiVersion":"metallb.io/v1beta1","kind":"L2Advertisement","metadata":{"name":"gold","namespace":"metallb-system"},"spec":{"ipAddressPools":["gold"]}}' | kubectl apply -f -"#
      ]),
    ExplainCase(
      "all nodes are excluded",
      {
        $0.nodes = ["worker-1", "worker-2", "worker-3"].map {
          ShopCluster.node(
            $0, labels: ["node.kubernetes.io/exclude-from-external-load-balancers": ""])
        }
        $0.layer2Owners = []
      },
      expectedCheck: "nodes", expectedReason: .noNode,
      expectedMentions: ["worker-1", "worker-3", "exclude-from-external-load-balancers"],
      expectedFixes: [
        "kubectl label nodes worker-1 worker-2 worker-3 node.kubernetes.io/exclude-from-external-load-balancers-"
      ]),
    ExplainCase(
      "the BGP session carries only one IP family",
      {
        $0.pools = [ShopCluster.pool("gold", ["192.0.2.0/28", "2001:db8::/120"])]
        $0.service = ShopCluster.service("web", ["192.0.2.8", "2001:db8::8"])
        $0.configureBGP()
        $0.sessions = [ShopCluster.session(.established, on: "worker-1")]
      },
      expectedCheck: "router-a", expectedReason: .familyNotCarried,
      expectedMentions: ["IPv6", "dualStackAddressFamily"],
      expectedCommands: ["kubectl -n metallb-system edit bgppeer router-a"]),
    ExplainCase(
      "all BGP sessions are down",
      {
        $0.configureBGP()
        $0.bgpStatuses = []
        $0.sessions = ["worker-1", "worker-2", "worker-3"].map {
          ShopCluster.session(.active, on: $0, error: "connection refused")
        }
      },
      expectedCheck: "router-a", expectedReason: .sessionDown,
      expectedMentions: ["connection refused"]),
    ExplainCase(
      "all nodes are excluded from BGP",
      {
        $0.configureBGP()
        $0.nodes = ["worker-1", "worker-2", "worker-3"].map {
          ShopCluster.node(
            $0, labels: ["node.kubernetes.io/exclude-from-external-load-balancers": ""])
        }
      },
      expectedCheck: "router-a", expectedReason: .noNode,
      expectedMentions: ["worker-1", "exclude-from-external-load-balancers"],
      expectedFixes: [
        "kubectl label nodes worker-1 worker-2 worker-3 node.kubernetes.io/exclude-from-external-load-balancers-"
      ]),
    ExplainCase(
      "no BGP node has a local endpoint",
      {
        $0.configureBGP()
        $0.service.spec?.externalTrafficPolicy = "Local"
        $0.endpoints = [("10.0.0.1", "worker-9", true)]
      },
      expectedCheck: "router-a", expectedReason: .noNode,
      expectedMentions: ["externalTrafficPolicy"],
      expectedFixes: [
        #"kubectl -n shop patch service web -p '{"spec":{"externalTrafficPolicy":"Cluster"}}'"#
      ]),
    ExplainCase(
      "no node announces the Service", { $0.layer2Owners = [] },
      expectedCheck: "owner", expectedReason: .noOwner, expectedMentions: ["worker-2"]),
    ExplainCase(
      "the speaker reports a missing interface",
      {
        $0.layer2Owners = []
        $0.l2Advertisements = [ShopCluster.l2Advertisement("gold") { $0.interfaces = ["eth9"] }]
      },
      probeReport: {
        var response = SpeakerResponse(id: "1")
        response.state = .init(outcome: "interfacesMissing", reason: nil, links: [], members: 3)
        response.state?.explanation = "the node has no interface eth9"
        return ProbeReport(queryFailure: nil, responses: ["worker-2": response])
      }(),
      expectedCheck: "owner", expectedReason: .noOwner, expectedMentions: ["worker-2", "eth9"],
      expectedCommands: ["kubectl -n metallb-system edit l2advertisement gold"]),
    ExplainCase(
      "an event reports why the speaker does not announce",
      {
        $0.layer2Owners = []
        var event = Event(metadata: ObjectMeta(name: "e"), involvedObject: ObjectReference())
        event.reason = EventReason.announceFailed.rawValue
        let source = AnnouncementEvent.sourcePhrase(node: "worker-2", protocolName: "layer2")
        event.message = "cannot announce 192.0.2.8 from \(source): eth0 is down"
        event.metadata.annotations = AnnouncementEvent.annotations(
          node: "worker-2", protocolName: "layer2", failure: "eth0 is down")
        $0.events = [event]
      },
      expectedCheck: "owner", expectedReason: .noOwner,
      expectedMentions: ["worker-2", "eth0 is down"],
      expectedCommands: ["kubectl describe node worker-2"]),
    ExplainCase(
      "two nodes announce the Service", { $0.layer2Owners = [("worker-1", 1), ("worker-2", 1)] },
      expectedCheck: "owner", expectedReason: .multipleOwners,
      expectedMentions: ["worker-1", "worker-2"]),
    ExplainCase(
      "kube-proxy is not ready",
      {
        $0.ownerNodePods = [
          ShopCluster.pod("kube-proxy", in: "kube-system", isReady: false, waiting: "ErrImagePull")
        ]
      }, probeReport: makeProbeReport(connection: .open),
      expectedCheck: "data plane", expectedReason: .proxyNotReady,
      expectedMentions: ["kube-proxy", "worker-2", "ErrImagePull"],
      expectedCommands: ["kubectl -n kube-system describe pod kube-proxy"]),
    ExplainCase(
      "a NetworkPolicy may drop the traffic",
      {
        $0.servicePods = [ShopCluster.pod("web", in: "shop", labels: ["app": "web"])]
        $0.networkPolicies = [("deny", ["app": "web"]), ("other", ["app": "other"])].map {
          name, labels in
          NetworkPolicy(
            metadata: ObjectMeta(name: name, namespace: "shop"),
            spec: .init(podSelector: LabelSelector(matchLabels: labels), policyTypes: ["Ingress"]))
        }
      }, probeReport: makeProbeReport(connection: .timedOut),
      expectedCheck: "connection", expectedReason: .noReply, expectedMentions: ["80", "worker-2"],
      expectedCommands: ["kubectl -n shop describe networkpolicies deny"]),
    ExplainCase(
      "connections time out", { _ in }, probeReport: makeProbeReport(connection: .timedOut),
      expectedCheck: "connection", expectedReason: .noReply, expectedMentions: ["80", "worker-2"]),
    ExplainCase(
      "no container has the named target port",
      {
        $0.service.spec?.ports?[0].targetPort = "htpp"
        $0.slicePorts = []
        $0.servicePods = [webPod(ports: [("http", 8080, "TCP"), ("metrics", 9090, "TCP")])]
      }, probeReport: makeProbeReport(connection: .timedOut),
      expectedCheck: "ports", expectedReason: .noTargetPort,
      expectedMentions: ["80", "htpp", "metrics"],
      expectedFixes: [
        #"kubectl -n shop patch service web --type=json -p '[{"op":"add","path":"/spec/ports/0/targetPort","value":"http"}]'"#
      ]),
    ExplainCase(
      "the target port uses another protocol",
      {
        $0.service.spec?.ports = [
          .init(name: "web", port: 80), .init(name: "dns", port: 53, targetPort: "dns"),
        ]
        $0.slicePorts = [.init(name: "web", port: 80, protocol: "TCP")]
        $0.servicePods = [webPod(ports: [("dns", 53, "UDP"), ("web", 80, "TCP")])]
      },
      expectedCheck: "ports", expectedReason: .noTargetPort,
      expectedMentions: ["53", "dns", "UDP", "TCP"],
      expectedCommands: ["kubectl -n shop edit service web"]),
    ExplainCase(
      "a manually managed EndpointSlice uses another port name",
      {
        $0.service.spec?.selector = nil
        $0.service.spec?.ports = [.init(name: "web", port: 80)]
        $0.slicePorts = [.init(name: "http", port: 80, protocol: "TCP")]
      },
      expectedCheck: "ports", expectedReason: .noTargetPort,
      expectedMentions: ["80", "web", "http"],
      expectedCommands: ["kubectl -n shop edit endpointslice web-1"]),
    ExplainCase(
      "the Pods do not listen on the target port",
      {
        $0.service.spec?.ports?[0].targetPort = 8081
        $0.slicePorts = [.init(name: "", port: 8081, protocol: "TCP")]
        $0.servicePods = [webPod(ports: [("http", 8080, "TCP")])]
      }, probeReport: makeProbeReport(connection: .refused),
      expectedCheck: "connection", expectedReason: .connectionRefused,
      expectedMentions: ["worker-2", "8081", "8080"],
      expectedFixes: [
        #"kubectl -n shop patch service web --type=json -p '[{"op":"add","path":"/spec/ports/0/targetPort","value":8080}]'"#
      ]),
    ExplainCase(
      "the selector has a typo",
      {
        $0.endpoints = []
        $0.namespacePods = [
          ShopCluster.pod("web-7d9f", in: "shop", labels: ["app": "wep", "a": "b"])
        ]
      },
      expectedCheck: "endpoints", expectedReason: .noPodSelected,
      expectedMentions: ["app=web", "web-7d9f", "app=wep"]),
    ExplainCase(
      "the last free address is quarantined",
      {
        $0.service = ShopCluster.service("web", [])
        $0.otherServices = (0..<15).map { ShopCluster.service("other-\($0)", ["192.0.2.\($0)"]) }
        $0.configurationStates = [quarantineState("192.0.2.15", seconds: 480)]
      },
      expectedCheck: "address", expectedReason: .poolsFull,
      expectedMentions: ["gold", "192.0.2.15", "02:00:5e:10:00:01", "8m"]),
    ExplainCase(
      "another host uses the address",
      {
        $0.conflicts = [
          .init(
            address: "192.0.2.8", macAddress: "02:00:5e:10:00:01", interface: "eth0",
            announced: false)
        ]
      },
      expectedCheck: "ARP/NDP", expectedReason: .otherHost,
      expectedMentions: ["02:00:5e:10:00:01", "192.0.2.8", "eth0"]),
  ]
}
