import ArgumentParser
import Glibc
import Logging
import OperatorRendering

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

  /// Configures this process to log JSON lines to standard output, and logs the version.
  func startLogging(label: String) -> Logger {
    let (level, isSilent) = (loggerLevel, self == .none)
    LoggingSystem.bootstrap { _ in
      if isSilent {
        SwiftLogNoOpLogHandler()
      } else {
        JSONLogHandler(logLevel: level)
      }
    }
    atexit { LogOutput.flush() }
    let logger = Logger(label: label)
    logger.info(
      "starting", metadata: ["component": "\(label)", "version": "\(ProductVersion.current)"])
    return logger
  }
}
