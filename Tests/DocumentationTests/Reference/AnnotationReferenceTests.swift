import MetalLBAPI
import Testing

@Suite struct AnnotationReferenceTests {
  private typealias DocumentedKey = (name: String, place: String, description: String)

  private static func description(of annotation: ServiceAnnotation) -> String {
    switch annotation {
    case .addressPool:
      "Requests an address from the pool with this name, such as `production`. This also works for a pool with `autoAssign: false`."
    case .loadBalancerIPs:
      "Requests a specific address, such as `192.0.2.10`. For a dual-stack Service, list one IPv4 and one IPv6 address, separated by a comma. With `PreferDualStack`, one address is enough. The addresses must belong to a pool that the Service can use. Do not combine this annotation with `spec.loadBalancerIP`."
    case .allowSharedIP:
      "Allows Services with the same value to share an address. The value is a sharing key of your choice. The Services must use different ports, and must either all have `externalTrafficPolicy: Cluster` or select the same Pods. In a pool with `localSharing: Enabled`, `Local` Services can also select different Pods."
    case .allocatedFromPool:
      "Names the pool that the addresses of the Service come from. The controller sets this annotation. To request a pool, use `metallb.io/address-pool` instead."
    case .lastAddresses:
      "Records the most recent addresses of the Service, such as `default/web=192.0.2.10`. The controller sets this annotation, and [prefers these addresses](../concepts/address-allocation.md#released-addresses) when the Service is restored. It removes the annotation if the type of the Service changes. Upstream MetalLB ignores it."
    case .addressCount:
      "Requests several addresses of each IP family, from `\"1\"` to `\"16\"`. In layer 2 mode, MetalLB spreads the addresses across nodes, so that you can balance traffic with DNS. Cannot be combined with a request for specific addresses or with address sharing. Upstream MetalLB does not support this annotation."
    }
  }

  private static let otherAnnotations: [DocumentedKey] = [
    (
      "metallb.io/adopt", "on the ConfigMap `config`",
      "Set this to `\"true\"` to let the operator take over a ConfigMap that you created. The operator waits until every entry of the ConfigMap also exists as a custom resource. See [AddressPool and the ConfigMap](../configuration/addresspool.md)."
    ),
    (
      "metallb.io/force-takeover", "on the MetalLB resource",
      "Set this to `\"true\"` to let the operator replace the workloads of another installation even if some of their settings are lost. See [Keep custom settings](../installation/migration.md#keep-custom-settings)."
    ),
    (
      "metallb.io/keep-ready", "on Pods",
      "Set this to `\"true\"` to keep a Pod from being [marked as not ready](../operations/failover.md#stop-using-the-pods-of-a-failed-node) when its node fails."
    ),
  ]

  private static let internalAnnotations: [DocumentedKey] = [
    (
      "metallb.io/event-node", "on events",
      "The node that announces a Service, cannot announce it, or has failed."
    ),
    (
      "metallb.io/event-protocol", "on events",
      "The protocol of an announcement: `layer2` or `bgp`."
    ),
    (
      "metallb.io/event-cause", "on events",
      "A description of why the node cannot announce the Service."
    ),
    (
      "metallb.io/applied-hash", "on objects that the operator creates",
      "A hash of the content that the operator applied, before admission policies changed it. If you remove this annotation, the operator applies the object again."
    ),
    (
      "metallb.io/applied-image", "on DaemonSets and on the `speaker-image` Pods",
      "The image that the operator specified, before admission policies changed it."
    ),
    (
      "metallb.io/upstream-image", "on the speaker DaemonSet",
      "Marks a DaemonSet that runs upstream's image. A speaker does not pass its status objects to such a replacement."
    ),
    (
      "metallb.io/excluded-interfaces", "on speaker Pods",
      "A hash of `spec.extensions.excludedInterfaces`. It restarts the speakers when the list changes."
    ),
    (
      "metallb.io/query", "on ConfigurationState",
      "Contains a request from a command such as `metallb explain` to a speaker."
    ),
    (
      "metallb.io/response", "on ConfigurationState",
      "Contains the speaker's response to that request."
    ),
    (
      "metallb.io/bgp-sessions", "on ConfigurationState",
      "Contains the state of a speaker's BGP sessions for `metallb status` and `metallb peers`. It is absent with the frr-k8s backends."
    ),
    (
      "metallb.io/successors", "on ServiceL2Status",
      "Names the nodes that addresses move to next. `metallb rebalance` sets this annotation."
    ),
    (
      "metallb.io/exemption-pending", "on the speaker DaemonSet",
      "Present while the operator cannot read the nodes to decide whether [control plane nodes announce](../configuration/metallb.md#choose-the-nodes)."
    ),
    (
      "metallb.io/net-admin-rejected", "on the speaker DaemonSet",
      "Records why the API server rejected the `NET_ADMIN` capability of the speakers."
    ),
    (
      "metallb.io/net-bind-service-rejected", "on the speaker DaemonSet",
      "Records why the API server rejected the `NET_BIND_SERVICE` capability of the speakers."
    ),
    (
      "metallb.io/marking-inactive", "on the controller's Deployment",
      "Records [why the Pods of failed nodes are not marked](forecast.md#why-pods-are-not-marked) as not ready."
    ),
    (
      "metallb.io/priority-class-rejected", "on the operator's DaemonSets and Deployments",
      "Records why the API server rejected the default priority class of the Pods."
    ),
    (
      "metallb.io/requests-rejected", "on the operator's DaemonSets and Deployments",
      "Records why the API server rejected the default CPU and memory requests of the Pods."
    ),
    (
      "metallb.io/retry", "on the operator's DaemonSets and Deployments",
      "The operator changes this annotation when the API server stops rejecting the Pods, so that Kubernetes creates them immediately."
    ),
  ]

  private static let labels: [DocumentedKey] = [
    (
      "metallb.io/inventory", "on objects that the operator creates",
      "The namespace of the operator. The operator uses this label to find and delete objects that are no longer needed."
    ),
    (
      "metallb.io/version", "on the Deployments of the operator and the webhook server",
      "The version of the installed manifest, chart or bundle. `metallb install` changes only an installation of its own version."
    ),
    (
      "metallb.io/lost-conflict", "on pools, advertisements, BGPPeers and Communities",
      "The operator sets this annotation on a resource that has lost a conflict with another resource, and removes it once the conflict is resolved. The value names the winners, such as `IPAddressPool/gold`. Keep it in backups, so that the same resource wins after a restore."
    ),
    (
      "metallb.io/rendered-by", "on the ConfigMap `config`",
      "Has the value `metallb-operator` if the operator generates the ConfigMap from AddressPools. The operator does not modify a ConfigMap without this label."
    ),
    (
      "metallb.io/node", "on ServiceL2Status and ServiceBGPStatus",
      "The node that announces the Service."
    ),
    (
      "metallb.io/service-name", "on ServiceL2Status and ServiceBGPStatus",
      "The name of the Service."
    ),
    (
      "metallb.io/service-namespace", "on ServiceL2Status and ServiceBGPStatus",
      "The namespace of the Service."
    ),
    (
      "metallb.io/component-type", "on ConfigurationState",
      "The component that reports the state: `controller` or `speaker`."
    ),
    (
      "metallb.io/node-name", "on ConfigurationState",
      "The node of the speaker that reports the state."
    ),
    ("frrk8s.metallb.io/node", "on BGPSessionState", "The node that the session belongs to."),
    ("frrk8s.metallb.io/peer", "on BGPSessionState", "The router at the other end of the session."),
    ("frrk8s.metallb.io/vrf", "on BGPSessionState", "The VRF of the session."),
  ]

  private static let secretTypes: [DocumentedKey] = [
    (
      "metallb.io/floating-ip-hook", "as the type of a Secret",
      "Allows a [floating IP hook](../configuration/layer2.md#move-floating-ips-through-a-cloud-api) to send the contents of the Secret to the URL in its key `url`."
    )
  ]

  private static let serviceConditions: [DocumentedKey] = [
    (
      "metallb.io/AddressShareable", "in `status.conditions` of a Service with a sharing key",
      "Records a digest of the sharing key, ports and traffic policy with which the Service got its address. The reason is `SharingKeySet:` followed by the digest. After a restart, the controller uses it to find the Service whose change caused a conflict."
    )
  ]

  @Test func `Every annotation and label in the source code is described`() throws {
    let used = try SourceFile.all(containing: "metallb.io/")
      .flatMap { $0.captures(/"((?:\w+\.)*metallb\.io\/(?!v\d)[\w-]+)"/) }
    let described =
      [
        Self.otherAnnotations, Self.internalAnnotations, Self.labels, Self.secretTypes,
        Self.serviceConditions,
      ].joined().map(\.name)
    #expect(Set(used).subtracting(ServiceAnnotation.allCases.map(\.key)) == Set(described))
  }

  @Test func `The annotation reference is up to date`() throws {
    var page = ReferencePage(title: "Annotations and labels")
    page.add("This page lists the annotations and labels that MetalLB defines.")
    page.add("## Annotations on Services")
    page.add("For complete examples, see [Services](../configuration/services.md).")
    for annotation in ServiceAnnotation.allCases {
      page.addEntry(annotation.key, [], Self.description(of: annotation))
    }
    page.add("### Deprecated names")
    page.add(
      """
      The following names still work, but cause a `deprecatedAnnotation` event. To migrate, replace the prefix with \
      `metallb.io`. If a Service has both names, the `metallb.io` annotation takes precedence. The controller itself \
      replaces `ip-allocated-from-pool`, without an event.
      """)
    page.add(
      ServiceAnnotation.allCases.compactMap(\.deprecatedKey).map { "- `\($0)`" }.joined(
        separator: "\n"))
    func add(_ keys: [DocumentedKey]) {
      for key in keys { page.addEntry(key.name, [key.place], key.description) }
    }
    page.add("## Annotations on other objects")
    add(Self.otherAnnotations)
    page.add("## Conditions on Services")
    add(Self.serviceConditions)
    page.add("## Secret types")
    add(Self.secretTypes)
    page.add("## Labels")
    page.add(
      """
      MetalLB sets these labels. You can use them to select objects. For example, this command shows which node announces \
      the Service `web`:

      ```sh
      kubectl get servicel2statuses -n metallb-system -l metallb.io/service-name=web
      ```
      """)
    add(Self.labels)
    page.add("## Internal annotations")
    page.add(
      "MetalLB components use these annotations to exchange information. Do not edit them or depend on their format."
    )
    add(Self.internalAnnotations)
    try page.expectUpToDate(named: "annotations.md")
  }
}
