package import KubernetesAPI
package import MetalLBAPI

/// The objects that `PodMarking` needs in addition to the workloads. The controller can update Pod status only while it
/// marks Pods, and an admission policy limits these updates to setting `Ready=False`.
///
/// The ClusterRole is part of the installation and is initially unbound. The operator is allowed to bind this one
/// role. It therefore needs no permission to update Pod status itself or to grant other roles. The ClusterRole,
/// the policy and their two bindings all have the same name.
package enum NodeFailure {
  /// The ValidatingAdmissionPolicy kind. Kubernetes 1.30 and later serve it as `admissionregistration.k8s.io/v1`.
  package static let policy = ResourceKind(
    group: "admissionregistration.k8s.io", version: "v1", kind: "ValidatingAdmissionPolicy",
    plural: "validatingadmissionpolicies", isNamespaced: false)
  package static let policyBinding = ResourceKind(
    group: "admissionregistration.k8s.io", version: "v1",
    kind: "ValidatingAdmissionPolicyBinding", plural: "validatingadmissionpolicybindings",
    isNamespaced: false)
  /// The kinds of the rendered objects.
  package static let kinds = [policy, policyBinding, ClusterRoleBinding.resource]
  package static let name = "metallb-node-failure"

  /// Renders the admission policy, its binding and the ClusterRoleBinding. The policy comes first, so that the
  /// controller never has unrestricted permission to update Pod status.
  static func render(_ input: RenderingInput) throws -> [RenderedObject] {
    guard input.podMarking != nil else { return [] }
    let name = input.environment.nameAffixes(Self.name)
    let account = input.environment.nameAffixes(ComponentName.controller)
    let binding = ClusterRoleBinding(
      metadata: ObjectMeta(name: name), roleRef: RoleReference(kind: "ClusterRole", name: name),
      subjects: [Subject(kind: "ServiceAccount", name: account, namespace: input.namespace)])
    return [
      clusterScopedObject(
        policy, name: name,
        spec: [
          "failurePolicy": "Fail",
          "matchConstraints": [
            "resourceRules": [
              [
                "apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"],
                "resources": ["pods/status"], "scope": "*",
              ]
            ],
            // Spell out the API server's defaults, because server-side apply treats `matchConstraints` as atomic.
            "matchPolicy": "Equivalent", "namespaceSelector": [:], "objectSelector": [:],
          ],
          "matchConditions": [
            [
              "name": "controller",
              "expression": .string(
                "request.userInfo.username == 'system:serviceaccount:\(input.namespace):\(account)'"
              ),
            ]
          ],
          "validations": .array(
            validations.map { ["expression": .string($0), "message": .string($1)] }),
        ]),
      clusterScopedObject(
        policyBinding, name: name,
        spec: ["policyName": .string(name), "validationActions": ["Deny"]]),
      try RenderedObject(binding),
    ]
  }

  /// Makes the controller mark Pods, with a second replica that survives if the leader's node fails.
  static func enable(_ marking: PodMarking, in spec: inout Deployment.Spec) {
    spec.replicas = 2
    // One replica is enough during a rollout, which then needs no room for a third Pod.
    spec.strategy?["rollingUpdate"] = ["maxSurge": 0, "maxUnavailable": 1]
    spec.template.spec.containers?[0].env?.append(
      EnvVar(name: ExtensionVariable.failedNodePods, value: marking.rawValue))
    // The constraint ignores nodes with untolerated taints. If only one node is usable, both Pods run there.
    spec.template.spec.topologySpreadConstraints = [
      [
        "maxSkew": 1, "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "DoNotSchedule", "nodeTaintsPolicy": "Honor",
        "labelSelector": ["matchLabels": .strings(ObjectLabels.pod(ComponentName.controller))],
        // Spread each revision separately. Otherwise, a rollout of two Pods on two nodes would never finish.
        "matchLabelKeys": ["pod-template-hash"],
      ]
    ]
  }

  private static func clusterScopedObject(
    _ kind: ResourceKind, name: String, spec: JSONValue
  ) -> RenderedObject {
    RenderedObject(kind, ["metadata": ["name": .string(name)], "spec": spec])
  }

  /// The CEL expressions, each with its denial message. Fields are compared generically by name, so the restrictions
  /// also cover fields that later Kubernetes versions add.
  private static let validations = [
    (
      """
      object.status.conditions.all(c, c in oldObject.status.conditions || (c.type == 'Ready' && c.status == 'False')) \
      && oldObject.status.conditions.all(c, object.status.conditions.exists(n, n.type == c.type))
      """,
      "MetalLB may only set a Pod's Ready condition to False"
    ),
    (
      expressionForbiddingChanges(to: "status", except: ["conditions"]),
      "MetalLB may only change a Pod's status.conditions"
    ),
    (
      // Exempt the metadata fields that the API server itself updates.
      expressionForbiddingChanges(
        to: "metadata",
        except: [
          "managedFields", "resourceVersion", "generation", "deletionTimestamp",
          "deletionGracePeriodSeconds",
        ]),
      "MetalLB may not change a Pod's metadata"
    ),
  ]

  private static func expressionForbiddingChanges(to part: String, except names: [String]) -> String
  {
    let names = "[\(names.map { "'\($0)'" }.joined(separator: ", "))]"
    let (new, old) = ("object.\(part)", "oldObject.\(part)")
    return """
      \(new).all(k, k in \(names) || (k in \(old) && \(new)[k] == \(old)[k])) \
      && \(old).all(k, k in \(names) || k in \(new))
      """
  }
}

extension RenderingInput {
  /// The form that the user has asked for or that the cluster needs.
  package var wantedPodMarking: PodMarking? {
    let failover = spec.extensions?.failover
    guard runsSpeakers else { return nil }
    if let policy = failover?.failedNodePods { return policy == .markNotReady ? .allServices : nil }
    return needsPodMarking && failover?.connections != .reset && failover?.detection != .gossipOnly
      ? .automatic : nil
  }

  /// The reason why the wanted form stays off. Upstream's controller cannot run with two replicas either.
  package var podMarkingObstacle: PodMarking.Obstacle? {
    guard wantedPodMarking != nil else { return nil }
    if environment.images.areUpstreamImages { return .upstreamController }
    return supportsAdmissionPolicies ? observedPodMarkingObstacle : .noAdmissionPolicies
  }

  /// The form that the controller runs.
  package var podMarking: PodMarking? { podMarkingObstacle == nil ? wantedPodMarking : nil }

  /// The warning that `failedNodePods: MarkNotReady` has no effect. The automatic form is inactive without a warning.
  package var podMarkingWarning: MetalLBValidation.Warning? {
    guard wantedPodMarking == .allServices, let obstacle = podMarkingObstacle else { return nil }
    return MetalLBValidation.Warning(
      reason: .nodeFailureUnavailable,
      message: """
        spec.extensions.failover.failedNodePods has no effect, because \(obstacle.cause). Services keep sending traffic to \
        Pods on a failed node until Kubernetes detects the failure. Other features are not affected. To clear this \
        condition, \(obstacle.remedy), or remove the field.
        """)
  }
}
