import KubernetesAPI
import MetalLBAPI

/// Decides which of the manifest's accounts, permissions and network policies a cluster uses. An administrator may remove
/// the others.
struct InstallationUsage {
  /// The resources of other projects. The components do not need access to them unless their CRDs exist.
  private static let optionalResources =
    ["egressips", "infrastructures", "frrconfigurations", "frrnodestates"]
    + Monitors.kinds.map(\.plural)

  /// The objects in the cluster. A kind that could not be read has no entry.
  let live: [ResourceKind: [JSONValue]]
  let platform: Platform
  /// The operator's environment.
  let variables: [EnvVar]
  let usesFRRK8s: Bool
  let marksPodsNotReady: Bool

  func uses(account: String) -> Bool {
    let setting = variables.last { $0.name == "DEPLOY_SERVICEMONITORS" }?.value
    let isAutomatic = setting == "auto" || platform == .openshift && setting != "false"
    let hasServiceMonitors =
      setting == "true"
      || isAutomatic && hasCRD(Monitors.serviceMonitor.plural, group: Monitors.group)
    switch account {
    case ServiceAccountName.frrK8s: return usesFRRK8s
    case ServiceAccountName.openShiftPrometheus: return platform == .openshift && hasServiceMonitors
    case ServiceAccountName.metricsReader:
      return hasServiceMonitors
        || variables.contains(EnvVar(name: "DEPLOY_PODMONITORS", value: "true"))
    default: return true
    }
  }

  /// Returns whether a user has bound a ClusterRole that has one of the names.
  func bindsClusterRole(named names: [String]) -> Bool {
    [ClusterRoleBinding.resource, RoleBinding.resource].flatMap { live[$0] ?? [] }.contains {
      names.contains($0[path: ["roleRef", "name"]]?.stringValue ?? "")
    }
  }

  /// Returns whether a network policy selects Pods with these labels, which then need a policy that allows their traffic.
  func isolatesPods(labeled labels: [String: String]) throws -> Bool {
    try (live[NetworkPolicy.resource] ?? []).contains {
      try $0[path: ["spec", "podSelector"]]?.decode(LabelSelector.self).matches(labels) ?? true
    }
  }

  /// Returns whether a rule is needed, provided that its role is.
  func uses(_ rule: PolicyRule) -> Bool {
    let names = rule.resourceNames ?? []
    let group = rule.apiGroups?.first ?? ""
    if names == [NodeFailure.name] { return marksPodsNotReady }
    let installsFRRK8s =
      names == [ObjectName.frrK8sWebhookConfiguration]
      || rule.verbs.contains("create") && group == InstalledCRD.resource.group
    if installsFRRK8s { return usesFRRK8s }
    let optional = (rule.resources ?? []).filter { Self.optionalResources.contains($0) }
    return optional.isEmpty || group == frrK8sGroup && usesFRRK8s
      || optional.contains { hasCRD($0, group: group) }
  }

  private func hasCRD(_ plural: String, group: String) -> Bool {
    (live[InstalledCRD.resource] ?? []).contains { $0.namespacedName.name == "\(plural).\(group)" }
  }
}
