import KubernetesAPI
import KubernetesTesting
import KubernetesYAML
import MetalLBAPI
import Testing

/// Checks the YAML examples in `README.md`, `docs/` and `samples/`.
@Suite struct ExampleTests {
  /// A page that contains one example of each mistake that validation must detect.
  private static let invalidExamples = [
    "apiVersion: metallb.io/v1beta1\nkind: [",
    manifest(kind: "IPAddressPools", spec: "{addresses: [192.0.2.0/28]}"),
    manifest(kind: "IPAddressPool", spec: "{addresses: [192.0.2.0/28], autoassign: false}"),
    manifest(kind: "IPAddressPool", spec: "{addresses: [192.0.2.0/33]}"),
    manifest(kind: "MetalLB", spec: "{bgpBackend: quagga}"),
    manifest(kind: "IPAddressPool", spec: "{addresses: [127.0.0.0/28]}"),
  ].enumerated().map { Example(location: "\($0.offset)", text: $0.element) }

  private static func manifest(kind: String, spec: String) -> String {
    """
    apiVersion: metallb.io/v1beta1
    kind: \(kind)
    metadata: {name: metallb, namespace: metallb-system}
    spec: \(spec)
    """
  }

  @Test(.needsExclusiveCluster, .timeLimit(.minutes(5)))
  func `The API server accepts every example without an admission warning`() async throws {
    let paths =
      try ["README.md"] + Example.files(in: "docs", suffix: ".md")
      + Example.files(in: "samples", suffix: ".yaml")
    let pages = try paths.map { try Example.all(inFile: $0) }
    // The validator reports syntax errors with their location.
    let objects = pages.joined().flatMap { (try? $0.objects()) ?? [] }
    #expect(objects.count > 80)
    let namespaces = objects.compactMap { $0[path: ["metadata", "namespace"]]?.stringValue }

    try await ExampleValidator.run(namespaces: Set(namespaces)) { validator in
      let detected = try await validator.validate(Self.invalidExamples)
      #expect(detected.map(\.location) == Self.invalidExamples.map(\.location), "\(detected)")
      #expect(detected.map(\.severity) == [.error, .error, .error, .error, .error, .warning])

      for page in pages {
        for finding in try await validator.validate(page) { Issue.record("\(finding)") }
      }
    }
  }

  @Test func `Every extension field appears in a configuration example and is decoded`() throws {
    var shown: [String: Set<String>] = [:]
    for path in try Example.files(in: "docs/configuration", suffix: ".md") {
      for example in try Example.all(inFile: path) {
        for object in try example.objects() {
          guard let extensions = object[path: ["spec", "extensions"]]?.objectValue else { continue }
          let name = try #require(object["kind"]?.stringValue)
          let kind = try #require(SamplesTests.kinds[name])
          #expect(
            try SamplesTests.roundTrip(object, as: kind)["spec"] == object["spec"],
            "\(example.location)")
          shown[name, default: []].formUnion(extensions.keys)
        }
      }
    }
    let path = ["schema", "openAPIV3Schema", "properties", "spec", "properties", "extensions"]
    for definition in CustomResourceDefinitions.yaml {
      let definition = try JSONValue(yaml: definition.text)
      let kind = definition[path: ["spec", "names", "kind"]]?.stringValue ?? ""
      for version in definition[path: ["spec", "versions"]]?.arrayValue ?? [] {
        let fields = version[path: path + ["properties"]]?.objectValue?.keys ?? []
        #expect(Set(fields).subtracting(shown[kind] ?? []) == [], "\(kind)")
      }
    }
  }

  @Test func `Examples are read from fenced blocks and from here-documents without variables`() {
    let markdown = """
      1. A list item:

         ```yaml
         a:
           b: 1
         ```

      ```sh
      kubectl apply -f - <<'EOF'
      apiVersion: $literal
      EOF
      kubectl apply -f - <<EOF
      apiVersion: $VARIABLE
      EOF
      cat <<EOF | kubectl apply -f -
      apiVersion: v1
      EOF
      cat > frr.conf <<EOF
      router bgp 64512
      EOF
      ```
      """
    let examples = Example.all(inMarkdown: markdown, path: "page.md")
    #expect(examples.map(\.location) == ["page.md:4", "page.md:10", "page.md:16"])
    #expect(examples.map(\.text) == ["a:\n  b: 1\n", "apiVersion: $literal\n", "apiVersion: v1\n"])
  }
}
