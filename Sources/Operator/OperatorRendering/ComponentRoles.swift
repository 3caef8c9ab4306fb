import KubernetesAPI
import MetalLBAPI

extension Roles {
  func controllerRoles() throws -> [RenderedObject] {
    let name = ComponentName.controller
    return try clusterRole(
      "\(namespace):\(name)", accounts: [name],
      [
        .allow(Verbs.read, "namespaces", "nodes", "services"),
        .allow(["patch", "update"], "services/status"),
        .allow(["create", "patch"], "events"),
        .allow(Verbs.readAndWrite, "configurationstates", group: metalLBGroup),
        .allow(Verbs.update, "configurationstates/status", group: metalLBGroup),
        // The speakers report address conflicts in ServiceL2Status objects.
        .allow(Verbs.read, "servicel2statuses", group: metalLBGroup),
      ] + PolicyRule.clusterAddressRules(verbs: Verbs.read))
      + role(
        name, accounts: [name],
        [
          // The controller creates the Secret with the speakers' gossip key.
          .allow(Verbs.readAndWrite, "secrets"),
          .allow(Verbs.read, "configmaps"),
          .allow(["create", "patch"], "configmaps", named: [IPAddressPool.retentionConfigMapName]),
          .allow(["get"], "deployments", group: "apps", named: [name]),
          .allow(Verbs.lease, "leases", group: "coordination.k8s.io"),
          configurationReadRule,
          .allow(
            ["patch", "update"], "bfdprofiles/status", "bgpadvertisements/status",
            "bgppeers/status", "communities/status", "ipaddresspools/status",
            "l2advertisements/status", group: metalLBGroup),
        ])
  }

  /// Returns the ClusterRole that is bound to the controller while `nodeFailure: Fast` is set. See ``NodeFailure``.
  func nodeFailureRole() throws -> RenderedObject {
    try unboundClusterRole(
      NodeFailure.name,
      [
        .allow(["list", "watch"], "endpointslices", group: "discovery.k8s.io"),
        .allow(["patch"], "pods/status"),
      ])
  }

  func speakerRoles() throws -> [RenderedObject] {
    let name = ComponentName.speaker
    var rules: [PolicyRule] = [
      // A speaker checks whether its DaemonSet is being deleted. If so, the speaker withdraws its routes permanently.
      .allow(["get"], "daemonsets", group: "apps", named: [name]),
      .allow(
        ["create", "delete", "list", "update", "watch"], "bgpsessionstates",
        group: "frrk8s.metallb.io"),
      .allow(["update"], "bgpsessionstates/status", group: "frrk8s.metallb.io"),
    ]
    if platform == .openshift {
      let resource = SecurityContextConstraints.resource
      rules.append(
        .allow(
          ["use"], resource.plural, group: resource.group,
          named: [ObjectName.speakerSecurityContextConstraints]))
    }
    return try clusterRole(
      "\(namespace):\(name)", accounts: [name],
      [
        .allow(Verbs.read, "namespaces", "nodes", "services"),
        .allow(Verbs.read, "endpointslices", group: "discovery.k8s.io"),
        .allow(["create", "patch"], "events"),
        .allow(
          ["*"], "configurationstates", "configurationstates/status", "servicel2statuses",
          "servicel2statuses/status", group: metalLBGroup),
        .allow(
          ["create", "delete", "get", "list", "update", "watch"], "frrconfigurations",
          group: "frrk8s.metallb.io"),
        // Speakers read the status objects of frr-k8s, which may run in another namespace.
        .allow(Verbs.read, "bgpsessionstates", "frrnodestates", group: "frrk8s.metallb.io"),
      ])
      + role(
        "pod-lister", accounts: [name, ComponentName.controller],
        [
          .allow(Verbs.read, "pods", "secrets", "configmaps"),
          .allow(
            ["*"], "servicebgpstatuses", "servicebgpstatuses/status", group: metalLBGroup),
          configurationReadRule,
        ])
      + role(name, accounts: [name], rules)
  }

  /// The rule for reading the kinds that configure MetalLB.
  var configurationReadRule: PolicyRule {
    .allow(
      Verbs.read, "bfdprofiles", "bgpadvertisements", "bgppeers", "communities",
      "ipaddresspools", "l2advertisements", group: metalLBGroup)
  }
}

extension PolicyRule {
  /// Returns the rules for reading the Service CIDRs and the API server's addresses. Pools should not overlap either.
  static func clusterAddressRules(verbs: [String]) -> [PolicyRule] {
    [
      .allow(verbs, "servicecidrs", group: "networking.k8s.io"),
      .allow(verbs, "endpointslices", group: "discovery.k8s.io", named: ["kubernetes"]),
    ]
  }
}
