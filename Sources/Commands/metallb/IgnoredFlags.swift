import ArgumentParser
import Logging

/// Upstream flags that have no counterpart here, including flags from later releases. They are accepted and ignored so
/// that upstream's manifests can start this binary.
struct IgnoredFlags: ParsableArguments {
  @Option(name: .customLong("pprof-bind-address")) var profilingAddress = ""

  @Argument(parsing: .allUnrecognized) var unknown: [String] = []

  func logWarnings(to logger: Logger) {
    if !profilingAddress.isEmpty {
      logger.warning(
        "--pprof-bind-address has no effect: profiling is not supported",
        metadata: ["address": "\(profilingAddress)"])
    }
    // The value is not logged, because it may be a secret.
    for flag in unknown.filter({ $0.hasPrefix("-") }).map({ $0.prefix { $0 != "=" } }) {
      logger.warning(
        "ignoring unknown flag", metadata: ["flag": "\(flag)"])
    }
  }
}
