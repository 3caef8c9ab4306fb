package import KubernetesAPI
import NetworkAddresses

/// A port of a Service or an EndpointSlice. The name links the two.
package struct NamedPort: Hashable, Sendable {
  package var name: String
  package var port: HostPort

  /// Returns nil if the number or the protocol is invalid.
  init?(name: String?, protocol portProtocol: PortProtocol?, number: Int?) {
    guard let transport = HostPort.Transport(portProtocol ?? .tcp),
      let number = number.flatMap(UInt16.init(exactly:)), number > 0
    else { return nil }
    self.name = name ?? ""
    port = HostPort(transport, number)
  }
}

/// The part of an EndpointSlice to which kube-proxy translates connections.
package struct BackendSlice: Hashable, Sendable {
  struct Endpoint: Hashable {
    var address: IPAddress
    var node: String?
    /// If false, the endpoint is terminating and still serves.
    var isReady: Bool
  }

  /// Few slices have topology hints, so the others take no space for them.
  private enum Routing: Hashable {
    case plain([NamedPort])
    indirect case hinted([NamedPort], [IPAddress: EndpointSlice.Hints])
  }

  var endpoints: [Endpoint] = []
  private let routing: Routing

  var ports: [NamedPort] {
    switch routing {
    case .plain(let ports), .hinted(let ports, _): ports
    }
  }

  /// The topology hints of the endpoints that have any.
  var hints: [IPAddress: EndpointSlice.Hints] {
    if case .hinted(_, let hints) = routing { hints } else { [:] }
  }

  /// - Parameter ports: The slice's `namedPorts`. Many slices can share this array.
  package init(_ slice: EndpointSlice, ports: [NamedPort]) {
    var hints: [IPAddress: EndpointSlice.Hints] = [:]
    endpoints.reserveCapacity(slice.endpoints?.count ?? 0)
    for endpoint in slice.endpoints ?? [] {
      let conditions = endpoint.conditions
      let isReady = conditions?.ready ?? true
      guard isReady || conditions?.serving != false && conditions?.terminating == true,
        let address = endpoint.addresses.first.flatMap({ IPAddress($0) }),
        slice.addressType == address.family.description
      else { continue }
      endpoints.append(Endpoint(address: address, node: endpoint.nodeName, isReady: isReady))
      hints[address] = endpoint.hints
    }
    routing = hints.isEmpty ? .plain(ports) : .hinted(ports, hints)
  }
}

extension EndpointSlice {
  package var namedPorts: [NamedPort] {
    (ports ?? []).compactMap { NamedPort(name: $0.name, protocol: $0.protocol, number: $0.port) }
  }
}

extension Service {
  /// The labels with which kube-proxy ignores a Service.
  private static let unproxiedLabels = [
    "service.kubernetes.io/service-proxy-name", "service.kubernetes.io/headless",
  ]

  package var namedPorts: [NamedPort] {
    (spec?.ports ?? []).compactMap {
      NamedPort(name: $0.name, protocol: $0.protocol, number: $0.port)
    }
  }

  /// The ports for which kube-proxy chooses among the Pods of all nodes at random, so that a ``Bypass`` may choose
  /// instead.
  package var bypassablePorts: [NamedPort] {
    guard spec?.externalTrafficPolicy != .local, spec?.sessionAffinity != "ClientIP",
      Self.unproxiedLabels.allSatisfy({ metadata.labels[$0] == nil }),
      status?.loadBalancer?.ingress?.contains(where: { $0.ipMode == "Proxy" }) != true
    else { return [] }
    return namedPorts
  }
}
