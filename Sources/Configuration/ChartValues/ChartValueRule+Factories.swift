import KubernetesAPI
import MetalLBAPI

/// Factories for common kinds of rules.
extension ChartValueRule {
  /// Returns a rule that passes the value to `read`.
  static func custom(_ path: String, _ read: @escaping Reader) -> ChartValueRule {
    ChartValueRule(path, .read(read))
  }

  /// Returns a rule for a value that has no effect. The reason is reported if the value differs from the default.
  static func ignored(_ path: String, default value: JSONValue, _ reason: String) -> ChartValueRule
  {
    ChartValueRule(path, .ignored(default: value, reason))
  }

  /// Returns a rule that copies a string value into an environment variable of the operator.
  static func environmentVariable(_ path: String, name: String) -> ChartValueRule {
    .custom(path) { builder, value, _ throws(ChartValueError) in
      let text = try value.requireStrings().joined(separator: ",")
      if !text.isEmpty { builder.options.environment[name] = text }
    }
  }

  static func port(_ path: String, variable name: String, defaultValue: Int) -> ChartValueRule {
    .custom(path) { builder, value, _ throws(ChartValueError) in
      let port = try value.requirePort()
      if port != defaultValue { builder.options.environment[name] = String(port) }
    }
  }

  static func image(
    _ path: String, _ component: ChartValuesBuilder.ImageComponent,
    _ part: any WritableKeyPath<ChartValuesBuilder.ImageParts, String?> & Sendable
  ) -> ChartValueRule {
    .custom(path) { builder, value, path throws(ChartValueError) in
      let text = try value.requireString()
      guard !text.isEmpty else { return }
      builder.images[component, default: .init()][keyPath: part] = text
      builder.images[component]?.path = path
    }
  }

  /// Returns a rule that passes a string value to `apply`, unless the string is empty.
  static func string(
    _ path: String, _ apply: @escaping @Sendable (inout ChartValuesBuilder, String) -> Void
  ) -> ChartValueRule {
    .custom(path) { builder, value, _ throws(ChartValueError) in
      let text = try value.requireString()
      if !text.isEmpty { apply(&builder, text) }
    }
  }

  static func flag(
    _ path: String, _ apply: @escaping @Sendable (inout ChartValuesBuilder, Bool) -> Void
  ) -> ChartValueRule {
    .custom(path) { builder, value, _ throws(ChartValueError) in
      apply(&builder, try value.requireBool())
    }
  }

  /// Returns a rule that decodes a value into a field of the MetalLB spec.
  ///
  /// - Parameter expected: The description of a valid value, for the error message.
  static func specField<Value: Decodable & Sendable>(
    _ path: String, _ field: any WritableKeyPath<MetalLB.Spec, Value?> & Sendable,
    _ expected: String
  ) -> ChartValueRule {
    .custom(path) { builder, value, _ throws(ChartValueError) in
      guard !value.isEmptyValue else { return }
      builder.spec[keyPath: field] = try value.require(Value.self, expected)
    }
  }

  /// Returns a rule that decodes a value into a Pod setting of one component.
  static func podSetting<Value>(
    _ path: String,
    _ component: any WritableKeyPath<MetalLB.Spec, MetalLB.ComponentConfig?> & Sendable,
    _ field: any WritableKeyPath<MetalLB.ComponentConfig, Value?> & Sendable, _ expected: String,
    _ decode: @escaping @Sendable (JSONValue) throws -> Value
  ) -> ChartValueRule {
    .custom(path) { builder, value, _ throws(ChartValueError) in
      guard !value.isEmptyValue else { return }
      var configuration = builder.spec[keyPath: component] ?? MetalLB.ComponentConfig()
      guard let setting = try? decode(value) else { throw ChartValueError("expected \(expected)") }
      configuration[keyPath: field] = setting
      builder.spec[keyPath: component] = configuration
    }
  }

  static func alwaysBlock(_ path: String) -> ChartValueRule {
    .custom(path) { builder, value, _ throws(ChartValueError) in
      let blocks = try value.requireStrings()
      if !blocks.isEmpty { builder.updateFRRK8sConfig { $0.alwaysBlock = blocks } }
    }
  }
}

extension ChartValuesBuilder {
  mutating func updateFRRK8sConfig(_ change: (inout MetalLB.FRRK8sConfig) -> Void) {
    var configuration = spec.frrk8sConfig ?? MetalLB.FRRK8sConfig()
    change(&configuration)
    spec.frrk8sConfig = configuration
  }
}
