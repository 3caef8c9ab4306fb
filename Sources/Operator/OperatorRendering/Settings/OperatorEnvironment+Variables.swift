import MetalLBAPI

private typealias Problem = OperatorEnvironmentError.Problem

extension OperatorEnvironment {
  /// Reads the environment of the operator's container. Obsolete variables of upstream's manifests are ignored.
  package init(variables: [String: String]) throws(OperatorEnvironmentError) {
    var reader = VariableReader(variables: variables)
    // Legacy manifests call this variable WATCH_NAMESPACE.
    let namespace = reader.requiredValue("OPERATOR_NAMESPACE", fallback: "WATCH_NAMESPACE")
    let controller = reader.image("CONTROLLER_IMAGE", isRequired: true)
    let speaker = reader.image("SPEAKER_IMAGE", isRequired: true)
    let frr = reader.image("FRR_IMAGE", isRequired: false)
    let frrK8s = reader.image("FRRK8S_IMAGE", isRequired: false)
    let ports = reader.ports()
    let monitors = reader.monitors()
    let monitorLabels = reader.labels("MONITOR_LABELS")
    let prometheusRuleLabels = reader.labels("PROMETHEUSRULE_LABELS")
    let alerts = reader.alertOptions()
    let tls = reader.tlsOptions()
    let apiServerPort = reader.port("KUBERNETES_API_PORT")
    let servicePort = reader.port("KUBERNETES_SERVICE_PORT")
    let minimumVersion = reader.parse(
      "CNO_MIN_FRRK8S_VERSION", or: Problem.invalidVersion, SemanticVersion.init)
    let areUpstreamImages = reader.parse("UPSTREAM_IMAGES", or: Problem.invalidBoolean) { Bool($0) }
    let architectures = reader.parse(
      "IMAGE_ARCHITECTURES", or: Problem.invalidArchitectures, Architecture.parse(list:))
    guard let controller, let speaker, reader.problems.isEmpty else {
      throw OperatorEnvironmentError(problems: reader.problems)
    }
    self.init(
      namespace: namespace,
      images: Images(controller: controller, speaker: speaker, frr: frr, frrK8s: frrK8s),
      ports: ports)
    images.areUpstreamImages = areUpstreamImages ?? false
    images.architectures = architectures ?? []
    self.monitors = monitors
    serviceMonitorsAreOptional = reader.serviceMonitorsAreOptional
    createsPrometheusRules = reader.isEnabled("DEPLOY_PROMETHEUSRULES")
    self.monitorLabels = monitorLabels
    self.prometheusRuleLabels = prometheusRuleLabels
    self.alerts = alerts
    runbooksURL = reader.value("RUNBOOKS_URL") ?? Self.defaultRunbooksURL
    createsNetworkPolicies = !reader.isEnabled("DISABLE_NETWORK_POLICIES")
    ignoresExclusionLabel = reader.isEnabled("IGNORE_EXCLUDE_LB")
    self.additionalAPIServerPort = apiServerPort
    self.kubernetesServicePort = servicePort
    nameAffixes = NameAffixes(
      account: reader.value("SERVICE_ACCOUNT_NAME") ?? "", original: ServiceAccountName.operator)
    revision = reader.value("POD_TEMPLATE_HASH")
    self.tls = tls
    externalFRRK8sNamespace = reader.value("FRRK8S_EXTERNAL_NAMESPACE")
    usesNetworkOperatorFRRK8s = reader.isEnabled("DEPLOY_FRRK8S_FROM_CNO")
    minimumNetworkOperatorVersion = minimumVersion
  }
}

/// Reads environment variables and collects errors. An empty value is treated as unset.
private struct VariableReader {
  let variables: [String: String]
  var problems: [Problem] = []

  func value(_ name: String) -> String? {
    guard let value = variables[name], !value.isEmpty else { return nil }
    return value
  }

  /// Returns whether a flag is enabled. As in upstream, only the value `true` enables it.
  func isEnabled(_ name: String) -> Bool { variables[name] == "true" }

  /// Parses a variable. Returns `nil` if it is not set, or if `parser` rejects it, which is recorded as `problem`.
  mutating func parse<Value>(
    _ name: String, or problem: (String, String) -> Problem, _ parser: (String) -> Value?
  ) -> Value? {
    guard let text = value(name) else { return nil }
    if let parsed = parser(text) { return parsed }
    problems.append(problem(name, text))
    return nil
  }

  mutating func requiredValue(_ name: String, fallback: String) -> String {
    if let value = value(name) ?? value(fallback) { return value }
    problems.append(.missing(name))
    return ""
  }

  mutating func image(_ name: String, isRequired: Bool) -> ImageReference? {
    guard let text = value(name) else {
      if isRequired { problems.append(.missing(name)) }
      return nil
    }
    do {
      return try ImageReference(text)
    } catch {
      problems.append(.invalidImage(name: name, value: text, error))
      return nil
    }
  }

  mutating func port(_ name: String) -> Int? {
    parse(name, or: Problem.invalidPort) { Int($0).flatMap { 1...65535 ~= $0 ? $0 : nil } }
  }

  mutating func ports() -> OperatorEnvironment.Ports {
    var ports = OperatorEnvironment.Ports()
    let names: [(String, WritableKeyPath<OperatorEnvironment.Ports, Int>)] = [
      ("MEMBER_LIST_BIND_PORT", \.memberlist), ("METRICS_PORT", \.metrics),
      ("FRR_METRICS_PORT", \.frrMetrics), ("OPERAND_LIVENESS_PORT", \.liveness),
      ("FRRK8S_HTTPS_METRICS_PORT", \.frrK8sMetrics),
      ("FRRK8S_FRR_HTTPS_METRICS_PORT", \.frrK8sFRRMetrics),
    ]
    for (name, path) in names {
      if let port = port(name) { ports[keyPath: path] = port }
    }
    problems += ports.conflicts().map { .portConflict($0.first, $0.second, $0.port) }
    return ports
  }

  var serviceMonitorsAreOptional: Bool { variables["DEPLOY_SERVICEMONITORS"] == "auto" }

  mutating func monitors() -> OperatorEnvironment.Monitors {
    switch (isEnabled("DEPLOY_SERVICEMONITORS"), isEnabled("DEPLOY_PODMONITORS")) {
    case (false, false): return serviceMonitorsAreOptional ? .services : .none
    case (true, false): return .services
    case (false, true): return .pods
    case (true, true):
      problems.append(.mutuallyExclusive("DEPLOY_SERVICEMONITORS=true", "DEPLOY_PODMONITORS=true"))
      return .none
    }
  }

  /// Parses a comma-separated list of `key=value` pairs.
  mutating func labels(_ name: String) -> [String: String] {
    guard let text = value(name) else { return [:] }
    var labels: [String: String] = [:]
    for pair in text.split(separator: ",") {
      guard let match = pair.wholeMatch(of: /\s*([\w.\/-]+)=([\w.-]*)\s*/) else {
        problems.append(.invalidLabels(name: name, value: text))
        return [:]
      }
      labels[String(match.output.1)] = String(match.output.2)
    }
    return labels
  }

  mutating func alertOptions() -> OperatorEnvironment.AlertOptions {
    let names = value("DISABLED_ALERTS")?.split { $0 == "," || $0.isWhitespace } ?? []
    let disabled = Set(names.map(String.init))
    let unknown = disabled.subtracting(PrometheusRules.alertNames)
    if !unknown.isEmpty { problems.append(.unknownAlerts(unknown.sorted())) }
    return OperatorEnvironment.AlertOptions(
      disabled: disabled,
      exhaustedExcludedPools: pattern("EXHAUSTED_ALERT_EXCLUDE_POOLS"),
      usageExcludedPools: pattern("USAGE_ALERT_EXCLUDE_POOLS"),
      notAnnouncedExcludedPools: pattern("NOT_ANNOUNCED_ALERT_EXCLUDE_POOLS"))
  }

  /// Reads a regular expression. A syntax error would make Prometheus reject all of the rules.
  mutating func pattern(_ name: String) -> String? {
    parse(name, or: Problem.invalidPattern) { text -> String? in
      // RE2 has no lookaround, atomic groups, backreferences or possessive quantifiers.
      let hasUnsupportedSyntax = text.contains(/`|\(\?<?[=!>]|\\[1-9]|[*+?]\+/)
      return !hasUnsupportedSyntax && (try? Regex(text)) != nil ? text : nil
    }
  }

  mutating func tlsOptions() -> OperatorEnvironment.TLSOptions {
    var options = OperatorEnvironment.TLSOptions()
    options.cipherSuites = variables["TLS_CIPHER_SUITES"] ?? ""
    options.curvePreferences = variables["TLS_CURVE_PREFERENCES"] ?? ""
    options.minVersion = variables["TLS_MIN_VERSION"] ?? ""
    if !options.minVersion.isEmpty, !TLSNames.versions.contains(options.minVersion) {
      problems.append(.invalidTLSVersion(options.minVersion))
    }
    for name in options.cipherSuiteNames where !TLSNames.cipherSuites.contains(name) {
      problems.append(.unknownCipherSuite(name))
    }
    let curves = options.curvePreferences.split(separator: ",", omittingEmptySubsequences: false)
      .map { UInt16($0) }
    if !options.curvePreferences.isEmpty,
      Set(curves).count != curves.count
        || !curves.allSatisfy({ $0.map(TLSNames.curves.contains) ?? false })
    {
      problems.append(.invalidCurveList(options.curvePreferences))
    }
    return options
  }
}
