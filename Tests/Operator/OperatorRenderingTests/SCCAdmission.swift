import KubernetesAPI

/// A model of OpenShift's SecurityContextConstraints (SCC) admission, for the Pod fields that MetalLB uses.
struct SCCAdmission {
  /// The fields of an SCC that the model evaluates.
  struct Constraints: Decodable, Equatable {
    struct Strategy: Decodable, Equatable { var type: String }

    var allowHostNetwork, allowHostPorts, allowHostPID, allowHostIPC: Bool
    var allowPrivilegeEscalation, allowPrivilegedContainer: Bool
    var allowedCapabilities, requiredDropCapabilities, seccompProfiles: [String]?
    var runAsUser, fsGroup, seLinuxContext: Strategy
    var volumes: [String]
  }

  enum Violation: Hashable {
    case hostNetwork, hostPorts, hostNamespaces, privileged, privilegeEscalation
    case user, fsGroup, seLinux, seccomp
    case capability(String)
    case volume(String)
  }

  /// The violations of each SCC that the Pod may use.
  struct Rejection: Error, Equatable { var violations: [String: Set<Violation>] }

  /// The SCCs of the cluster, keyed by name.
  var constraintsByName: [String: Constraints]
  /// The names of the SCCs that each service account may use in addition to `restricted-v2`.
  var sccNamesByAccount: [String: [String]]
  /// The SCCs with a priority that every service account may use. OpenShift tries them first.
  var prioritizedSCCNames: [String] = []
  /// The namespace's range of UIDs and GIDs.
  var idRange: Range<Int64>
  var seLinuxLevel: String

  /// Returns the first SCC that admits a Pod, and the Pod with the defaults of that SCC.
  func admit(_ template: PodTemplateSpec) throws(Rejection) -> (scc: String, pod: PodSpec) {
    let required = template.metadata.annotations["openshift.io/required-scc"]
    let usable =
      prioritizedSCCNames + ["restricted-v2"]
      + (sccNamesByAccount[template.spec.serviceAccountName ?? ""] ?? [])
    var violations: [String: Set<Violation>] = [:]
    for name in usable where required == nil || name == required {
      guard let scc = constraintsByName[name] else { continue }
      let pod = applyingDefaults(to: template.spec, from: scc)
      let found = self.violations(of: pod, scc)
      if found.isEmpty { return (name, pod) }
      violations[name] = found
    }
    throw Rejection(violations: violations)
  }

  /// Whether the kubelet starts an admitted Pod if its images run as root by default.
  static func canStart(_ pod: PodSpec) -> Bool {
    pod.allContainers.allSatisfy { container in
      let context = container.securityContext
      let user = context?.runAsUser ?? pod.securityContext?.runAsUser ?? 0
      return user != 0 || (context?.runAsNonRoot ?? pod.securityContext?.runAsNonRoot) != true
    }
  }

  private func applyingDefaults(to original: PodSpec, from scc: Constraints) -> PodSpec {
    var shared = original.securityContext ?? PodSecurityContext()
    if scc.fsGroup.type == "MustRunAs", shared.fsGroup == nil {
      shared.fsGroup = idRange.lowerBound
    }
    if scc.seLinuxContext.type == "MustRunAs", shared.seLinuxOptions == nil {
      shared.seLinuxOptions = ["level": .string(seLinuxLevel)]
    }
    if scc.seccompProfiles?.contains("runtime/default") == true, shared.seccompProfile == nil {
      shared.seccompProfile = ["type": "RuntimeDefault"]
    }
    func withDefaults(_ container: Container) -> Container {
      var context = container.securityContext ?? SecurityContext()
      if scc.runAsUser.type == "MustRunAsRange", (context.runAsUser ?? shared.runAsUser) == nil {
        context.runAsUser = idRange.lowerBound
      }
      if (context.runAsNonRoot ?? shared.runAsNonRoot) == nil,
        (context.runAsUser ?? shared.runAsUser ?? 0) != 0
      {
        context.runAsNonRoot = true
      }
      if !scc.allowPrivilegeEscalation, context.allowPrivilegeEscalation == nil {
        context.allowPrivilegeEscalation = false
      }
      let dropped = context.capabilities?.drop ?? []
      let missing = (scc.requiredDropCapabilities ?? []).filter { !dropped.contains($0) }
      if !missing.isEmpty {
        context.capabilities = .init(add: context.capabilities?.add, drop: dropped + missing)
      }
      var container = container
      container.securityContext = context == SecurityContext() ? nil : context
      return container
    }
    var pod = original
    pod.securityContext = shared
    pod.initContainers = original.initContainers?.map(withDefaults)
    pod.containers = original.containers?.map(withDefaults)
    return pod
  }

  private func violations(of pod: PodSpec, _ scc: Constraints) -> Set<Violation> {
    var found: Set<Violation> = []
    func require(_ condition: Bool, _ violation: Violation) {
      if !condition { found.insert(violation) }
    }
    func allows(_ list: [String]?, _ item: String) -> Bool {
      (list ?? []).contains { $0 == item || $0 == "*" }
    }
    let shared = pod.securityContext
    let hasHostNetwork = pod.hostNetwork == true
    require(scc.allowHostNetwork || !hasHostNetwork, .hostNetwork)
    require(scc.allowHostPID || pod.hostPID != true, .hostNamespaces)
    require(scc.allowHostIPC || pod.hostIPC != true, .hostNamespaces)
    require(scc.fsGroup.type == "RunAsAny" || shared?.fsGroup == idRange.lowerBound, .fsGroup)
    let level = shared?.seLinuxOptions?["level"]?.stringValue
    require(scc.seLinuxContext.type == "RunAsAny" || level == seLinuxLevel, .seLinux)
    for volume in pod.volumes ?? [] {
      let kinds = (try? JSONValue(encoding: volume))?.objectValue?.keys ?? []
      for kind in kinds where kind != "name" { require(allows(scc.volumes, kind), .volume(kind)) }
    }
    for container in pod.allContainers {
      let context = container.securityContext
      // On the host network, every container port is a host port.
      let hasHostPorts = (container.ports ?? []).contains { hasHostNetwork || $0.hostPort != nil }
      require(scc.allowHostPorts || !hasHostPorts, .hostPorts)
      require(scc.allowPrivilegedContainer || context?.privileged != true, .privileged)
      require(
        scc.allowPrivilegeEscalation || context?.allowPrivilegeEscalation == false,
        .privilegeEscalation)
      let user = context?.runAsUser ?? shared?.runAsUser ?? 0
      require(scc.runAsUser.type == "RunAsAny" || idRange.contains(user), .user)
      for capability in context?.capabilities?.add ?? [] {
        require(allows(scc.allowedCapabilities, capability), .capability(capability))
      }
      if let profile = (context?.seccompProfile ?? shared?.seccompProfile)?["type"]?.stringValue {
        let name = profile == "RuntimeDefault" ? "runtime/default" : profile
        require(allows(scc.seccompProfiles, name), .seccomp)
      }
    }
    return found
  }
}

extension PodSpec {
  fileprivate var allContainers: [Container] { (initContainers ?? []) + (containers ?? []) }
}
