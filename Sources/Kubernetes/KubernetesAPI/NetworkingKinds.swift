/// `networking.k8s.io/v1 NetworkPolicy`.
package struct NetworkPolicy: KubernetesResource {
  package static let resource = ResourceKind(
    group: "networking.k8s.io", version: "v1", kind: "NetworkPolicy", plural: "networkpolicies")

  package var metadata: ObjectMeta
  package var spec: Spec?

  package struct Spec: Codable, Sendable, Hashable {
    package var podSelector: LabelSelector
    /// The directions that the policy restricts: `Ingress`, `Egress` or both.
    package var policyTypes: [String]?
    package var ingress: [Rule]?
    package var egress: [Rule]?

    package init(
      podSelector: LabelSelector, policyTypes: [String], ingress: [Rule]? = nil,
      egress: [Rule]? = nil
    ) {
      self.podSelector = podSelector
      self.policyTypes = policyTypes
      self.ingress = ingress
      self.egress = egress
    }

    /// Decodes a missing `podSelector` as an empty one, which selects all Pods.
    package init(from decoder: any Decoder) throws {
      let container = try decoder.container(keyedBy: CodingKeys.self)
      podSelector =
        try container.decodeIfPresent(LabelSelector.self, forKey: .podSelector) ?? LabelSelector()
      policyTypes = try container.decodeIfPresent([String].self, forKey: .policyTypes)
      ingress = try container.decodeIfPresent([Rule].self, forKey: .ingress)
      egress = try container.decodeIfPresent([Rule].self, forKey: .egress)
    }
  }

  package struct Rule: Codable, Sendable, Hashable {
    package var ports: [Port]?
    package var from: [JSONValue]?
    package var to: [JSONValue]?

    /// Creates a rule. If `ports` is `nil`, the rule allows all protocols and ports.
    package init(ports: [Port]? = nil) { self.ports = ports }
  }

  package struct Port: Codable, Sendable, Hashable {
    package var `protocol`: PortProtocol?
    package var port: IntOrString?

    /// Creates a port specification. If `port` is `nil`, it matches all ports of the protocol.
    package init(protocol: PortProtocol = .tcp, port: IntOrString? = nil) {
      self.protocol = `protocol`
      self.port = port
    }
  }

  package init(metadata: ObjectMeta, spec: Spec) {
    self.metadata = metadata
    self.spec = spec
  }
}
