import ClusterConfiguration
import ClusterModel
import CompactCollections
import Diagnosis
import KubernetesAPI
package import MetalLBAPI
import NetworkAddresses
package import OperatorRendering
import Reports

/// The options of `install` that determine the installed objects.
package struct InstallRequest: Sendable {
  var image: ImageReference?
  /// The architectures of the image, or an empty list if they were not specified.
  package var architectures: [Architecture]
  /// The address ranges or CIDR blocks of the pool. If empty, no pool is created.
  var addresses: [String]
  @Indirect var metalLB: MetalLB?

  package init(
    image: ImageReference?, architectures: [Architecture], addresses: [String], metalLB: MetalLB?
  ) {
    self.image = image
    self.architectures = architectures
    self.addresses = addresses
    self.metalLB = metalLB
  }
}

/// Decides whether `install` can proceed, and which objects it writes.
struct InstallCommandPlan {
  /// The name of both the pool and its advertisement.
  static let poolName = "default"

  let request: InstallRequest
  let target: InstallTarget
  let commands: CommandBuilder
  /// Whether the namespace rejects the default resource requests of the manifest.
  var omitsDefaultRequests = false

  /// The settings of the manifest. Settings that the request omits keep their installed values.
  func installation() throws -> OperatorManifest {
    // A repair must not switch between the manifests, because the speakers' ports would change.
    let replacesOperator = appliesManifest && target.operatorDeployment != nil
    let platform = replacesOperator ? target.platform : target.installedPlatform ?? target.platform
    var installation = OperatorManifest(
      platform: platform, namespace: target.namespace,
      image: try request.image ?? target.installedImages.first
        ?? ImageReference(OperatorManifest.defaultImage)
    )
    installation.architectures = architectures
    installation.metalLBSpec = spec
    installation.createsNamespace = appliesNamespace
    installation.omitsDefaultRequests = omitsDefaultRequests
    installation.omitsUserIDs = target.platform == .openshift
    return installation
  }

  /// Returns the whole manifest, or only the objects that need a repair. The other objects keep their customizations.
  func objectsToApply() throws -> [RenderedObject] {
    let damaged = damagedObjects
    guard appliesManifest || !damaged.isEmpty else { return [] }
    let installation = try installation()
    return try (installation.customResourceDefinitions() + installation.objects()).filter {
      object in
      appliesManifest || damaged.contains { $0 == object.resource && $1 == object.name.name }
    }
  }

  private var damagedObjects: [(ResourceKind, String)] {
    (target.drift?.differences ?? []).map { ($0.kind, $0.name) }
      + target.outdatedCRDs.map { (InstalledCRD.resource, $0) }
  }

  /// Whether to apply the whole manifest. The operator's Deployment is applied last, so its presence means that this has
  /// been done. New settings can still correct an installation that has no ready workload.
  var appliesManifest: Bool {
    let hasNewSettings = changesImage || request.metalLB != nil
    return target.operatorDeployment == nil || hasNewSettings && !target.isRunning
  }

  /// Whether to replace the spec of an existing MetalLB resource.
  var updatesMetalLB: Bool { request.metalLB != nil && target.metalLB != nil && !target.isRunning }

  var metalLB: MetalLB {
    var object = MetalLB(
      metadata: ObjectMeta(name: MetalLB.singletonName, namespace: target.namespace))
    object.metadata.labels = request.metalLB?.metadata.labels ?? [:]
    object.metadata.annotations = request.metalLB?.metadata.annotations ?? [:]
    object.spec = request.metalLB?.spec
    return object
  }

  /// The pool, and its advertisement if it needs one.
  var poolObjects: [RenderedObject] {
    var specs: [(ResourceKind, JSONValue)] = [
      (IPAddressPool.resource, ["addresses": .strings(request.addresses)])
    ]
    if needsAdvertisement {
      specs.append((L2Advertisement.resource, ["ipAddressPools": .strings([Self.poolName])]))
    }
    return specs.map { kind, spec in
      RenderedObject(
        resource: kind, value: kind.object(Self.poolName, in: target.namespace, spec: spec))
    }
  }

  /// Returns the results of the checks. The installation proceeds only if none has failed.
  func checks() throws -> [Finding] {
    if let failure = target.ownershipFailure() ?? versionFailure { return [failure] }
    let findings = [
      architectureCheck, exclusionCheck, fileCheck, namespaceFailure, target.lookalikeWarning,
      target.sharedAccountFailure(try installation().objects()),
    ]
    let serviceChecks = serviceChecks
    let harmsServices = serviceChecks.contains { $0.state == .failed }
    return [installationCheck] + platformChecks(harmsServices: harmsServices) + serviceChecks
      + findings.compactMap(\.self)
      + addressChecks
  }

  /// Returns the nodes' addresses and the command that adds a pool.
  func addressGuidance(_ style: TerminalStyle) -> TerminalText {
    let rowLimit = 10
    var table = TextTable(header: ["NODE", "ADDRESSES"])
    for node in target.nodes.sortedByName().prefix(rowLimit) {
      table.add([node.metadata.name, node.parsedAddresses.map(\.description).cell])
    }
    let omittedCount = target.nodes.count - rowLimit
    return table.text(style) + (omittedCount > 0 ? "… and \(omittedCount) more\n" : "") + "\n"
      + style.sentence(
        "MetalLB has no addresses to assign yet. Choose unused addresses in the nodes' subnet, outside of its DHCP range, and run:",
        followedBy: commands.metallb("install --addresses FIRST-LAST"))
  }

  var requestedRanges: [AddressRange] {
    request.addresses.compactMap { try? AddressRange(notation: $0) }
  }

  var spec: MetalLB.Spec {
    (writesMetalLB ? request.metalLB?.spec : target.metalLB?.spec) ?? MetalLB.Spec()
  }

  private var writesMetalLB: Bool { updatesMetalLB || target.metalLB == nil }

  private var defaultArchitectures: [Architecture] {
    target.installedArchitectures ?? Architecture.allCases
  }

  private var architectures: [Architecture] {
    request.architectures.isEmpty ? defaultArchitectures : request.architectures
  }

  private var changesImage: Bool {
    let changesName = request.image.map { !target.installedImages.contains($0) } ?? false
    return changesName || Set(architectures) != Set(defaultArchitectures)
  }

  /// Whether no advertisement applies to the pool. An additional advertisement would lift the restrictions of an existing one.
  private var needsAdvertisement: Bool {
    if let pool = target.pools.first(where: { $0.name == Self.poolName }) {
      return pool.l2Advertisements.isEmpty && pool.bgpAdvertisements.isEmpty
    }
    return !target.l2Advertisements.contains { advertisement in
      let names = advertisement.spec?.ipAddressPools ?? []
      let selectors = advertisement.spec?.ipAddressPoolSelectors ?? []
      return names.contains(Self.poolName) || names.isEmpty && selectors.isEmpty
    }
  }

  /// Whether the Namespace is part of the manifest. Other applications' namespaces keep their Pod Security level.
  private var appliesNamespace: Bool {
    target.namespaceObject == nil || target.namespace == OperatorManifest.defaultNamespace
  }

  /// A failure if another version is installed, whose permissions and CRD fields this version's objects may lack.
  private var versionFailure: Finding? {
    target.otherVersion.map { version in
      Finding(
        .failed,
        "the installed version is \(version), but this command has the objects of version \(ProductVersion.current)",
        advice: [
          .nextStep(
            "to repair the installation, use the command or the manifest of the installed version"),
          .nextStep("to change the version, see docs/installation/upgrade.md"),
        ])
    }
  }

  private var installationCheck: Finding {
    guard target.operatorDeployment != nil, let image = target.installedImages.first else {
      return Finding(.ok, "no other MetalLB installation was found")
    }
    let message =
      "the operator is already installed in namespace \(target.namespace), with image \(image)"
    guard !appliesManifest else {
      return Finding(
        .warning,
        "\(message), but no workload is ready; the manifest will be applied again with the new settings"
      )
    }
    guard changesImage else { return Finding(.ok, message) }
    return Finding(
      .failed, message,
      advice: [
        .nextStep(
          "to change the image or the architectures of a running installation, see docs/installation/upgrade.md"
        )
      ])
  }

  /// A finding about nodes that may be unable to run the image, or nil if there is none.
  private var architectureCheck: Finding? {
    let found = Set(target.nodes.compactMap { $0.metadata.labels[Architecture.nodeLabel] })
    guard !found.isEmpty else { return nil }
    let supported = architectures.map(\.rawValue)
    let usable = found.intersection(supported).sorted()
    let excluded = found.subtracting(supported).sorted()
    guard !usable.isEmpty else {
      return Finding(
        .failed,
        "no node can run the image: it is built for \(supported.formattedList()), but the nodes are \(excluded.formattedList())",
        advice: [
          .nextStep("use an image for the nodes' architecture, and set --architecture to match")
        ])
    }
    let isAssumed = request.architectures.isEmpty && target.installedArchitectures == nil
    if isAssumed, usable.count > 1 {
      return Finding(
        .warning, "the cluster has \(usable.formattedList()) nodes, so the image must support both",
        advice: [.nextStep("if you built the image for only one architecture, add --architecture")])
    }
    guard !excluded.isEmpty else { return nil }
    return Finding(
      .warning,
      "the \(excluded.formattedList()) nodes cannot run the image, and will not announce addresses")
  }

  /// A finding if every node of a new installation has the exclusion label. The final check reports this for running speakers.
  private var exclusionCheck: Finding? {
    let label = NodeLabel.exclusion
    let extensions = spec.withoutUnknownValues.extensions
    let nodes = target.nodes.map(\.metadata.labels)
    let isExempt =
      extensions?.exclusionLabelPolicy.map { $0 == .ignore }
      ?? NodeLabel.isExcludedControlPlane(nodes)
    guard !target.isRunning, extensions?.speakers != .disabled, !isExempt, !nodes.isEmpty,
      nodes.allSatisfy({ $0[label] != nil })
    else { return nil }
    return Finding(
      .warning, "no node may announce addresses, because every node has the label \(label)",
      advice: [.fix(commands.kubectl("label nodes --all \(label)-"))])
  }

  /// A finding about the MetalLB resource from `--filename`, or nil if there is none.
  private var fileCheck: Finding? {
    guard let requested = request.metalLB else { return nil }
    if let namespace = requested.metadata.namespace, namespace != target.namespace {
      return Finding(
        .failed,
        "the file's MetalLB resource is in namespace \(namespace), not in \(target.namespace)",
        advice: [.nextStep("change the file, or add --metallb-namespace \(namespace)")])
    }
    guard (requested.spec ?? MetalLB.Spec()) != spec else { return nil }
    return Finding(
      .warning, "--filename is ignored, because MetalLB is already running",
      advice: [.nextStep("to change the MetalLB resource, apply the file with kubectl")])
  }

  private func platformChecks(harmsServices: Bool) -> [Finding] {
    let findings = PlatformSupport.platformFindings(
      target.platformInfo, hasLoadBalancerClass: spec.loadBalancerClass?.isEmpty == false)
    var blockingReasons: [MetalLBReason] = [
      .kubernetesTooOld, .otherMetalLBPresent, .serviceLBPresent, .microShiftLoadBalancerPresent,
    ]
    // Only layer 2 mode needs strict ARP.
    if !request.addresses.isEmpty { blockingReasons.append(.strictARPRequired) }
    guard findings.isEmpty else {
      return findings.map {
        let needsClass = $0.reason == .microShiftLoadBalancerPresent && !harmsServices
        return Finding(
          blockingReasons.contains($0.reason) ? .failed : .warning, $0.message,
          advice: needsClass ? classAdvice : [])
      }
    }
    let version = target.platformInfo.version.map { " \($0)" } ?? ""
    let distribution = target.platform == .openshift ? " (OpenShift)" : ""
    let supported = Finding(.ok, "Kubernetes\(version)\(distribution) is supported")
    guard !harmsServices else { return [supported] }
    return [
      supported, Finding(.ok, "no conflicting load balancer or kube-proxy setting was found"),
    ]
  }

  private var namespaceFailure: Finding? {
    guard let metadata = target.namespaceObject?.metadata else { return nil }
    guard metadata.deletionTimestamp == nil else {
      return Finding(
        .failed, "namespace \(metadata.name) is being deleted",
        advice: [.nextStep("wait until the namespace is gone, and run this command again")])
    }
    let label = "pod-security.kubernetes.io/enforce"
    guard !appliesNamespace, let level = metadata.labels[label], level != "privileged" else {
      return nil
    }
    return Finding(
      .failed,
      "namespace \(metadata.name) enforces the Pod Security level \(level), but speakers need the host network",
      advice: [
        .nextStep(
          "choose another namespace, or allow privileged Pods in this namespace",
          command: commands.kubectl(
            "label --overwrite namespace \(metadata.name) \(label)=privileged"))
      ])
  }

  private var addressChecks: [Finding] {
    let ranges = requestedRanges
    guard !ranges.isEmpty else { return [] }
    var checks: [Finding] = target.pools.compactMap { pool in
      let reference = pool.source.reference
      let overlaps = pool.ranges.contains { ranges.contains(where: $0.overlaps) }
      let isRequestedPool =
        reference.kind == IPAddressPool.resource.kind && Set(pool.ranges) == Set(ranges)
      let conflicts = pool.name == Self.poolName ? !isRequestedPool : overlaps
      guard conflicts else { return nil }
      return Finding(
        .failed,
        "pool \(pool.name) already exists, with the addresses \(pool.ranges.map(\.description).formattedList())",
        advice: [
          .nextStep(
            "omit --addresses to keep the pool, or change the pool",
            command: commands.edit(reference))
        ])
    }
    let isAdvertisementNameTaken = target.l2Advertisements.contains {
      $0.metadata.name == Self.poolName
    }
    if needsAdvertisement, isAdvertisementNameTaken {
      checks.append(
        Finding(
          .failed,
          "L2Advertisement \(Self.poolName) already exists, and applies only to other pools",
          advice: [
            .nextStep(
              "add \(Self.poolName) to its ipAddressPools",
              command: commands.kubectl(
                "edit l2advertisement \(Self.poolName)", in: target.namespace))
          ]))
    }
    let coveredNodes = target.nodes.sortedByName().filter { node in
      node.parsedAddresses.contains { address in ranges.contains { $0.contains(address) } }
    }
    if !coveredNodes.isEmpty {
      checks.append(
        Finding(
          .warning,
          "--addresses includes the address of \(coveredNodes.map(\.metadata.name).formattedList()); a pool should contain only addresses that no host uses"
        ))
    }
    return checks
  }
}
