import Announcement
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import ServiceAssignment
import Testing

@testable import ChangePlanning
@testable import ClusterModel

/// The rules for the objects in a file. The cluster tests compare them with kubectl.
struct PlanInputTests {
  private let shop = ShopCluster()

  private var scope: PlanScope {
    PlanScope(ClusterState(shop.snapshot, services: [shop.service]), contextNamespace: "shop")
  }

  private func request(_ kind: ResourceKind, last: String?, stored: String, file: String) throws
    -> ClientSideApply
  {
    var object = try JSONValue(yaml: "{metadata: {}, spec: {\(stored)}}")
    if let last {
      let key = "kubectl.kubernetes.io/last-applied-configuration"
      object[path: ["metadata", "annotations", key]] = .string(
        try JSONValue(yaml: "{spec: {\(last)}}").jsonText)
    }
    return ClientSideApply(try JSONValue(yaml: "{spec: {\(file)}}"), kind: kind, stored: object)
  }

  @Test(
    arguments: [
      (nil, "a: 1, b: 2", "a: 1", "a: 1, b: 2"),
      ("a: 1", "a: 1, b: 2", "a: 3", "a: 3, b: 2"),
      ("a: 1, b: 2", "a: 1, b: 2", "a: 1", "a: 1"),
      ("a: 1", "a: 1, b: 2", "a: 1, b: null", "a: 1"),
      ("b: null", "b: 2", "b: null", "b: 2"),
      ("a: {x: 1}", "a: {x: 1, z: 2}", "a: {w: 3}", "a: {z: 2, w: 3}"),
      ("a: [1]", "a: [1, 2]", "a: [1]", "a: [1]"),
    ] as [(String?, String, String, String)])
  func `A file removes only the fields that an earlier file has set`(
    last: String?, stored: String, file: String, result: String
  ) throws {
    let request = try request(IPAddressPool.resource, last: last, stored: stored, file: file)
    #expect(try request.estimatedResult["spec"] == JSONValue(yaml: "{\(result)}"))
    #expect(request.isEmpty == (result == stored))
  }

  @Test func `The ports of a Service are merged by number`() throws {
    let request = try request(
      Service.resource, last: "ports: [{port: 1}, {port: 2}]",
      stored: "ports: [{port: 1, nodePort: 5}, {port: 2}, {port: 3}]",
      file: "ports: [{port: 1, name: a}, {port: 4}]")
    let expected = try JSONValue(yaml: "[{port: 1, nodePort: 5, name: a}, {port: 3}, {port: 4}]")
    #expect(request.estimatedResult["spec"]?["ports"] == expected)
  }

  @Test(arguments: [
    ("metallb.io BGPPeer /a", PlanScope.Coverage.modeled), (" Service /a", .modeled),
    ("crd.projectcalico.org BGPPeer /a", .notModeled),
    ("cilium.io CiliumLoadBalancerIPPool /a", .notModeled),
    ("policy.networking.k8s.io AdminNetworkPolicy /a", .notModeled),
    ("example.org FQDNNetworkPolicy /a", .notModeled), ("example.org Widget /a", .unrelated),
    ("frrk8s.metallb.io FRRConfiguration other/a", .notModeled),
    ("apps Deployment /app", .backend), ("apps Deployment other/app", .unrelated),
    ("apps DaemonSet kube-system/kube-proxy", .notModeled),
    (" ConfigMap kube-system/kube-proxy", .notModeled), (" ConfigMap /config", .modeled),
    (" ConfigMap /dashboard", .unrelated), (" Secret /metallb-memberlist", .notModeled),
    (" Secret /pull", .unrelated), (" Endpoints /web", .notModeled), (" Endpoints /a", .unrelated),
    ("discovery.k8s.io EndpointSlice /web-1", .notModeled),
    ("networking.k8s.io NetworkPolicy /a", .notModeled),
    ("networking.k8s.io NetworkPolicy other/a", .unrelated),
    ("rbac.authorization.k8s.io Role /metallb-speaker", .notModeled),
    ("rbac.authorization.k8s.io Role /a", .unrelated),
    ("gateway.networking.k8s.io Gateway other/a", .notModeled),
    ("argoproj.io Application argocd/a", .notModeled),
  ])
  func `Each object that can affect an address or a route is covered`(
    object: String, coverage: PlanScope.Coverage
  ) {
    let parts = object.split(omittingEmptySubsequences: false) { " /".contains($0) }.map(
      String.init)
    let kind = ResourceKind(
      group: parts[0], version: "v1", kind: parts[1], plural: parts[1].lowercased() + "s")
    let target = scope.target(kind, NamespacedName(namespace: parts[2], name: parts[3]))
    #expect(scope.coverage(of: target) == coverage)
  }

  @Test func `A Service that becomes Local needs an endpoint on an eligible node`() throws {
    var local = shop.service
    local.spec?.externalTrafficPolicy = .local
    var state = ClusterState(shop.snapshot, services: [shop.service])
    state.endpoints[local.namespacedName] = .init(hasAny: true, nodes: ["no-speaker"])
    let report = try PlanReport([.put(local.jsonValue())], to: state)
    #expect(report.plan.changes.map(\.kind) == [.notAnnounced])
  }
}
