import Foundation
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering
import Packaging
import Testing

/// Checks the bundle and its ClusterServiceVersion against the `registry+v1` rules that OLM's validators enforce.
@Suite struct OperatorBundleTests {
  private let bundle: BundleFixture
  private var clusterServiceVersion: JSONValue { bundle.clusterServiceVersion }

  init() throws { bundle = try BundleFixture() }

  // MARK: The package

  @Test func `The version is semantic and the same everywhere`() throws {
    let text = try #require(clusterServiceVersion[path: ["spec", "version"]]?.stringValue)
    let pattern = try Regex(#"(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(-[0-9A-Za-z.-]+)?"#)
    #expect(text.wholeMatch(of: pattern) != nil)
    #expect(text == ProductVersion.current)
    #expect(
      clusterServiceVersion[path: ["metadata", "name"]]?.stringValue == "metallb-operator.v\(text)")
    // The second range covers the OpenShift builds of upstream's operator. It must not include this version.
    let skipped = clusterServiceVersion[path: ["metadata", "annotations", "olm.skipRange"]]?
      .stringValue
    #expect(skipped == "<\(text) || >=4.8.0 <6.0.0")
    #expect(try #require(Int(text.prefix { $0 != "." })) < 4)
    #expect(clusterServiceVersion[path: ["spec", "minKubeVersion"]] == "1.26.0")
  }

  @Test func `The ClusterServiceVersion has the descriptive metadata`() throws {
    for field in ["displayName", "description", "maturity"] {
      #expect(
        clusterServiceVersion[path: ["spec", field]]?.stringValue?.isEmpty == false, "\(field)")
    }
    for field in ["keywords", "links", "icon"] {
      #expect(
        clusterServiceVersion[path: ["spec", field]]?.arrayValue?.isEmpty == false, "\(field)")
    }
    let icon = try #require(clusterServiceVersion[path: ["spec", "icon"]]?[0])
    let data = try #require(Data(base64Encoded: icon["base64data"]?.stringValue ?? ""))
    #expect(try XMLDocumentCheck.isWellFormed(String(decoding: data, as: UTF8.self)))
    #expect(icon["mediatype"] == "image/svg+xml")
    let capability =
      clusterServiceVersion[path: ["metadata", "annotations", "capabilities"]]?.stringValue ?? ""
    #expect(
      ["Basic Install", "Seamless Upgrades", "Full Lifecycle", "Deep Insights", "Auto Pilot"]
        .contains(capability))
  }

  @Test func `Only AllNamespaces is supported, because of the conversion webhook`() throws {
    let modes = try #require(clusterServiceVersion[path: ["spec", "installModes"]]?.arrayValue)
    let supported = modes.filter { $0["supported"] == true }.compactMap { $0["type"]?.stringValue }
    #expect(
      Set(modes.compactMap { $0["type"]?.stringValue })
        == ["OwnNamespace", "SingleNamespace", "MultiNamespace", "AllNamespaces"])
    #expect(modes.count == 4)
    #expect(supported == ["AllNamespaces"])
  }

  @Test func `Annotations and image labels agree`() throws {
    let annotations = try #require(
      try bundle.yaml("metadata/annotations.yaml")["annotations"]?.objectValue)
    let prefix = "operators.operatorframework.io.bundle"
    #expect(annotations["\(prefix).mediatype.v1"] == "registry+v1")
    #expect(annotations["\(prefix).manifests.v1"] == "manifests/")
    #expect(annotations["\(prefix).metadata.v1"] == "metadata/")
    #expect(annotations["\(prefix).package.v1"] == "metallb-operator")
    #expect(annotations["\(prefix).channels.v1"] == "stable")
    #expect(annotations["\(prefix).channel.default.v1"] == "stable")
    let dockerfile = try #require(bundle.files.first { $0.path == "bundle.Dockerfile" }).text
    let labels = dockerfile.split(separator: "\n").filter { $0.hasPrefix("LABEL ") }
    #expect(
      Set(labels.map { String($0.dropFirst(6)) })
        == Set(annotations.map { "\($0.key)=\($0.value.stringValue ?? "")" }))
  }

  @Test func `The scorecard runs all its tests`() throws {
    let configuration = try bundle.yaml("tests/scorecard/config.yaml")
    let tests = configuration["stages"]?[0]?["tests"]?.arrayValue ?? []
    #expect(
      Set(tests.compactMap { $0["entrypoint"]?[1]?.stringValue }) == [
        "basic-check-spec", "olm-bundle-validation", "olm-crds-have-validation",
        "olm-crds-have-resources", "olm-spec-descriptors", "olm-status-descriptors",
      ])
  }

  @Test func `The bundle has only kinds that OLM installs and fits its size limit`() throws {
    let kinds: Set = [
      "ClusterServiceVersion", "CustomResourceDefinition", "NetworkPolicy", "Service", "Secret",
      "ConfigMap", "ServiceAccount", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding",
      "PriorityClass", "PodDisruptionBudget", "ServiceMonitor", "PrometheusRule",
    ]
    for manifest in try bundle.manifests {
      let kind = manifest["kind"]?.stringValue ?? ""
      #expect(kinds.contains(kind), "\(kind)")
      if kind != "ClusterServiceVersion" {
        #expect(manifest[path: ["metadata", "namespace"]] == nil)
      }
    }
    #expect(Set(bundle.files.map(\.path)).count == bundle.files.count)
    let size = bundle.files.map(\.text.utf8.count).reduce(0, +)
    #expect(size < 1 << 20, "\(size) bytes; objects of a cluster may have 1 MiB")
  }

  // MARK: Kinds

  @Test func `Every served CRD version is listed as owned exactly once`() throws {
    let served = try bundle.crds.flatMap { definition in
      let names = definition[path: ["spec", "names"]]
      let group = definition[path: ["spec", "group"]]?.stringValue ?? ""
      let name = definition[path: ["metadata", "name"]]?.stringValue ?? ""
      #expect(name == "\(names?["plural"]?.stringValue ?? "").\(group)")
      return (definition[path: ["spec", "versions"]]?.arrayValue ?? [])
        .filter { $0["served"] == true }
        .map { "\(name) \($0["version"] ?? $0["name"] ?? "") \(names?["kind"] ?? "")" }
    }
    let owned = bundle.ownedCRDEntries.map {
      "\($0["name"]?.stringValue ?? "") \($0["version"] ?? "") \($0["kind"] ?? "")"
    }
    #expect(owned.sorted() == served.sorted())
    #expect(Set(owned).count == owned.count)
    #expect(
      Set(try bundle.crds.compactMap { $0[path: ["metadata", "name"]]?.stringValue })
        .count == CustomResourceDefinitions.packaged(namespace: "a").count)
  }

  @Test func `Every field of every owned CRD is described`() throws {
    for entry in bundle.ownedCRDEntries {
      let name = entry["name"]?.stringValue ?? ""
      for field in ["displayName", "description"] {
        #expect(entry[field]?.stringValue?.isEmpty == false, "\(name) \(field)")
      }
      let definition = try #require(
        try bundle.crds.first { $0[path: ["metadata", "name"]]?.stringValue == name })
      let schema = try #require(
        definition[path: ["spec", "versions"]]?.arrayValue?.first {
          $0["name"] == entry["version"]
        }?[
          path: ["schema", "openAPIV3Schema"]])
      for (part, key) in [("spec", "specDescriptors"), ("status", "statusDescriptors")] {
        let descriptors = entry[key]?.arrayValue ?? []
        let paths = descriptors.compactMap { $0["path"]?.stringValue }
        // Fields inside standard Kubernetes types, such as affinities, need no descriptors.
        let expected = Self.fieldPaths(in: schema[path: ["properties", part]], prefix: "").filter {
          !$0.contains(/(affinity|[rR]esources|Tolerations\[0\])\./)
        }
        #expect(Set(paths) == expected, "\(name)")
        #expect(descriptors.allSatisfy { $0["description"] != nil }, "\(name)")
        #expect(Set(paths).count == paths.count)
        #expect(descriptors.allSatisfy { $0["displayName"]?.stringValue?.isEmpty == false })
      }
    }
  }

  /// Returns the paths of all fields in a schema.
  private static func fieldPaths(in schema: JSONValue?, prefix: String) -> Set<String> {
    var found: Set<String> = []
    for (name, field) in schema?["properties"]?.objectValue ?? [:] {
      let path = prefix.isEmpty ? name : "\(prefix).\(name)"
      found.insert(path)
      found.formUnion(fieldPaths(in: field, prefix: path))
      found.formUnion(fieldPaths(in: field["items"], prefix: "\(path)[0]"))
    }
    return found
  }

  @Test(arguments: [
    ("bgpBackend", "BGP Backend"), ("ipAddressPools", "IP Address Pools"), ("myASN", "My ASN"),
    ("frrk8sConfig", "FRR-K8s Config"), ("avoidBuggyIPs", "Avoid Buggy IPs"),
    ("aggregationLengthV6", "Aggregation Length V6"), ("peers", "Peers"),
    ("ebgpMultiHop", "EBGP Multi Hop"), ("nodeSelectors", "Node Selectors"),
  ])
  func `Fields have human-readable display names`(field: String, name: String) throws {
    let descriptors = bundle.ownedCRDEntries.flatMap { $0["specDescriptors"]?.arrayValue ?? [] }
    let descriptor = descriptors.first { $0["path"]?.stringValue == field }
    #expect(descriptor?["displayName"]?.stringValue == name)
  }

  @Test func `The form for MetalLB starts with the common fields`() throws {
    let entry = try #require(bundle.ownedCRDEntries.first { $0["kind"] == "MetalLB" })
    let fields = (entry["specDescriptors"]?.arrayValue ?? []).map { descriptor in
      let controls = (descriptor["x-descriptors"]?.arrayValue ?? []).compactMap(\.stringValue)
      return (
        path: descriptor["path"]?.stringValue ?? "",
        controls: controls.map { $0.replacing("urn:alm:descriptor:com.tectonic.ui:", with: "") }
      )
    }
    let visible = fields.filter { Set($0.controls).isDisjoint(with: ["advanced", "hidden"]) }
      .map(\.path)
    #expect(fields.map(\.path).starts(with: visible))
    let groups = ["speakerConfig", "controllerConfig", "extensions", "extensions.failover"]
    #expect(visible.filter { !groups.contains($0) }.count == 10)
    let controls = Dictionary(uniqueKeysWithValues: fields.map { ($0.path, $0.controls) })
    #expect(controls["bgpBackend"] == BGPBackend.allCases.map { "select:\($0.rawValue)" })
    #expect(
      controls["extensions.failover.detection"] == [
        "select:Standard", "select:Fast", "select:GossipOnly",
      ])
    #expect(controls["image"]?.contains("hidden") == true)
  }

  @Test func `The catalog offers the bundle, and the samples subscribe to it`() throws {
    let file = try #require(bundle.files.first { $0.path == "catalog/index.yaml" })
    let catalog = try JSONValue.documents(yaml: file.text)
    try #require(
      catalog.map { $0["schema"]?.stringValue } == ["olm.package", "olm.channel", "olm.bundle"])
    let entry = catalog[1]["entries"]?[0]
    #expect(entry?["name"] == clusterServiceVersion[path: ["metadata", "name"]])
    #expect(entry?["name"] == catalog[2]["name"])
    #expect(
      entry?["skipRange"]
        == clusterServiceVersion[path: ["metadata", "annotations", "olm.skipRange"]])
    let kinds = (catalog[2]["properties"]?.arrayValue ?? []).filter { $0["type"] == "olm.gvk" }
    #expect(kinds.count == bundle.ownedCRDEntries.count)
    #expect(kinds.allSatisfy { $0[path: ["value", "group"]] == "metallb.io" })

    func sample(_ name: String) throws -> JSONValue {
      let url = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../../samples/olm/\(name).yaml").standardized
      return try JSONValue(yaml: String(contentsOf: url, encoding: .utf8))
    }
    let subscription = try sample("04-subscription")["spec"]
    let source = try sample("02-catalogsource")
    #expect(subscription?["name"] == catalog[0]["name"])
    #expect(subscription?["channel"] == catalog[1]["name"])
    #expect(subscription?["source"] == source[path: ["metadata", "name"]])
    #expect(subscription?["sourceNamespace"] == source[path: ["metadata", "namespace"]])
    let image = source[path: ["spec", "image"]]?.stringValue ?? ""
    #expect(image.hasSuffix(":v\(ProductVersion.current)"))
  }

  @Test func `Every kind that users create has an example`() throws {
    let annotations = clusterServiceVersion[path: ["metadata", "annotations"]]
    let examples = try #require(
      try JSONValue(parsing: annotations?["alm-examples"]?.stringValue ?? "").arrayValue)
    let hidden = try JSONValue(
      parsing: annotations?["operators.operatorframework.io/internal-objects"]?.stringValue ?? ""
    ).arrayValue?.compactMap(\.stringValue)
    let owned = bundle.ownedCRDEntries.map { entry -> String in
      let group = (entry["name"]?.stringValue ?? "").split(separator: ".", maxSplits: 1).last ?? ""
      return "\(group)/\(entry["version"]?.stringValue ?? "") \(entry["kind"]?.stringValue ?? "")"
    }
    let shown = examples.map {
      "\($0["apiVersion"]?.stringValue ?? "") \($0["kind"]?.stringValue ?? "")"
    }
    #expect(Set(shown).subtracting(owned).isEmpty)
    #expect(Set(shown).count == shown.count)
    let kinds = Set(shown.compactMap { $0.split(separator: " ").last })
    for entry in bundle.ownedCRDEntries {
      let isHidden = hidden?.contains(entry["name"]?.stringValue ?? "") ?? false
      #expect(kinds.contains(Substring(entry["kind"]?.stringValue ?? "")) != isHidden, "\(entry)")
    }
  }

  @Test func `The suggested namespace admits speakers`() throws {
    let annotations = clusterServiceVersion[path: ["metadata", "annotations"]]
    let template = try JSONValue(
      parsing: annotations?["operatorframework.io/suggested-namespace-template"]?.stringValue ?? ""
    ).decode(Namespace.self)
    #expect(
      template.metadata.name
        == annotations?["operatorframework.io/suggested-namespace"]?.stringValue)
    for mode in ["enforce", "audit", "warn"] {
      #expect(template.metadata.labels["pod-security.kubernetes.io/\(mode)"] == "privileged")
    }
  }

  // MARK: Workloads

  @Test func `Every image is listed in relatedImages for mirroring`() throws {
    let related = clusterServiceVersion[path: ["spec", "relatedImages"]]?.arrayValue ?? []
    let images = Set(related.compactMap { $0["image"]?.stringValue })
    #expect(Set(related.compactMap { $0["name"]?.stringValue }).count == related.count)
    for image in images { #expect(throws: Never.self) { try ImageReference(image) } }
    let claim = clusterServiceVersion[
      path: ["metadata", "annotations", "features.operators.openshift.io/disconnected"]]
    #expect(claim?.stringValue == "\(images.allSatisfy { $0.contains("@sha256:") })")
    for (name, deployment) in try bundle.deployments {
      let pod = try #require(deployment.spec?.template.spec)
      for container in (pod.containers ?? []) + (pod.initContainers ?? []) {
        #expect(images.contains(container.image ?? ""), "\(name)")
        for variable in container.env ?? [] where variable.name.hasSuffix("_IMAGE") {
          #expect(images.contains(variable.value ?? ""), "\(variable.name)")
        }
      }
    }
    // The list also includes the default FRR and frr-k8s images.
    #expect(
      images.contains { $0.contains("/frr:") } && images.contains { $0.contains("/frr-k8s:") })
  }

  @Test func `Every webhook targets a port of a Deployment in the bundle`() throws {
    let definitions = clusterServiceVersion[path: ["spec", "webhookdefinitions"]]?.arrayValue ?? []
    let names = definitions.compactMap { $0["generateName"]?.stringValue }
    #expect(Set(names).count == names.count)
    let webhooks = [WebhookServerNames.operator, .controller].flatMap(\.webhooks)
    #expect(Set(names).isSuperset(of: webhooks.map(\.name)))
    // OLM cannot limit a webhook to one object.
    #expect(!names.contains(ValidatingWebhookDescriptor.configMap.name))
    for definition in definitions {
      let target = try #require(
        try bundle.deployments.first { $0.name == definition["deploymentName"]?.stringValue })
      let ports = target.deployment.spec?.template.spec.containers?.first?.ports ?? []
      #expect(ports.contains { Int64($0.containerPort) == definition["targetPort"]?.integerValue })
      #expect(definition["webhookPath"]?.stringValue?.hasPrefix("/") == true)
      #expect(definition["sideEffects"] == "None")
      for converted in definition["conversionCRDs"]?.arrayValue ?? [] {
        let crd = try bundle.crds.first { $0[path: ["metadata", "name"]] == converted }
        #expect(crd != nil)
        #expect(crd?[path: ["spec", "preserveUnknownFields"]] != true)
      }
    }
    let converted = definitions.flatMap { $0["conversionCRDs"]?.arrayValue ?? [] }
    let converting = try CustomResourceDefinitions.yaml.map { try JSONValue(yaml: $0.text) }.filter
    {
      $0[path: ["spec", "conversion", "strategy"]] == "Webhook"
    }.compactMap { $0[path: ["metadata", "name"]] }
    #expect(converted == converting)
  }

  @Test func `The bundle relies on OLM for its webhook certificates`() throws {
    for (name, deployment) in try bundle.deployments {
      let container = try #require(deployment.spec?.template.spec.containers?.first)
      #expect(container.args?.contains("--disable-cert-rotation") == true, "\(name)")
    }
    #expect(!(try bundle.manifests.contains { $0["kind"] == "Secret" }))
  }

  @Test(arguments: Platform.allCases)
  func `The Pods satisfy the security rules of the target platform`(
    platform: Platform
  ) throws {
    let deployments = try BundleFixture(platform).deployments
    #expect(deployments.count == 2)
    for (name, deployment) in deployments {
      let pod = try #require(deployment.spec?.template.spec)
      let user = pod.securityContext?.runAsUser
      #expect(pod.securityContext?.runAsNonRoot == true, "\(name)")
      switch platform {
      // The image's default user is root, which the kubelet rejects under `runAsNonRoot`.
      case .kubernetes: #expect(user == 65534, "\(name)")
      // The restricted SecurityContextConstraints reject any user outside the namespace's range.
      case .openshift:
        #expect(user == nil, "\(name)")
        #expect(pod.securityContext?.fsGroup == nil, "\(name)")
      }
      for container in pod.containers ?? [] {
        #expect(container.securityContext?.runAsUser == nil, "\(name)")
        #expect(container.securityContext?.allowPrivilegeEscalation == false, "\(name)")
        #expect(container.securityContext?.capabilities?.drop == ["ALL"], "\(name)")
      }
    }
  }

  @Test func `The Kubernetes bundle contains nothing specific to OpenShift`() throws {
    let bundle = try BundleFixture(.kubernetes)
    for name in ["METRICS_PORT", "DEPLOY_SERVICEMONITORS", "com.redhat.openshift"] {
      #expect(!bundle.files.contains { $0.text.contains(name) }, "\(name)")
    }
    #expect(!bundle.files.contains { $0.path.contains("prometheus-k8s") })
    #expect(try BundleFixture(.openshift).files.contains { $0.text.contains("METRICS_PORT") })
  }

  @Test func `OpenShift's Prometheus has access to the namespace`() throws {
    let role = try bundle.yaml("manifests/metallb-operator-prometheus-k8s_role.yaml")
    #expect(role[path: ["rules"]]?[0]?["resources"] == ["endpoints", "pods", "services"])
    let binding = try bundle.yaml("manifests/metallb-operator-prometheus-k8s_rolebinding.yaml")
    #expect(binding["roleRef"]?["name"] == "metallb-operator-prometheus-k8s")
    #expect(binding["subjects"]?[0]?["namespace"] == "openshift-monitoring")
  }

  /// An RBAC rule that applies to a service account, in the whole cluster or in the installation's namespace.
  private struct Grant: Hashable {
    var account: String
    var isClusterWide: Bool
    var rule: JSONValue
  }

  private static func grants(in objects: [JSONValue]) -> Set<Grant> {
    var grants: Set<Grant> = []
    for binding in objects {
      guard let reference = binding["roleRef"] else { continue }
      let role = objects.first {
        $0["kind"] == reference["kind"] && $0[path: ["metadata", "name"]] == reference["name"]
      }
      for subject in binding["subjects"]?.arrayValue ?? [] {
        for rule in role?["rules"]?.arrayValue ?? [] {
          grants.insert(
            Grant(
              account: subject["name"]?.stringValue ?? "",
              isClusterWide: binding["kind"] == "ClusterRoleBinding", rule: rule))
        }
      }
    }
    return grants
  }

  @Test(arguments: Platform.allCases)
  func `Service accounts have the same permissions as in the manifest`(platform: Platform) throws {
    let bundle = try BundleFixture(platform)
    var granted = Self.grants(in: try bundle.manifests)
    var created: Set<String> = []
    // In the AllNamespaces install mode, OLM grants both lists in the whole cluster.
    for scope in ["clusterPermissions", "permissions"] {
      for entry in bundle.installStrategy[scope]?.arrayValue ?? [] {
        let account = entry["serviceAccountName"]?.stringValue ?? ""
        created.insert(account)
        for rule in entry["rules"]?.arrayValue ?? [] {
          granted.insert(Grant(account: account, isClusterWide: true, rule: rule))
        }
      }
    }
    let objects = try OperatorManifest(
      platform: platform, image: try ImageReference(OperatorManifest.defaultImage)
    ).objects()
    #expect(granted.symmetricDifference(Self.grants(in: objects.map(\.value))) == [])
    #expect(
      created == Set(objects.filter { $0.resource == ServiceAccount.resource }.map(\.name.name)))
  }
}

private enum XMLDocumentCheck {
  /// Returns whether the text is an SVG document in which every opening tag has a matching closing tag.
  static func isWellFormed(_ text: String) throws -> Bool {
    var open: [Substring] = []
    for match in text.matches(
      of: try Regex<(Substring, Substring, Substring, Substring)>(
        "<(/?)([a-z]+)[^>]*?(/?)>"))
    {
      let (closing, name, alone) = (match.output.1, match.output.2, match.output.3)
      if !closing.isEmpty {
        guard open.popLast() == name else { return false }
      } else if alone.isEmpty {
        open.append(name)
      }
    }
    return open.isEmpty && text.hasPrefix("<svg")
  }
}
