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
        .allow(Verbs.read, "configurationstates", group: metalLBGroup),
        // The speakers report address conflicts in ServiceL2Status objects.
        .allow(Verbs.read, "servicel2statuses", group: metalLBGroup),
      ] + PolicyRule.clusterAddressRules(verbs: Verbs.read))
      + role(
        name, accounts: [name],
        [
          // The controller creates the Secret with the speakers' gossip key.
          .allow(["create"] + Verbs.read, "secrets"),
          // OpenShift requires `delete` for adding an owner reference.
          .allow(["delete", "patch"], "secrets", named: [ObjectName.memberlistSecret]),
          .allow(Verbs.readAndWrite, "configurationstates", group: metalLBGroup),
          .allow(Verbs.update, "configurationstates/status", group: metalLBGroup),
          .allow(Verbs.read, "configmaps"),
          .allow(["create", "patch"], "configmaps", named: [IPAddressPool.retentionConfigMapName]),
          .allow(["get"], "deployments", group: "apps", named: [name]),
          .allow(["create"], "leases", group: "coordination.k8s.io"),
          .allow(
            Verbs.lease, "leases", group: "coordination.k8s.io", named: ["metallb-controller"]),
          configurationReadRule,
          .allow(
            ["patch", "update"], "ipaddresspools/status", "l2advertisements/status",
            group: metalLBGroup),
          .allow(Verbs.read, "addresspools", group: metalLBGroup),
          .allow(
            ["update"], "addresspools/status", "bfdprofiles/status", "bgpadvertisements/status",
            "bgppeers/status", "communities/status", group: metalLBGroup),
        ])
  }

  /// Returns the ClusterRole that is bound to the controller while it marks Pods. See ``NodeFailure``.
  func nodeFailureRole() throws -> RenderedObject {
    try unboundClusterRole(
      NodeFailure.name,
      [
        .allow(["list", "watch"], "endpointslices", group: "discovery.k8s.io"),
        .allow(["get", "list"], "pods"),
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
      .allow(
        ["*"], "configurationstates", "configurationstates/status", "servicebgpstatuses",
        "servicebgpstatuses/status", "servicel2statuses", "servicel2statuses/status",
        group: metalLBGroup),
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
        .allow(Verbs.read, "configurationstates", "servicel2statuses", group: metalLBGroup),
        // The namespace of frr-k8s is not known at installation. `WriteRestrictions` narrows this rule.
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
          .allow(Verbs.read, "servicebgpstatuses", group: metalLBGroup),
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
  /// Returns the rules for reading the cluster's own addresses, which pools should not contain.
  static func clusterAddressRules(verbs: [String]) -> [PolicyRule] {
    [
      .allow(verbs, "servicecidrs", group: "networking.k8s.io"),
      .allow(verbs, "endpointslices", group: "discovery.k8s.io", named: ["kubernetes"]),
      .allow(verbs, "egressips", group: "k8s.ovn.org"),
      .allow(verbs, "infrastructures", group: "config.openshift.io"),
    ]
  }
}
