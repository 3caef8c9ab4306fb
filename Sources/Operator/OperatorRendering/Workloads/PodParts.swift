package import KubernetesAPI
import MetalLBAPI

/// The Pod settings that the controller and the speaker have in common.
extension RenderingInput {
  /// The flags that come first on the command line of both the controller and the speaker.
  var commonArguments: [String] {
    var arguments = ["--port=\(environment.ports.metrics)"]
    if environment.images.hasProbePort {
      arguments.append("--health-probe-port=\(environment.ports.liveness)")
    }
    arguments.append("--log-level=\(logLevel)")
    if let name = spec.loadBalancerClass, !name.isEmpty { arguments.append("--lb-class=\(name)") }
    return arguments
  }

  /// The TLS flags that come last on the command line of both the controller and the speaker.
  var tlsArguments: [String] {
    tlsFlags
      + (platform == .openshift ? ["--metrics-cert-dir=\(MountPath.metricsCertificates)"] : [])
  }

  /// The TLS flags that are passed to every server.
  var tlsFlags: [String] {
    let tls = environment.tls.normalizedForServers
    return [
      ("--tls-cipher-suites", tls.cipherSuites),
      ("--tls-curve-preferences", tls.curvePreferences),
      ("--tls-min-version", tls.minVersion),
    ].filter { !$0.1.isEmpty }.map { "\($0.0)=\($0.1)" }
  }

  var backendVariables: [EnvVar] {
    backend.environmentValue.map { [EnvVar(name: "METALLB_BGP_TYPE", value: $0)] } ?? []
  }

  /// Sets the probes of the controller or the speaker. `host` is the address to probe, or `nil` for the Pod's address.
  func setProbes(of container: inout Container, host: String? = nil) {
    container.setProbes(port: environment.ports.liveness, host: host)
    guard !environment.images.hasProbePort else { return }
    // Use TCP probes, because the kubelet is not authorized to read the metrics endpoint.
    for probe in [\Container.livenessProbe, \.readinessProbe] {
      container[keyPath: probe]?.httpGet = nil
      container[keyPath: probe]?.tcpSocket = ["port": .integer(Int64(environment.ports.metrics))]
    }
  }

  /// Returns the volume for the OpenShift-issued metrics certificate, or an empty array on other platforms. The
  /// volume is optional, so that a missing certificate does not keep a speaker from starting and announcing.
  func metricsCertificateVolumes(for target: MetricsTarget) -> [Volume] {
    metricsCertificateMounts.map {
      Volume(name: $0.name, secret: .init(secretName: target.certificateSecretName, optional: true))
    }
  }

  /// The mount of the metrics certificate on OpenShift, or an empty array on other platforms.
  var metricsCertificateMounts: [VolumeMount] {
    guard platform == .openshift else { return [] }
    return [
      VolumeMount(name: "metrics-certs", mountPath: MountPath.metricsCertificates, readOnly: true)
    ]
  }
}

enum MountPath {
  static let metricsCertificates = "/etc/metrics"
  static let webhookCertificates = "/tmp/k8s-webhook-server/serving-certs"
  static let memberlistSecret = "/etc/ml_secret_key"
  static let memberlistSettings = "/etc/metallb/memberlist"
  static let excludedInterfaces = "/etc/metallb"
}

extension Container {
  /// Sets the liveness and readiness probes. The readiness probe starts early and runs often, because nothing is
  /// announced or assigned until it first succeeds.
  ///
  /// - Parameter host: The address to probe, or `nil` for the Pod's address.
  mutating func setProbes(
    port: Int, host: String? = nil, scheme: String? = nil,
    readinessPath: String = "/readyz"
  ) {
    func endpoint(_ path: String) -> Probe.HTTPGet {
      Probe.HTTPGet(path: path, port: .int(port), host: host, scheme: scheme)
    }
    livenessProbe = .http(endpoint("/healthz"), .liveness, initialDelay: 10, period: 10)
    readinessProbe = .http(endpoint(readinessPath), .readiness, initialDelay: 1, period: 2)
  }

  /// Lengthens the periods of the probes, which would otherwise cause a third of an idle speaker's CPU usage.
  ///
  /// The Pod still becomes ready early, because the kubelet runs the readiness probe as soon as a startup probe passes.
  mutating func probeRarelyAfterStartup() {
    startupProbe = livenessProbe?.scheduled(.startup, initialDelay: 2, period: 1)
    livenessProbe = livenessProbe?.scheduled(.liveness, period: 20)
    readinessProbe = readinessProbe?.scheduled(.readiness, period: 10)
  }
}

extension ContainerPort {
  static func tcp(_ name: String, _ port: Int) -> ContainerPort {
    ContainerPort(name: name, containerPort: port, protocol: .tcp)
  }
}

extension SecurityContext {
  /// A security context that forbids privilege escalation and writes to the root file system.
  static var readOnly: SecurityContext {
    var context = SecurityContext()
    context.allowPrivilegeEscalation = false
    context.readOnlyRootFilesystem = true
    return context
  }

  /// Returns a security context that grants no privileges other than the given capabilities.
  static func restricted(adding capabilities: [String] = []) -> SecurityContext {
    var context = readOnly
    context.capabilities = .init(add: capabilities.isEmpty ? nil : capabilities, drop: ["ALL"])
    return context
  }
}

extension PodSecurityContext {
  /// The UID and GID of `nobody`.
  private static let nobody: Int64 = 65534

  /// Returns a security context that meets the `restricted` Pod Security level. On OpenShift, the `restricted-v2`
  /// SCC sets the seccomp profile and assigns a user from the namespace's UID range.
  static func unprivileged(on platform: Platform) -> PodSecurityContext {
    guard platform == .kubernetes else { return PodSecurityContext(runAsNonRoot: true) }
    var context = PodSecurityContext(runAsUser: nobody, runAsNonRoot: true, fsGroup: nobody)
    context.seccompProfile = ["type": "RuntimeDefault"]
    return context
  }

  /// Returns the security context of a Pod that runs as root. It sets no seccomp profile on OpenShift, where an SCC
  /// rejects every profile that it does not list.
  static func root(on platform: Platform) -> PodSecurityContext? {
    guard platform == .kubernetes else { return nil }
    var context = PodSecurityContext()
    context.seccompProfile = ["type": "RuntimeDefault"]
    return context
  }

  /// Returns an unprivileged security context for a Pod on the host network.
  ///
  /// The user is always `nobody`, because the OpenShift SCCs that admit these Pods do not assign a user. The
  /// container would otherwise default to root and fail the kubelet's `runAsNonRoot` check.
  static func unprivilegedWithHostNetwork(on platform: Platform) -> PodSecurityContext {
    var context = unprivileged(on: platform)
    context.runAsUser = nobody
    return context
  }
}

extension PodSpec {
  /// Applies the Pod settings of `controllerConfig` or `speakerConfig`, except for the priority class.
  mutating func apply(_ configuration: MetalLB.ComponentConfig?) {
    guard let configuration else { return }
    runtimeClassName = configuration.runtimeClassName.flatMap { $0.isEmpty ? nil : $0 }
    affinity = configuration.affinity
  }

  /// Sets the resources of the init containers and of all containers except the first, if `resources` is not `nil`.
  mutating func setSidecarResources(_ resources: JSONValue?) {
    guard let resources else { return }
    for index in (containers ?? []).indices.dropFirst() { containers?[index].resources = resources }
    for index in (initContainers ?? []).indices { initContainers?[index].resources = resources }
  }

  /// Returns a selector for Linux nodes with the user's labels added. The user's value wins if the keys collide.
  static func nodeSelector(adding labels: [String: String]?) -> [String: String] {
    ["kubernetes.io/os": "linux"].merging(labels ?? [:]) { $1 }
  }
}

extension Toleration {
  /// Makes Kubernetes replace a Deployment's Pod soon after its node has crashed, instead of five minutes later. The first
  /// toleration that matches a taint counts, so this one follows the user's.
  package static let unreachableNode = Toleration(
    key: "node.kubernetes.io/unreachable", operator: .exists, effect: .noExecute,
    tolerationSeconds: 5)

  /// The tolerations for control plane nodes. These nodes can host endpoints and are connected to the network like any
  /// other node.
  static let controlPlane = ["master", "control-plane"].map {
    Toleration(
      key: "node-role.kubernetes.io/\($0)", operator: .exists, effect: .noSchedule)
  }
}
