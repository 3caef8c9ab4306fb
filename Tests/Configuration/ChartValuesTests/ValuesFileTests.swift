import ChartValues
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import Testing

/// Tests reading Helm values from the file formats of deployment tools.
@Suite struct ValuesFileTests {
  struct Row: CustomTestStringConvertible, Sendable {
    var testDescription: String
    var text: String
    var expectedNamespace: String?

    init(_ description: String, expectedNamespace: String? = nil, _ text: String) {
      (testDescription, self.expectedNamespace, self.text) = (description, expectedNamespace, text)
    }
  }

  /// These files all contain the same values.
  static let equivalentFiles = [
    Row("values alone", "loadBalancerClass: a/b\nspeaker: {logLevel: debug}"),
    Row(
      "Flux", expectedNamespace: "lb",
      """
      apiVersion: source.toolkit.fluxcd.io/v1
      kind: HelmRepository
      metadata: {name: metallb}
      spec: {url: https://metallb.github.io/metallb}
      ---
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata: {name: lb, namespace: flux-system}
      spec:
        targetNamespace: lb
        chart: {spec: {chart: metallb}}
        values: {loadBalancerClass: a/b, speaker: {logLevel: debug}}
      """),
    Row(
      "Flux, values from other objects", expectedNamespace: "lb",
      """
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: base}
      data: {values.yaml: "loadBalancerClass: x/y\\nspeaker: {logLevel: warn}"}
      ---
      apiVersion: v1
      kind: Secret
      metadata: {name: class}
      data: {class: YS9i}
      ---
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata: {name: metallb, namespace: lb}
      spec:
        valuesFrom:
        - {kind: ConfigMap, name: base}
        - {kind: Secret, name: class, valuesKey: class, targetPath: loadBalancerClass}
        values: {speaker: {logLevel: debug}}
      """),
    Row(
      "K3s", expectedNamespace: "lb",
      """
      apiVersion: helm.cattle.io/v1
      kind: HelmChartConfig
      metadata: {name: metallb, namespace: kube-system}
      spec: {valuesContent: "speaker: {logLevel: debug}"}
      ---
      apiVersion: helm.cattle.io/v1
      kind: HelmChart
      metadata: {name: metallb, namespace: kube-system}
      spec:
        chart: metallb
        targetNamespace: lb
        valuesContent: |-
          speaker: {logLevel: warn}
        set: {loadBalancerClass: a/b}
      """),
    Row(
      "Argo CD, an object", expectedNamespace: "lb",
      """
      apiVersion: argoproj.io/v1alpha1
      kind: Application
      metadata: {name: lb}
      spec:
        destination: {namespace: lb}
        source:
          chart: metallb
          helm:
            values: "loadBalancerClass: x/y"
            valuesObject: {loadBalancerClass: a/b}
            parameters: [{name: speaker.logLevel, value: debug}]
      """),
    Row(
      "Argo CD, a string in one of several sources",
      """
      apiVersion: argoproj.io/v1alpha1
      kind: Application
      metadata: {name: lb}
      spec:
        sources:
        - {repoURL: https://example.org/git, path: pools}
        - chart: metallb
          helm: {values: "loadBalancerClass: a/b\\nspeaker: {logLevel: debug}"}
      """),
    Row(
      "kustomize", expectedNamespace: "lb",
      """
      apiVersion: kustomize.config.k8s.io/v1beta1
      kind: Kustomization
      helmCharts:
      - name: metallb
        namespace: lb
        valuesInline: {loadBalancerClass: a/b, speaker: {logLevel: debug}}
      """),
    Row(
      "Fleet", expectedNamespace: "lb",
      """
      defaultNamespace: lb
      helm: {chart: metallb, values: {loadBalancerClass: a/b, speaker: {logLevel: debug}}}
      """),
    Row(
      "a ConfigMap",
      """
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: values}
      data: {values.yaml: "loadBalancerClass: a/b\\nspeaker: {logLevel: debug}"}
      """),
    Row(
      "a list with a release of another chart",
      """
      apiVersion: v1
      kind: List
      items:
      - apiVersion: helm.cattle.io/v1
        kind: HelmChart
        metadata: {name: ingress}
        spec: {chart: ingress-nginx, valuesContent: "controller: {kind: DaemonSet}"}
      - apiVersion: helm.cattle.io/v1
        kind: HelmChart
        metadata: {name: lb}
        spec: {chart: metallb, valuesContent: "{loadBalancerClass: a/b, speaker: {logLevel: debug}}"}
      """),
  ]

  @Test(arguments: equivalentFiles) func `Finds the values in each file format`(row: Row) throws {
    let values = try ChartValues(yaml: row.text, namespace: "metallb-system")
    #expect(values.problems == [])
    #expect(values.metalLB.spec?.loadBalancerClass == "a/b")
    #expect(values.metalLB.spec?.logLevel == "debug")
    #expect(values.metalLB.metadata.namespace == row.expectedNamespace ?? "metallb-system")
  }

  @Test func `Pools in a release's file are kept, and other objects are reported`() throws {
    let values = try ChartValues(
      yaml: """
        {apiVersion: v1, kind: Namespace, metadata: {name: lb}}
        ---
        apiVersion: helm.toolkit.fluxcd.io/v2
        kind: HelmRelease
        metadata: {name: metallb, namespace: lb}
        spec: {values: {}}
        ---
        apiVersion: metallb.io/v1beta1
        kind: IPAddressPool
        metadata: {name: gold}
        spec: {addresses: [192.0.2.0/28]}
        """, namespace: "metallb-system")
    #expect(values.objects.map { $0["kind"] } == ["IPAddressPool"])
    #expect(values.objects.first?[path: ["metadata", "namespace"]] == "lb")
    #expect(values.problems.map(\.path) == ["Namespace lb"])
    #expect(values.isUsable)
  }

  /// Files that must be rejected rather than treated as empty.
  static let invalidFiles = [
    Row("another kind", "{apiVersion: v1, kind: Pod, metadata: {name: a}}"),
    Row(
      "a MetalLB object", "{apiVersion: metallb.io/v1beta1, kind: MetalLB, spec: {logLevel: debug}}"
    ),
    Row(
      "Flux's other Kustomization",
      "{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization}"),
    Row(
      "values in a missing object",
      """
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata: {name: metallb}
      spec: {valuesFrom: [{kind: ConfigMap, name: base}]}
      """),
    Row(
      "values in other files",
      """
      apiVersion: argoproj.io/v1alpha1
      kind: Application
      metadata: {name: metallb}
      spec: {source: {path: charts/metallb, helm: {valueFiles: [prod.yaml]}}}
      """),
    Row(
      "several releases",
      """
      {apiVersion: helm.cattle.io/v1, kind: HelmChart, metadata: {name: metallb-a}, spec: {}}
      ---
      {apiVersion: helm.cattle.io/v1, kind: HelmChart, metadata: {name: metallb-b}, spec: {}}
      """),
    Row("values of another chart", "ingress: {enabled: true}"),
    Row("Helmfile", "releases: [{name: metallb, values: [{speaker: {logLevel: debug}}]}]"),
    Row("two documents", "speaker: {logLevel: debug}\n---\ncontroller: {logLevel: debug}"),
    Row("a list", "[a]"),
  ]

  @Test(arguments: invalidFiles) func `Rejects files that contain no values`(row: Row) {
    let values = try? ChartValues(yaml: row.text, namespace: "metallb-system")
    #expect(values?.isUsable != true)
  }
}
