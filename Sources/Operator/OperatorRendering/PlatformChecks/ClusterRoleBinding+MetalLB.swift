package import KubernetesAPI

extension Binding where Scope == ClusterRole {
  /// The ServiceAccounts to which the binding grants the role of a MetalLB operator, controller or speaker.
  ///
  /// Anyone can give a workload MetalLB's names and labels, but only an administrator can write a ClusterRoleBinding. The
  /// binding's own name does not count, because Helm, kustomize and the Operator Lifecycle Manager change it.
  package var metalLBAccounts: [NamespacedName] {
    let role = roleRef.name
    let isRoleForUsers = role.contains("metallb-tools-") || role.contains("metrics-reader")
    guard !isRoleForUsers else { return [] }
    return (subjects ?? []).compactMap { subject in
      guard subject.kind == "ServiceAccount", let namespace = subject.namespace else { return nil }
      let account = subject.name
      // Other applications also have a controller, and can mention MetalLB in their names.
      let hasDistinctName =
        account.contains(ServiceAccountName.operator) || account.hasSuffix(ComponentName.speaker)
      // Upstream's chart lets the user name the accounts.
      let namesComponent = [ComponentName.controller, ComponentName.speaker].contains {
        account.contains($0) || role.hasSuffix($0)
      }
      let isMetalLB =
        hasDistinctName && role.contains("metallb") || namesComponent && metadata.hasMetalLBLabel
      return isMetalLB ? NamespacedName(namespace: namespace, name: account) : nil
    }
  }
}

extension ObjectMeta {
  /// Whether a label says that the object's application or chart is MetalLB itself.
  package var hasMetalLBLabel: Bool {
    let chart = labels["helm.sh/chart"]?.prefix { !$0.isNumber }
    return labels["app"] == "metallb" || labels["app.kubernetes.io/name"] == "metallb"
      || chart == "metallb-"
  }
}
