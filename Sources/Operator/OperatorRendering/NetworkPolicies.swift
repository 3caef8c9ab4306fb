package import KubernetesAPI

/// A destination that Pods in the namespace connect to. Destinations are restricted by port, not by host. Each feature
/// that makes outgoing connections has a case here and a rule in the network policies of its Pods.
enum EgressDestination: Sendable, Hashable {
  /// The API server on the given ports, or on any TCP port if the list is empty.
  case apiServer([Int])
  /// DNS servers, because the API server and other destinations may be configured by name.
  case dns(Platform)
  /// The `floatingIPHook` endpoints, on any TCP port. The port of the URL is not enough: if the endpoint is a Service,
  /// policies match its target port.
  case floatingIPEndpoints
  /// All protocols and ports.
  case all

  fileprivate var rule: NetworkPolicy.Rule {
    switch self {
    case .apiServer(let ports):
      return .init(ports: ports.isEmpty ? [.init()] : ports.map { .init(port: .int($0)) })
    case .floatingIPEndpoints: return .init(ports: [.init()])
    case .dns(let platform):
      // OpenShift's DNS Service maps port 53 to target port 5353, and some network plugins match on the target port.
      let ports = platform == .openshift ? [53, 5353] : [53]
      return .init(
        ports: ports.flatMap { port in
          ["UDP", "TCP"].map { .init(protocol: $0, port: .int(port)) }
        })
    case .all: return .init()
    }
  }
}

/// The egress that the controller's stored NetworkPolicy allows.
package struct ControllerEgress {
  package var apiServerPorts: [Int]
  package var allowsFloatingIPHooks: Bool

  /// Reads the rules, which are rendered in this order: the API server, DNS, and optionally the floating IP hooks.
  package init(policy: JSONValue) {
    let rules = policy[path: ["spec", "egress"]]?.arrayValue ?? []
    let ports = rules.first?["ports"]?.arrayValue ?? []
    apiServerPorts = ports.compactMap { try? $0["port"]?.decode(Int.self) }
    allowsFloatingIPHooks = rules.count > 2
  }
}

/// The NetworkPolicies for MetalLB's Pods. Each policy denies all traffic that it does not allow. The policies select
/// only MetalLB's Pods, because the namespace may be shared. Speakers use the host's network, where policies have no
/// effect.
enum NetworkPolicies {
  /// Returns the controller's network policy, which lets any client scrape the controller's metrics. The policy is
  /// rendered together with the workloads.
  static func controllerPolicy(_ input: RenderingInput) -> NetworkPolicy {
    policy(
      ComponentName.controller, namespace: input.namespace,
      podSelector: ObjectLabels.pod(ComponentName.controller),
      egress: [.apiServer(input.apiServerPorts), .dns(input.platform)]
        + (input.hasFloatingIPHooks ? [.floatingIPEndpoints] : []),
      ingressPorts: ["metricshttps"])
  }

  /// Returns the policy for a Pod that runs commands such as `metallb status`. The policy is needed if the namespace
  /// denies traffic by default. It selects the label that `kubectl run metallb-tools` sets.
  static func toolsPolicy(namespace: String) -> NetworkPolicy {
    policy(
      "metallb-tools", namespace: namespace, podSelector: ["run": "metallb-tools"], egress: [.all],
      ingressPorts: [])
  }

  static func policy(
    _ name: String, namespace: String, podSelector: [String: String], egress: [EgressDestination],
    ingressPorts: [IntOrString]
  ) -> NetworkPolicy {
    NetworkPolicy(
      metadata: ObjectMeta(name: name, namespace: namespace),
      spec: .init(
        podSelector: LabelSelector(matchLabels: podSelector), policyTypes: ["Egress", "Ingress"],
        ingress: ingressPorts.isEmpty ? nil : [.init(ports: ingressPorts.map { .init(port: $0) })],
        egress: egress.map(\.rule)))
  }
}

extension OperatorEnvironment {
  /// Returns the API server ports that the controller's network policy allows.
  ///
  /// - Parameter discovered: The ports of the API server's endpoints. Some network plugins evaluate policies against
  ///   these ports, and others against the port of the `kubernetes` Service.
  package func apiServerPorts(discovered: some Sequence<Int>) -> [Int] {
    var ports = Set(discovered)
    ports.formUnion(ports.isEmpty ? RenderingInput.defaultAPIServerPorts : [443])
    ports.formUnion([additionalAPIServerPort, kubernetesServicePort].compactMap(\.self))
    return ports.sorted()
  }
}
