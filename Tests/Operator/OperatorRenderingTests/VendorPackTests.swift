import KubernetesAPI
import KubernetesYAML
import Testing

@testable import OperatorRendering

/// `Tests/Cluster/install/test_chart_values.py` also passes the converted packs in `samples/values/` to Helm.
@Suite struct VendorPackTests {
  @Test(arguments: [
    (
      "manifests: {metallb: {images: {speaker: ''}, avoidBuggyIps: true, addresses: [192.0.2.0/24]}}",
      "configInline: {address-pools: [{name: default, protocol: layer2, addresses: [192.0.2.0/24], avoid-buggy-ips: true}]}"
    ),
    (
      "charts: {metallb-full: {configuration: {l2advertisements: {a: {}}}, metallb: {speaker: {frr: {enabled: true}}}}}",
      "{configuration: {l2advertisements: {a: {}}}, speaker: {frr: {enabled: true}}}"
    ),
    ("charts: {metallb: {loadBalancerClass: a}}", "loadBalancerClass: a"),
    ("pack: {content: {images: []}}", "{}"),
  ])
  func `A pack is converted to chart values`(text: String, values: String) throws {
    let document = try JSONValue(yaml: text)
    let expected = try JSONValue(yaml: values)
    let pack = try VendorPack(document)
    #expect(VendorPack.isPack(document))
    #expect(pack.values == expected)
    #expect(pack.warnings == [])
  }

  @Test(arguments: [
    ("pack: {namespace: lb}", "pack.namespace"),
    ("pack: {namespaceLabels: {lb: a=b}}", "pack.namespaceLabels"),
    ("manifests: {metallb: {color: red}}", "manifests.metallb.color"),
    ("manifests: {metallb: {images: {speaker: s}}}", "manifests.metallb.images.speaker"),
    ("charts: {other: {}}", "charts.other"),
  ])
  func `A setting that is not converted causes a warning`(text: String, path: String) throws {
    let pack = try VendorPack(JSONValue(yaml: text))
    #expect(pack.warnings.count == 1)
    #expect(pack.warnings.first?.hasPrefix("\(path): ") == true)
  }

  @Test(arguments: [
    ("charts: {metallb-full: a}", "charts.metallb-full"),
    ("manifests: {metallb: {addresses: []}}", "manifests.metallb.addresses"),
  ])
  func `An invalid value is reported by its path`(text: String, path: String) throws {
    let document = try JSONValue(yaml: text)
    let error = #expect(throws: VendorPack.InvalidValue.self) { try VendorPack(document) }
    #expect(error?.path == path)
  }
}
