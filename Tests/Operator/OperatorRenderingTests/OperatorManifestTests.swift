import Foundation
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering
import Testing

@Suite struct OperatorManifestTests {
  private static func installation(_ platform: Platform) throws -> OperatorManifest {
    OperatorManifest(platform: platform, image: try ImageReference(OperatorManifest.defaultImage))
  }

  @Test(arguments: Platform.allCases)
  func `Every document in the manifest parses as one object`(platform: Platform) throws {
    let documents = try JSONValue.documents(yaml: Self.installation(platform).manifest())
    let kinds = documents.compactMap { $0["kind"]?.stringValue }
    let objects = try Self.installation(platform).objects()
    #expect(kinds.count == objects.count + CustomResourceDefinitions.packaged(namespace: "a").count)
    #expect(kinds.first == "Namespace")
    #expect(kinds.last == "Deployment")
    for (kind, document) in zip(kinds, documents) {
      let annotations = document[path: ["metadata", "annotations"]]
      let isRetained =
        annotations?["argocd.argoproj.io/sync-options"] == "Prune=false"
        && annotations?["kustomize.toolkit.fluxcd.io/prune"] == "disabled"
      #expect(isRetained == ["Namespace", "CustomResourceDefinition"].contains(kind))
    }
    #expect(documents.allSatisfy { $0["metadata"]?["name"]?.stringValue?.isEmpty == false })
  }

  @Test(arguments: Platform.allCases)
  func `All objects are in the requested namespace`(platform: Platform) throws {
    var installation = try Self.installation(platform)
    installation.namespace = "elsewhere"
    for object in try installation.objects() where object.resource.isNamespaced {
      #expect(object.name.namespace == "elsewhere", "\(object)")
    }
    for object in try installation.objects() {
      // Upstream's ClusterRoleBindings have these names in every namespace.
      let text = SupersededBindings.clusterRoleBindings.reduce(object.value.jsonText) {
        $0.replacing($1, with: "")
      }
      #expect(!text.contains("metallb-system"), "\(object)")
    }
  }

  @Test(arguments: Platform.allCases)
  func `Every binding has a role, and every account has bindings`(platform: Platform) throws {
    let objects = try Self.installation(platform).objects()
    let roles = Set(
      objects.filter { $0.resource.kind.hasSuffix("Role") }.map(\.description))
    var bound: Set<String> = []
    for binding in objects where binding.resource.kind.hasSuffix("RoleBinding") {
      let reference = try #require(binding.value["roleRef"])
      let namespace = binding.name.namespace.isEmpty ? "" : "\(binding.name.namespace)/"
      let role =
        "\(reference["kind"]?.stringValue ?? "") \(namespace)\(reference["name"]?.stringValue ?? "")"
      #expect(roles.contains(role), "\(binding)")
      for subject in binding.value["subjects"]?.arrayValue ?? [] {
        bound.insert(subject["name"]?.stringValue ?? "")
      }
    }
    #expect(
      bound
        == Set([
          "manager-account", "controller", "speaker", "webhook-server", "frr-k8s-daemon",
          "metrics-reader",
        ]).union(platform == .openshift ? ["prometheus-k8s"] : []))
  }

  @Test(arguments: Platform.allCases)
  func `The only Secret that frr-k8s can write is its certificate`(platform: Platform) throws {
    let rules = try Self.installation(platform).objects()
      .filter { $0.name.name.contains("frr-k8s") }
      .flatMap { try $0.value["rules"]?.decode([PolicyRule].self) ?? [] }
    let writes = rules.filter {
      $0.resources == ["secrets"] && $0.verbs != ["get", "list", "watch"]
    }
    #expect(writes.map(\.resourceNames) == [["frr-k8s-webhook-server-cert"]])
  }

  @Test(arguments: Platform.allCases)
  func `No ClusterRole can read Secrets, and the operator can bind only one role`(
    platform: Platform
  ) throws {
    for object in try Self.installation(platform).objects()
    where object.resource.kind.hasSuffix("Role") {
      for rule in object.value["rules"]?.arrayValue ?? [] {
        let resources = rule["resources"]?.arrayValue?.compactMap(\.stringValue) ?? []
        let groups = rule["apiGroups"]?.arrayValue?.compactMap(\.stringValue) ?? []
        if object.resource.kind == "ClusterRole" { #expect(!resources.contains("secrets")) }
        if groups.contains("rbac.authorization.k8s.io"), object.name.name == "metallb-tools-view" {
          // `metallb status` lists the roles and bindings to compare them with the manifest, and reads one binding to
          // detect a second installation.
          let readsBinding =
            rule["verbs"] == ["get"] && rule["resourceNames"] == ["metallb-manager-rolebinding"]
          #expect(rule["verbs"] == ["list"] || readsBinding)
        } else if groups.contains("rbac.authorization.k8s.io") {
          #expect(object.name.name == "metallb-manager-role")
          let isReading = rule["verbs"] == ["list", "watch"] || rule["verbs"] == ["get"]
          let isRevoking =
            rule["verbs"] == ["delete", "get"]
            && [SupersededBindings.roleBindings, SupersededBindings.clusterRoleBindings].contains {
              rule["resourceNames"] == .strings($0)
            }
          #expect(isReading || isRevoking || rule["resourceNames"] == ["metallb-node-failure"])
        }
        #expect(!groups.contains("*") && !resources.contains("*"))
      }
    }
  }

  @Test func `Every webhook is registered and points to its server`() throws {
    let objects = try Self.installation(.kubernetes).objects()
    for names in [WebhookServerNames.operator, .controller] {
      let registration = try #require(
        objects.first {
          $0.resource.kind == "ValidatingWebhookConfiguration"
            && $0.name.name == names.configuration
        }?.value["webhooks"]?.arrayValue)
      let descriptors = names.webhooks + [names.singleObjectWebhook].compactMap(\.self)
      #expect(registration.compactMap { $0["name"]?.stringValue } == descriptors.map(\.name))
      let service = try #require(
        try objects.first { $0.resource == Service.resource && $0.name.name == names.service }?
          .value.decode(Service.self))
      for (webhook, expected) in zip(registration, descriptors) {
        // With a rule but without a match condition, every ConfigMap of the cluster would wait for the webhook.
        #expect((webhook["rules"] == nil) == (expected == .configMap))
        // The MetalLB webhook may fail open, because the operator validates the resource again before acting on it.
        let isFree =
          expected.isAdvisory
          || [.metalLB, .configMap, .bfdProfileDeletion, .communityDeletion].contains(expected)
          || expected.operations == ["CREATE"] && expected != .bfdProfile
        #expect(webhook["failurePolicy"] == (isFree ? "Ignore" : "Fail"))
        #expect(webhook["timeoutSeconds"] == (isFree ? 3 : nil as JSONValue?))
        #expect(webhook["sideEffects"] == "None")
        let client = webhook[path: ["clientConfig", "service"]]
        #expect(client?["name"]?.stringValue == service.metadata.name)
        #expect(client?["namespace"]?.stringValue == service.metadata.namespace)
        #expect(client?["path"]?.stringValue == expected.path)
      }
      #expect(service.spec?.ports?.first?.port == 443)
      #expect(service.spec?.ports?.first?.targetPort == .int(9443))
      // The Service selects only the server's Pods.
      let servers = try objects.filter { $0.resource == Deployment.resource }
        .map { try $0.value.decode(Deployment.self) }
        .filter { deployment in
          let labels = deployment.spec?.template.metadata.labels ?? [:]
          return service.spec?.selector?.allSatisfy { labels[$0] == $1 } ?? false
        }
      #expect(servers.count == 1)
      #expect(
        servers.first?.spec?.template.spec.containers?.first?.ports?.contains {
          $0.containerPort == 9443
        } == true)
      #expect(objects.contains { $0.resource == Secret.resource && $0.name.name == names.secret })
    }
  }

  @Test func `Reapplying the manifest does not remove certificates`() throws {
    for secret in try Self.installation(.kubernetes).objects()
    where secret.resource == Secret.resource {
      #expect(secret.value["data"] == nil)
      #expect(secret.value["type"] == nil)
    }
  }

  @Test func `The operator and the webhook server can have several replicas`() throws {
    var installation = try Self.installation(.kubernetes)
    installation.replicas = 2
    let deployments = try installation.objects().filter { $0.resource == Deployment.resource }
    #expect(deployments.count == 2)
    for deployment in deployments {
      #expect(deployment.value[path: ["spec", "replicas"]] == 2, "\(deployment)")
    }
  }

  @Test func `Installation options are applied to the objects`() throws {
    var installation = try Self.installation(.kubernetes)
    installation.imageOverrides.controller = try ImageReference("example.org/c:1")
    installation.imageOverrides.frr = try ImageReference("example.org/frr:1")
    let objects = try installation.objects()
    let deployments = try objects.filter { $0.resource == Deployment.resource }
      .map { try $0.value.decode(Deployment.self) }
    let containers = deployments.compactMap { $0.spec?.template.spec.containers?.first }
    // The webhook server keeps our image, because another controller would need different permissions and flags.
    #expect(containers.map(\.name) == ["webhook-server", "manager"])
    #expect(
      containers.map(\.image) == [OperatorManifest.defaultImage, OperatorManifest.defaultImage])
    let variables = Dictionary(
      (containers.last?.env ?? []).map { ($0.name, $0.value) }, uniquingKeysWith: { $1 })
    #expect(variables["CONTROLLER_IMAGE"] == "example.org/c:1")
    #expect(variables["SPEAKER_IMAGE"] == OperatorManifest.defaultImage)
    #expect(variables["FRR_IMAGE"] == "example.org/frr:1")
  }

  private static func policies(_ installation: OperatorManifest) throws -> [NetworkPolicy] {
    try installation.objects().filter { $0.resource == NetworkPolicy.resource }
      .map { try $0.value.decode(NetworkPolicy.self) }
  }

  /// The API server's port is not known yet, and network plugins may match before or after the Service's DNAT.
  @Test(arguments: Platform.allCases)
  func `The installed Pods can reach the API server on any port`(platform: Platform) throws {
    var installation = try Self.installation(platform)
    let names = ["metallb-operator", "metallb-webhook-service"]
    let policies = try Self.policies(installation).filter { names.contains($0.metadata.name) }
    #expect(policies.map(\.metadata.name) == names)
    for policy in policies {
      #expect(policy.spec?.policyTypes == ["Egress", "Ingress"])
      #expect(policy.spec?.egress?.first == .init(ports: [.init(protocol: "TCP")]))
      #expect(policy.spec?.egress?.first?.to == nil)
    }
    installation.apiServerPorts = [443, 16443]
    for policy in try Self.policies(installation) where names.contains(policy.metadata.name) {
      let ports = policy.spec?.egress?.first?.ports?.map(\.port)
      #expect(ports == [.int(443), .int(16443)])
    }
  }

  @Test func `The operator and the webhook server get the controller's placement and resources`()
    throws
  {
    var installation = try Self.installation(.kubernetes)
    installation.metalLBSpec = try JSONValue(
      yaml: """
        controllerNodeSelector: {role: infra}
        controllerTolerations: [{operator: Exists}]
        controllerConfig:
          priorityClassName: high
          resources: {limits: {cpu: 10m}}
          affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: []}, podAntiAffinity: {}}
        """
    ).decode(MetalLB.Spec.self)
    let pods = try installation.objects().compactMap {
      $0.value[path: ["spec", "template", "spec"]]
    }
    #expect(pods.count == 2)
    for pod in pods {
      #expect(pod["nodeSelector"] == ["kubernetes.io/os": "linux", "role": "infra"])
      #expect(
        try pod["tolerations"]?.decode([Toleration].self) == [
          Toleration(operator: .exists), .unreachableNode,
        ])
      #expect(pod["priorityClassName"] == "high")
      #expect(pod[path: ["affinity", "podAntiAffinity"]] == nil)
      #expect(
        pod[path: ["affinity", "nodeAffinity", "preferredDuringSchedulingIgnoredDuringExecution"]]
          == [])
      #expect(pod["containers"]?[0]?["resources"] == ["limits": ["cpu": "10m"]])
    }
  }

  @Test(arguments: BGPBackend.allCases)
  func `Every container can have limits`(backend: BGPBackend) throws {
    let limits: JSONValue = ["limits": ["memory": "100Mi"]]
    var input = try WorkloadsTests.input { spec in
      spec.controllerConfig = .init()
      spec.controllerConfig?.resources = limits
      spec.speakerConfig = spec.controllerConfig
      spec.extensions = .init()
      spec.extensions?.sidecarResources = limits
    }
    input.backend = backend
    input.prepullsSpeakerImage = true
    for object in try Workloads.render(input) {
      let pod = object.value[path: ["spec", "template", "spec"]]
      for container in ["initContainers", "containers"].flatMap({ pod?[$0]?.arrayValue ?? [] }) {
        #expect(container["resources"] == limits, "\(object): \(container["name"] ?? "")")
      }
    }
  }

  @Test(arguments: ["DEPLOY_SERVICEMONITORS", "DEPLOY_PODMONITORS"])
  func `Monitors and rules get the configured labels`(monitors: String) throws {
    var variables = try Self.installation(.kubernetes).operatorVariables
    variables[monitors] = "true"
    variables["DEPLOY_PROMETHEUSRULES"] = "true"
    variables["MONITOR_LABELS"] = "example.com/team=network, release=monitors"
    variables["PROMETHEUSRULE_LABELS"] = "release=rules"
    var input = try WorkloadsTests.input()
    input.environment = try OperatorEnvironment(variables: variables)
    let labels = try Workloads.render(input).filter { Monitors.kinds.contains($0.resource) }
      .map { $0.value[path: ["metadata", "labels", "release"]]?.stringValue }
    #expect(labels == ["monitors", "monitors", "monitors", "monitors", "rules"])

    variables["MONITOR_LABELS"] = "release"
    let error = OperatorEnvironmentError(
      problems: [.invalidLabels(name: "MONITOR_LABELS", value: "release")])
    #expect(throws: error) { try OperatorEnvironment(variables: variables) }
  }

  @Test func `The namespace has the privileged Pod Security labels`() throws {
    let namespace = try #require(try Self.installation(.kubernetes).objects().first)
    for mode in ["enforce", "audit", "warn"] {
      #expect(
        namespace.value[path: ["metadata", "labels", "pod-security.kubernetes.io/\(mode)"]]
          == "privileged")
    }
  }
}
