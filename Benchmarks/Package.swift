// swift-tools-version: 6.2
import Foundation
import PackageDescription

// The benchmarks are a separate package because nothing else needs their dependencies. `hack/bench` builds and runs
// them.

/// The compiler's name for the parent package, which is the name of its directory. Targets that are compiled with this
/// name can use the parent's `package` declarations.
let packageName = String(
  URL(filePath: Context.packageDirectory).deletingLastPathComponent().lastPathComponent
    .lowercased().map { $0.isLetter || $0.isNumber ? $0 : "_" })

let settings: [SwiftSetting] = [
  .swiftLanguageMode(.v6),
  .treatAllWarnings(as: .error),
  .enableUpcomingFeature("ExistentialAny"),
  .enableUpcomingFeature("InternalImportsByDefault"),
  .enableUpcomingFeature("MemberImportVisibility"),
  .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
  .enableUpcomingFeature("InferIsolatedConformances"),
  .unsafeFlags(["-package-name", packageName]),
]

/// An executable target.
///
/// - Parameter targets: The targets of the parent package that it depends on.
func executable(
  _ name: String, directory: String, _ targets: [String], _ products: [Target.Dependency] = [],
  plugins: [Target.PluginUsage] = []
) -> Target {
  .executableTarget(
    name: name,
    dependencies: targets.map { .product(name: $0, package: "metallb") } + products,
    path: directory, packageAccess: false, swiftSettings: settings, plugins: plugins)
}

/// A target of benchmarks that use the `benchmark` package.
func benchmarks(
  _ name: String, _ targets: [String], _ products: [Target.Dependency] = []
) -> Target {
  executable(
    name, directory: name, targets, products + [.product(name: "Benchmark", package: "benchmark")],
    plugins: [.plugin(name: "BenchmarkPlugin", package: "benchmark")])
}

let coreMetrics = Target.Dependency.product(name: "CoreMetrics", package: "swift-metrics")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let serviceLifecycle = Target.Dependency.product(
  name: "ServiceLifecycle", package: "swift-service-lifecycle")
let subprocess = Target.Dependency.product(name: "Subprocess", package: "swift-subprocess")
let unixSignals = Target.Dependency.product(
  name: "UnixSignals", package: "swift-service-lifecycle")

let package = Package(
  name: "metallb-benchmarks",
  dependencies: [
    .package(name: "metallb", path: ".."),
    // Without its default traits the package needs no malloc interposer, but its malloc counts are meaningless.
    .package(url: "https://github.com/ordo-one/benchmark", exact: "1.38.1", traits: []),
    // The dependencies of that package. SwiftPM warns that no target uses them, but they would float otherwise.
    .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", exact: "0.2.0"),
    .package(url: "https://github.com/ordo-one/TextTable", exact: "0.0.2"),
    // The parent package pins the following.
    .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2"),
  ],
  targets: [
    benchmarks("IPAllocationBenchmarks", ["IPAllocation", "NetworkAddresses"]),
    benchmarks(
      "OperatorBenchmarks",
      [
        "KubernetesTesting", "KubernetesAPI", "KubernetesClient", "MetalLBAPI",
        "LegacyConfiguration", "ClusterConfiguration", "OperatorRendering", "MetalLBOperator",
      ], [coreMetrics, logging]),
    executable(
      "arp-benchmark", directory: "ARPBenchmark",
      [
        "NetworkAddresses", "Layer2", "LinuxNetwork", "Layer2Transport", "BGP", "BGPTransport",
        "PrometheusMetrics", "NamespaceTesting",
      ], [coreMetrics, logging]),
    executable(
      "bfd-benchmark", directory: "BFDBenchmark",
      ["NetworkAddresses", "BFD", "LinuxNetwork", "BFDTransport", "NamespaceTesting"],
      [coreMetrics, logging]),
    executable(
      "host-rules-benchmark", directory: "HostRulesBenchmark",
      [
        "NetworkAddresses", "KubernetesAPI", "HostRules", "LinuxNetwork", "MetalLBSpeaker",
        "NamespaceTesting",
      ]),
    executable(
      "routers-benchmark", directory: "RouterBenchmark",
      [
        "NetworkAddresses", "BFD", "LinuxNetwork", "BFDTransport", "BGP", "BGPTransport",
        "NamespaceTesting", "NetworkLab",
      ], [coreMetrics, logging, subprocess]),
    executable(
      "workload-benchmark", directory: "WorkloadBenchmark",
      [
        "NetworkAddresses", "LinuxNetwork", "KubernetesAPI", "MetalLBAPI",
        "KubernetesClient", "KubernetesTesting", "BGPMessages", "BGP", "BGPTransport", "FRRControl",
        "FRRTesting",
        "NamespaceTesting",
      ], [coreMetrics, logging, serviceLifecycle, unixSignals, subprocess]),
    executable(
      "election-benchmark", directory: "ElectionBenchmark",
      [
        "NetworkAddresses", "KubernetesAPI", "MetalLBAPI", "ClusterConfiguration", "Layer2",
        "Announcement",
      ]),
    executable(
      "configuration-benchmark", directory: "ConfigurationBenchmark",
      ["KubernetesAPI", "MetalLBAPI", "ClusterConfiguration"]),
  ]
)
