import ClusterModel
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import Reports

extension Inspector {
  /// Collects the files of a support bundle: the output of the other commands, objects, events, the nodes' rules, and
  /// logs. Secrets are not read, and ``BundleObjects`` selects what is collected of other objects.
  ///
  /// - Parameter sizeLimit: The maximum total size of all files, in bytes.
  /// - Throws: An error if the API server is unreachable or rejects the user's credentials.
  package func gatherSupportBundle(sizeLimit: Int) async throws -> SupportBundle {
    var bundle = SupportBundle(sizeLimit: sizeLimit)
    let reader = ClusterReader(client: client)
    let cluster = try await readSnapshot(using: reader)
    let namespace = cluster.location.namespace

    let status = try await self.status(queriesSpeakers: true)
    bundle.add(status.text(.plain, commands: commands).description, path: "status.txt")
    bundle.add(status.allProblemsText(.plain, commands: commands).description, path: "problems.txt")
    bundle.add(json: status.json(.nodes), path: "speakers.json")
    bundle.add(json: status.json(.services), path: "services.json")
    let (sessions, _) = try await self.sessions()
    bundle.add(sessions.text(.plain, isWide: true).description, path: "peers.txt")
    bundle.add(sessions.routesText(.plain, namespace: nil).description, path: "routes.txt")
    if let version = try? await client.getJSON("/version") {
      bundle.add(json: version, path: "kubernetes-version.json")
    }

    var omissions: [String] = []
    var objects = BundleObjects(namespace: namespace)
    for kind in try BundleObjects.kinds() {
      let scope = BundleObjects.installationKinds.contains(kind) ? namespace : nil
      do {
        let list = try await client.list(kind, namespace: scope, options: .init()) {
          // This only saves memory.
          var object = try $0.value()
          object[path: ["metadata", "managedFields"]] = JSONValue?.none
          return object
        }
        objects.add(list.items, of: kind)
      } catch let error as KubernetesError where !error.affectsAllRequests {
        if await !client.provesAbsence(error, of: kind) {
          omissions.append("objects/\(kind.plural).yaml: \(error.summary)")
          if kind == Pod.resource { omissions.append("logs: \(error.summary)") }
        }
      }
    }
    try objects.write(to: &bundle)
    // The speakers have the Linux capability to read nftables only if a feature needs it.
    if cluster.hasConnectionHandover || cluster.metalLB?.spec?.extensions?.requiresNftables == true
    {
      // Listing all rules takes a while on a busy node, and bundles are often gathered from such nodes.
      let responses = try await queryClient(for: cluster, timeout: .seconds(30))
        .send(cluster.queryableSpeakers.values.map { (speaker: $0, topics: [.rules]) })?.responses
      for node in cluster.queryableSpeakers.keys.sorted() {
        if let rules = responses?[node]?.rules {
          bundle.add(rules.map { "\(BundleText.line($0))\n" }.joined(), path: "rules/\(node).txt")
        } else {
          omissions.append("rules/\(node).txt: the speaker did not report its nftables rules")
        }
      }
    }
    omissions += try await add(objects.logs, in: namespace, to: &bundle)
    bundle.addOmissionsFile(including: omissions)
    return bundle
  }

  /// Adds logs, and returns a message for each log that could not be read.
  private func add(
    _ logs: [BundleObjects.Log], in namespace: String, to bundle: inout SupportBundle
  )
    async throws -> [String]
  {
    var omissions: [String] = []
    for (index, log) in logs.enumerated() {
      // Each log gets an equal share of the remaining space, so that a verbose log does not crowd out the others.
      let share = bundle.remainingBytes / (logs.count - index)
      let path = Pod.resource.path(namespace: namespace, name: log.pod, subresource: "log")
      // The kubelet starts each line with a timestamp, so a logged value cannot start a line.
      let query =
        "container=\(log.container)&previous=\(log.isPrevious)&timestamps=true&tailLines=50000"
      let file = "logs/\(log.pod)/\(log.container)\(log.isPrevious ? "-before" : "").log"
      do {
        let text = try await client.getText("\(path)?\(query)")
        bundle.add(text, path: file, maximumSize: share)
      } catch let error as KubernetesError where !error.affectsAllRequests {
        omissions.append("\(file): \(error.summary)")
      }
    }
    return omissions
  }
}
