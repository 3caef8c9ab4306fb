package import Logging
package import ServiceLifecycle

extension ServiceGroup {
  /// A group that names its services for their types in log lines. The library would print each one with all its
  /// properties, which takes a third of the time until a process sends its first request.
  ///
  /// - Parameter grace: the time for a graceful shutdown, after which the services are cancelled; nil for no limit.
  package init(parts: [any Service], grace: Duration? = nil, logger: Logger) {
    var configuration = ServiceGroupConfiguration(
      services: parts.map { .init(service: $0, serviceName: "\(type(of: $0))") },
      logger: logger)
    configuration.maximumGracefulShutdownDuration = grace
    self.init(configuration: configuration)
  }
}
