import KubernetesAPI
import MetalLBAPI

/// The operator's Deployment.
///
/// In the manifest and the chart, the Deployment has upstream's name, so that installing either operator replaces
/// the other. Selectors are immutable, so the Deployment must also keep upstream's selector. That selector matches
/// the Pods of many other operators, so all other objects select the Pods by ``podLabels``.
///
/// The Operator Lifecycle Manager (OLM) copies the Deployment's selector into the webhook Service. The bundle's
/// Deployment therefore needs a more specific selector, which in turn requires a different name. OLM deletes the
/// previous Deployment after an upgrade. OpenStack's installers wait for a Pod that has upstream's label and a name that
/// contains `metallb-operator-controller`, so the bundle keeps both.
package enum OperatorDeployment {
  package static let name = "metallb-operator-controller-manager"
  package static let bundleDeploymentName = "metallb-operator-controller"
  /// The labels that identify the operator's Pods. They are the selector in the bundle, and must never change.
  package static let podLabels = ObjectLabels.pod("operator")
  private static let upstreamLabels = ["control-plane": "controller-manager"]

  static func render(_ installation: OperatorManifest) -> Deployment {
    let (name, selector) =
      switch installation.packaging {
      case .manifest: (Self.name, upstreamLabels)
      case .lifecycleManager: (bundleDeploymentName, podLabels)
      }
    return installation.deployment(
      name, selector: selector, labels: podLabels.merging(upstreamLabels) { $1 },
      account: ServiceAccountName.operator, container: container(installation))
  }

  private static func container(_ installation: OperatorManifest) -> Container {
    var container = Container(name: "manager", image: installation.image.description)
    container.command = ["/manager"]
    container.args = arguments(installation)
    container.env = variables(installation)
    container.ports = [
      .tcp("webhook", WebhookServerNames.port), .tcp("metricshttps", metricsPort),
      .tcp("health", 8080),
    ]
    container.livenessProbe = .http(
      .init(path: "/healthz", port: 8080), .liveness, initialDelay: 15, period: 20)
    container.readinessProbe = .http(
      .init(path: "/readyz", port: 8080), .readiness, initialDelay: 1, period: 5)
    container.securityContext = .restricted()
    return container
  }

  /// The metrics port of the operator and the webhook server.
  static let metricsPort = 9120

  private static func arguments(_ installation: OperatorManifest) -> [String] {
    [
      "--enable-leader-election", "--metrics-addr=:\(metricsPort)",
      // With this flag, the operator restarts the webhook server when the TLS settings change, because the server reads
      // them only at startup.
      "--external-metallb-webhook-server",
    ] + installation.certificateArguments
  }

  private static func variables(_ installation: OperatorManifest) -> [EnvVar] {
    var named = installation.operatorVariables
    named["OPERATOR_NAMESPACE"] = nil
    return [
      EnvVar(name: "OPERATOR_NAMESPACE", fieldPath: "metadata.namespace"),
      EnvVar(name: "POD_NAME", fieldPath: "metadata.name"),
      EnvVar(name: "POD_TEMPLATE_HASH", fieldPath: "metadata.labels['pod-template-hash']"),
      .serviceAccount,
    ] + named.sorted { $0.key < $1.key }.map { EnvVar(name: $0.key, value: $0.value) }
  }
}

extension EnvVar {
  /// The environment variable that holds the Pod's service account name. A process uses this name to detect any
  /// prefix or suffix on the installation's object names. See `NameAffixes`.
  static let serviceAccount = EnvVar(
    name: "SERVICE_ACCOUNT_NAME", fieldPath: "spec.serviceAccountName")
}
