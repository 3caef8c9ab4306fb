extension ConfigurationState {
  /// A Service whose load balancer status is repeatedly overwritten by another client.
  package struct ContestedService: Codable, Sendable, Hashable {
    /// The Service, as `namespace/name`.
    package var service: String
    /// The field manager of the other client, if the Service records it.
    package var manager: String?

    package init(service: String, manager: String?) {
      self.service = service
      self.manager = manager
    }

    /// Returns a message that names the other clients and the fix.
    ///
    /// - Parameter namesServices: Whether the readers of the message may learn the names of the Services.
    package static func message(for conflicts: [ContestedService], namesServices: Bool = true)
      -> String
    {
      let managers = Set(conflicts.compactMap(\.manager)).sorted().map { "\"\($0)\"" }
      let writer = managers.isEmpty ? "" : " (field manager \(managers.joined(separator: ", ")))"
      let names = conflicts.prefix(3).map(\.service).joined(separator: ", ")
      let services =
        namesServices
        ? names + (conflicts.count > 3 ? " and other Services" : "")
        : "the Services that 'metallb status' lists"
      return """
        another controller\(writer) keeps overwriting the load balancer status of \(services), \
        which interrupts the announcement; \
        disable that controller, or set spec.loadBalancerClass in the MetalLB resource and \
        recreate the Services with the same spec.loadBalancerClass
        """
    }
  }

  /// The Services whose status is repeatedly overwritten by another client, as reported by the controller.
  package var contestedServices: [ContestedService] { status?.extensions?.contestedServices ?? [] }
}
