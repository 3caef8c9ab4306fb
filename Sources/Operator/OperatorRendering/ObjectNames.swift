import MetalLBAPI

/// The component names, which are used for workloads, containers and service accounts.
package enum ComponentName {
  package static let controller = MetalLBComponent.controller.rawValue
  package static let speaker = MetalLBComponent.speaker.rawValue
  /// The DaemonSet that pulls a new image onto the nodes before the speakers restart with it.
  package static let speakerImage = "speaker-image"
  /// The DaemonSet that controls FRR on each node when the `frr-k8s` backend is used.
  package static let frrK8s = MetalLBComponent.frrK8s.rawValue
  /// The Deployment that validates frr-k8s configuration and removes the status objects of deleted nodes.
  package static let statusCleaner = MetalLBComponent.statusCleaner.rawValue
}

/// The names of Kubernetes objects that other components refer to.
package enum ObjectName {
  /// The ConfigMap that lists the interfaces excluded from layer 2 announcements. The speakers mount it.
  package static let excludedInterfacesConfigMap = "metallb-excludel2"
  /// The Secret with the gossip key. The controller creates it at startup, and the operator never renders it.
  package static let memberlistSecret = "metallb-memberlist"
  /// The optional, user-provided ConfigMap with gossip settings.
  package static let memberlistConfigMap = "metallb-memberlist-config"
  package static let webhookCertificateSecret = "metallb-webhook-cert"
  package static let speakerSecurityContextConstraints = "metallb-speaker"
  /// The ConfigMap with FRR's startup files.
  package static let frrStartupConfigMap = "frr-startup"
  package static let frrK8sWebhookSecret = "frr-k8s-webhook-server-cert"
  package static let frrK8sWebhookService = "frr-k8s-webhook-service"
  package static let frrK8sWebhookConfiguration = "frr-k8s-validating-webhook-configuration"
  /// The Secret with the token that PodMonitors use to scrape metrics.
  package static let metricsTokenSecret = "metrics-token"
  /// The ConfigMap with the installation-wide TLS settings, which the webhook server reads.
  package static let tlsConfigMap = "metallb-tls-config"
}

/// The bindings through which upstream's manifests grant permissions to the controller and the speakers. The operator
/// deletes them after it has replaced those workloads.
package enum SupersededBindings {
  package static let roleBindings = ["config-watcher", "controller", "pod-lister", "speaker"]
  package static let clusterRoleBindings = [
    "kube-rbac-proxy", "metallb-system:controller", "metallb-system:speaker",
  ]
}

/// The service accounts that are not named after a component.
package enum ServiceAccountName {
  package static let `operator` = "manager-account"
  package static let frrK8s = "frr-k8s-daemon"
  /// The webhook server's service account. It is separate because it has permissions that the controller does not need.
  package static let webhookServer = "webhook-server"
  /// The service account that PodMonitors use. Its only permission is to read metrics.
  package static let metricsReader = "metrics-reader"
  /// The account of OpenShift's Prometheus, in the namespace `openshift-monitoring`.
  static let openShiftPrometheus = "prometheus-k8s"
}

/// The field manager names for server-side apply.
package enum FieldManager {
  package static let renderedObjects = "metallb-operator"
  package static let status = "metallb-operator-status"
  /// The field manager that upstream's operator used before it switched to server-side apply.
  package static let legacyUpstream = "manager"
}

/// The label that the operator uses to find its objects and prune obsolete ones. The label is never part of a
/// workload's immutable selector, so a later version can change it.
package enum Inventory {
  package static let label = "metallb.io/inventory"

  /// Returns a label selector that matches all objects managed by the operator in the given namespace.
  package static func selector(namespace: String) -> String { "\(label)=\(namespace)" }
}

enum ObjectLabels {
  /// Returns the labels for objects that belong to the controller or the speaker.
  static func object(_ component: String) -> [String: String] {
    [
      "app": "metallb",
      "component": component,
      "app.kubernetes.io/managed-by": "Helm",
      "app.kubernetes.io/version": "v0.0.0",
      "helm.sh/chart": "metallb-0.0.0",
    ]
  }

  /// Returns a component's Pod labels, which also serve as its selector. They must never change, because selectors are
  /// immutable.
  static func pod(_ component: String) -> [String: String] {
    ["app": "metallb", "component": component]
  }

  /// Returns all labels of a component's Pod template: the selector, the labels by which scrape jobs select the Pods of
  /// upstream's chart, and the user's labels. The user's labels cannot override the selector.
  static func podTemplate(_ component: String, adding labels: [String: String]?) -> [String: String]
  {
    let recommended = [
      "app.kubernetes.io/name": "metallb", "app.kubernetes.io/component": component,
    ]
    return recommended.merging(labels ?? [:]) { $1 }.merging(pod(component)) { $1 }
  }

  /// The labels for objects that belong to frr-k8s.
  static let frrK8sObject = [
    "app": "frr-k8s",
    "app.kubernetes.io/component": "frr-k8s",
    "app.kubernetes.io/managed-by": "Helm",
    "app.kubernetes.io/version": "v0.0.27",
    "helm.sh/chart": "frr-k8s-0.0.27",
  ]

  /// The frr-k8s Pod labels, which also serve as the selector and must never change.
  static let frrK8sPod = ["app": "frr-k8s", "app.kubernetes.io/component": "frr-k8s"]

  /// The status cleaner's Pod labels, which also serve as the selector and must never change.
  static let statusCleanerPod = ["component": ComponentName.statusCleaner]
}
