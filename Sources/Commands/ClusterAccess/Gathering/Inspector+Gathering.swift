import ClusterModel
import KubernetesAPI
import KubernetesClient
import KubernetesYAML
import MetalLBAPI
import Reports

extension Inspector {
  /// Collects the files of a support bundle: the output of the other commands, objects, events, the nodes' rules, and
  /// logs. Secrets are not read.
  ///
  /// - Parameter sizeLimit: The maximum total size of all files, in bytes.
  /// - Throws: An error if the API server is unreachable or rejects the user's credentials.
  package func gatherSupportBundle(sizeLimit: Int) async throws -> SupportBundle {
    var bundle = SupportBundle(sizeLimit: sizeLimit)
    let reader = ClusterReader(client: client)
    let cluster = try await readSnapshot(using: reader)
    let namespace = cluster.location.namespace

    let status = try await self.status(queriesSpeakers: true)
    bundle.add(status.text(.plain, commands: commands), path: "status.txt")
    bundle.add(status.allProblemsText(.plain, commands: commands), path: "problems.txt")
    bundle.add(status.json(.nodes).prettyPrinted(), path: "speakers.json")
    bundle.add(status.json(.services).prettyPrinted(), path: "services.json")
    let (sessions, _) = try await self.sessions()
    bundle.add(sessions.text(.plain, isWide: true), path: "peers.txt")
    bundle.add(sessions.routesText(.plain, namespace: nil), path: "routes.txt")
    if let version = try? await client.getJSON("/version") {
      bundle.add(version.prettyPrinted(), path: "kubernetes-version.json")
    }

    var omissions: [String] = []
    for kind in try Self.gatheredKinds(namespace: namespace) {
      let scope = kind.isInstallationScoped ? namespace : nil
      do {
        let objects = try await client.list(kind.resource, namespace: scope, options: .init()) {
          var object = try $0.value()
          object[path: ["metadata", "managedFields"]] = JSONValue?.none
          return object
        }.items.filter(kind.includesObject)
        let texts = try objects.map {
          try "---\n" + kind.resource.sanitizedObject(from: $0).yamlText()
        }
        bundle.add(texts.joined(), path: "objects/\(kind.resource.plural).yaml")
      } catch let error as KubernetesError where !error.affectsAllRequests {
        if await !client.provesAbsence(error, of: kind.resource) {
          omissions.append("objects/\(kind.resource.plural).yaml: \(error.summary)")
        }
      }
    }
    // The speakers have the Linux capability to read nftables only if a feature needs it.
    if cluster.metalLB?.spec?.extensions?.needsNftables == true {
      // Listing all rules takes a while on a busy node, and bundles are often gathered from such nodes.
      let responses = try await queryClient(for: cluster, timeout: .seconds(30))
        .send(cluster.queryableSpeakers.values.map { (speaker: $0, topics: [.rules]) })?.responses
      for node in cluster.queryableSpeakers.keys.sorted() {
        if let rules = responses?[node]?.rules {
          bundle.add(rules.map { "\($0)\n" }.joined(), path: "rules/\(node).txt")
        } else {
          omissions.append("rules/\(node).txt: the speaker did not report its nftables rules")
        }
      }
    }
    omissions += try await addLogs(of: namespace, to: &bundle)
    bundle.addOmissionsFile(including: omissions)
    return bundle
  }

  private struct GatheredKind {
    var resource: ResourceKind
    /// Whether only the objects in MetalLB's namespace are collected.
    var isInstallationScoped = false
    var includesObject: @Sendable (JSONValue) -> Bool = { _ in true }
  }

  /// Returns the kinds to collect, starting with MetalLB's custom resources.
  private static func gatheredKinds(namespace: String) throws -> [GatheredKind] {
    let customKinds = try CustomResourceDefinitions.yaml.map { definition in
      let value = try JSONValue(yaml: definition.text)["spec"] ?? [:]
      let stored = value["versions"]?.arrayValue?.first { $0["storage"] == true }
      return GatheredKind(
        resource: ResourceKind(
          group: value["group"]?.stringValue ?? "", version: stored?["name"]?.stringValue ?? "",
          kind: value[path: ["names", "kind"]]?.stringValue ?? "", plural: definition.plural))
    }
    return customKinds + [
      GatheredKind(resource: Node.resource),
      GatheredKind(resource: Service.resource) {
        $0[path: ["spec", "type"]]?.stringValue == "LoadBalancer"
      },
      GatheredKind(resource: Event.resource) {
        // Skip events that are unrelated to Services, nodes or MetalLB.
        let object = $0["involvedObject"]
        return object?["kind"] == "Service" || object?["kind"] == "Node"
          || object?["apiVersion"]?.stringValue?.contains("metallb.io") == true
          || object?["namespace"] == .string(namespace)
      },
      GatheredKind(resource: Pod.resource, isInstallationScoped: true),
      GatheredKind(resource: Deployment.resource, isInstallationScoped: true),
      GatheredKind(resource: DaemonSet.resource, isInstallationScoped: true),
      GatheredKind(resource: ConfigMap.resource, isInstallationScoped: true),
      GatheredKind(resource: NetworkPolicy.resource, isInstallationScoped: true),
      GatheredKind(resource: Lease.resource, isInstallationScoped: true),
    ]
  }

  /// Adds the logs of all Pods in the namespace, and returns a message for each log that could not be read.
  private func addLogs(of namespace: String, to bundle: inout SupportBundle) async throws
    -> [String]
  {
    var omissions: [String] = []
    var logs: [(pod: String, container: String, isPrevious: Bool)] = []
    do {
      for pod in try await client.list(Pod.resource, namespace: namespace).items {
        let name = pod[path: ["metadata", "name"]]?.stringValue ?? ""
        for status in pod[path: ["status", "containerStatuses"]]?.arrayValue ?? [] {
          let container = status["name"]?.stringValue ?? ""
          logs.append((name, container, false))
          if status["restartCount"]?.integerValue ?? 0 > 0 { logs.append((name, container, true)) }
        }
      }
    } catch let error as KubernetesError where !error.affectsAllRequests {
      return ["logs: \(error.summary)"]
    }
    for (index, log) in logs.enumerated() {
      // Each log gets an equal share of the remaining space, so that a verbose log does not crowd out the others.
      let share = bundle.remainingBytes / (logs.count - index)
      let path = Pod.resource.path(namespace: namespace, name: log.pod, subresource: "log")
      let query = "container=\(log.container)&previous=\(log.isPrevious)&tailLines=50000"
      let file = "logs/\(log.pod)/\(log.container)\(log.isPrevious ? "-before" : "").log"
      do {
        let text = try await client.getText("\(path)?\(query)")
        bundle.add(SecretRedactor.redact(text: text), path: file, maximumSize: share)
      } catch let error as KubernetesError where !error.affectsAllRequests {
        omissions.append("\(file): \(error.summary)")
      }
    }
    return omissions
  }
}

extension ResourceKind {
  /// Removes passwords from a list item, and restores the `apiVersion` and `kind` that list responses omit.
  fileprivate func sanitizedObject(from item: JSONValue) -> JSONValue {
    var object: JSONObject = ["apiVersion": .string(apiVersion), "kind": .string(kind)]
    for (name, value) in SecretRedactor.redact(item).objectValue ?? [:] { object[name] = value }
    return .object(object)
  }
}
