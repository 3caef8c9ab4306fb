package import Logging
package import ServiceLifecycle

extension ServiceGroup {
  /// Creates a group that identifies its services by type name in log messages. By default, ServiceLifecycle builds
  /// a description of each service from all its properties. That work would take a third of the time between
  /// process start and the first request.
  ///
  /// - Parameter gracePeriod: How long to wait for a graceful shutdown before canceling the services, or `nil` to
  ///   wait indefinitely.
  package init(running services: [any Service], gracePeriod: Duration? = nil, logger: Logger) {
    var configuration = ServiceGroupConfiguration(
      services: services.map { .init(service: $0, serviceName: "\(type(of: $0))") },
      logger: logger)
    configuration.maximumGracefulShutdownDuration = gracePeriod
    self.init(configuration: configuration)
  }
}
