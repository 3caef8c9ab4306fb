import Announcement
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering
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
    ("example.org FQDNNetworkPolicy /a", .notModeled), ("example.org Widget /a", .notChecked),
    ("frrk8s.metallb.io FRRConfiguration other/a", .notModeled),
    ("apps Deployment /app", .backend), ("apps Deployment other/app", .notChecked),
    ("apps DaemonSet kube-system/kube-proxy", .notModeled),
    (" ConfigMap kube-system/kube-proxy", .notModeled), (" ConfigMap /config", .modeled),
    (" ConfigMap /dashboard", .notChecked), (" Secret /metallb-memberlist", .notModeled),
    (" Secret /pull", .notChecked), (" Endpoints /web", .notModeled),
    (" Endpoints /a", .notChecked),
    ("discovery.k8s.io EndpointSlice /web-1", .notModeled),
    ("networking.k8s.io NetworkPolicy /a", .notModeled),
    ("networking.k8s.io NetworkPolicy other/a", .notChecked),
    ("rbac.authorization.k8s.io Role /metallb-speaker", .notModeled),
    ("rbac.authorization.k8s.io Role /a", .notChecked),
    ("gateway.networking.k8s.io Gateway other/a", .notModeled),
    ("argoproj.io Application argocd/a", .notModeled), ("argoproj.io Rollout /app", .backend),
    ("admissionregistration.k8s.io ValidatingAdmissionPolicyBinding /a", .notModeled),
    ("kyverno.io ClusterPolicy /a", .notModeled), ("keda.sh ScaledObject /a", .notModeled),
    ("autoscaling HorizontalPodAutoscaler /a", .notChecked),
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

  @Test(arguments: [
    ("containers: [{image: new, env: [{name: a}]}], schedulerName: default-scheduler", false),
    ("volumes: [{name: a, configMap: {name: a}}]", false), ("nodeName: a", true),
    ("nodeSelector: {rack: a}", true), ("affinity: {nodeAffinity: {a: b}}", true),
    ("tolerations: [{operator: Exists}]", true), ("runtimeClassName: a", true),
    ("topologySpreadConstraints: [{maxSkew: 1}]", true),
    ("containers: [{resources: {limits: {example.org/gpu: 1}}}]", true),
    ("containers: [{ports: [{hostPort: 80}]}]", true),
    ("volumes: [{persistentVolumeClaim: {claimName: a}}]", true),
  ])
  func `Only the settings that the scheduler considers move Pods`(spec: String, moves: Bool) throws
  {
    let pods = try ["containers: [{image: old, resources: {}}]", spec].map {
      Workload(try JSONValue(yaml: "{kind: Pod, spec: {\($0)}}"))
    }
    #expect((pods[0].placement != pods[1].placement) == moves)
  }

  @Test func `The defaults of the CRDs are not omitted fields`() throws {
    var count = 0
    for definition in CustomResourceDefinitions.yaml {
      for version in try JSONValue(yaml: definition.text)["spec"]?["versions"]?.arrayValue ?? [] {
        let path = ["schema", "openAPIV3Schema", "properties", "spec", "properties"]
        for (name, schema) in version[path: path]?.objectValue ?? [:] {
          guard let value = schema["default"] else { continue }
          count += 1
          #expect(FieldOwner.defaults[name] == value, "\(definition.plural): \(name)")
        }
      }
    }
    #expect(count > 0)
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
