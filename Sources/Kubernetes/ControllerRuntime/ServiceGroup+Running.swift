package import Logging
package import ServiceLifecycle

extension ServiceGroup {
  /// Creates a group that identifies its services by type name in log messages. By default, ServiceLifecycle describes
  /// each service with all its properties, which accounts for a third of the time from process start to the first
  /// request.
  ///
  /// - Parameter gracePeriod: How long a graceful shutdown may take before the services are canceled, or `nil` for no limit.
  package init(running services: [any Service], gracePeriod: Duration? = nil, logger: Logger) {
    var configuration = ServiceGroupConfiguration(
      services: services.map { .init(service: $0, serviceName: "\(type(of: $0))") },
      logger: logger)
    configuration.maximumGracefulShutdownDuration = gracePeriod
    self.init(configuration: configuration)
  }
}
