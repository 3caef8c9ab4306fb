import CoreMetrics
import Layer2Transport
import Logging

extension Layer2Daemon {
  /// Creates a daemon from the speaker's options. Throws if the excluded interfaces file or one of its regular
  /// expressions is invalid.
  convenience init(
    options: SpeakerOptions, metrics: any MetricsFactory, logger: Logger
  ) throws {
    let excluded = try ExcludedInterfacesFile(path: options.excludedInterfacesPath)
    if let warning = excluded.warning {
      logger.warning(
        "no interfaces are excluded from announcements",
        metadata: [
          LogKey.path: "\(options.excludedInterfacesPath)", LogKey.reason: "\(warning)",
        ])
    }
    var configuration = Configuration()
    configuration.excludedInterfaces = excluded.patterns
    try self.init(configuration: configuration, logger: logger, metricsFactory: metrics)
  }
}
