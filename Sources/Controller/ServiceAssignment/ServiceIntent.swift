package import IPAllocation
package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// The address requirements of a Service, parsed from its spec, labels and annotations.
package struct ServiceIntent: Sendable, Hashable {
  /// The reason why a Service's address families cannot be determined.
  package enum FamilyError: Error, Sendable, Hashable {
    case noClusterIP
    /// The cluster IPs are `None` or malformed, two are in the same family, or there are more than two.
    case invalidClusterIPs([String])
    /// The policy is `RequireDualStack`, but there are fewer than two cluster IPs.
    case notDualStack
  }

  /// The reason why an address request is invalid.
  package enum RequestError: Error, Sendable, Hashable {
    case bothFieldAndAnnotation
    case invalidAddress(String)
    case tooManyAddresses([String])
    case sameFamily(IPAddress, IPAddress)
    /// The address count annotation has an invalid value.
    case invalidCount(String)
    case countWithSharingKey
    case countWithRequestedAddresses
  }

  /// The maximum number of addresses per family for one Service.
  static let maximumAddressesPerFamily = 16

  let annotations: ServiceAnnotations
  var families: Result<FamilyRequirement, FamilyError>
  var requestedAddresses: Result<[IPAddress], RequestError>
  /// The partial allocator request. ``allocatorRequest(_:addresses:)`` adds the families and requested addresses.
  private var baseRequest: ServiceRequest

  init(_ service: Service) {
    let spec = service.spec ?? Service.Spec()
    let annotations = ServiceAnnotations(service.metadata)
    self.annotations = annotations
    families = Result { () throws(FamilyError) in try Self.families(of: spec) }
    requestedAddresses = Result { () throws(RequestError) in
      try Self.requestedAddresses(loadBalancerIP: spec.loadBalancerIP, annotations: annotations)
    }
    baseRequest = ServiceRequest(
      service: ServiceKey(service.namespacedName), labels: service.metadata.labels,
      ports: (spec.ports ?? []).map(ServicePort.init),
      sharing: SharingIdentity(
        key: annotations.sharingKey ?? "",
        backendKey: Self.backendKey(of: spec)),
      families: .single(.ipv4),
      requestedPool: annotations.pool)
    baseRequest.addressesPerFamily =
      (try? Self.addressCount(in: annotations)) ?? Self.maximumAddressesPerFamily
    if let last = annotations.lastAddresses.flatMap(LastAddresses.init),
      last.service == service.namespacedName
    {
      baseRequest.preferredAddresses = last.addresses
    }
    // `externalIPs` count as a request only if the Service requests nothing else.
    if spec.externalIPs != nil, annotations.pool == nil, requestedAddresses == .success([]),
      addressLimit == 1
    {
      baseRequest.externalAddresses = service.parsedExternalIPs
    }
  }

  /// The addresses in the `last-addresses` annotation.
  var previousAddresses: [IPAddress] { baseRequest.preferredAddresses }

  /// The `externalIPs` that may count as a request, depending on their pool.
  var externalAddresses: [IPAddress] { baseRequest.externalAddresses }

  /// A digest of the properties that decide whether the Service can share an address, or `nil` if it has no sharing key.
  var sharingDigest: String? {
    baseRequest.sharing.map { sharing in
      let parts = [sharing.key, sharing.backendKey] + baseRequest.ports.map(\.description).sorted()
      return String(parts.joined(separator: "\n").utf8.stableHash, radix: 16)
    }
  }

  /// The number of addresses per family that the Service may keep. If the count annotation is invalid, this is the
  /// maximum, so that no address is lost.
  var addressLimit: Int { baseRequest.addressesPerFamily }

  private static func addressCount(in annotations: ServiceAnnotations) throws(RequestError) -> Int {
    guard let count = annotations.addressCount, 1...maximumAddressesPerFamily ~= count else {
      throw .invalidCount(annotations.rawAddressCount ?? "")
    }
    return count
  }

  var requestedPool: String? {
    get { baseRequest.requestedPool }
    set { baseRequest.requestedPool = newValue }
  }

  var isRestored: Bool {
    get { baseRequest.isRestored }
    set { baseRequest.isRestored = newValue }
  }

  var alternativePools: [String] {
    get { baseRequest.alternativePools }
    set { baseRequest.alternativePools = newValue }
  }

  /// Returns the allocator request for the given families and requested addresses. A Service that only prefers two
  /// families may request a single address.
  func allocatorRequest(
    _ families: FamilyRequirement, addresses: [IPAddress] = []
  ) -> ServiceRequest {
    var request = baseRequest
    request.families = families
    request.requestedAddresses = addresses
    if families.prefersDualStack, addresses.count == 1 {
      request.families = .single(addresses[0].family)
    }
    return request
  }

  /// Derives the families from the cluster IPs. In a single-stack cluster, `PreferDualStack` results in a single
  /// family.
  private static func families(of spec: Service.Spec) throws(FamilyError) -> FamilyRequirement {
    var texts = (spec.clusterIPs ?? []).filter { !$0.isEmpty }
    if texts.isEmpty, let single = spec.clusterIP, !single.isEmpty { texts = [single] }
    let isRequired = spec.ipFamilyPolicy == .requireDualStack
    guard !texts.isEmpty else { throw .noClusterIP }
    guard texts.count > 1 || !isRequired else { throw .notDualStack }
    let addresses = texts.compactMap { IPAddress($0) }
    guard addresses.count == texts.count, let first = addresses.first, addresses.count <= 2 else {
      throw .invalidClusterIPs(texts)
    }
    guard addresses.count == 2 else { return .single(first.family) }
    guard addresses[0].family != addresses[1].family else { throw .invalidClusterIPs(texts) }
    let primary: AddressFamily =
      switch spec.ipFamilies?.first {
      case .ipv4: .ipv4
      case .ipv6: .ipv6
      default: first.family
      }
    return spec.ipFamilyPolicy == .preferDualStack
      ? .preferDual(first: primary) : .requireDual
  }

  private static func requestedAddresses(
    loadBalancerIP field: String?, annotations: ServiceAnnotations
  ) throws(RequestError) -> [IPAddress] {
    let field = field.flatMap { $0.isEmpty ? nil : $0 }
    let annotation = annotations.addresses
    if try addressCount(in: annotations) > 1 {
      // Sharing is not supported with multiple addresses, because Services that share an address must be on the same
      // node.
      guard annotations.sharingKey == nil else {
        throw .countWithSharingKey
      }
      guard field == nil, annotation == nil else { throw .countWithRequestedAddresses }
    }
    guard field == nil || annotation == nil else { throw .bothFieldAndAnnotation }
    var texts: [String] = []
    if let field { texts = [field] }
    if let annotation {
      texts = annotation.split(separator: ",", omittingEmptySubsequences: false)
        .map(\.trimmingSpaces)
    }
    guard texts.count <= 2 else { throw .tooManyAddresses(texts) }
    let addresses = try texts.map { (text) throws(RequestError) in
      guard let address = IPAddress(text) else { throw .invalidAddress(String(text.prefix(100))) }
      return address.unmapped
    }
    if addresses.count == 2, addresses[0].family == addresses[1].family {
      throw .sameFamily(addresses[0], addresses[1])
    }
    return addresses
  }

  /// Returns the backend part of the sharing identity. Services with `externalTrafficPolicy: Local` may share an
  /// address only if they select the same Pods, because the Pods determine which nodes can receive traffic. A
  /// pool with `localSharing` lifts this restriction.
  private static func backendKey(of spec: Service.Spec) -> String {
    guard spec.externalTrafficPolicy == .local else { return "" }
    return (spec.selector ?? [:]).sorted { $0.key < $1.key }
      .map { "\($0.key)=\($0.value)" }.joined(separator: ",")
  }
}

extension ServiceKey {
  package init(_ name: NamespacedName) { self.init(namespace: name.namespace, name: name.name) }

  package var namespacedName: NamespacedName { NamespacedName(namespace: namespace, name: name) }
}

extension Service {
  var parsedExternalIPs: [IPAddress] {
    (spec?.externalIPs ?? []).prefix(Self.maximumExternalIPs).compactMap { IPAddress($0) }
  }
}

extension ServicePort {
  /// Converts a port. The API server has already validated its protocol and number.
  fileprivate init(_ port: Service.Port) {
    self.init(
      Transport(rawValue: port.effectiveProtocol.rawValue) ?? .tcp, UInt16(clamping: port.port))
  }
}

extension FamilyRequirement {
  /// Whether the Service prefers two families but can run with one.
  var prefersDualStack: Bool {
    switch self {
    case .preferDual: true
    case .single, .requireDual: false
    }
  }
}

extension ServiceIntent.FamilyError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .noClusterIP: "the Service has no cluster IP"
    case .invalidClusterIPs(let texts):
      "the cluster IPs \(texts) are invalid: expected one address, or one IPv4 and one IPv6 address"
    case .notDualStack:
      "ipFamilyPolicy is RequireDualStack, but the Service has fewer than two cluster IPs"
    }
  }
}

extension ServiceIntent.RequestError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .bothFieldAndAnnotation:
      "spec.loadBalancerIP and the annotation \(ServiceAnnotation.loadBalancerIPs.key) are mutually exclusive: remove one of them"
    case .invalidAddress(let text):
      "\"\(text)\" is not a valid IP address\(text.strayCharacterHint)"
    case .tooManyAddresses(let texts):
      "\(texts.count) addresses were requested: request one address, or one IPv4 and one IPv6 address"
    case .sameFamily(let first, let second):
      "\(first) and \(second) are in the same IP family: request at most one address per family"
    case .invalidCount(let text):
      "the annotation \(ServiceAnnotation.addressCount.key) has the invalid value \"\(text)\": must be a number between 1 and \(ServiceIntent.maximumAddressesPerFamily)"
    case .countWithSharingKey:
      "a Service with multiple addresses cannot share them: remove either the annotation \(ServiceAnnotation.addressCount.key) or \(ServiceAnnotation.allowSharedIP.key)"
    case .countWithRequestedAddresses:
      "a Service cannot request both specific addresses and an address count: remove either the annotation \(ServiceAnnotation.addressCount.key) or the requested addresses"
    }
  }
}
