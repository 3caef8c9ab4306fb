import ClusterConfiguration
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import Testing

/// Go programs, such as upstream's converters, write unset fields as `0`, `0s`, `""`, `[]` and `{}`. Such a value must
/// mean the same as omitting the field. Fields under `spec.extensions` are skipped, because no such program knows them.
@Suite struct ZeroValueTests {
  /// The zero values that mean something else, as they do in upstream.
  private static let meaningfulValues: [(reason: String, crd: String?, configMap: String?)] = [
    ("The default is true", "autoAssign: false", "auto-assign: false"),
    ("Turns off the hold timer", #"holdTime: "0s""#, #"hold-time: "0s""#),
    ("Turns off graceful restart", "enableGracefulRestart: false", nil),
    ("Ranks the pool before pools without restrictions", "serviceAllocation: {}", nil),
    ("Would advertise a default route", "aggregationLength: 0", "aggregation-length: 0"),
    ("Out of range", "receiveInterval: 0", "receive-interval: 0"),
    ("Out of range", "transmitInterval: 0", "transmit-interval: 0"),
    ("Out of range", "echoInterval: 0", "echo-interval: 0"),
    ("Out of range", "detectMultiplier: 0", "detect-multiplier: 0"),
    ("Out of range", "minimumTtl: 0", "minimum-ttl: 0"),
  ]

  /// A working configuration with one spec of each kind.
  private static let specs: [String: JSONValue] = [
    "ipaddresspools": ["addresses": ["192.0.2.0/24", "2001:db8::/64"]],
    "l2advertisements": [:], "bgpadvertisements": [:], "bfdprofiles": [:], "communities": [:],
    "bgppeers": [
      "myASN": 64512, "peerASN": 64513, "peerAddress": "198.51.100.1", "holdTime": "9s",
      "bfdProfile": "a",
    ],
  ]

  /// Returns the zero values, as JSON text, of the optional fields of an object and of the objects in it.
  private static func zeroValues(in schema: JSONValue) -> [(path: [String], text: String)] {
    let required = schema["required"]?.arrayValue ?? []
    var values: [(path: [String], text: String)] = []
    for (name, field) in schema["properties"]?.objectValue ?? [:]
    where name != "extensions" && !required.contains(.string(name)) {
      let texts =
        switch field["type"]?.stringValue {
        case "integer": ["0"]
        case "boolean": ["false"]
        case "array": ["[]"]
        case "object": ["{}"]
        default: name.hasSuffix("Time") ? [#""""#, #""0s""#] : [#""""#]
        }
      values += texts.map { ([name], $0) }
      values += zeroValues(in: field).map { ([name] + $0.path, $0.text) }
    }
    return values
  }

  private static func assessment(of specs: [String: JSONValue]) throws -> ConfigurationAssessment {
    var sources = ConfigurationSources(secrets: [:])
    func add<Kind: AnyConfigurationKind>(_ kind: Kind) throws {
      let object: JSONValue = [
        "metadata": ["name": "a"], "spec": specs[kind.resource.plural] ?? [:],
      ]
      sources[keyPath: kind.objects] = [try object.decode(Kind.Object.self)]
    }
    for kind in ConfigurationSources.currentKinds { try add(kind) }
    return assess(sources)
  }

  @Test func `A zero value in a resource means the same as omitting the field`() throws {
    #expect(try Self.assessment(of: Self.specs).isValid)
    var differences: Set<String> = []
    for plural in ConfigurationSources.currentKinds.map(\.resource.plural) {
      let text = try #require(CustomResourceDefinitions.yaml.first { $0.plural == plural }?.text)
      let versions = try JSONValue(yaml: text)["spec"]?["versions"]?.arrayValue
      let stored = versions?.first { $0["storage"] == true }
      let schema = try #require(stored?[path: ["schema", "openAPIV3Schema", "properties", "spec"]])
      for (path, text) in Self.zeroValues(in: schema) {
        var specs = Self.specs
        specs[plural]?[path: path] = try JSONValue(parsing: text)
        let withZero = try Self.assessment(of: specs)
        specs[plural]?[path: path] = .none
        if try withZero != Self.assessment(of: specs) {
          differences.insert("\(path.joined(separator: ".")): \(text)")
        }
      }
    }
    #expect(differences.symmetricDifference(Self.meaningfulValues.compactMap(\.crd)) == [])
  }

  @Test func `A zero value in the ConfigMap means the same as omitting the key`() {
    let peer = "my-asn: 64512, peer-asn: 64513, peer-address: 198.51.100.1"
    let pool = "name: a, protocol: bgp, addresses: [192.0.2.0/24]"
    // Each entry replaces the percent sign in its document.
    let entriesByDocument: [String: String] = [
      "{%}": "peers: [], address-pools: [], bfd-profiles: [], bgp-communities: {}, communities: {}",
      "peers: [{\(peer), %}]": """
      source-address: "", peer-port: 0, hold-time: "", hold-time: "0s", keepalive-time: "", keepalive-time: "0s", \
      router-id: "", node-selectors: [], password: "", bfd-profile: "", ebgp-multihop: false
      """,
      "address-pools: [{\(pool), %}]":
        "auto-assign: false, avoid-buggy-ips: false, bgp-advertisements: [], advertisements: []",
      "address-pools: [{name: a, protocol: arp, cidr: [192.0.2.0/24], %}]": #"arp-network: """#,
      "address-pools: [{\(pool), bgp-advertisements: [{%}]}]":
        "aggregation-length: 0, aggregation-length-v6: 0, localpref: 0, communities: []",
      "{peers: [{\(peer), bfd-profile: a}], bfd-profiles: [{name: a, %}]}": """
      receive-interval: 0, transmit-interval: 0, detect-multiplier: 0, echo-interval: 0, echo-mode: false, \
      passive-mode: false, minimum-ttl: 0
      """,
    ]
    var differences: Set<String> = []
    for (document, entries) in entriesByDocument {
      let omitted = assess(
        ConfigurationSources(legacy: configMap(document.replacing("%", with: ""))))
      #expect(omitted.isValid, "\(document)")
      for entry in entries.split(separator: ", ") {
        let withZero = assess(
          ConfigurationSources(legacy: configMap(document.replacing("%", with: entry))))
        if !withZero.isValid || withZero.configuration != omitted.configuration {
          differences.insert(String(entry))
        }
      }
    }
    #expect(differences.symmetricDifference(Self.meaningfulValues.compactMap(\.configMap)) == [])
  }
}
