import ClusterConfiguration
package import ClusterModel
package import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

/// Checks that a Gateway's Service has the Gateway's addresses.
///
/// Gateway implementations copy these addresses to different Service fields. The advice is based on the field
/// rather than the implementation's name, so it also works for unknown implementations.
package struct GatewayChecker {
  /// `gateway.networking.k8s.io/v1 Gateway`.
  package static let resource = ResourceKind(
    group: "gateway.networking.k8s.io", version: "v1", kind: "Gateway", plural: "gateways")

  package let name: NamespacedName
  /// The IP addresses in `spec.addresses`. Hostnames and named addresses are omitted.
  let requestedAddresses: [IPAddress]
  /// The IP addresses in `status.addresses`, which clients use.
  private let publishedAddresses: [IPAddress]
  private let className: String?

  package init(_ name: NamespacedName, _ gateway: JSONValue) {
    self.name = name
    className = gateway[path: ["spec", "gatewayClassName"]]?.stringValue
    requestedAddresses = Self.addresses(in: gateway["spec"])
    publishedAddresses = Self.addresses(in: gateway["status"])
  }

  private static func addresses(in section: JSONValue?) -> [IPAddress] {
    (section?["addresses"]?.arrayValue ?? []).compactMap { entry in
      if let type = entry["type"], type != "IPAddress" { return nil }
      return entry["value"]?.stringValue.flatMap { IPAddress($0) }
    }
  }

  /// Returns whether a Service has one of the Gateway's addresses. Labels prove nothing, because any Service can have them.
  package func hasAddress(_ service: Service) -> Bool {
    service.ingressIPs.compactMap { IPAddress($0) }
      .contains(where: (requestedAddresses + publishedAddresses).contains)
  }

  /// The label selectors for finding a Gateway's Service. They cover the known Gateway implementations. A nil
  /// namespace means all namespaces.
  package var serviceSelectors: [(namespace: String?, labels: String)] {
    let envoy = "gateway.envoyproxy.io/owning-gateway"
    let own: [(namespace: String?, labels: String)] = [
      (name.namespace, "gateway.networking.k8s.io/gateway-name=\(name.name)"),
      (nil, "\(envoy)-name=\(name.name),\(envoy)-namespace=\(name.namespace)"),
      (name.namespace, "projectcontour.io/owning-gateway-name=\(name.name)"),
      (name.namespace, "istio.io/gateway-name=\(name.name)"),
    ]
    // With `mergeGateways`, Envoy Gateway creates one Service for all Gateways of a class.
    guard let className else { return own }
    return own + [(namespace: nil, labels: "\(envoy)class=\(className)")]
  }

  /// Returns one check for each requested address, or else a check of the addresses in the Gateway's status.
  package func checks(of service: Service, in cluster: ClusterSnapshot, commands: CommandBuilder)
    -> [Finding]
  {
    let assigned = service.ingressIPs.compactMap { IPAddress($0) }
    guard !requestedAddresses.isEmpty else {
      // The checks of the Service explain why it has no address.
      return assigned.isEmpty ? [] : [publishedAddressCheck(of: service, commands: commands)]
    }
    return requestedAddresses.map { address in
      let pool = cluster.configuration.pool(containing: address)
      if assigned.contains(address), pool != nil || !cluster.canReadPools {
        return Finding(
          at: .gateway, .ok, "the Service has the address \(address) of Gateway \(name)")
      }
      let (cause, advice) = diagnoseMissingAddress(
        address, pool: pool, service: service, cluster: cluster, commands: commands)
      return Finding(
        at: .gateway, .failed, .gatewayAddressMissing,
        "\(address) of Gateway \(name) is not announced: \(cause)",
        advice: advice, headline: "the address \(address) of its Gateway is not announced")
    }
  }

  private func publishedAddressCheck(of service: Service, commands: CommandBuilder) -> Finding {
    guard !hasAddress(service) else {
      return Finding(at: .gateway, .ok, "the Service has the address of Gateway \(name)")
    }
    let isPublished = !publishedAddresses.isEmpty
    return Finding(
      at: .gateway, isPublished ? .failed : .warning, .gatewayAddressMissing,
      isPublished
        ? "Gateway \(name) has the address \(publishedAddresses.commaSeparated), but the Service with its labels does not"
        : "Gateway \(name) has no IP address in its status, so the Service with its labels may not serve it",
      advice: [
        .nextStep(
          "inspect the Gateway",
          command: commands.kubectl(
            "describe gateways.\(Self.resource.group) \(name.name)", in: name.namespace))
      ], headline: "it does not have the address of its Gateway")
  }

  private func diagnoseMissingAddress(
    _ address: IPAddress, pool: ConfiguredPool?, service: Service, cluster: ClusterSnapshot,
    commands: CommandBuilder
  ) -> (cause: String, advice: [Advice]) {
    guard cluster.canReadPools else { return ("the Service does not have it", []) }
    guard let pool else {
      return (
        "it is not in any pool",
        [.nextStep("add the address to a pool, or use an address of a pool")]
      )
    }
    if service.externalAddresses.contains(address) {
      let recreate = Advice.nextStep(
        "delete the Service, so that the Gateway implementation recreates it and it gets the address",
        command: commands.kubectl(
          "delete service \(service.metadata.name)", in: service.metadata.namespace))
      guard pool.extensions.externalIPs == .request else {
        return (
          "the implementation passes it in spec.externalIPs, which pool \(pool.name) ignores",
          [commands.allowExternalIPsAdvice(for: pool), recreate]
        )
      }
      guard !service.ingressIPs.isEmpty else { return ("the Service has no address yet", []) }
      return ("the Service keeps the address that it got first", [recreate])
    }
    guard service.spec?.loadBalancerIP.flatMap({ IPAddress($0) }) != address else {
      return ("the Service requests it, but has not received it", [])
    }
    let annotations: JSONValue = .strings([
      ServiceAnnotation.loadBalancerIPs.key: requestedAddresses.commaSeparated
    ])
    let patch: JSONValue = [
      "spec": ["addresses": .null, "infrastructure": ["annotations": annotations]]
    ]
    return (
      "the implementation does not pass it to the Service",
      [
        .nextStep(
          "request the addresses in spec.infrastructure.annotations instead of spec.addresses; for two IP families, the Service must also be dual-stack",
          command: commands.mergePatch(
            "gateways.\(Self.resource.group) \(name.name)", in: name.namespace, patch))
      ]
    )
  }
}
