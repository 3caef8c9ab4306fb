package struct Pod: KubernetesResource {
  package static let resource = ResourceKind(version: "v1", kind: "Pod", plural: "pods")

  package var metadata: ObjectMeta
  package var spec: PodSpec?
  package var status: PodStatus?

  package init(metadata: ObjectMeta, spec: PodSpec? = nil, status: PodStatus? = nil) {
    self.metadata = metadata
    self.spec = spec
    self.status = status
  }

  /// Whether the condition `Ready` is `True`.
  package var isReady: Bool { condition("Ready")?.status == .true }

  /// Whether all containers have stopped for good, as after an eviction. The object can remain indefinitely.
  package var hasExited: Bool { status?.phase == .succeeded || status?.phase == .failed }

  /// The node of a DaemonSet's Pod. Until the Pod is scheduled, only its node affinity names the node.
  package var daemonNode: String? {
    if let name = spec?.nodeName { return name }
    let required = spec?.affinity?["nodeAffinity"]?[
      "requiredDuringSchedulingIgnoredDuringExecution"]
    let field = required?["nodeSelectorTerms"]?[0]?["matchFields"]?[0]
    return field?["values"]?[0]?.stringValue
  }
}

package struct PodTemplateSpec: Codable, Sendable, Hashable {
  package var metadata: ObjectMeta
  package var spec: PodSpec

  package init(metadata: ObjectMeta, spec: PodSpec) {
    self.metadata = metadata
    self.spec = spec
  }

  package init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: CodingKeys.self)
    metadata = try container.decodeIfPresent(ObjectMeta.self, forKey: .metadata) ?? ObjectMeta()
    spec = try container.decodeIfPresent(PodSpec.self, forKey: .spec) ?? PodSpec()
  }
}

/// `core/v1 PodSpec`. Pass-through fields, such as `affinity`, are kept as untyped JSON.
package struct PodSpec: Codable, Sendable, Hashable {
  package var serviceAccountName: String?
  package var automountServiceAccountToken: Bool?
  package var hostNetwork: Bool?
  package var hostPID: Bool?
  package var hostIPC: Bool?
  package var shareProcessNamespace: Bool?
  package var terminationGracePeriodSeconds: Int64?
  package var nodeName: String?
  package var nodeSelector: [String: String]?
  package var tolerations: [Toleration]?
  package var affinity: JSONValue?
  package var topologySpreadConstraints: [JSONValue]?
  package var priorityClassName: String?
  package var runtimeClassName: String?
  package var securityContext: PodSecurityContext?
  package var initContainers: [Container]?
  package var containers: [Container]?
  package var volumes: [Volume]?

  package init() {}
}

package struct Toleration: Codable, Sendable, Hashable {
  package var key: String?
  /// The operator. The default is `Equal`.
  package var `operator`: TolerationOperator?
  package var value: String?
  package var effect: TaintEffect?
  package var tolerationSeconds: Int64?

  package init(
    key: String? = nil, operator: TolerationOperator? = nil, value: String? = nil,
    effect: TaintEffect? = nil,
    tolerationSeconds: Int64? = nil
  ) {
    self.key = key
    self.operator = `operator`
    self.value = value
    self.effect = effect
    self.tolerationSeconds = tolerationSeconds
  }

  /// Returns whether this toleration matches the taint, like `ToleratesTaint` in core/v1.
  package func tolerates(_ taint: Taint) -> Bool {
    if let effect, !effect.rawValue.isEmpty, effect != taint.effect { return false }
    if let key, !key.isEmpty, key != taint.key { return false }
    switch `operator` ?? .equal {
    case .exists: return true
    case .equal: return key?.isEmpty == false && (value ?? "") == (taint.value ?? "")
    default: return false
    }
  }
}

package struct PodSecurityContext: Codable, Sendable, Hashable {
  package var runAsUser: Int64?
  package var runAsGroup: Int64?
  package var runAsNonRoot: Bool?
  package var fsGroup: Int64?
  package var seccompProfile: JSONValue?
  package var seLinuxOptions: JSONValue?
  package var sysctls: [JSONValue]?

  package init(runAsUser: Int64? = nil, runAsNonRoot: Bool? = nil, fsGroup: Int64? = nil) {
    self.runAsUser = runAsUser
    self.runAsNonRoot = runAsNonRoot
    self.fsGroup = fsGroup
  }
}

package struct SecurityContext: Codable, Sendable, Hashable {
  package var allowPrivilegeEscalation: Bool?
  package var capabilities: Capabilities?
  package var privileged: Bool?
  package var readOnlyRootFilesystem: Bool?
  package var runAsUser: Int64?
  package var runAsGroup: Int64?
  package var runAsNonRoot: Bool?
  package var seccompProfile: JSONValue?

  package struct Capabilities: Codable, Sendable, Hashable {
    package var add: [String]?
    package var drop: [String]?

    package init(add: [String]? = nil, drop: [String]? = nil) {
      self.add = add
      self.drop = drop
    }
  }

  package init() {}
}

package struct Container: Codable, Sendable, Hashable {
  package var name: String
  package var image: String?
  package var imagePullPolicy: String?
  package var command: [String]?
  package var args: [String]?
  package var env: [EnvVar]?
  package var ports: [ContainerPort]?
  package var resources: JSONValue?
  package var livenessProbe: Probe?
  package var readinessProbe: Probe?
  package var startupProbe: Probe?
  package var securityContext: SecurityContext?
  package var volumeMounts: [VolumeMount]?

  package init(name: String, image: String? = nil) {
    self.name = name
    self.image = image
  }
}

package struct EnvVar: Codable, Sendable, Hashable {
  package var name: String
  package var value: String?
  package var valueFrom: Source?

  package struct Source: Codable, Sendable, Hashable {
    package var fieldRef: FieldReference?
    package var secretKeyRef: KeyReference?
    package var configMapKeyRef: KeyReference?
  }

  package struct FieldReference: Codable, Sendable, Hashable {
    package var apiVersion: String?
    package var fieldPath: String
  }

  package struct KeyReference: Codable, Sendable, Hashable {
    package var name: String?
    package var key: String
    package var optional: Bool?
  }

  package init(name: String, value: String) {
    self.name = name
    self.value = value
  }

  /// Creates an environment variable from a downward API field, such as `spec.nodeName` or `status.podIP`.
  package init(name: String, fieldPath: String) {
    self.name = name
    // Set `apiVersion` explicitly to its default. Server-side apply treats the reference as atomic, so reapplying an
    // object without the version would conflict with the stored, defaulted value.
    valueFrom = Source(fieldRef: FieldReference(apiVersion: "v1", fieldPath: fieldPath))
  }

  /// Creates an environment variable from the ConfigMap key of the same name. The variable is not set if the ConfigMap
  /// or the key does not exist.
  package init(name: String, optionalConfigMap configMap: String) {
    self.name = name
    valueFrom = Source(configMapKeyRef: KeyReference(name: configMap, key: name, optional: true))
  }
}

package struct ContainerPort: Codable, Sendable, Hashable {
  package var name: String?
  package var containerPort: Int
  package var hostPort: Int?
  package var `protocol`: PortProtocol?

  package init(name: String? = nil, containerPort: Int, protocol: PortProtocol? = nil) {
    self.name = name
    self.containerPort = containerPort
    self.protocol = `protocol`
  }
}

package struct Probe: Codable, Sendable, Hashable {
  package var httpGet: HTTPGet?
  package var tcpSocket: JSONValue?
  package var initialDelaySeconds: Int?
  package var periodSeconds: Int?
  package var timeoutSeconds: Int?
  package var successThreshold: Int?
  package var failureThreshold: Int?

  package struct HTTPGet: Codable, Sendable, Hashable {
    package var path: String?
    package var port: IntOrString
    package var host: String?
    /// `HTTP` or `HTTPS`.
    package var scheme: String?

    package init(path: String, port: IntOrString, host: String? = nil, scheme: String? = nil) {
      self.path = path
      self.port = port
      self.host = host
      self.scheme = scheme
    }
  }

  package init() {}
}

package struct VolumeMount: Codable, Sendable, Hashable {
  package var name: String
  package var mountPath: String
  package var readOnly: Bool?

  package init(name: String, mountPath: String, readOnly: Bool? = nil) {
    self.name = name
    self.mountPath = mountPath
    self.readOnly = readOnly
  }
}

package struct Volume: Codable, Sendable, Hashable {
  package var name: String
  package var secret: SecretSource?
  package var configMap: ConfigMapSource?
  package var emptyDir: JSONValue?
  private var projected: OtherSource?
  private var downwardAPI: OtherSource?
  private var image: OtherSource?

  /// Whether the volume can hold data that outlives its Pod, as a PersistentVolumeClaim or a host path does.
  package var mayBePersistent: Bool {
    secret == nil && configMap == nil && emptyDir == nil && projected == nil && downwardAPI == nil
      && image == nil
  }

  /// A source of which only the presence matters.
  private struct OtherSource: Codable, Sendable, Hashable {}

  package struct SecretSource: Codable, Sendable, Hashable {
    package var secretName: String?
    package var defaultMode: Int?
    package var items: [KeyToPath]?
    package var optional: Bool?

    package init(secretName: String, defaultMode: Int? = nil, optional: Bool? = nil) {
      self.secretName = secretName
      self.defaultMode = defaultMode
      self.optional = optional
    }
  }

  package struct ConfigMapSource: Codable, Sendable, Hashable {
    package var name: String?
    package var defaultMode: Int?
    package var items: [KeyToPath]?
    package var optional: Bool?

    package init(name: String, defaultMode: Int? = nil, optional: Bool? = nil) {
      self.name = name
      self.defaultMode = defaultMode
      self.optional = optional
    }
  }

  package struct KeyToPath: Codable, Sendable, Hashable {
    package var key: String
    package var path: String
  }

  package init(
    name: String, secret: SecretSource? = nil, configMap: ConfigMapSource? = nil,
    emptyDir: JSONValue? = nil
  ) {
    self.name = name
    self.secret = secret
    self.configMap = configMap
    self.emptyDir = emptyDir
  }
}

package struct PodStatus: Codable, Sendable, Hashable {
  package var phase: PodPhase?
  package var reason: String?
  package var message: String?
  package var podIP: String?
  package var conditions: [PodCondition]?
  package var containerStatuses: [ContainerStatus]?
  package var initContainerStatuses: [ContainerStatus]?

  package init() {}
}

package struct PodCondition: Codable, Sendable, Hashable {
  package var type: String
  package var status: ConditionStatus
  package var reason: String?
  package var message: String?
  package var lastTransitionTime: Timestamp?

  package init(type: String, status: ConditionStatus, lastTransitionTime: Timestamp? = nil) {
    self.type = type
    self.status = status
    self.lastTransitionTime = lastTransitionTime
  }
}

package struct ContainerStatus: Codable, Sendable, Hashable {
  /// The reasons of a waiting container whose image cannot be pulled.
  package static let pullErrorReasons: Set<String> = [
    "ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull",
    "RegistryUnavailable",
  ]

  package var name: String
  package var ready: Bool
  package var restartCount: Int
  package var image: String
  package var state: JSONValue?
  package var lastState: JSONValue?

  package init(name: String, image: String, ready: Bool, restartCount: Int) {
    self.name = name
    self.image = image
    self.ready = ready
    self.restartCount = restartCount
  }
}
