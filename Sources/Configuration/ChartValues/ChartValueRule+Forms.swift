import KubernetesAPI
import MetalLBAPI

/// Factories for common kinds of rows.
extension ChartValueRule {
  /// A string value that sets an environment variable of the operator.
  static func environmentVariable(_ path: String, _ name: String) -> ChartValueRule {
    .init(
      path,
      .read { builder, value, _ throws(ChartValueError) in
        let text = try value.requireStrings().joined(separator: ",")
        if !text.isEmpty { builder.options.environment[name] = text }
      })
  }

  static func port(_ path: String, _ name: String, defaultValue: Int) -> ChartValueRule {
    .init(
      path,
      .read { builder, value, _ throws(ChartValueError) in
        let port = try value.requirePort()
        if port != defaultValue { builder.options.environment[name] = String(port) }
      })
  }

  static func image(
    _ path: String, _ component: ChartValuesBuilder.ImageComponent,
    _ part: any WritableKeyPath<ChartValuesBuilder.ImageParts, String?> & Sendable
  ) -> ChartValueRule {
    .init(
      path,
      .read { builder, value, path throws(ChartValueError) in
        let text = try value.requireString()
        guard !text.isEmpty else { return }
        builder.images[component, default: .init()][keyPath: part] = text
        builder.images[component]?.path = path
      })
  }

  static func flag(
    _ path: String, _ field: any WritableKeyPath<ChartValuesBuilder, Bool> & Sendable
  ) -> ChartValueRule {
    .init(
      path,
      .read { builder, value, _ throws(ChartValueError) in
        builder[keyPath: field] = try value.requireBool()
      })
  }

  static func nodeSelector(
    _ path: String, _ field: any WritableKeyPath<MetalLB.Spec, [String: String]?> & Sendable
  ) -> ChartValueRule {
    .init(
      path,
      .read { builder, value, _ throws(ChartValueError) in
        guard !value.isEmptyValue else { return }
        builder.spec[keyPath: field] = try value.require(
          [String: String].self, "a map of labels with string values")
      })
  }

  static func tolerations(
    _ path: String, _ field: any WritableKeyPath<MetalLB.Spec, [Toleration]?> & Sendable
  ) -> ChartValueRule {
    .init(
      path,
      .read { builder, value, _ throws(ChartValueError) in
        guard !value.isEmptyValue else { return }
        builder.spec[keyPath: field] = try value.require([Toleration].self, "a list of tolerations")
      })
  }

  /// A Pod setting for one component.
  static func podSetting<Value>(
    _ path: String,
    _ component: any WritableKeyPath<MetalLB.Spec, MetalLB.ComponentConfig?> & Sendable,
    _ field: any WritableKeyPath<MetalLB.ComponentConfig, Value?> & Sendable, _ expected: String,
    _ decode: @escaping @Sendable (JSONValue) throws -> Value
  ) -> ChartValueRule {
    .init(
      path,
      .read { builder, value, _ throws(ChartValueError) in
        guard !value.isEmptyValue else { return }
        var configuration = builder.spec[keyPath: component] ?? MetalLB.ComponentConfig()
        do {
          configuration[keyPath: field] = try decode(value)
        } catch {
          throw ChartValueError("expected \(expected)")
        }
        builder.spec[keyPath: component] = configuration
      })
  }

  static func alwaysBlock(_ path: String) -> ChartValueRule {
    .init(
      path,
      .read { builder, value, _ throws(ChartValueError) in
        let blocks = try value.requireStrings()
        if !blocks.isEmpty { builder.updateFRRK8sConfig { $0.alwaysBlock = blocks } }
      })
  }
}

extension ChartValuesBuilder {
  mutating func updateFRRK8sConfig(_ change: (inout MetalLB.FRRK8sConfig) -> Void) {
    var configuration = spec.frrk8sConfig ?? MetalLB.FRRK8sConfig()
    change(&configuration)
    spec.frrk8sConfig = configuration
  }
}
