import KubernetesAPI
import OperatorRendering
import Testing

/// Tests the settings that are read from an OpenShift cluster.
@Suite struct OpenShiftTests {
  private static func tlsOptions(forProfile value: JSONValue) -> OperatorEnvironment.TLSOptions {
    TLSProfile.options(["spec": ["tlsSecurityProfile": value]])
  }

  @Test(arguments: [nil, JSONValue.null, [:], ["type": ""], ["type": "Intermediate"]])
  func `The profile is Intermediate by default`(value: JSONValue?) {
    let options = value.map(Self.tlsOptions) ?? TLSProfile.options([:])
    #expect(options.minVersion == "VersionTLS12")
    #expect(options.curvePreferences == "4588,29,23,24")
    let names = options.cipherSuites.split(separator: ",")
    #expect(names.first == "TLS_AES_128_GCM_SHA256")
    #expect(names.contains("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256"))
    #expect(names.count == 9)
  }

  @Test func `The Modern profile requires TLS 1.3 and uses its cipher suites`() {
    let options = Self.tlsOptions(forProfile: ["type": "Modern"])
    #expect(options.minVersion == "VersionTLS13")
    #expect(
      options.cipherSuites
        == "TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384,TLS_CHACHA20_POLY1305_SHA256")
  }

  @Test func `The Old profile allows TLS 1.0`() {
    let options = Self.tlsOptions(forProfile: ["type": "Old"])
    #expect(options.minVersion == "VersionTLS10")
    #expect(options.cipherSuites.hasSuffix("TLS_RSA_WITH_3DES_EDE_CBC_SHA"))
  }

  @Test func `A custom profile is translated, omitting unsupported cipher suites`() {
    let options = Self.tlsOptions(forProfile: [
      "type": "Custom",
      "custom": [
        "ciphers": ["ECDHE-RSA-AES128-GCM-SHA256", "DHE-RSA-AES128-GCM-SHA256", "nonsense"],
        "minTLSVersion": "VersionTLS11",
      ],
    ])
    #expect(options.cipherSuites == "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
    #expect(options.minVersion == "VersionTLS11")
    #expect(options.curvePreferences == "")
  }

  @Test func `The groups of a custom profile are translated in their order`() {
    let groups: JSONValue = [
      "SecP384r1MLKEM1024", "SecP256r1MLKEM768", "X25519MLKEM768", "secp521r1", "nonsense",
      "secp384r1", "secp256r1", "X25519",
    ]
    let options = Self.tlsOptions(forProfile: ["type": "Custom", "custom": ["groups": groups]])
    #expect(options.curvePreferences == "4589,4587,4588,25,24,23,29")
  }

  @Test func `The webhook server's ConfigMap has all keys, even if they are empty`() throws {
    let empty = try TLSSettings.configMap(.init(), namespace: "a")
    #expect(
      empty.value["data"]
        == ["TLS_CIPHER_SUITES": "", "TLS_CURVE_PREFERENCES": "", "TLS_MIN_VERSION": ""])
    let map = try TLSSettings.configMap(
      Self.tlsOptions(forProfile: ["type": "Modern"]), namespace: "a")
    #expect(map.description == "ConfigMap a/metallb-tls-config")
    #expect(map.value[path: ["data", "TLS_MIN_VERSION"]] == "VersionTLS13")
    #expect(map.value[path: ["data", "TLS_CURVE_PREFERENCES"]] == "4588,29,23,24")
    #expect(map.value[path: ["metadata", "ownerReferences"]] == nil)
  }

  private static let cipherSuite = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"

  private static func configMapValues(for options: OperatorEnvironment.TLSOptions) throws
    -> [String?]
  {
    let data = try TLSSettings.configMap(options, namespace: "a").value["data"]
    return ["TLS_CIPHER_SUITES", "TLS_CURVE_PREFERENCES", "TLS_MIN_VERSION"].map {
      data?[$0]?.stringValue
    }
  }

  /// Covers a Helm release that sets `tls.cipherSuites` without lowering `tls.minVersion`.
  @Test func `Cipher suites are not passed to the webhook server with TLS 1.3`() throws {
    let variables = [
      "OPERATOR_NAMESPACE": "a", "CONTROLLER_IMAGE": "b", "SPEAKER_IMAGE": "b",
      "TLS_CIPHER_SUITES": Self.cipherSuite, "TLS_CURVE_PREFERENCES": "29",
    ]
    for version in ["", "VersionTLS13"] {
      let environment = try OperatorEnvironment(
        variables: variables.merging(["TLS_MIN_VERSION": version]) { $1 })
      #expect(try Self.configMapValues(for: environment.tls) == ["", "29", version])
    }
    for version in ["VersionTLS10", "VersionTLS11", "VersionTLS12"] {
      let environment = try OperatorEnvironment(
        variables: variables.merging(["TLS_MIN_VERSION": version]) { $1 })
      #expect(
        try Self.configMapValues(for: environment.tls) == [Self.cipherSuite, "29", "VersionTLS12"])
    }
  }

  @Test func `Cipher suites of a custom profile are dropped for TLS 1.3 and later versions`() throws
  {
    for version in ["VersionTLS13", "VersionTLS14"] {
      let options = Self.tlsOptions(forProfile: [
        "type": "Custom",
        "custom": [
          "ciphers": ["ECDHE-RSA-AES128-GCM-SHA256"], "minTLSVersion": .string(version),
        ],
      ])
      #expect(try Self.configMapValues(for: options) == ["", "", "VersionTLS13"])
    }
  }

  @Test(arguments: [nil, "", "LegacyAdheringComponentsOnly", "StrictAllComponents", "Later"])
  func `The profile applies regardless of tlsAdherence`(adherence: String?) {
    var spec: JSONValue = ["tlsSecurityProfile": ["type": "Modern"]]
    if let adherence { spec["tlsAdherence"] = .string(adherence) }
    #expect(TLSProfile.options(["spec": spec]).minVersion == "VersionTLS13")
  }

  private static func clusterOperator(version: String) -> JSONValue {
    [
      "status": [
        "versions": [
          ["name": "ovn", "version": "9"], ["name": "operator", "version": .string(version)],
        ]
      ]
    ]
  }

  @Test(
    arguments: [
      ("4.17.0", true), ("4.17.0-0", true), ("4.17.0-0.nightly-2024-07-01", true), ("4.18.1", true),
      ("5.0.0", true), ("4.16.9", false), ("4.17.0-", nil), ("", nil), ("next", nil),
    ] as [(String, Bool?)])
  func `frr-k8s requires a minimum network operator version`(
    version: String, isCapable: Bool?
  ) throws {
    let minimum = try #require(SemanticVersion("4.17.0-0"))
    let problem = NetworkOperator.frrK8sProblem(
      of: Self.clusterOperator(version: version), minimumVersion: minimum)
    if isCapable == true {
      #expect(problem == nil)
    } else {
      let expected = isCapable == false ? "requires version 4.17.0-0" : "reports an invalid version"
      #expect(problem?.contains(expected) == true)
    }
  }

  @Test func `Support for frr-k8s is unknown if the network operator reports no version`() throws {
    let minimum = SemanticVersion("4.17.0-0")
    for object in [nil, JSONValue.object([:])] {
      let problem = NetworkOperator.frrK8sProblem(of: object, minimumVersion: minimum)
      #expect(problem == "ClusterOperator network does not report a version")
    }
    #expect(NetworkOperator.frrK8sProblem(of: nil, minimumVersion: nil) == nil)
  }

  @Test func `FRR is added to the network operator's existing providers`() {
    let path = ["spec", "additionalRoutingCapabilities", "providers"]
    var network: JSONValue = ["metadata": ["resourceVersion": "7"], "spec": [:]]
    #expect(
      NetworkOperator.enableFRRPatch(for: network) == [
        "metadata": ["resourceVersion": "7"],
        "spec": ["additionalRoutingCapabilities": ["providers": ["FRR"]]],
      ])
    network[path: path] = ["Other"]
    #expect(NetworkOperator.enableFRRPatch(for: network)?[path: path] == ["Other", "FRR"])
    network[path: path] = ["FRR"]
    #expect(NetworkOperator.enableFRRPatch(for: network) == nil)
  }

  /// The versions are listed in ascending order of precedence (Semantic Versioning 2.0.0 §11).
  @Test func `Versions are ordered by semantic versioning rules`() throws {
    let texts = [
      "1.0.0-alpha", "1.0.0-alpha.1", "1.0.0-alpha.beta", "1.0.0-beta", "1.0.0-beta.2",
      "1.0.0-beta.11", "1.0.0-rc.1", "1.0.0", "1.0.1", "1.10.0", "2.0.0",
    ]
    let versions = try texts.map { try #require(SemanticVersion($0)) }
    #expect(versions.reversed().sorted() == versions)
    #expect(SemanticVersion("1.0.0+a") == SemanticVersion("1.0.0+b"))
    for text in ["", "1", "1.0", "1.0.0.0", "v1.0.0", "1.0.0-", "1.0.0-a..b", "1.-1.0", "a.b.c"] {
      #expect(SemanticVersion(text) == nil, "\(text)")
    }
  }

  @Test func `The OpenShift manifest avoids ports that OpenShift nodes use`() throws {
    let installation = OperatorManifest(
      platform: .openshift, image: try ImageReference("example.org/metallb:1"))
    let deployment = try #require(
      try installation.objects().first {
        $0.name.name == "metallb-operator-controller-manager"
      }
    ).value.decode(Deployment.self)
    let variables = Dictionary(
      (deployment.spec?.template.spec.containers?.first?.env ?? []).map {
        ($0.name, $0.value ?? "-")
      },
      uniquingKeysWith: { $1 })
    let environment = try OperatorEnvironment(variables: variables)
    #expect(environment.ports.metrics == 29150)
    #expect(environment.ports.frrMetrics == 29151)
    #expect(environment.ports.memberlist == 9122)
    #expect(environment.ports.liveness == 7472)
    #expect(environment.monitors == .services)
    #expect(environment.externalFRRK8sNamespace == "openshift-frr-k8s")
  }
}
