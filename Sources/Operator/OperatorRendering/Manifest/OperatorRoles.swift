import KubernetesAPI
import MetalLBAPI

extension OperatorManifest {
  /// The name of the operator's ClusterRoleBinding and RoleBinding.
  package static let operatorRoleBindingName = "metallb-manager-rolebinding"
}

extension Roles {
  func operatorRoles() throws -> [RenderedObject] {
    let accounts = [ServiceAccountName.operator]
    let name = "metallb-manager-role"
    let binding = OperatorManifest.operatorRoleBindingName
    return try clusterRole(name, binding: binding, accounts: accounts, clusterRules)
      + role(name, binding: binding, accounts: accounts, namespaceRules)
  }

  private var clusterRules: [PolicyRule] {
    let webhooks = FRRK8sWebhook.resource
    var rules: [PolicyRule] = [
      // These rules are cluster-wide, because the operator also writes the status of objects in the wrong namespace.
      .allow(Verbs.read, "metallbs", "addresspools", group: metalLBGroup),
      .allow(["patch"], "metallbs/status", "addresspools/status", group: metalLBGroup),
      .allow(["update"], "metallbs/finalizers", group: metalLBGroup),
      .allow(["create", "patch"], "events"),
      // The platform check looks up the nodes' cloud provider and any other controllers that assign addresses to
      // Services.
      .allow(["list"], "nodes"),
      .allow(["list"], "daemonsets", "deployments", group: "apps"),
      // The operator reads the API server's ports for its network policies, and two ConfigMaps for the platform check.
      // These objects are in system namespaces. A Role there would not work, because kustomize would move it to the
      // installation's namespace.
      .allow(["get"], "endpointslices", group: "discovery.k8s.io", named: ["kubernetes"]),
      .allow(["get"], "configmaps", named: PlatformInfo.configMaps.map(\.name)),
      // The operator reports CRDs that another installer has replaced.
      .allow(
        Verbs.read, InstalledCRD.resource.plural, group: InstalledCRD.resource.group,
        named: InstalledCRD.names),
      .allow(
        ["create", "delete", "get", "patch"], webhooks.plural, group: webhooks.group,
        named: [ObjectName.frrK8sWebhookConfiguration]),
      // The list and watch verbs cannot be restricted to a name here.
      .allow(["list", "watch"], webhooks.plural, group: webhooks.group),
      .allow(["delete", "list"], "frrconfigurations", group: "frrk8s.metallb.io"),
      // Server-side apply includes the name in a create request, so `create` can be restricted to these names.
      .allow(
        ["create", "get", "patch"], CustomResourceDefinitions.resource.plural,
        group: CustomResourceDefinitions.resource.group,
        named: CustomResourceDefinitions.frrK8s.map { "\($0.plural).\(frrK8sGroup)" }),
      .allow(
        ["delete", "get"], ClusterRoleBinding.resource.plural,
        group: ClusterRoleBinding.resource.group,
        named: SupersededBindings.clusterRoleBindings),
    ]
    rules += nodeFailureRules + PolicyRule.authDelegationRules
    if platform == .openshift { rules += openShiftRules }
    return rules
  }

  /// The rules for the admission policies. The `bind` verb lets the operator grant the node failure role to the controller
  /// without holding that role's permissions itself.
  private var nodeFailureRules: [PolicyRule] {
    let (own, writing) = ([NodeFailure.name], ["create", "delete", "get", "patch"])
    let access = ClusterRole.resource.group
    let (policies, bindings) = (NodeFailure.policy, NodeFailure.policyBinding)
    return [
      .allow(["bind"], ClusterRole.resource.plural, group: access, named: own),
      .allow(writing, ClusterRoleBinding.resource.plural, group: access, named: own),
      .allow(["list", "watch"], ClusterRoleBinding.resource.plural, group: access),
      .allow(
        writing, policies.plural, bindings.plural, group: policies.group,
        named: own + [WriteRestrictions.name]),
      .allow(["list", "watch"], policies.plural, bindings.plural, group: policies.group),
    ]
  }

  private var openShiftRules: [PolicyRule] {
    let constraints = SecurityContextConstraints.resource
    let network = NetworkOperator.networkResource
    return [
      // Server-side apply includes the name in a create request, so `create` can be restricted to these names.
      .allow(
        ["create", "delete", "get", "patch"], constraints.plural, group: constraints.group,
        named: [ObjectName.speakerSecurityContextConstraints]),
      .allow(["list", "watch"], constraints.plural, group: constraints.group),
      .allow(
        Verbs.read, TLSProfile.resource.plural, NetworkOperator.clusterOperatorResource.plural,
        group: TLSProfile.resource.group),
      .allow(Verbs.read, network.plural, group: network.group),
      .allow(
        ["patch"], network.plural, group: network.group, named: [NetworkOperator.networkName]),
    ]
  }

  private var namespaceRules: [PolicyRule] {
    [
      .allow(Verbs.manage, "configmaps", "secrets", "services"),
      // The operator watches ServiceAccounts, because it restarts Pods whose ServiceAccount was recreated.
      .allow(["delete", "get", "list", "watch"], "serviceaccounts"),
      // The operator creates Pods only as dry runs, for example to check which priority classes the namespace admits.
      .allow(["create", "delete", "list"], "pods"),
      // The operator starts a second controller only if the quotas have room for it.
      .allow(["list"], "resourcequotas"),
      // The operator reads its Namespace, which is the owner of the cluster-scoped objects.
      .allow(["get"], "namespaces"),
      .allow(Verbs.manage, "daemonsets", "deployments", group: "apps"),
      .allow(Verbs.manage, "networkpolicies", group: "networking.k8s.io"),
      .allow(
        Verbs.manage, "podmonitors", "prometheusrules", "servicemonitors",
        group: Monitors.group),
      // Before it adopts a user's legacy ConfigMap, the operator checks that every entry has an equivalent custom
      // resource.
      configurationReadRule,
      // The operator annotates the resources that have lost a conflict.
      .allow(
        ["patch"], "addresspools", "bgpadvertisements", "bgppeers", "communities", "ipaddresspools",
        "l2advertisements", group: metalLBGroup),
      // The operator writes these statuses while no controller does.
      .allow(
        ["update"], "bfdprofiles/status", "bgpadvertisements/status", "bgppeers/status",
        "communities/status", "ipaddresspools/status", "l2advertisements/status",
        group: metalLBGroup),
      // Speakers use ConfigurationState objects to report that FRR has rejected their configuration.
      .allow(Verbs.read, "configurationstates", group: metalLBGroup),
      .allow(Verbs.lease, "leases", group: "coordination.k8s.io"),
      .allow(
        ["delete", "get"], RoleBinding.resource.plural, group: RoleBinding.resource.group,
        named: SupersededBindings.roleBindings),
      .allow(
        ["get"], Role.resource.plural, group: Role.resource.group, named: [ComponentName.controller]
      ),
    ]
  }
}
