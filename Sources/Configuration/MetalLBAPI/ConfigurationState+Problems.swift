import KubernetesAPI

extension ConfigurationState {
  /// An error or a warning that a component reports about the configuration.
  package struct Problem: Codable, Sendable, Hashable {
    package struct Severity: OpenEnum {
      package static let error: Self = "Error"
      package static let warning: Self = "Warning"

      package let rawValue: String
      package init(rawValue: String) { self.rawValue = rawValue }
    }

    /// An object in MetalLB's namespace, or an entry in it.
    package struct Source: Codable, Sendable, Hashable {
      package var kind: String?
      package var name: String?
      package var entry: String?

      package init(kind: String?, name: String?, entry: String? = nil) {
        self.kind = kind
        self.name = name
        self.entry = entry
      }
    }

    package var severity: Severity
    /// The reason, which can be one that only a later version knows.
    package var reason: String?
    /// The source that has the problem, or nil if the component published only a message.
    package var source: Source?
    package var field: String?
    package var message: String

    package init(
      _ severity: Severity, reason: String? = nil, source: Source? = nil, field: String? = nil,
      message: String
    ) {
      self.severity = severity
      self.reason = reason
      self.source = source
      self.field = field
      self.message = message
    }

    /// Whether the component rejects the source. An unknown severity counts as a warning.
    package var isError: Bool { severity == .error }

    /// A value that is equal for two reports of one problem. It contains the message only if nothing else is known.
    package var identity: Self {
      var identity = self
      if source != nil { identity.message = "" }
      return identity
    }
  }

  /// The component's errors and warnings. Upstream's components and upstream's CRD have no `status.problems`, so each
  /// line of their messages becomes a problem without a source.
  package var problems: [Problem] {
    guard let status else { return [] }
    if let problems = status.problems { return problems }
    func lines(of text: String?) -> [String] {
      (text ?? "").split(separator: "\n").map(String.init)
    }
    var errors: [String] = []
    if status.result == .invalid {
      errors = lines(of: status.errorSummary)
      if errors.isEmpty { errors = ["the configuration is invalid"] }
    }
    let rejections = lines(of: frrRejection)
    let warnings = (status.conditions ?? []).filter {
      $0.type.hasSuffix("Warnings") && $0.status == .true
    }
    .flatMap { lines(of: $0.message) }
    let reason = MetalLBReason.rejectedByFRR.rawValue
    return errors.map {
      Problem(.error, reason: rejections.contains($0) ? reason : nil, message: $0)
    }
      + warnings.map { Problem(.warning, message: $0) }
  }
}
