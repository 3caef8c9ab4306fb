import KubernetesAPI
import MetalLBAPI
import Testing

struct MetalLBComponentTests {
  private static let name = "app.kubernetes.io/name"
  private static let component = "app.kubernetes.io/component"

  private static let objects: [(String, [String: String], MetalLBComponent?)] = [
    // Manifests and operators
    ("", ["app": "metallb", "component": "controller"], .controller),
    ("", ["app": "metallb", "component": "speaker"], .speaker),
    ("", ["app": "metallb", "component": "operator"], .operator),
    ("", ["app": "metallb", "component": "webhook-server"], .webhookServer),
    ("metallb-operator-controller-manager", ["control-plane": "controller-manager"], .operator),
    ("metallb-operator-webhook-server", ["component": "webhook-server"], .webhookServer),
    ("", ["app": "frr-k8s", component: "frr-k8s"], .frrK8s),
    ("", ["component": "statuscleaner"], .statusCleaner),
    ("", ["component": "statuscleaner", component: "frr-k8s"], .statusCleaner),
    ("", ["app": "frr-k8s", "component": "frr-k8s-webhook-server"], .statusCleaner),
    // Charts, also with another name or with the user's labels
    ("", [name: "metallb", component: "controller"], .controller),
    ("", [name: "lb", component: "controller", "helm.sh/chart": "metallb-0.16.0"], .controller),
    ("", [name: "lb", component: "speaker"], .speaker),
    ("", [name: "metallb", component: "speaker", "component": "network"], .speaker),
    // Anything else
    ("speaker-image", ["app": "metallb", "component": "speaker-image"], .speakerImage),
    ("controller", [name: "ingress-nginx", component: "controller"], nil),
    ("backup-controller-manager", ["control-plane": "controller-manager"], nil),
    ("backup", ["component": "operator"], nil),
    ("backup", ["component": "webhook-server"], nil),
    ("metallb-debug", [:], nil),
  ]

  @Test(arguments: objects)
  func `Labels identify the component`(
    name: String, labels: [String: String], expected: MetalLBComponent?
  ) {
    #expect(MetalLBComponent(ObjectMeta(name: name, labels: labels)) == expected)
  }

  @Test(arguments: ["METALLB_DEPLOYMENT", "POD_NAME"])
  func `The controller of a renamed chart is identified by its environment`(variable: String) {
    let pod = Pod(
      metadata: ObjectMeta(labels: [Self.name: "lb", Self.component: "controller"]),
      spec: spec(container: "controller", variable: EnvVar(name: variable, value: "lb")))
    #expect(pod.component == (variable == "POD_NAME" ? nil : .controller))
  }

  @Test(arguments: ["speaker", "metallb-speaker", "controller", "metallb-controller"])
  func `The container and its backend are found behind sidecars`(name: String) {
    let spec = spec(container: name, variable: EnvVar(name: "METALLB_BGP_TYPE", value: "frr"))
    #expect(spec.componentContainer?.name == name)
    #expect(spec.bgpType == "frr")
  }

  private func spec(container name: String, variable: EnvVar) -> PodSpec {
    var spec = PodSpec()
    spec.containers = ["frr", "manager", name].map { Container(name: $0, image: "image") }
    spec.containers?[2].env = [variable]
    return spec
  }
}
