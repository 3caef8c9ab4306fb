import ArgumentParser
import FRR
import MetalLBSpeaker

/// The BGP options of upstream's speaker.
struct BackendOptions: ParsableArguments {
  /// The debounce timeout in milliseconds. It is ignored, because simultaneous changes are batched without a delay.
  @Option(name: .customLong("bgp-debounce-timeout"))
  var debounceTimeout = environment("METALLB_BGP_DEBOUNCE_TIMEOUT")

  @Option(name: .customLong("frrk8s-namespace"))
  var frrK8sNamespace = environment("FRRK8S_NAMESPACE")

  @Flag(name: .customLong("frrk8s-secret-passthrough"))
  var passesSecretsThrough = false

  /// The value of `--host`. It is ignored, matching recent upstream versions.
  @Option var host = environment("METALLB_HOST")

  var bgpType: SpeakerOptions.BGPType {
    get throws {
      let text = environment("METALLB_BGP_TYPE")
      if text.isEmpty { return .native }
      guard let type = SpeakerOptions.BGPType(rawValue: text) else {
        throw ValidationError("METALLB_BGP_TYPE must be native, frr or frr-k8s, got '\(text)'.")
      }
      return type
    }
  }

  /// Returns the speaker's FRR settings.
  ///
  /// - Parameter level: This process's log level. It determines FRR's default log level.
  func frrOptions(logLevel level: LogLevel) throws -> FRROptions {
    var options = FRROptions()
    let (file, reloader) = (environment("FRR_CONFIG_FILE"), environment("FRR_RELOADER_PID_FILE"))
    if !file.isEmpty { options.configurationFile = file }
    if !reloader.isEmpty { options.reloaderPIDFile = reloader }
    options.logLevel = level.frrLogLevel
    let named = environment("FRR_LOGGING_LEVEL")
    if !named.isEmpty {
      guard let level = IntegratedConfiguration.LogLevel(rawValue: named) else {
        let levels = IntegratedConfiguration.LogLevel.allCases.map(\.rawValue)
        throw ValidationError(
          "FRR_LOGGING_LEVEL must be one of \(levels.joined(separator: ", ")), got '\(named)'.")
      }
      options.logLevel = level
    }
    options.frrK8sNamespace = frrK8sNamespace
    options.passesSecretsThrough = passesSecretsThrough
    return options
  }

  func validate() throws {
    let type = try bgpType
    guard debounceTimeout.isEmpty || Int(debounceTimeout) ?? 0 > 0 else {
      throw ValidationError(
        "--bgp-debounce-timeout must be a positive number of milliseconds, got '\(debounceTimeout)'."
      )
    }
    guard !passesSecretsThrough || type == .frrK8s && !frrK8sNamespace.isEmpty else {
      throw ValidationError(
        "--frrk8s-secret-passthrough requires METALLB_BGP_TYPE=frr-k8s and --frrk8s-namespace.")
    }
  }
}

extension LogLevel {
  fileprivate var frrLogLevel: IntegratedConfiguration.LogLevel {
    switch self {
    case .all, .debug: .debugging
    case .info: .informational
    case .warn: .warnings
    case .error: .errors
    case .none: .emergencies
    }
  }
}
