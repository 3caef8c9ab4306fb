// swift-tools-version: 6.2
import PackageDescription

/// Applied to every target. Only hack/test treats warnings as errors, so that a newer compiler can build the product.
let settings: [SwiftSetting] = [
  .swiftLanguageMode(.v6),
  .enableUpcomingFeature("ExistentialAny"),
  .enableUpcomingFeature("InternalImportsByDefault"),
  .enableUpcomingFeature("MemberImportVisibility"),
  .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
  .enableUpcomingFeature("InferIsolatedConformances"),
  .enableExperimentalFeature("Lifetimes"),
]

// Products of other packages, under the names that targets import.
let algorithms = Target.Dependency.product(name: "Algorithms", package: "swift-algorithms")
let argumentParser = Target.Dependency.product(
  name: "ArgumentParser", package: "swift-argument-parser")
let asyncHTTPClient = Target.Dependency.product(
  name: "AsyncHTTPClient", package: "async-http-client")
let coreMetrics = Target.Dependency.product(name: "CoreMetrics", package: "swift-metrics")
let hummingbirdCore = Target.Dependency.product(name: "HummingbirdCore", package: "hummingbird")
let hummingbirdHTTP2 = Target.Dependency.product(
  name: "HummingbirdHTTP2", package: "hummingbird")
let hummingbirdTLS = Target.Dependency.product(name: "HummingbirdTLS", package: "hummingbird")
let httpTypes = Target.Dependency.product(name: "HTTPTypes", package: "swift-http-types")
let inMemoryLogging = Target.Dependency.product(name: "InMemoryLogging", package: "swift-log")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let metrics = Target.Dependency.product(name: "Metrics", package: "swift-metrics")
let metricsTestKit = Target.Dependency.product(name: "MetricsTestKit", package: "swift-metrics")
let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioEmbedded = Target.Dependency.product(name: "NIOEmbedded", package: "swift-nio")
let nioHTTP1 = Target.Dependency.product(name: "NIOHTTP1", package: "swift-nio")
let nioHTTP2 = Target.Dependency.product(name: "NIOHTTP2", package: "swift-nio-http2")
let nioHTTPCompression = Target.Dependency.product(
  name: "NIOHTTPCompression", package: "swift-nio-extras")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")
let nioSOCKS = Target.Dependency.product(name: "NIOSOCKS", package: "swift-nio-extras")
let nioSSL = Target.Dependency.product(name: "NIOSSL", package: "swift-nio-ssl")
let orderedCollections = Target.Dependency.product(
  name: "OrderedCollections", package: "swift-collections")
let dequeModule = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let heapModule = Target.Dependency.product(name: "HeapModule", package: "swift-collections")
let serviceLifecycle = Target.Dependency.product(
  name: "ServiceLifecycle", package: "swift-service-lifecycle")
let subprocess = Target.Dependency.product(name: "Subprocess", package: "swift-subprocess")
let unixSignals = Target.Dependency.product(
  name: "UnixSignals", package: "swift-service-lifecycle")

/// A target without sockets, clocks or logging, which only transforms values. `hack/check-layers` enforces this.
func pure(
  _ name: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = []
) -> Target {
  .target(
    name: name, dependencies: dependencies, exclude: exclude,
    swiftSettings: settings + [.define("METALLB_PURE")])
}

/// A target that drives pure targets. It may wait, open sockets and read clocks.
func shell(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .target(name: name, dependencies: dependencies, swiftSettings: settings)
}

/// The tests of one target.
func tests(
  _ name: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = [],
  resources: [Resource] = []
) -> Target {
  .testTarget(
    name: "\(name)Tests", dependencies: [.byName(name: name)] + dependencies, exclude: exclude,
    resources: resources, swiftSettings: settings)
}

/// The targets of one module group, in `Sources/<name>/<Target>` and `Tests/<name>/<Target>Tests`.
func group(_ name: String, _ targets: [Target]) -> [Target] {
  for target in targets {
    target.path = "\(target.isTest ? "Tests" : "Sources")/\(name)/\(target.name)"
  }
  return targets
}

/// With METALLB_ONLY=BGPTests,BFDTests, keeps only those targets and their dependencies, for faster iteration.
func part(of targets: [Target]) -> [Target] {
  guard let only = Context.environment["METALLB_ONLY"] else { return targets }
  var (kept, waiting) = (Set<String>(), only.split(separator: ",").map(String.init))
  while let name = waiting.popLast() {
    guard kept.insert(name).inserted else { continue }
    let target = targets.first { $0.name == name }
    for case .byNameItem(let needed, _) in target?.dependencies ?? [] { waiting.append(needed) }
  }
  return targets.filter { kept.contains($0.name) }
}

let groups: [[Target]] = [
  group(
    "Base",
    [
      pure("NetworkAddresses"),
      pure("CompactCollections", [orderedCollections]),
      pure("Timekeeping"),
      pure("PrometheusMetrics", ["CompactCollections", coreMetrics]),
      // OpenSSL's libcrypto, whose static library comes with the headers
      .systemLibrary(name: "CLibCrypto", providers: [.apt(["libssl-dev"])]),
      pure("Cryptography", ["CLibCrypto"]),
      pure("CodingErrorText"),
      shell("ErrorText", ["CodingErrorText", nioCore, nioPosix]),
      // The CRDs and the dashboard, which are embedded in the binary
      .target(name: "CEmbeddedFiles"),
      .target(name: "CProcess"),
      .target(name: "CLinuxNetwork"),
      shell("LinuxNetwork", ["CLinuxNetwork", "NetworkAddresses"]),
      tests("NetworkAddresses", ["SeededRandomness", "GoldenFiles"], exclude: ["Golden"]),
      tests("CompactCollections", ["SeededRandomness", orderedCollections]),
      tests("Timekeeping", ["ManualTime", "SeededRandomness"]),
      tests("Cryptography", ["SeededRandomness", nioSSL]),
      tests("PrometheusMetrics", [coreMetrics]),
      tests("ErrorText", ["CodingErrorText", nioCore, nioPosix]),
      tests(
        "LinuxNetwork",
        [
          "CLinuxNetwork", "NetworkAddresses", "NamespaceTesting", "SeededRandomness",
          "CTestProcess", nioCore, nioPosix,
        ],
        resources: [.copy("Fixtures")]),
    ]),
  group(
    "Kubernetes",
    [
      pure("KubernetesAPI", ["Timekeeping", orderedCollections]),
      // libyaml, whose static library comes with the headers
      .systemLibrary(name: "CLibYAML", providers: [.apt(["libyaml-dev"])]),
      pure("KubernetesYAML", ["CLibYAML", "KubernetesAPI"]),
      shell(
        "KubernetesClient",
        [
          "Timekeeping", "ErrorText", "KubernetesAPI", "KubernetesYAML", "NetworkAddresses",
          asyncHTTPClient, nioCore, nioHTTP1, nioHTTP2, nioHTTPCompression, nioPosix, nioSSL,
          nioSOCKS, subprocess, "Cryptography",
        ]),
      shell(
        "ControllerRuntime",
        [
          "CompactCollections", "Timekeeping", "ErrorText", "KubernetesAPI", "KubernetesClient",
          dequeModule, heapModule,
          logging,
          serviceLifecycle,
        ]),
      shell(
        "HTTPServing",
        [
          "ErrorText", "Timekeeping", "KubernetesAPI", "KubernetesClient", "PrometheusMetrics",
          coreMetrics, httpTypes, hummingbirdCore,
          hummingbirdTLS, logging, nioCore, nioPosix, nioSSL, serviceLifecycle, "Cryptography",
        ]),
      shell(
        "WebhookServer",
        [
          "ErrorText", "Timekeeping", "KubernetesAPI", "KubernetesClient", "ControllerRuntime",
          "HTTPServing",
          httpTypes, hummingbirdCore, hummingbirdHTTP2, hummingbirdTLS, logging, nioCore, nioSSL,
          serviceLifecycle, "Cryptography",
        ]),
      tests("KubernetesAPI", ["ErrorText", "SeededRandomness"]),
      tests("KubernetesYAML", ["KubernetesAPI"]),
      tests(
        "KubernetesClient",
        [
          "ErrorText", "Timekeeping", "KubernetesAPI", "Cryptography", "KubernetesTesting",
          "LabCluster", "ManualTime", asyncHTTPClient, nioCore, nioEmbedded, nioHTTP1, nioHTTP2,
          nioPosix, nioSSL, logging, "TestEnvironment", "NetworkAddresses",
        ]),
      tests(
        "ControllerRuntime",
        [
          "CompactCollections", "Timekeeping", "KubernetesAPI", "KubernetesClient",
          "KubernetesTesting", "LabCluster",
          "ManualTime", "TestEnvironment",
          "SeededRandomness", inMemoryLogging, logging, nioCore, serviceLifecycle,
        ]),
      tests(
        "HTTPServing",
        [
          "Timekeeping", "KubernetesAPI", "KubernetesClient", "KubernetesTesting", "ManualTime",
          "PrometheusMetrics", asyncHTTPClient, coreMetrics, logging, nioCore, nioHTTP1, nioPosix,
          nioSSL, serviceLifecycle,
        ]),
      tests(
        "WebhookServer",
        [
          "Timekeeping", "KubernetesAPI", "KubernetesClient", "ControllerRuntime",
          "KubernetesTesting", "TestEnvironment",
          "HTTPServing", asyncHTTPClient, logging, nioCore, nioHTTP1, nioSSL, serviceLifecycle,
          "Cryptography",
        ]),
    ]),
  group(
    "Configuration",
    [
      pure("MetalLBAPI", ["CEmbeddedFiles", "KubernetesAPI", "KubernetesYAML"]),
      pure(
        "LegacyConfiguration",
        ["NetworkAddresses", "KubernetesAPI", "KubernetesYAML", "MetalLBAPI"]),
      pure(
        "ClusterConfiguration",
        ["NetworkAddresses", "KubernetesAPI", "MetalLBAPI", "LegacyConfiguration", algorithms]),
      pure("FailoverForecasting", ["KubernetesAPI", "MetalLBAPI"]),
      shell(
        "ConfigurationWatch",
        [
          "ErrorText", "Timekeeping", "KubernetesAPI", "MetalLBAPI", "LegacyConfiguration",
          "ClusterConfiguration", "KubernetesClient", "ControllerRuntime", logging,
          serviceLifecycle,
        ]),
      tests(
        "MetalLBAPI",
        [
          "ErrorText", "KubernetesAPI", "KubernetesYAML", "KubernetesClient", "KubernetesTesting",
          "ClusterConfiguration", "OperatorRendering",
        ]),
      tests("FailoverForecasting", ["KubernetesAPI", "MetalLBAPI"]),
      tests(
        "LegacyConfiguration",
        ["NetworkAddresses", "KubernetesAPI", "KubernetesYAML", "MetalLBAPI", "GoldenFiles"],
        exclude: ["Golden"]),
      tests(
        "ClusterConfiguration",
        [
          "NetworkAddresses", "KubernetesAPI", "MetalLBAPI", "LegacyConfiguration",
          "KubernetesYAML", "SeededRandomness", "GoldenFiles",
        ], exclude: ["Golden"]),
    ]),
  group(
    "Controller",
    [
      pure("IPAllocation", ["CompactCollections", "NetworkAddresses", algorithms]),
      pure(
        "ServiceAssignment",
        [
          "CompactCollections", "NetworkAddresses", "KubernetesAPI", "MetalLBAPI",
          "LegacyConfiguration",
          "ClusterConfiguration", "IPAllocation",
        ]),
      shell(
        "MetalLBController",
        [
          "CompactCollections", "ErrorText", "Timekeeping", "NetworkAddresses", "IPAllocation",
          "ServiceAssignment", "FailoverForecasting",
          "KubernetesAPI",
          "MetalLBAPI", "LegacyConfiguration", "ClusterConfiguration", "KubernetesClient",
          "ControllerRuntime", "ConfigurationWatch", "WebhookServer", asyncHTTPClient,
          coreMetrics, logging, metrics, nioCore, nioHTTP1, nioPosix, nioSSL, serviceLifecycle,
        ]),
      tests("IPAllocation", ["NetworkAddresses", "SeededRandomness"]),
      tests(
        "ServiceAssignment",
        [
          "NetworkAddresses", "IPAllocation", "KubernetesAPI", "MetalLBAPI",
          "ClusterConfiguration", "SeededRandomness", "GoldenFiles",
        ], exclude: ["Golden"]),
      tests(
        "MetalLBController",
        [
          "Timekeeping", "KubernetesAPI", "MetalLBAPI", "LegacyConfiguration",
          "ClusterConfiguration", "ConfigurationWatch", "KubernetesClient", "ControllerRuntime",
          "KubernetesTesting", "LabCluster", "WebhookServer", "WebhookTesting", "ManualTime",
          "IPAllocation", "NetworkAddresses", "PrometheusMetrics", "KubernetesYAML", coreMetrics,
          "TestEnvironment",
          logging, serviceLifecycle,
        ]),
    ]),
  group(
    "Speaker",
    [
      pure("Layer2", ["CompactCollections", "NetworkAddresses", "Timekeeping", algorithms]),
      pure("Membership", ["Cryptography", "NetworkAddresses", algorithms]),
      pure("BFD", ["NetworkAddresses"]),
      pure(
        "Announcement",
        [
          "CompactCollections", "NetworkAddresses", "Layer2", "BGP", "Membership", "KubernetesAPI",
          "MetalLBAPI",
          "ClusterConfiguration", "Cryptography", algorithms,
        ]),
      pure("BGPMessages", ["NetworkAddresses"]),
      pure("BGP", ["CompactCollections", "NetworkAddresses", "BGPMessages", orderedCollections]),
      shell(
        "Layer2Transport",
        [
          "CompactCollections", "Timekeeping", "NetworkAddresses", "Layer2", "LinuxNetwork",
          logging, metrics,
        ]),
      shell(
        "BFDTransport",
        ["NetworkAddresses", "BFD", "LinuxNetwork", logging, metrics, serviceLifecycle]),
      shell(
        "MembershipTransport",
        [
          "ErrorText", "Timekeeping", "NetworkAddresses", "LinuxNetwork", "Membership", logging,
          metrics,
          nioCore, nioPosix, serviceLifecycle,
        ]),
      shell(
        "BGPTransport",
        [
          "ErrorText", "NetworkAddresses", "Timekeeping", "BGPMessages", "BGP", "LinuxNetwork",
          coreMetrics, logging, nioCore, nioPosix, serviceLifecycle,
        ]),
      pure(
        "NodeRules",
        [
          "NetworkAddresses", "KubernetesAPI", "MetalLBAPI", "ClusterConfiguration", "Layer2",
          "Announcement", "CompactCollections",
        ]),
      pure("PathTracing", ["NetworkAddresses", "KubernetesAPI", "MetalLBAPI", "Layer2"]),
      pure(
        "FRR", ["NetworkAddresses", "KubernetesAPI", "MetalLBAPI", "ClusterConfiguration", "BGP"]),
      shell(
        "FRRControl",
        [
          "ErrorText", "KubernetesAPI", "FRR", "PrometheusMetrics", coreMetrics, metrics,
          subprocess,
        ]),
      shell(
        "MetalLBSpeaker",
        [
          "CompactCollections", "BFD", "BFDTransport", "Timekeeping", "ErrorText",
          "NetworkAddresses", "Layer2",
          "KubernetesAPI",
          "KubernetesYAML",
          "MetalLBAPI",
          "LegacyConfiguration", "ClusterConfiguration", "Announcement", "LinuxNetwork",
          "Layer2Transport", "Membership", "MembershipTransport", "BGP", "BGPMessages",
          "BGPTransport", "FRR", "FRRControl", "NodeRules", "PathTracing",
          "KubernetesClient", "ControllerRuntime", "ConfigurationWatch", asyncHTTPClient,
          coreMetrics, logging, metrics, nioCore, nioHTTP1, serviceLifecycle,
        ]),
      tests(
        "Layer2", ["CompactCollections", "NetworkAddresses", "SeededRandomness", "Timekeeping"],
        resources: [.copy("Fixtures")]),
      tests("Membership", ["SeededRandomness"], resources: [.copy("Fixtures")]),
      tests("BFD", ["NetworkAddresses", "SeededRandomness"], resources: [.copy("Fixtures")]),
      tests(
        "BGPMessages", ["NetworkAddresses", "BGPSimulation", "SeededRandomness"],
        resources: [.copy("Fixtures")]),
      tests(
        "BGP",
        ["NetworkAddresses", "BGPMessages", "BGPSimulation", "SeededRandomness", "GoldenFiles"],
        exclude: ["Golden"]),
      tests(
        "BGPTransport",
        [
          "NetworkAddresses", "PrometheusMetrics", "BGPMessages", "BGP", "LinuxNetwork",
          "NamespaceTesting", coreMetrics, inMemoryLogging, logging,
        ]),
      tests(
        "Announcement",
        [
          "CompactCollections", "NetworkAddresses", "KubernetesAPI", "MetalLBAPI",
          "ClusterConfiguration", "Layer2",
          "KubernetesYAML", "BGP", "Membership", "SeededRandomness", "Cryptography", "GoldenFiles",
          "NodeRules",
        ], exclude: ["Golden"]),
      tests(
        "Layer2Transport",
        [
          "NetworkAddresses", "Layer2", "LinuxNetwork", "NamespaceTesting", "FRRTesting", logging,
          metricsTestKit,
        ]),
      tests(
        "BFDTransport",
        [
          "NetworkAddresses", "BFD", "LinuxNetwork", "NamespaceTesting", coreMetrics, logging,
          metricsTestKit,
        ]),
      tests(
        "MembershipTransport",
        [
          "NetworkAddresses", "LinuxNetwork", "Membership", "NamespaceTesting", "PrometheusMetrics",
          "TestEnvironment", logging, nioCore, nioPosix,
        ]),
      tests(
        "FRR",
        [
          "NetworkAddresses", "KubernetesAPI", "MetalLBAPI", "ClusterConfiguration", "BGP",
          "FRRTesting", "GoldenFiles", "SeededRandomness", subprocess,
        ], exclude: ["Golden"]),
      tests(
        "NodeRules",
        [
          "NetworkAddresses", "KubernetesAPI", "MetalLBAPI", "ClusterConfiguration", "Announcement",
          "SeededRandomness",
        ]),
      tests("PathTracing", ["NetworkAddresses", "KubernetesAPI", "MetalLBAPI", "Layer2"]),
      tests(
        "FRRControl",
        [
          "FRR", "NetworkAddresses", "BGP", "MetalLBAPI", "ClusterConfiguration", "FRRTesting",
          "NamespaceTesting", subprocess,
        ]),
      tests(
        "MetalLBSpeaker",
        [
          "Timekeeping", "NetworkAddresses", "PrometheusMetrics", "Layer2",
          "BGP", "BGPMessages",
          "BGPTransport", "KubernetesAPI",
          "MetalLBAPI",
          "LegacyConfiguration", "Announcement", "Layer2Transport", "LinuxNetwork", "Membership",
          "ConfigurationWatch",
          "KubernetesClient",
          "ControllerRuntime", "MetalLBController", "KubernetesTesting", "LabCluster", "ManualTime",
          "NamespaceTesting", "FRR", "NodeRules", "FuzzTargets", "PathTracing", "ServiceAssignment",
          "FRRControl", "FRRTesting", "ClusterConfiguration", "KubernetesYAML",
          "BFD", "OperatorRendering", "GoldenFiles", coreMetrics, logging, nioCore, nioPosix,
          serviceLifecycle,
          .product(name: "ServiceLifecycleTestKit", package: "swift-service-lifecycle"),
        ], exclude: ["Golden", "spec-fields.yaml"]),
      tests("SpeakerSimulation", ["Membership", "NetworkAddresses", "SeededRandomness"]),
    ]),
  group(
    "Operator",
    [
      pure(
        "OperatorRendering",
        [
          "CEmbeddedFiles", "CompactCollections", "NetworkAddresses", "KubernetesAPI",
          "KubernetesYAML", "MetalLBAPI", "LegacyConfiguration",
        ], exclude: ["Resources"]),
      pure(
        "OperatorPlanning",
        [
          "CodingErrorText", "KubernetesAPI", "KubernetesYAML", "LegacyConfiguration", "MetalLBAPI",
          "OperatorRendering",
        ]),
      shell(
        "MetalLBOperator",
        [
          "OperatorPlanning",
          "Timekeeping", "ErrorText", "NetworkAddresses", "KubernetesAPI", "KubernetesYAML",
          "MetalLBAPI",
          "LegacyConfiguration", "ClusterConfiguration", "ConfigurationWatch", "OperatorRendering",
          "KubernetesClient", "ControllerRuntime", "WebhookServer", coreMetrics, logging, metrics,
          serviceLifecycle,
        ]),
      // These tests also cover Packaging, which needs the same fixtures.
      tests(
        "OperatorRendering",
        [
          "KubernetesAPI", "KubernetesYAML", "MetalLBAPI", "Packaging",
          "GoldenFiles", subprocess,
        ], exclude: ["Golden", "Monitoring", "Recordings"]),
      tests(
        "OperatorPlanning",
        ["GoldenFiles", "KubernetesAPI", "MetalLBAPI", "OperatorRendering", "OperatorTesting"],
        exclude: ["Golden"]),
      tests(
        "MetalLBOperator",
        [
          "OperatorPlanning", "OperatorTesting", "Packaging",
          "Timekeeping", "KubernetesAPI", "KubernetesYAML", "MetalLBAPI", "KubernetesClient",
          "ControllerRuntime",
          "ClusterConfiguration", "OperatorRendering", "LegacyConfiguration",
          "KubernetesTesting", "LabCluster", "PrometheusMetrics", "WebhookServer", "WebhookTesting",
          "GoldenFiles", "TestEnvironment", logging, serviceLifecycle, subprocess,
        ], exclude: ["Scenarios.md"]),
    ]),
  group(
    "Commands",
    [
      pure(
        "ClusterModel",
        [
          "Announcement", "ClusterConfiguration", "CompactCollections", "FailoverForecasting",
          "IPAllocation", "KubernetesAPI", "MetalLBAPI", "NetworkAddresses", "OperatorRendering",
          "ServiceAssignment",
        ]),
      pure(
        "ChangePlanning",
        [
          "Announcement", "ClusterConfiguration", "ClusterModel", "CodingErrorText",
          "KubernetesAPI", "KubernetesYAML", "LegacyConfiguration", "MetalLBAPI",
          "NetworkAddresses", "OperatorRendering", "ServiceAssignment",
        ]),
      pure(
        "Diagnosis",
        [
          "Announcement", "ChangePlanning", "ClusterConfiguration", "ClusterModel", "NodeRules",
          "FailoverForecasting",
          "IPAllocation", "KubernetesAPI", "MetalLBAPI", "NetworkAddresses", "OperatorRendering",
          "ServiceAssignment",
        ]),
      pure(
        "Reports",
        [
          "Announcement", "ChangePlanning", "ClusterConfiguration", "ClusterModel", "Diagnosis",
          "FailoverForecasting", "IPAllocation", "KubernetesAPI", "KubernetesYAML", "MetalLBAPI",
          "NetworkAddresses",
          "OperatorRendering", "ServiceAssignment",
        ]),
      shell(
        "ClusterAccess",
        [
          "Announcement", "ChangePlanning", "ClusterConfiguration", "ClusterModel",
          "ConfigurationWatch", "Diagnosis", "ErrorText", "KubernetesAPI", "KubernetesClient",
          "KubernetesYAML", "LegacyConfiguration", "MetalLBAPI", "NetworkAddresses",
          "OperatorRendering", "Reports", "ServiceAssignment", "Timekeeping", nioCore, nioPosix,
        ]),
      shell(
        "Installing",
        [
          "ClusterAccess", "ClusterConfiguration", "ClusterModel", "CompactCollections",
          "Diagnosis", "KubernetesAPI", "KubernetesClient", "MetalLBAPI", "NetworkAddresses",
          "OperatorRendering", "Reports", "Timekeeping",
        ]),
      shell(
        "KubectlPlugin",
        [
          "ChangePlanning", "ClusterAccess", "ClusterModel", "Diagnosis", "Installing", "Reports",
          "ErrorText", "NetworkAddresses", "KubernetesAPI", "KubernetesYAML", "MetalLBAPI",
          "LegacyConfiguration", "OperatorRendering", "KubernetesClient", "CProcess",
          "Cryptography", argumentParser, nioCore,
        ]),
      .executableTarget(
        name: "kubectl-metallb", dependencies: ["KubectlPlugin"], swiftSettings: settings),
      .executableTarget(
        name: "metallb",
        dependencies: [
          "ErrorText", "NetworkAddresses", "KubernetesAPI", "KubernetesYAML", "MetalLBAPI",
          "LegacyConfiguration", "OperatorRendering", "KubectlPlugin", "ChangePlanning",
          "LinuxNetwork", "Timekeeping", "ClusterConfiguration", "CProcess",
          "KubernetesClient", "ControllerRuntime", "FRR", "FRRControl", "NodeRules", "HTTPServing",
          "WebhookServer", "PrometheusMetrics",
          "MetalLBController", "MetalLBSpeaker", "MetalLBOperator", "OperatorPlanning",
          argumentParser, logging,
          metrics,
          serviceLifecycle,
          unixSignals,
        ],
        swiftSettings: settings),
      // These tests also cover ClusterModel, ChangePlanning and Reports, which need the same fixtures.
      .testTarget(
        name: "DiagnosisTests",
        dependencies: [
          "Announcement", "BGP", "ChangePlanning", "ClusterConfiguration", "ClusterModel",
          "Diagnosis", "FailoverForecasting",
          "GoldenFiles", "KubernetesAPI", "KubernetesYAML", "Layer2", "LegacyConfiguration",
          "MetalLBAPI",
          "NetworkAddresses", "OperatorRendering", "Reports", "SeededRandomness",
          "ServiceAssignment",
        ], exclude: ["Golden"], swiftSettings: settings),
      .testTarget(
        name: "ClusterAccessTests",
        dependencies: [
          "ChangePlanning", "ClusterAccess", "ClusterConfiguration", "ClusterModel",
          "Diagnosis", "GoldenFiles", "KubernetesAPI", "KubernetesClient", "KubernetesTesting",
          "KubernetesYAML", "LabCluster", "LegacyConfiguration", "ManualTime", "MetalLBAPI",
          "NetworkAddresses", "OperatorRendering", "Reports", "ServiceAssignment", "Timekeeping",
        ], exclude: ["Golden"], swiftSettings: settings),
      .testTarget(
        name: "CommandLineTests",
        dependencies: [
          "KubernetesAPI", "KubernetesClient", "KubernetesTesting", "MetalLBAPI",
          "OperatorRendering",
          "LabCluster", "KubectlPlugin", "metallb", "TestEnvironment", argumentParser, subprocess,
        ], swiftSettings: settings),
    ]),
  group(
    "Development",
    [
      shell(
        "NetworkLab", ["CLinuxNetwork", "NetworkAddresses", "LinuxNetwork", subprocess, logging]),
      shell(
        "LabCluster",
        [
          "Timekeeping", "NetworkAddresses", "Cryptography", "KubernetesAPI", "NetworkLab",
          asyncHTTPClient, httpTypes, hummingbirdCore, logging, nioCore, nioHTTP1, nioPosix,
          nioSSL, serviceLifecycle,
        ]),
      shell(
        "LabScenarios",
        [
          "ClusterAccess", "ClusterModel", "Reports", "ErrorText", "NetworkAddresses",
          "KubernetesAPI", "KubernetesYAML",
          "MetalLBAPI", "OperatorRendering", "KubernetesClient", "ControllerRuntime", "NetworkLab",
          "LabCluster", "HTTPServing", httpTypes, hummingbirdCore, logging, nioCore,
          serviceLifecycle,
        ]),
      .executableTarget(
        name: "metallb-lab",
        dependencies: [
          "Reports", "ErrorText", "KubernetesAPI", "KubernetesClient", "OperatorRendering",
          "KubectlPlugin", "NetworkLab", "LabCluster", "LabScenarios", argumentParser, logging,
          serviceLifecycle, unixSignals,
        ],
        swiftSettings: settings),
      // The generators of the Helm chart and the OLM bundle in bundle/
      .target(
        name: "Packaging",
        dependencies: ["KubernetesAPI", "KubernetesYAML", "MetalLBAPI", "OperatorRendering"],
        exclude: ["Chart/Templates"], swiftSettings: settings),
      tests("NetworkLab", ["NetworkAddresses", "TestEnvironment"]),
      tests("LabCluster", ["NetworkAddresses", "NetworkLab", "TestEnvironment"]),
      tests(
        "LabScenarios",
        [
          "Reports", "NetworkAddresses", "KubernetesAPI", "NetworkLab", "LabCluster", "GoldenFiles",
        ], exclude: ["Golden"]),
    ]),
  [
    // Test support targets, and integration tests
    .target(
      name: "SpeakerSimulation",
      dependencies: [
        "NetworkAddresses", "Layer2", "Membership", "KubernetesAPI", "ClusterConfiguration",
        "MetalLBAPI", "Announcement", "NodeRules", "BGP", "SeededRandomness", heapModule,
      ],
      path: "Tests/Support/SpeakerSimulation", swiftSettings: settings),
    .target(
      name: "BGPSimulation",
      dependencies: ["NetworkAddresses", "BGPMessages", "BGP", "SeededRandomness", heapModule],
      path: "Tests/Support/BGPSimulation", swiftSettings: settings),
    // Simulates thousands of cluster lifetimes: `swift run -c release simulate-speakers 10000`
    .executableTarget(
      name: "simulate-speakers", dependencies: ["SpeakerSimulation"],
      path: "Tests/Support/SimulateSpeakers", swiftSettings: settings),
    // The code that `hack/fuzz` runs
    .target(
      name: "FuzzTargets",
      dependencies: [
        "NetworkAddresses", "KubernetesAPI", "MetalLBAPI", "ClusterConfiguration",
        "ServiceAssignment", "Layer2", "BGP", "BFD", "Membership", "Announcement",
        "NodeRules", "SeededRandomness",
      ],
      path: "Tests/Support/FuzzTargets", swiftSettings: settings),
    .testTarget(
      name: "FuzzTargetsTests", dependencies: ["FuzzTargets", "KubernetesAPI", "SeededRandomness"],
      path: "Tests/FuzzTargetsTests", swiftSettings: settings),
    .target(name: "GoldenFiles", path: "Tests/Support/GoldenFiles", swiftSettings: settings),
    // All test targets are linked into one binary, so this target affects every test.
    .target(name: "CTestProcess", path: "Tests/Support/CTestProcess"),
    .target(name: "ManualTime", path: "Tests/Support/ManualTime", swiftSettings: settings),
    .target(
      name: "TestEnvironment", path: "Tests/Support/TestEnvironment", swiftSettings: settings),
    .target(
      name: "SeededRandomness", dependencies: ["TestEnvironment"],
      path: "Tests/Support/SeededRandomness", swiftSettings: settings),
    .target(
      name: "KubernetesTesting",
      dependencies: [
        "Timekeeping", "KubernetesAPI", "KubernetesYAML", "KubernetesClient",
        "LabCluster", "TestEnvironment", nioCore, nioHTTP1, nioPosix, subprocess,
      ],
      path: "Tests/Support/KubernetesTesting", swiftSettings: settings),
    .target(
      name: "WebhookTesting",
      dependencies: [
        "Timekeeping", "KubernetesAPI", "KubernetesClient", "KubernetesTesting", "MetalLBAPI",
        "HTTPServing", "TestEnvironment",
        "WebhookServer", logging, serviceLifecycle,
      ],
      path: "Tests/Support/WebhookTesting", swiftSettings: settings),
    .target(
      name: "OperatorTesting",
      dependencies: [
        "KubernetesAPI", "MetalLBAPI", "OperatorPlanning", "OperatorRendering", "TestEnvironment",
      ],
      path: "Tests/Support/OperatorTesting", swiftSettings: settings),
    .target(
      name: "NamespaceTesting", dependencies: ["LinuxNetwork", "TestEnvironment", subprocess],
      path: "Tests/Support/NamespaceTesting", swiftSettings: settings),
    .target(
      name: "FRRTesting",
      dependencies: [
        "NetworkAddresses", "KubernetesAPI", "MetalLBAPI", "ClusterConfiguration", "BGP", "FRR",
        "FRRControl", "NamespaceTesting",
      ],
      path: "Tests/Support/FRRTesting", swiftSettings: settings),
    .testTarget(
      name: "DocumentationTests",
      dependencies: [
        "KubernetesAPI", "KubernetesYAML", "KubernetesClient", "KubernetesTesting", "MetalLBAPI",
        "GoldenFiles", "MetalLBController", "MetalLBOperator", "OperatorRendering", "WebhookServer",
        "WebhookTesting", "ClusterConfiguration", "ConfigurationWatch", "PrometheusMetrics",
        "ControllerRuntime", "ServiceAssignment", "Packaging", "HTTPServing", "MetalLBSpeaker",
        "metallb", subprocess,
      ],
      path: "Tests/DocumentationTests", swiftSettings: settings),
  ],
]

let targets = part(of: groups.flatMap { $0 })

// Optimization makes the simulations three times as fast, which repays its compile time only for the long ones. Assertions stay on.
if Context.environment["METALLB_OPTIMIZE_SIMULATIONS"] == "1" {
  let simulated: Set = [
    "Membership", "MembershipTests", "SpeakerSimulation", "Announcement", "NodeRules",
    "IPAllocation",
    "IPAllocationTests", "ServiceAssignment", "NetworkAddresses", "SeededRandomness",
  ]
  for target in targets where simulated.contains(target.name) {
    target.swiftSettings?.append(
      .unsafeFlags(["-O", "-assert-config", "Debug"], .when(configuration: .debug)))
  }
}

// hack/lib/build-debug turns the index store off, but SwiftPM fails unless it can read the test targets from there.
if let path = Context.environment["METALLB_TEST_INDEX_STORE"] {
  for target in targets where target.isTest {
    target.swiftSettings?.append(
      .unsafeFlags(["-index-store-path", path, "-index-ignore-system-modules"]))
  }
}

let package = Package(
  name: "metallb",
  // Every target is exposed as a product so that Benchmarks/ can depend on it.
  products: targets.compactMap { target in
    switch target.type {
    case .regular: .library(name: target.name, targets: [target.name])
    case .executable: .executable(name: target.name, targets: [target.name])
    default: nil
    }
  },
  // Every version is exact. Package.resolved cannot pin them, because its commit ids differ between mirrors.
  dependencies: [
    .package(url: "https://github.com/apple/swift-algorithms", exact: "1.2.1"),
    .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-extras", exact: "1.35.2"),
    .package(url: "https://github.com/apple/swift-nio-http2", exact: "1.46.0"),
    .package(url: "https://github.com/apple/swift-nio-ssl", exact: "2.37.6"),
    .package(url: "https://github.com/swift-server/async-http-client", exact: "1.37.0"),
    .package(url: "https://github.com/apple/swift-http-types", exact: "1.8.0", traits: []),
    .package(
      url: "https://github.com/hummingbird-project/hummingbird", exact: "2.28.1", traits: []),
    .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
    .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
    .package(url: "https://github.com/apple/swift-metrics", exact: "2.13.0"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
    .package(url: "https://github.com/apple/swift-collections", exact: "1.6.0"),
    .package(url: "https://github.com/swiftlang/swift-subprocess", exact: "1.0.2"),
    .package(path: "hack/lib/pins"),
  ],
  targets: targets
)
