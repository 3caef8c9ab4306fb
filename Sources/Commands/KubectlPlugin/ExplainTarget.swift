package import KubernetesAPI
package import NetworkAddresses

/// The object or address that is passed to `metallb explain`.
package enum ExplainTarget: Sendable, Hashable {
  case service(NamespacedName)
  case address(IPAddress)
  case pool(String)
  case node(String)
  case gateway(NamespacedName)

  /// Parses an argument such as `web`, `shop/web`, `svc/web`, an IP address, `pool/gold`, `node/worker-1` or
  /// `gateway/public`.
  ///
  /// - Parameter namespace: The namespace to use for a Service name that does not include one.
  package init(_ text: String, namespace: String) {
    if let address = IPAddress(text) {
      self = .address(address)
      return
    }
    let components = text.split(separator: "/", maxSplits: 1).map(String.init)
    guard components.count == 2 else {
      self = .service(NamespacedName(namespace: namespace, name: text))
      return
    }
    switch InspectedKind(name: components[0]) {
    case .pool: self = .pool(components[1])
    case .node: self = .node(components[1])
    case .gateway:
      self = .gateway(NamespacedName(namespace: namespace, name: components[1]))
    case .service:
      self = .service(NamespacedName(namespace: namespace, name: components[1]))
    case nil: self = .service(NamespacedName(namespace: components[0], name: components[1]))
    }
  }
}
