// swift-tools-version: 6.2
import Foundation
import PackageDescription

// The benchmarks are a separate package so that other builds do not compile them. `hack/bench` builds and runs
// them.

/// The compiler's name for the parent package, which is the name of its directory. Targets that are compiled with this
/// name can use the parent's `package` declarations.
let packageName = String(
  URL(filePath: Context.packageDirectory).deletingLastPathComponent().lastPathComponent
    .lowercased().map { $0.isLetter || $0.isNumber ? $0 : "_" })

let settings: [SwiftSetting] = [
  .swiftLanguageMode(.v6),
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
  _ name: String, directory: String, _ targets: [String], _ products: [Target.Dependency] = []
) -> Target {
  .executableTarget(
    name: name,
    dependencies: targets.map { .product(name: $0, package: "metallb") } + products,
    path: directory, packageAccess: false, swiftSettings: settings)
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
    // The parent package pins the following.
    .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2"),
  ],
  targets: [
    executable(
      "host-rules-benchmark", directory: "HostRulesBenchmark",
      [
        "NetworkAddresses", "KubernetesAPI", "NodeRules", "LinuxNetwork", "MetalLBSpeaker",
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
        "KubernetesClient", "KubernetesTesting", "BGPMessages", "BGP", "BGPTransport",
        "NamespaceTesting",
      ], [coreMetrics, logging, serviceLifecycle, unixSignals, subprocess]),
  ]
)
