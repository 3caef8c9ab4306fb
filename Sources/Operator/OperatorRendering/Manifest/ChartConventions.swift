package import KubernetesAPI
import KubernetesYAML
import MetalLBAPI

/// The parts of the Helm chart that commands also need at runtime.
package enum ChartConventions {
  /// The annotations that keep Helm, Argo CD and Flux from deleting a CRD or a Namespace that is no longer rendered.
  package static let retentionAnnotations = [
    "helm.sh/resource-policy": "keep", "argocd.argoproj.io/sync-options": "Prune=false",
    "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
    "kustomize.toolkit.fluxcd.io/prune": "disabled",
  ]

  /// Puts an object in the Argo CD sync wave before that of the `MetalLB` resource and of upstream's objects.
  ///
  /// In a migration, Argo CD then prunes upstream's speakers only when the operator is ready to replace them. It prunes
  /// waves in reverse order, so in a return, our controller is gone before upstream's controller is created.
  package static func inEarlySyncWave(_ object: JSONValue) -> JSONValue {
    var object = object
    object[path: ["metadata", "annotations", "argocd.argoproj.io/sync-wave"]] = "-1"
    return object
  }

  /// Adds the ``retentionAnnotations`` to an object.
  static func retained(_ object: JSONValue) -> JSONValue {
    var object = object
    for (key, value) in retentionAnnotations.sorted(by: { $0.key < $1.key }) {
      object[path: ["metadata", "annotations", key]] = .string(value)
    }
    return object
  }

  /// Returns the CRDs for a release in a namespace.
  package static func definitions(namespace: String) throws -> [(
    plural: String, definition: JSONValue
  )] {
    try CustomResourceDefinitions.packaged(namespace: namespace).map { plural, text in
      (plural, retained(inEarlySyncWave(try JSONValue(yaml: text))))
    }
  }

  /// The upstream chart values that map to environment variables of the operator.
  package static let variablesByValuePath = [
    "tls.cipherSuites": "TLS_CIPHER_SUITES", "tls.curvePreferences": "TLS_CURVE_PREFERENCES",
    "controller.tlsCipherSuites": "TLS_CIPHER_SUITES",
    "controller.tlsMinVersion": "TLS_MIN_VERSION",
    "tls.minVersion": "TLS_MIN_VERSION", "prometheus.metricsPort": "METRICS_PORT",
    "prometheus.podMonitor.enabled": "DEPLOY_PODMONITORS",
    "prometheus.serviceMonitor.enabled": "DEPLOY_SERVICEMONITORS",
    "prometheus.prometheusRule.enabled": "DEPLOY_PROMETHEUSRULES",
    "prometheus.prometheusRule.addressPoolExhausted.excludePools": "EXHAUSTED_ALERT_EXCLUDE_POOLS",
    "prometheus.prometheusRule.addressPoolUsage.excludePools": "USAGE_ALERT_EXCLUDE_POOLS",
    "networkpolicies.apiPort": "KUBERNETES_API_PORT",
    "controller.livenessProbe.port": "OPERAND_LIVENESS_PORT",
    "controller.readinessProbe.port": "OPERAND_LIVENESS_PORT",
    "speaker.livenessProbe.port": "OPERAND_LIVENESS_PORT",
    "speaker.readinessProbe.port": "OPERAND_LIVENESS_PORT",
    "speaker.memberlist.mlBindPort": "MEMBER_LIST_BIND_PORT",
    "speaker.frr.metricsPort": "FRR_METRICS_PORT", "speaker.ignoreExcludeLB": "IGNORE_EXCLUDE_LB",
  ]
}
