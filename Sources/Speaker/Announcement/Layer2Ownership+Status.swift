package import KubernetesAPI
package import NetworkAddresses

extension Layer2Ownership {
  /// The desired state of this node's `ServiceL2Status` for a Service.
  package enum StatusWish: Sendable, Hashable {
    /// The node announces addresses. If owners are recorded, the object includes their terms.
    case announced(Layer2Announcement, terms: [IPAddress: Int64])
    /// The node owns addresses that are not announced at the moment.
    case kept([IPAddress: Int64])
    /// The object is deleted if it exists.
    case absent
    /// The object stays unchanged.
    case unchanged
  }

  /// Returns the desired state of the status object for a Service.
  ///
  /// - Parameter exists: Whether the Service exists.
  package func statusWish(
    of service: NamespacedName, exists: Bool, now: ContinuousClock.Instant
  ) -> StatusWish {
    let terms = owners.remembers(service) ? owners.terms(of: service) : nil
    switch self[service] {
    case .announced(let announcement):
      // An address that is being probed is not announced yet and needs no object. If owners are recorded, however, the
      // object is written immediately so that no other node takes the address.
      guard
        terms != nil || !addresses(of: service).isEmpty
          || !conflicts(of: service, now: now).isEmpty
      else { return .absent }
      return .announced(
        announcement, terms: (terms ?? [:]).filter { announcement.addresses.contains($0.key) })
    case .withheld(.otherNodeLeads), .yielded:
      // Keep the previous owner's object until the next owner has written its own.
      return terms?.isEmpty == false ? .unchanged : .absent
    case .withheld, .interfacesMissing:
      guard let terms, !terms.isEmpty else { return .absent }
      return .kept(terms)
    case nil:
      guard exists else { return .absent }
      // Recorded owners outlive this process.
      return isStopped && terms == nil ? .absent : .unchanged
    }
  }
}
