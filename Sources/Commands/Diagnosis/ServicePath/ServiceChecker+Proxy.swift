import ClusterModel
import KubernetesAPI

/// Checks the proxy that forwards the Service's traffic from the announcing nodes to the Pods.
extension ServiceChecker {
  /// kube-proxy ignores Services that have this label, regardless of its value.
  static let proxyNameLabel = "service.kubernetes.io/service-proxy-name"

  /// Checks the Service proxy on the layer 2 owner. Returns nil if there is no proxy Pod and no speaker reports a
  /// failure. K3s, for example, embeds kube-proxy and has no proxy Pod.
  func proxyCheck(owners: Layer2Owners) -> Finding? {
    guard let owner = owners.nodes.first?.name else { return nil }
    let found = service.ownerProxies
    // A terminating Pod may still exist alongside its replacement.
    let ready = Set(found.filter(\.pod.isReady).map(\.name))
    if let (pod, name) = found.first(where: { !ready.contains($0.name) }) {
      // A network plugin keeps forwarding while its agent restarts, so the test connections decide the result.
      let text = "\(name) is not ready on \(owner)"
      var check = Finding(
        at: .dataPlane, .warning, .proxyNotReady, text + pod.notReadyReasonSuffix,
        advice: [commands.inspectAdvice(for: pod)])
      if name == "kube-proxy" {
        check.state = .failed
        check.headline = text
      }
      return check
    }
    if let failure = proxyChecks(on: owners.nodes.map(\.name)).first { return failure }
    guard let first = found.min(by: { $0.name < $1.name }) else { return nil }
    if cluster.isStrictARPMissing {
      return Finding(
        at: .dataPlane, .warning, .strictARPMissing,
        ClusterRules.strictARPWarning, advice: [commands.enableStrictARPAdvice])
    }
    return Finding(at: .dataPlane, .ok, "the \(first.name) Pod is ready on \(owner)")
  }

  /// Reports kube-proxy failures on the announcing nodes. A failure makes the result inconclusive even if a test
  /// connection succeeded, because that connection may have used another node or a stale rule.
  func proxyChecks(on nodes: [String]) -> [Finding] {
    proxyProblems.filter { $0.nodes.contains(where: nodes.contains) }.prefix(3).map { finding in
      var finding = finding
      if finding.state == .failed { finding.headline = finding.message }
      finding.state = .warning
      return finding
    }
  }

  /// Reports a Service that kube-proxy ignores. Returns nil for other Services.
  ///
  /// - Parameter probes: The results of the speakers' probes, which show whether another proxy handles the Service.
  func proxyNameCheck(probes: [Finding]) -> Finding? {
    guard let name = service.service.metadata.labels[Self.proxyNameLabel] else { return nil }
    let connections = probes.filter { [.connection, .forwarding].contains($0.step) }.map(\.state)
    let text = "the label \(Self.proxyNameLabel)=\(name) hides the Service from the default proxy"
    guard !connections.contains(.ok), !probeReport.connectionAttempts.contains(where: \.isOpen)
    else {
      return Finding(at: .dataPlane, .ok, "\(text); another proxy forwards the traffic")
    }
    let unlabel = commands.kubectl(
      "label service \(service.name.name) \(Self.proxyNameLabel)-", in: namespace)
    let isFailed = connections.contains(.failed)
    return Finding(
      at: .dataPlane, isFailed ? .failed : .warning, .otherProxy, text,
      advice: [
        .command(
          unlabel, fixesProblem: isFailed,
          otherwise: "unless another proxy handles the Service, remove the label")
      ], headline: text)
  }
}
