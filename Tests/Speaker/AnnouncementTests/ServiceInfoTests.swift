import Announcement
import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import Testing

@Suite struct ServiceInfoTests {
  func serviceInfo(_ change: (inout Service) -> Void) -> ServiceInfo {
    var service = Service(
      metadata: ObjectMeta(name: "web", namespace: "ns", labels: ["app": "web"]),
      spec: Service.Spec(type: "LoadBalancer"))
    change(&service)
    return ServiceInfo(service)
  }

  func status(_ ingress: [Service.LoadBalancerIngress]) -> Service.Status {
    Service.Status(loadBalancer: Service.LoadBalancerStatus(ingress: ingress))
  }

  @Test func `Reads a plain Service`() {
    #expect(
      serviceInfo { _ in }
        == ServiceInfo(
          key: NamespacedName(namespace: "ns", name: "web"), labels: ["app": "web"]))
  }

  @Test func `Preserves the order of the addresses`() {
    let info = serviceInfo {
      $0.status = status([.init(ip: "fc00::1"), .init(ip: "::ffff:10.0.0.5")])
    }
    #expect(info.addresses.map(\.description) == ["fc00::1", "10.0.0.5"])
  }

  @Test func `Lists ingress entries without a valid address separately`() {
    let info = serviceInfo {
      $0.status = status([
        .init(hostname: "lb.example"), .init(ip: "10.0.0.5", hostname: "web.example"),
        .init(ip: "10.0.0.05"), .init(),
      ])
    }
    #expect(info.addresses.map(\.description) == ["10.0.0.5"])
    #expect(info.nonIPIngressEntries == ["lb.example", "10.0.0.05", ""])
  }

  @Test(arguments: ["metallb.io/allow-shared-ip", "metallb.universe.tf/allow-shared-ip"])
  func `Detects a sharing annotation regardless of its value`(key: String) {
    let info = serviceInfo { $0.metadata.annotations[key] = "" }
    #expect(info.hasSharingAnnotation)
  }

  @Test func `Reads type, class and traffic policy`() {
    let clusterIP = serviceInfo { $0.spec?.type = "ClusterIP" }
    #expect(!clusterIP.isLoadBalancer)
    let empty = serviceInfo { $0.spec = nil }
    #expect(!empty.isLoadBalancer)
    let local = serviceInfo {
      $0.spec?.loadBalancerClass = "a/b"
      $0.spec?.externalTrafficPolicy = "Local"
    }
    #expect(local.loadBalancerClass == "a/b")
    #expect(local.hasLocalTrafficPolicy)
    let cluster = serviceInfo { $0.spec?.externalTrafficPolicy = "Cluster" }
    #expect(!cluster.hasLocalTrafficPolicy)
  }

  @Test func `Reads the labels and conditions of a Node`() {
    var node = Node(metadata: ObjectMeta(name: "node1", labels: ["zone": "a"]))
    #expect(NodeState(node).labels == ["zone": "a"])
    var status = Node.Status()
    status.conditions = [NodeCondition(type: "NetworkUnavailable", status: "True")]
    node.status = status
    #expect(NodeState(node).isNetworkUnavailable)
    node.status?.conditions = [NodeCondition(type: "NetworkUnavailable", status: "Unknown")]
    #expect(!NodeState(node).isNetworkUnavailable)
  }

  @Test(arguments: DrainTrigger.allCases)
  func `Drain triggers are read from a node's spec and conditions`(trigger: DrainTrigger) {
    var node = Node(metadata: ObjectMeta(name: "node1"), spec: .init(), status: .init())
    #expect(NodeState(node).drainTriggers.isEmpty)
    switch trigger {
    case .cordoned: node.spec?.unschedulable = true
    case .outOfService:
      node.spec?.taints = [Taint(key: "node.kubernetes.io/out-of-service", effect: "NoExecute")]
    case .maintenancePlanned, .drainInProgress, .drained, .maintenanceInProgress,
      .gracefulNodeShutdownInProgress:
      node.status?.conditions = [NodeCondition(type: trigger.rawValue, status: "False")]
      #expect(NodeState(node).drainTriggers.isEmpty)
      node.status?.conditions = [NodeCondition(type: trigger.rawValue, status: "True")]
    }
    #expect(NodeState(node).drainTriggers == [trigger])
  }
}

@Suite struct UsableEndpointsTests {
  @Test(
    arguments: [
      (nil, nil, nil, true), (true, nil, nil, true), (true, true, false, true),
      (false, nil, nil, false), (false, false, nil, false), (false, true, true, true),
      (nil, false, true, true), (false, false, true, false), (true, true, true, true),
    ] as [(Bool?, Bool?, Bool?, Bool)])
  func `An endpoint is usable if it is ready, serving or of unknown readiness`(
    ready: Bool?, serving: Bool?, terminating: Bool?, expected: Bool
  ) {
    let conditions = EndpointSlice.Conditions(
      ready: ready, serving: serving, terminating: terminating)
    let endpoint = EndpointSlice.Endpoint(addresses: ["10.1.0.1"], conditions: conditions)
    #expect(endpoint.isUsable == expected)
  }

  @Test func `Combines the endpoints of all slices`() {
    let slice = { (endpoints: [EndpointSlice.Endpoint]) in
      EndpointSlice(
        metadata: ObjectMeta(name: "web-1"), addressType: "IPv4", endpoints: endpoints)
    }
    let notReady = EndpointSlice.Conditions(ready: false)
    let found = UsableEndpoints([
      slice([
        .init(addresses: ["10.1.0.1"], nodeName: "node1"),
        .init(addresses: ["10.1.0.2"], conditions: notReady, nodeName: "node2"),
      ]),
      slice([.init(addresses: ["10.1.0.3"]), .init(addresses: ["10.1.0.4"], nodeName: "node3")]),
    ])
    #expect(found == UsableEndpoints(hasAny: true, nodes: ["node1", "node3"]))
    let none = slice([.init(addresses: ["10.1.0.2"], conditions: notReady, nodeName: "node2")])
    #expect(UsableEndpoints([none]) == .none)
    #expect(UsableEndpoints([EndpointSlice]()) == .none)
  }
}
