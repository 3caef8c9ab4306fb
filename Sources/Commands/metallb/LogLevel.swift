import ArgumentParser
import Logging

/// The values of `--log-level`.
enum LogLevel: String, ExpressibleByArgument, CaseIterable {
  case all, debug, info, warn, error, none

  private var loggerLevel: Logger.Level {
    switch self {
    case .all: .trace
    case .debug: .debug
    case .info: .info
    case .warn: .warning
    case .error: .error
    case .none: .critical
    }
  }

  /// Configures this process to log JSON lines to standard output.
  func startLogging(label: String) -> Logger {
    let (level, isSilent) = (loggerLevel, self == .none)
    LoggingSystem.bootstrap { _ in
      if isSilent {
        SwiftLogNoOpLogHandler()
      } else {
        JSONLogHandler(logLevel: level)
      }
    }
    return Logger(label: label)
  }
}
