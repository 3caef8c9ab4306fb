import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

@testable import MetalLBOperator

@Suite struct PlatformSupportTests {
  struct PlatformCase: CustomTestStringConvertible {
    var testDescription: String
    var status: PlatformSupport.Status
    var reason: MetalLBReason
    /// The strings that the message must contain, in order.
    var expectedSubstrings: [String] = []
    var loadBalancerClass: String?
    var configure: @Sendable (inout PlatformInfo) throws -> Void
  }

  private static func node(
    providerID identifier: String? = nil, k3sArguments: String? = nil, name: String = "n1"
  ) -> Node {
    var spec = Node.Spec()
    spec.providerID = identifier
    return Node(
      metadata: ObjectMeta(
        name: name, annotations: k3sArguments.map { ["k3s.io/node-args": $0] } ?? [:]), spec: spec)
  }

  private static func workload(
    _ name: String, namespace: String = "other", image: String = "example.org/x",
    labels: [String: String] = [:], podLabels: [String: String] = [:], variable: String? = nil
  ) -> JSONValue {
    var container: JSONValue = ["name": "c", "image": .string(image)]
    if let variable { container["env"] = [["name": .string(variable), "value": "192.0.2.1"]] }
    return [
      "metadata": [
        "name": .string(name), "namespace": .string(namespace), "labels": .strings(labels),
      ],
      "spec": [
        "template": [
          "metadata": ["labels": .strings(podLabels)], "spec": ["containers": [container]],
        ]
      ],
    ]
  }

  private static func kubeProxyConfigMap(_ text: String) -> ConfigMap {
    ConfigMap(
      metadata: ObjectMeta(name: "kube-proxy", namespace: "kube-system"),
      data: ["config.conf": text])
  }

  private static let operatorNamespace = "metallb-system"

  static let platformCases: [PlatformCase] = [
    PlatformCase(testDescription: "no information", status: .supported, reason: .supported) { _ in
    },
    PlatformCase(testDescription: "the oldest version", status: .supported, reason: .supported) {
      $0.version = KubernetesVersion(major: 1, minor: 26)
    },
    PlatformCase(testDescription: "a future version", status: .supported, reason: .supported) {
      $0.version = KubernetesVersion(major: 2, minor: 0)
    },
    PlatformCase(
      testDescription: "too old", status: .unsupported, reason: .kubernetesTooOld,
      expectedSubstrings: ["1.25", "1.26"]
    ) { $0.version = KubernetesVersion(major: 1, minor: 25) },
    PlatformCase(testDescription: "on-premises nodes", status: .supported, reason: .supported) {
      $0.add(node())
      $0.add(node(providerID: "kind://docker/kind/kind-worker"))
      $0.add(node(providerID: "vsphere://4211"))
    },
    PlatformCase(
      testDescription: "a cloud without layer 2", status: .unsupported, reason: .cloudUnsupported,
      expectedSubstrings: ["2 nodes are on AWS", "EKS"]
    ) {
      $0.add(node(providerID: "aws:///a/i-1"))
      $0.add(node(providerID: "aws:///a/i-2"))
      $0.add(node())
    },
    PlatformCase(
      testDescription: "OpenStack", status: .supported, reason: .supportedWithAdvice,
      expectedSubstrings: ["1 node is on OpenStack", "spoofing"]
    ) { $0.add(node(providerID: "openstack:///x")) },
    PlatformCase(
      testDescription: "an unlisted cloud", status: .unknown, reason: .cloudUnknown,
      expectedSubstrings: ["ARP"]
    ) { $0.add(node(providerID: "linode://1")) },
    PlatformCase(
      testDescription: "several findings, the worst first", status: .unsupported,
      reason: .cloudUnsupported,
      expectedSubstrings: ["Azure", "strict ARP", "unrecognized provider", "OVH"]
    ) {
      $0.add(node(providerID: "ovh://1"))
      $0.add(node(providerID: "linode://1"))
      $0.add(node(providerID: "azure:///x"))
      $0.add(configMap: kubeProxyConfigMap("mode: ipvs"))
    },
    PlatformCase(
      testDescription: "OpenShift IP failover", status: .unsupported, reason: .ipFailoverPresent,
      expectedSubstrings: ["Deployment other/ipfailover"]
    ) {
      let variable = "OPENSHIFT_HA_VIRTUAL_IPS"
      $0.add(
        workload: workload("ipfailover", variable: variable), Deployment.resource,
        ownNamespace: operatorNamespace)
    },
    PlatformCase(
      testDescription: "keepalived-vip", status: .unsupported, reason: .ipFailoverPresent,
      expectedSubstrings: ["DaemonSet other/a-vip"]
    ) {
      for name in ["b-vip", "a-vip"] {
        let image = "registry:5000/google_containers/kube-keepalived-vip:0.11@sha256:00"
        $0.add(
          workload: workload(name, image: image), DaemonSet.resource,
          ownNamespace: operatorNamespace)
      }
    },
    PlatformCase(
      testDescription: "ServiceLB running", status: .unsupported, reason: .serviceLBPresent,
      expectedSubstrings: ["DaemonSet kube-system/svclb-web-1", "--disable=servicelb"]
    ) {
      let labels = ["svccontroller.k3s.cattle.io/svcname": "web"]
      $0.add(
        workload: workload("svclb-web-1", namespace: "kube-system", labels: labels),
        DaemonSet.resource, ownNamespace: operatorNamespace)
    },
    PlatformCase(
      testDescription: "ServiceLB enabled", status: .unsupported, reason: .serviceLBPresent,
      expectedSubstrings: ["Node n1"]
    ) { $0.add(node(providerID: "k3s://n1", k3sArguments: #"["server","--disable","traefik"]"#)) },
    PlatformCase(
      testDescription: "ServiceLB and a class", status: .supported, reason: .supported,
      loadBalancerClass: "example.com/metallb"
    ) { $0.add(node(providerID: "k3s://n1", k3sArguments: #"["server"]"#)) },
    PlatformCase(testDescription: "ServiceLB disabled", status: .supported, reason: .supported) {
      $0.add(node(k3sArguments: #"["server","--disable","servicelb"]"#))
      $0.add(node(k3sArguments: #"["server","--disable=traefik,servicelb"]"#))
      $0.add(node(k3sArguments: #"["server","--no-deploy","servicelb"]"#))
      $0.add(node(k3sArguments: #"["agent","--disable"]"#))
      $0.add(node(k3sArguments: "no JSON"))
    },
    PlatformCase(
      testDescription: "another MetalLB by its labels", status: .unsupported,
      reason: .otherMetalLBPresent, expectedSubstrings: ["DaemonSet other/speaker"]
    ) {
      let labels = ["app": "metallb", "component": "speaker"]
      $0.add(
        workload: workload("speaker", podLabels: labels), DaemonSet.resource,
        ownNamespace: operatorNamespace, registeredNamespaces: ["other"])
    },
    PlatformCase(testDescription: "a tenant's lookalikes", status: .supported, reason: .supported) {
      for lookalike in [
        workload("speaker", podLabels: ["app": "metallb", "component": "speaker"]),
        workload("lb", image: "quay.io/metallb/speaker:v0.15.2"),
        workload("svclb-web", labels: ["svccontroller.k3s.cattle.io/svcname": "web"]),
      ] {
        $0.add(workload: lookalike, DaemonSet.resource, ownNamespace: operatorNamespace)
      }
    },
    PlatformCase(
      testDescription: "a Helm release of MetalLB in the same namespace", status: .unsupported,
      reason: .otherMetalLBPresent,
      expectedSubstrings: ["DaemonSet metallb-system/metallb-speaker"],
      loadBalancerClass: "x"
    ) {
      let labels = [
        "app.kubernetes.io/name": "metallb", "app.kubernetes.io/component": "speaker",
      ]
      $0.add(
        workload: workload("metallb-speaker", namespace: operatorNamespace, podLabels: labels),
        DaemonSet.resource, ownNamespace: operatorNamespace)
    },
    PlatformCase(
      testDescription: "another MetalLB by its image", status: .unsupported,
      reason: .otherMetalLBPresent
    ) {
      $0.add(
        workload: workload("lb", image: "quay.io/metallb/speaker:v0.15.2"), DaemonSet.resource,
        ownNamespace: operatorNamespace, registeredNamespaces: ["other"])
    },
    PlatformCase(testDescription: "our own speakers", status: .supported, reason: .supported) {
      let labels = ["app": "metallb", "component": "speaker"]
      $0.add(
        workload: workload("speaker", namespace: operatorNamespace, podLabels: labels),
        DaemonSet.resource,
        ownNamespace: operatorNamespace)
      $0.add(workload: workload("speaker"), DaemonSet.resource, ownNamespace: operatorNamespace)
      $0.add(workload: ["metadata": "broken"], DaemonSet.resource, ownNamespace: operatorNamespace)
    },
    PlatformCase(
      testDescription: "IPVS without strict ARP", status: .unsupported, reason: .strictARPRequired,
      expectedSubstrings: ["kube-system/kube-proxy", "nftables", "ipvs.strictARP"]
    ) { $0.add(configMap: kubeProxyConfigMap("mode: ipvs\nipvs:\n  strictARP: false\n")) },
    PlatformCase(
      testDescription: "valid kube-proxy settings", status: .supported, reason: .supported
    ) {
      for text in [
        "mode: ipvs\nipvs:\n  strictARP: true\n", "mode: iptables\nipvs:\n  strictARP: false\n",
        "mode: \"\"", "", "{", "kind: x",
      ] {
        $0.add(configMap: kubeProxyConfigMap(text))
        #expect(!$0.isStrictARPMissing)
      }
    },
  ]

  @Test(arguments: platformCases) func `Reports platform support and the suggested fix`(
    row: PlatformCase
  ) throws {
    var info = PlatformInfo()
    try row.configure(&info)
    let support = PlatformSupport(info, loadBalancerClass: row.loadBalancerClass)
    #expect(support.status == row.status)
    #expect(support.reason == row.reason)
    #expect(support.message.isEmpty == (row.reason == .supported))
    var rest = support.message[...]
    for text in row.expectedSubstrings {
      let range = try #require(rest.firstRange(of: text), "\(text) in \(support.message)")
      rest = rest[range.upperBound...]
    }
  }

  @Test func `Reports a controller that overwrites Service status, and suggests a fix`() {
    let support = PlatformSupport(
      PlatformInfo(), contestedServices: [.init(service: "default/web", manager: "microshift")])
    #expect(support.status == .unsupported && support.reason == .statusOverwritten)
    for text in ["metallb status", "microshift", "spec.loadBalancerClass"] {
      #expect(support.message.contains(text))
    }
    #expect(!support.message.contains("default/web"))
  }

  @Test func `A rejected NET_ADMIN capability does not hide a problem`() {
    let support = PlatformSupport(
      PlatformInfo(), capabilityRejections: [.netAdmin: "denied"],
      fieldWarnings: [.init(reason: .ignoredField, message: "spec.image has no effect")])
    #expect(support.reason == .ignoredField && support.message.contains("denied"))
  }

  @Test func `General advice does not hide an ignored field`() {
    var info = PlatformInfo()
    info.add(Self.node(providerID: "openstack:///x"))
    let support = PlatformSupport(
      info, fieldWarnings: [.init(reason: .ignoredField, message: "spec.image has no effect")])
    #expect(support.status == .supported && support.reason == .ignoredField)
    #expect(support.message.hasPrefix("spec.image has no effect; 1 node is on OpenStack"))
  }

  @Test func `Reports the nodes that have no host rules`() {
    let support = PlatformSupport(
      PlatformInfo(), extensions: .init(icmpReplies: .enabled),
      hostRulesFailures: ["n1, n2: kube-proxy runs in IPVS mode"])
    #expect(support.status == .supported)
    #expect(support.reason == .hostRulesOff)
    #expect(support.message.contains("n1, n2: kube-proxy runs in IPVS mode"))
  }
}
