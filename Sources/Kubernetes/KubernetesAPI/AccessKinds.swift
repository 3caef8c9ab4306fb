// Kinds in the rbac.authorization.k8s.io, authentication.k8s.io and authorization.k8s.io API groups.

package struct PolicyRule: Codable, Sendable, Hashable {
  package var apiGroups: [String]?
  package var resources: [String]?
  package var resourceNames: [String]?
  package var nonResourceURLs: [String]?
  package var verbs: [String]

  package init(
    apiGroups: [String]? = nil, resources: [String]? = nil, resourceNames: [String]? = nil,
    nonResourceURLs: [String]? = nil, verbs: [String]
  ) {
    self.apiGroups = apiGroups
    self.resources = resources
    self.resourceNames = resourceNames
    self.nonResourceURLs = nonResourceURLs
    self.verbs = verbs
  }
}

package struct Role: KubernetesResource {
  package static let resource = ResourceKind(
    group: "rbac.authorization.k8s.io", version: "v1", kind: "Role", plural: "roles")

  package var metadata: ObjectMeta
  package var rules: [PolicyRule]?

  package init(metadata: ObjectMeta, rules: [PolicyRule]) {
    self.metadata = metadata
    self.rules = rules
  }
}

package struct ClusterRole: KubernetesResource {
  package static let resource = ResourceKind(
    group: "rbac.authorization.k8s.io", version: "v1", kind: "ClusterRole",
    plural: "clusterroles", isNamespaced: false)

  package var metadata: ObjectMeta
  package var rules: [PolicyRule]?

  package init(metadata: ObjectMeta, rules: [PolicyRule]) {
    self.metadata = metadata
    self.rules = rules
  }
}

package struct RoleReference: Codable, Sendable, Hashable {
  package var apiGroup: String
  /// `Role` or `ClusterRole`.
  package var kind: String
  package var name: String

  package init(kind: String, name: String) {
    self.apiGroup = "rbac.authorization.k8s.io"
    self.kind = kind
    self.name = name
  }
}

package struct Subject: Codable, Sendable, Hashable {
  /// `ServiceAccount`, `User` or `Group`.
  package var kind: String
  package var apiGroup: String?
  package var name: String
  package var namespace: String?

  package init(kind: String, name: String, namespace: String? = nil) {
    self.kind = kind
    self.name = name
    self.namespace = namespace
  }
}

/// Grants a role to subjects: in one namespace if `Scope` is ``Role``, or cluster-wide if it is ``ClusterRole``.
package struct Binding<Scope: KubernetesResource>: KubernetesResource {
  package static var resource: ResourceKind {
    var kind = Scope.resource
    kind.kind += "Binding"
    kind.plural = kind.kind.lowercased() + "s"
    return kind
  }

  package var metadata: ObjectMeta
  package var roleRef: RoleReference
  package var subjects: [Subject]?

  package init(metadata: ObjectMeta, roleRef: RoleReference, subjects: [Subject]) {
    self.metadata = metadata
    self.roleRef = roleRef
    self.subjects = subjects
  }
}

package typealias RoleBinding = Binding<Role>
package typealias ClusterRoleBinding = Binding<ClusterRole>

/// A request to authenticate a token and return its user.
package struct TokenReview: KubernetesResource {
  package static let resource = ResourceKind(
    group: "authentication.k8s.io", version: "v1", kind: "TokenReview", plural: "tokenreviews",
    isNamespaced: false)

  package var metadata: ObjectMeta
  package var spec: Spec
  package var status: Status?

  package struct Spec: Codable, Sendable, Hashable {
    package var token: String?
  }

  package struct Status: Codable, Sendable, Hashable {
    package var authenticated: Bool?
    package var user: UserInfo?
  }

  package struct UserInfo: Codable, Sendable, Hashable {
    package var username: String?
    package var uid: String?
    package var groups: [String]?
    package var extra: [String: [String]]?
  }

  package init(token: String) {
    metadata = ObjectMeta()
    spec = Spec(token: token)
  }
}

/// A request to check whether a user is authorized to perform an action.
package struct SubjectAccessReview: KubernetesResource {
  package static let resource = ResourceKind(
    group: "authorization.k8s.io", version: "v1", kind: "SubjectAccessReview",
    plural: "subjectaccessreviews", isNamespaced: false)

  package var metadata: ObjectMeta
  package var spec: Spec
  package var status: Status?

  package struct Spec: Codable, Sendable, Hashable {
    package var user: String?
    package var groups: [String]?
    package var uid: String?
    package var extra: [String: [String]]?
    package var nonResourceAttributes: NonResourceAttributes?
  }

  package struct NonResourceAttributes: Codable, Sendable, Hashable {
    package var path: String?
    package var verb: String?
  }

  package struct Status: Codable, Sendable, Hashable {
    package var allowed: Bool
  }

  /// Creates a review that checks whether `user` can perform `verb` on a non-resource path, such as `get` on
  /// `/metrics`.
  package init(user: TokenReview.UserInfo, path: String, verb: String) {
    metadata = ObjectMeta()
    spec = Spec(
      user: user.username, groups: user.groups, uid: user.uid, extra: user.extra,
      nonResourceAttributes: NonResourceAttributes(path: path, verb: verb))
  }
}
