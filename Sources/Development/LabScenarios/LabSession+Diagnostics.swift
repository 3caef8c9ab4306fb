internal import KubernetesAPI
internal import KubernetesClient
internal import LabCluster
internal import NetworkLab

extension LabSession {
  /// Returns diagnostics for a failed scenario: Pod states, warning events, and the last log lines of unready Pods and
  /// nodes.
  package func diagnostics() async -> String {
    var lines: [String] = []
    let pods = (try? await client.list(Pod.self).items) ?? []
    for pod in pods.sorted(by: { $0.namespacedName < $1.namespacedName }) {
      let states = (pod.status?.containerStatuses ?? []).map { status in
        "\(status.name) restarts=\(status.restartCount) \(status.state?.jsonText ?? "")"
      }
      lines.append(
        "pod \(pod.namespacedName) on \(pod.spec?.nodeName ?? "<none>") "
          + "\(pod.status?.phase ?? "?") ready=\(pod.isReady) \(states.joined(separator: "; "))")
    }
    let events = (try? await client.list(Event.self).items) ?? []
    for event in events where event.type == "Warning" {
      lines.append(
        "warning \(event.involvedObject.kind ?? "") \(event.involvedObject.name ?? "") "
          + "\(event.reason ?? ""): \(event.message ?? "")")
    }
    for pod in pods where !pod.isReady {
      for status in pod.status?.containerStatuses ?? [] {
        let path =
          "/api/v1/namespaces/\(pod.metadata.namespace ?? "")/pods/\(pod.metadata.name)/log"
          + "?tailLines=15&container=\(status.name)"
        lines.append("--- \(pod.namespacedName) \(status.name)")
        lines.append(
          (try? await client.withTimeout(.seconds(5)).getText(path)) ?? "no logs available")
      }
    }
    let nodes = (try? await client.list(Node.self).items) ?? []
    for node in topology.nodes.map(\.name)
    where nodes.first(where: { $0.metadata.name == node })?.condition("Ready") != .true {
      lines.append(cluster.logs(of: node))
    }
    return lines.joined(separator: "\n")
  }
}
