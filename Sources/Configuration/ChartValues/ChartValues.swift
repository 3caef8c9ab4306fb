package import KubernetesAPI
import KubernetesYAML
package import MetalLBAPI

/// A Helm values file, translated into a `MetalLB` resource, configuration resources, and installation options for the
/// operator.
///
/// Three layouts are supported, distinguished by their top-level keys:
/// - Values of the upstream chart, either at the top level or under the `metallb` key of a parent chart.
/// - The manifest flavor of a vendor pack, `manifests.metallb`, which has a list of addresses.
/// - The chart flavor of that pack, `charts.metallb-full`, which has named resources alongside chart values.
///
/// Each value is either translated, known to have no equivalent, or unknown. ``problems`` lists the last two groups by
/// path, except for the chart's own defaults. As in Helm, a null value is treated as absent.
package struct ChartValues: Sendable, Hashable {
  package var metalLB: MetalLB
  /// IPAddressPools, L2Advertisements and other objects in the values, ready to be applied.
  package var objects: [JSONValue] = []
  package var options = InstallOptions()
  package var problems: [ChartProblem] = []

  /// The operator installation options that have no equivalent in the MetalLB resource.
  package struct InstallOptions: Sendable, Hashable {
    /// The installation namespace from the values file, or nil to let the caller choose.
    package var namespace: String?
    /// The labels to set on the installation namespace.
    package var namespaceLabels: [String: String] = [:]
    package var controllerImage: String?
    package var speakerImage: String?
    package var frrImage: String?
    package var frrK8sImage: String?
    /// Environment variables of the operator's container, such as `METRICS_PORT`.
    package var environment: [String: String] = [:]
    /// Whether the API server rejects configuration changes while the webhooks are unavailable, or `nil` to use each
    /// webhook's default.
    package var validationFailurePolicy: WebhookFailurePolicy?

    package init() {}
  }

  /// Parses a values file.
  ///
  /// - Parameter namespace: The namespace of the resources, unless the file specifies another.
  /// - Throws: `YAMLError`, or `ChartProblem` if the file has no values or refers to external values. All other
  ///   errors are listed in ``problems``.
  package init(yaml text: String, namespace: String) throws {
    let file = try ValuesFile(yaml: text)
    var builder = ChartValuesBuilder()
    builder.problems = file.problems
    builder.read(file.values)
    builder.options.namespace = builder.options.namespace ?? file.namespace
    builder.objects += file.objects
    options = builder.buildOptions()
    let namespace = options.namespace ?? namespace
    metalLB = MetalLB(
      metadata: ObjectMeta(name: MetalLB.singletonName, namespace: namespace),
      spec: builder.buildSpec())
    objects = builder.objects.map { object in
      var object = object
      object[path: ["metadata", "namespace"]] = .string(namespace)
      return object
    }
    problems = builder.problems + builder.conflicts()
  }

  /// Whether the result can be installed. Warnings, such as ignored values, do not prevent installation.
  package var isUsable: Bool { problems.allSatisfy { !$0.isError } }
}
