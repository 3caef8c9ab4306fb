package import KubernetesAPI
import MetalLBAPI

/// The objects that `spec.extensions.nodeFailure: Fast` needs beside the workloads: the controller may change the status of
/// Pods only while the option is on, and an admission policy limits that right to the condition `Ready=False`.
///
/// The ClusterRole comes with the installation and is bound to no account. The operator may bind this one role, so it needs
/// neither the right itself nor one to grant others. All four objects have the same name.
package enum NodeFailure {
  /// `admissionregistration.k8s.io/v1`, since Kubernetes 1.30.
  package static let policy = ResourceKind(
    group: "admissionregistration.k8s.io", version: "v1", kind: "ValidatingAdmissionPolicy",
    plural: "validatingadmissionpolicies", isNamespaced: false)
  package static let policyBinding = ResourceKind(
    group: "admissionregistration.k8s.io", version: "v1",
    kind: "ValidatingAdmissionPolicyBinding", plural: "validatingadmissionpolicybindings",
    isNamespaced: false)
  static let name = "metallb-node-failure"
  /// For controller and speakers.
  static let variable = EnvVar(
    name: "METALLB_NODE_FAILURE", value: MetalLB.NodeFailureMode.fast.lowercase)

  /// The policy comes first, so that the right never exists without its limits.
  static func render(_ input: RenderingInput) throws -> [RenderedObject] {
    guard input.reactsToNodeFailure else { return [] }
    let name = input.environment.names(Self.name)
    let account = input.environment.names(ComponentName.controller)
    let binding = ClusterRoleBinding(
      metadata: ObjectMeta(name: name), roleRef: RoleReference(kind: "ClusterRole", name: name),
      subjects: [Subject(kind: "ServiceAccount", name: account, namespace: input.namespace)])
    return [
      object(
        policy, name,
        [
          "failurePolicy": "Fail",
          "matchConstraints": [
            "resourceRules": [
              [
                "apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"],
                "resources": ["pods/status"], "scope": "*",
              ]
            ],
            // Written out, as an API server completes them and this group has one owner.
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
      object(
        policyBinding, name, ["policyName": .string(name), "validationActions": ["Deny"]]),
      try RenderedObject(binding),
    ]
  }

  /// The controller's Pods run on different nodes, as the leader may be on the one that dies. A node that takes no Pods counts
  /// for nothing, so a cluster with a single usable node has both there.
  static func spread(_ pod: inout PodSpec, labels: [String: String]) {
    pod.topologySpreadConstraints = [
      [
        "maxSkew": 1, "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "DoNotSchedule", "nodeTaintsPolicy": "Honor",
        "labelSelector": [
          "matchLabels": .object(
            JSONObject(labels.sorted { $0.key < $1.key }.map { ($0.key, .string($0.value)) }))
        ],
        // Each version is spread by itself, or an update of two Pods on two nodes would wait for ever.
        "matchLabelKeys": ["pod-template-hash"],
      ]
    ]
  }

  private static func object(
    _ kind: ResourceKind, _ name: String, _ spec: JSONValue
  ) -> RenderedObject {
    RenderedObject(
      kind,
      [
        "metadata": ["name": .string(name)], "spec": spec,
      ])
  }

  /// Expressions of CEL, each with the message of a refusal. Fields are compared by name, so that the limits hold for those
  /// that later versions of Kubernetes add.
  private static let validations = [
    (
      """
      object.status.conditions.all(c, c in oldObject.status.conditions || (c.type == 'Ready' && c.status == 'False')) \
      && oldObject.status.conditions.all(c, object.status.conditions.exists(n, n.type == c.type))
      """,
      "MetalLB may only set a Pod's Ready condition to False"
    ),
    (
      unchanged("status", except: ["conditions"]),
      "MetalLB may only change a Pod's status.conditions"
    ),
    (
      // The server keeps the others of these as they are.
      unchanged(
        "metadata",
        except: [
          "managedFields", "resourceVersion", "generation", "deletionTimestamp",
          "deletionGracePeriodSeconds",
        ]),
      "MetalLB may not change a Pod's metadata"
    ),
  ]

  private static func unchanged(_ part: String, except names: [String]) -> String {
    let names = "[\(names.map { "'\($0)'" }.joined(separator: ", "))]"
    let (new, old) = ("object.\(part)", "oldObject.\(part)")
    return """
      \(new).all(k, k in \(names) || (k in \(old) && \(new)[k] == \(old)[k])) \
      && \(old).all(k, k in \(names) || k in \(new))
      """
  }
}

extension NodeFailure {
  /// Why the option stays off although the user has set it.
  package static func obstacle(_ input: RenderingInput) -> String? {
    guard input.wantsNodeFailure, !input.reactsToNodeFailure else { return nil }
    let cause =
      input.hasAdmissionPolicies
      ? "the upstream controller image does not support it"
      : """
      it requires Kubernetes 1.30 or later, because a \(policy.kind) must restrict the \
      controller's permission to update Pod status
      """
    return """
      spec.extensions.nodeFailure has no effect: \(cause). Services keep sending traffic to \
      Pods on a failed node until Kubernetes detects the failure. Other features are not \
      affected. Remove the field to clear this condition.
      """
  }
}

extension RenderingInput {
  fileprivate var wantsNodeFailure: Bool {
    MetalLB.NodeFailureMode(anySpelling: spec.extensions?.nodeFailure) == .fast
  }

  /// Whether Services leave the Pods of dead nodes at once. Upstream's controller cannot do that, and may not run twice.
  var reactsToNodeFailure: Bool {
    wantsNodeFailure && hasAdmissionPolicies && !environment.images.hasUpstreamsController
  }
}
