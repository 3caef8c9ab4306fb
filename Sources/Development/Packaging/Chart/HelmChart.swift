import FoundationEssentials
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering

/// Generates the Helm chart, which contains the same objects as the manifest plus a `MetalLB` resource built from
/// values. It supports the upstream chart values that have an equivalent here.
///
/// Helm applies the files in `crds/` only during an installation, and never deletes them. A Job therefore applies the
/// CRDs of each version (`metallb install-crds`).
package enum HelmChart {
  /// Returns the files in `crds/`, which cannot be templates.
  ///
  /// A conversion webhook names the default namespace, and the Job corrects it. The webhook cannot be omitted: Flux
  /// applies these files over upstream's CRDs before any hook, which would leave a `caBundle` without a webhook.
  private static func definitionFiles() throws -> [OperatorBundle.File] {
    try ChartConventions.definitions(namespace: OperatorManifest.defaultNamespace).map {
      plural, definition in
      var definition = definition
      if definition[path: ["spec", "conversion", "webhook"]] != nil {
        // Argo CD would revert the Job's correction.
        definition[path: ["metadata", "annotations", "argocd.argoproj.io/hook"]] = "Skip"
      }
      return OperatorBundle.File(path: "crds/\(plural).yaml", text: try definition.yamlText())
    }
  }

  /// Returns all files of the chart, sorted by path.
  package static func files() throws -> [OperatorBundle.File] {
    let names = try CustomResourceDefinitions.yaml.map {
      try JSONValue(yaml: $0.text)[path: ["metadata", "name"]] ?? .null
    }
    let image = try ImageReference(OperatorManifest.defaultImage)
    let images = OperatorManifest(platform: .kubernetes, image: image).images
    let settings = ChartSetting.all(repository: image.repository)
    var kinds: JSONValue = [:]
    for kind in configurationKinds {
      kinds[kind.plural] = ["apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind)]
    }
    var files = [
      OperatorBundle.File(path: "Chart.yaml", text: try metadata.yamlText()),
      OperatorBundle.File(path: "values.yaml", text: valuesYAML(settings: settings)),
      OperatorBundle.File(
        path: "values.schema.json", text: try schema(settings: settings).prettyPrinted()),
      OperatorBundle.File(path: "README.md", text: try readme(settings: settings)),
      OperatorBundle.File(
        path: "files/values.json", text: knownValues(settings: settings).prettyPrinted() + "\n"),
      OperatorBundle.File(path: "templates/operator.yaml", text: try operatorTemplate()),
    ]
    files += try templates(substituting: [
      "@VARIABLES@": helmDictExpression(for: ChartConventions.variablesByValuePath),
      "@FIELDS@": helmDictExpression(for: specFieldsByValuePath),
      "@UNREACHABLE_TOLERATION@": try JSONValue(encoding: Toleration.unreachableNode).jsonText,
      "@DEFAULT_RESOURCES@": OperatorManifest.defaultResources.jsonText,
      "@CONFIGURATION_KINDS@": kinds.jsonText,
      "@FRR_IMAGE@": images.effectiveFRRImage,
      "@FRRK8S_IMAGE@": images.effectiveFRRK8sImage,
      "@CRD_NAMES@": JSONValue.array(names).jsonText,
    ])
    files += try definitionFiles()
    return files.sorted { $0.path < $1.path }
  }

  /// Returns the handwritten templates in `Templates/`, with each placeholder replaced by its value.
  private static func templates(
    substituting values: [String: String]
  ) throws -> [OperatorBundle.File] {
    let sources = URL(filePath: #filePath).deletingLastPathComponent()
    let directory = sources.appending(path: "Templates")
    return try FileManager.default.contentsOfDirectory(atPath: directory.path).map { name in
      let template = try String(contentsOf: directory.appending(path: name), encoding: .utf8)
      let text = values.reduce(template) { $0.replacing($1.key, with: $1.value) }
      return OperatorBundle.File(path: "templates/\(name)", text: text)
    }
  }

  private static let metadata: JSONValue = [
    "apiVersion": "v2", "name": "metallb", "type": "application",
    "description": "A load balancer for bare-metal Kubernetes clusters.",
    "version": .string(ProductVersion.current), "appVersion": .string(ProductVersion.current),
    "kubeVersion": ">=1.26.0-0", "home": .string(Project.url),
    "keywords": ["metallb", "loadbalancer", "bgp", "arp", "bare-metal"],
    "annotations": ["artifacthub.io/license": "Apache-2.0", "artifacthub.io/operator": "true"],
  ]

  // MARK: Values

  /// The kinds that the `configuration` value can contain.
  static let configurationKinds = [
    IPAddressPool.resource, L2Advertisement.resource, BGPAdvertisement.resource, BGPPeer.resource,
    Community.resource, BFDProfile.resource,
  ]

  /// The upstream chart values that map to fields of the MetalLB resource.
  static let specFieldsByValuePath: [String: String] = {
    var fields = [
      "loadBalancerClass": "loadBalancerClass", "controller.nodeSelector": "controllerNodeSelector",
      "controller.tolerations": "controllerTolerations", "speaker.nodeSelector": "nodeSelector",
      "speaker.tolerations": "speakerTolerations", "frrk8s.namespace": "frrk8sConfig.namespace",
      "frrk8s.secretPassthrough": "frrk8sConfig.secretPassthrough",
      "speaker.gratuitousARPInterval": "speakerGratuitousARPInterval",
      "speaker.frr.resources": "extensions.sidecarResources",
      "frr-k8s.alwaysBlock": "frrk8sConfig.alwaysBlock",
      "frr-k8s.frrk8s.alwaysBlock": "frrk8sConfig.alwaysBlock",
    ]
    for component in ["controller", "speaker"] {
      for name in ["affinity", "priorityClassName", "resources", "runtimeClassName"] {
        fields["\(component).\(name)"] = "\(component)Config.\(name)"
      }
      fields["\(component).podAnnotations"] = "\(component)Config.annotations"
      fields["\(component).labels"] = "extensions.\(component)Labels"
    }
    return fields
  }()

  /// Returns the known values, keyed by path, for use in the post-install notes. An entry has a `reason` only if the
  /// value is ignored.
  private static func knownValues(settings: [ChartSetting]) -> JSONValue {
    var known = JSONObject()
    for value in UpstreamChart.values {
      known[value.path] =
        value.ignored.map { ["default": $0.defaultValue, "reason": .string($0.reason)] }
        ?? .object([:])
      if value.isRestriction { known[value.path]?["isRestriction"] = true }
    }
    // List each member instead of the whole group, because a group can also contain values from upstream's chart.
    for setting in settings {
      for path in setting.members.isEmpty ? setting.paths : Array(setting.paths.dropFirst()) {
        known[path] = .object([:])
      }
    }
    known.sort()
    return .object(known)
  }

  private static func helmDictExpression(for entries: [String: String]) -> String {
    let words = entries.sorted { $0.key < $1.key }.map { "\"\($0.key)\" \"\($0.value)\"" }
    return "(dict \(words.joined(separator: " ")))"
  }

  // MARK: Objects

  /// Returns the Helm template for all objects except the Namespace, with template expressions in place of
  /// release-specific values.
  private static func operatorTemplate() throws -> String {
    let (namespace, image, replicas) = ("chart-namespace", "chart.image/metallb:0", 7777)
    var installation = OperatorManifest(
      platform: .kubernetes, namespace: namespace, image: try ImageReference(image))
    installation.replicas = replicas
    installation.createsNamespace = false
    let documents = try installation.objects().map { object in
      let group = object.name.name == OperatorDeployment.name ? "operator" : "webhookServer"
      let text = try ChartConventions.inEarlySyncWave(withPlaceholders(object)).yamlText()
        .replacing(namespace, with: "{{ .Release.Namespace }}")
        .replacing(image, with: "{{ include \"metallb.image\" . }}")
        .replacing("replicas: \(replicas)", with: "replicas: {{ .Values.replicas }}")
        .replacing(
          "        - name: chart-variables\n",
          with: "        {{- include \"metallb.variables\" . | nindent 8 }}\n"
        )
        .replacing(
          "nodeSelector: chart-placement",
          with: "{{- include \"metallb.placement\" (list . \"\(group)\") }}"
        )
        .replacing(
          "chart-resources", with: "{{ include \"metallb.resources\" (list . \"\(group)\") }}"
        )
        .replacing(/chart-policy-(\w+)/) {
          "{{ (.Values.crds).validationFailurePolicy | default \"\($0.output.1)\" }}"
        }
        .replacing(/objectSelector: chart-exemption-(\w+)/) {
          "{{- include \"metallb.creationExemption\" (list . \"\($0.output.1)\") }}"
        }
      return addingConditionalBlocks(to: text, for: object)
    }
    return documents.map { "---\n\($0)" }.joined()
  }

  private static func withPlaceholders(_ object: RenderedObject) -> JSONValue {
    if let webhooks = object.value["webhooks"]?.arrayValue {
      var value = object.value
      value["webhooks"] = .array(webhooks.map(withFailurePolicyPlaceholder))
      return value
    }
    guard object.resource == Deployment.resource else { return object.value }
    let path = ["spec", "template", "spec"]
    var pod = object.value[path: path] ?? [:]
    var container = pod["containers"]?[0] ?? [:]
    container["resources"] = "chart-resources"
    if object.name.name == OperatorDeployment.name {
      // Keep the environment variables that come from Pod fields. The template sets the others from chart values.
      let own = container["env"]?.arrayValue?.filter { $0["valueFrom"] != nil } ?? []
      container["env"] = .array(own + [["name": "chart-variables"]])
    }
    pod["containers"] = .array([container])
    pod["nodeSelector"] = "chart-placement"
    (pod["affinity"], pod["tolerations"]) = (nil, nil)
    var value = object.value
    value[path: path] = pod
    return value
  }

  private static func withFailurePolicyPlaceholder(_ webhook: JSONValue) -> JSONValue {
    let all = WebhookServerNames.operator.webhooks + WebhookServerNames.controller.webhooks
    guard let descriptor = all.first(where: { $0.name == webhook["name"]?.stringValue }),
      descriptor.isFailurePolicyConfigurable
    else { return webhook }
    var webhook = webhook
    webhook["failurePolicy"] = .string("chart-policy-\(descriptor.failurePolicy.rawValue)")
    if descriptor.operations.contains("CREATE"), configurationKinds.contains(descriptor.resource) {
      webhook["objectSelector"] = .string("chart-exemption-\(descriptor.failurePolicy.rawValue)")
    }
    return webhook
  }

  /// Adds the template blocks that depend on chart values: image pull Secrets for a ServiceAccount, and a condition
  /// around a NetworkPolicy.
  private static func addingConditionalBlocks(to text: String, for object: RenderedObject) -> String
  {
    switch object.resource {
    case ServiceAccount.resource:
      return """
        \(text){{- with .Values.imagePullSecrets }}
        imagePullSecrets:
          {{- toYaml . | nindent 2 }}
        {{- end }}

        """
    case NetworkPolicy.resource:
      return "{{- if .Values.networkpolicies.enabled }}\n\(text){{- end }}\n"
    default: return text
    }
  }
}
