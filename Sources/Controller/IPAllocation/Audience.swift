/// The readers of a message. It determines which Services the message may name.
package enum Audience: Sendable, Hashable {
  /// Readers of the controller's log, and users of commands that have read the Services with their own permissions.
  case administrator
  /// Readers of the events in a namespace.
  case tenant(namespace: String)

  func mayKnow(_ service: ServiceKey) -> Bool {
    self == .administrator || self == .tenant(namespace: service.namespace)
  }

  /// Returns the Service's name, or a description that does not identify the Service.
  package func name(of service: ServiceKey) -> String {
    mayKnow(service) ? "\(service)" : "a Service in another namespace"
  }
}
