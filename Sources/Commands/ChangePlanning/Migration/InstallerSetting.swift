import KubernetesAPI
import OperatorRendering

/// A setting of a Flux HelmRelease or an Argo CD Application that endangers the switch from upstream's chart.
package struct InstallerSetting: Sendable, Hashable, CustomStringConvertible {
  private static let helmRelease = ResourceKind(
    group: "helm.toolkit.fluxcd.io", version: "v2", kind: "HelmRelease", plural: "helmreleases")
  private static let application = ResourceKind(
    group: "argoproj.io", version: "v1alpha1", kind: "Application", plural: "applications")
  static let kinds = [helmRelease, application]

  /// The object, the field, its effect and the fix.
  package let description: String

  /// Returns the settings to change in an object, or none unless that object has installed upstream's controller.
  static func all(in object: RenderedObject, controller: RenderedObject) -> [InstallerSetting] {
    let found: [String] =
      switch object.resource {
      case helmRelease: problems(ofRelease: object, controller: controller)
      case application: problems(ofApplication: object, controller: controller)
      default: []
      }
    return found.map { InstallerSetting(description: "\(object): \($0)") }
  }

  private static func problems(ofRelease release: RenderedObject, controller: RenderedObject)
    -> [String]
  {
    let labels = controller.metadata.labels
    guard labels["\(helmRelease.group)/name"] == release.name.name,
      labels["\(helmRelease.group)/namespace"] == release.name.namespace
    else { return [] }
    let upgrade = release.spec["upgrade"] ?? [:]
    let hasRetries = (upgrade[path: ["remediation", "retries"]]?.integerValue ?? 0) != 0
    let remediates = hasRetries || upgrade[path: ["remediation", "remediateLastFailure"]] == true
    let onlyRetries = upgrade[path: ["strategy", "name"]] == "RetryOnFailure"
    let wasAppliedOnServer = controller.value["metadata"]?.elements("managedFields").contains {
      $0["manager"] == "helm-controller" && $0["operation"] == "Apply"
    }
    let appliesOnServer = wasAppliedOnServer == true && upgrade["serverSideApply"] != "disabled"
    let convertsAddressPools = labels["helm.sh/chart"]?.hasPrefix("metallb-0.13.") == true
    var problems: [String] = []
    if upgrade["disableHooks"] == true {
      problems.append(
        "spec.upgrade.disableHooks can make Helm delete the CRDs and all pools (remove it)")
    }
    if upgrade["cleanupOnFail"] == true {
      problems.append(
        "spec.upgrade.cleanupOnFail deletes MetalLB if the new Pods are not ready in time (remove it)"
      )
    }
    if remediates, !onlyRetries {
      problems.append(
        "spec.upgrade.remediation rolls back or uninstalls a partial migration (remove it)")
    }
    if upgrade["crds"] == "Skip" {
      problems.append("spec.upgrade.crds omits the CRD of the MetalLB resource (set it to Create)")
    }
    if appliesOnServer, convertsAddressPools {
      problems.append(
        "spec.upgrade.serverSideApply cannot replace the AddressPool CRD of version 0.13 (set it to disabled)"
      )
    }
    return problems
  }

  private static func problems(
    ofApplication application: RenderedObject, controller: RenderedObject
  ) -> [String] {
    // Before version 3, Argo CD tracks objects with a label. Outside its own namespace, names have a prefix.
    let metadata = controller.metadata
    let trackingID = metadata.annotations["argocd.argoproj.io/tracking-id"]
    let owner =
      trackingID.map { String($0.prefix { $0 != ":" }) }
      ?? metadata.labels["argocd.argoproj.io/instance"]
      ?? metadata.labels["app.kubernetes.io/instance"]
    let name = application.name
    guard owner == name.name || owner == "\(name.namespace)_\(name.name)" else { return [] }
    let policy = application.spec["syncPolicy"] ?? [:]
    var problems: [String] = []
    if let automated = policy["automated"], automated["enabled"] != false,
      automated["prune"] != true
    {
      problems.append(
        "spec.syncPolicy.automated leaves upstream's Pods, which block the new ones (set prune to true)"
      )
    }
    if policy.elements("syncOptions").contains("PruneLast=true") {
      problems.append(
        "spec.syncPolicy.syncOptions makes the old and the new Pods wait for each other (remove PruneLast)"
      )
    }
    return problems
  }
}
