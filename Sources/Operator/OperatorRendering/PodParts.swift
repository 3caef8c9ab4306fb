import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

/// The parts that the Pods of both components have in common.
extension RenderingInput {
  /// Flags of both processes, up to those that differ.
  func commonArguments(_ generation: ImageGeneration) -> [String] {
    var arguments = ["--port=\(environment.ports.metrics)"]
    switch generation {
    case .configMap: arguments.append("--config=\(LegacyDocument.configMapName)")
    case .plainMetrics, .secureMetrics: break
    case .healthPort, .current:
      arguments.append("--health-probe-port=\(environment.ports.liveness)")
    }
    arguments.append("--log-level=\(logLevel)")
    if let name = spec.loadBalancerClass, !name.isEmpty { arguments.append("--lb-class=\(name)") }
    return arguments
  }

  /// The last flags of both processes.
  func tlsArguments(_ generation: ImageGeneration = .current) -> [String] {
    guard generation >= .secureMetrics else { return [] }
    return tlsFlags
      + (platform == .openshift ? ["--metrics-cert-dir=\(MountPath.metricsCertificates)"] : [])
  }

  /// The TLS flags of every server.
  var tlsFlags: [String] {
    let tls = environment.tls.forServers
    return [
      ("--tls-cipher-suites", tls.cipherSuites),
      ("--tls-curve-preferences", tls.curvePreferences),
      ("--tls-min-version", tls.minVersion),
    ].filter { !$0.1.isEmpty }.map { "\($0.0)=\($0.1)" }
  }

  var backendVariables: [EnvVar] {
    backend.environmentValue.map { [EnvVar(name: "METALLB_BGP_TYPE", value: $0)] } ?? []
  }

  /// Liveness and readiness of controller or speaker. `host` is the address for the probes; `nil` means the Pod's.
  func setProbes(of container: inout Container, _ generation: ImageGeneration, host: String? = nil)
  {
    guard generation < .healthPort else {
      container.livenessProbe = livenessProbe(host: host)
      container.readinessProbe = readinessProbe(host: host)
      return
    }
    let port = environment.ports.metrics
    container.livenessProbe = livenessProbe("/metrics", port: port)
    container.readinessProbe = readinessProbe("/metrics", port: port)
    guard generation == .secureMetrics else { return }
    // The kubelet may not read that page.
    for probe in [\Container.livenessProbe, \.readinessProbe] {
      container[keyPath: probe]?.httpGet = nil
      container[keyPath: probe]?.tcpSocket = ["port": .integer(Int64(port))]
    }
  }

  /// Restarts a process that is stuck. `host` is the address for the probe; `nil` means the Pod's. `port` is by default
  /// that of controller and speakers.
  func livenessProbe(
    _ path: String = "/healthz", port: Int? = nil, host: String? = nil, scheme: String? = nil
  ) -> Probe {
    .http(endpoint(port, path, host, scheme), .liveness, initialDelay: 10, period: 10)
  }

  /// It starts early and is frequent, because nothing is announced or assigned before the first success.
  func readinessProbe(
    _ path: String = "/readyz", port: Int? = nil, host: String? = nil, scheme: String? = nil
  ) -> Probe {
    .http(endpoint(port, path, host, scheme), .readiness, initialDelay: 1, period: 2)
  }

  private func endpoint(
    _ port: Int?, _ path: String, _ host: String?, _ scheme: String?
  ) -> Probe.HTTPGet {
    .init(path: path, port: .int(port ?? environment.ports.liveness), host: host, scheme: scheme)
  }

  /// The certificate that OpenShift issues for the Service of the metrics. Optional, as a speaker has to announce even
  /// before it can serve metrics.
  func servingCertificate(secret name: String) -> Volume {
    Volume(name: certificateMount.name, secret: .init(secretName: name, optional: true))
  }

  var certificateMount: VolumeMount {
    VolumeMount(name: "metrics-certs", mountPath: MountPath.metricsCertificates, readOnly: true)
  }
}

enum MountPath {
  static let metricsCertificates = "/etc/metrics"
  static let webhookCertificates = "/tmp/k8s-webhook-server/serving-certs"
  static let memberlistSecret = "/etc/ml_secret_key"
  static let memberlistSettings = "/etc/metallb/memberlist"
  static let excludedInterfaces = "/etc/metallb"
}

extension SecurityContext {
  /// No privileges except for the given capabilities.
  static func restricted(adding capabilities: [String] = []) -> SecurityContext {
    var context = SecurityContext()
    context.allowPrivilegeEscalation = false
    context.readOnlyRootFilesystem = true
    context.capabilities = .init(add: capabilities.isEmpty ? nil : capabilities, drop: ["ALL"])
    return context
  }
}

extension PodSecurityContext {
  /// On OpenShift, the namespace's range decides about the user of a Pod; elsewhere it is the user `nobody`.
  static func unprivileged(on platform: Platform) -> PodSecurityContext {
    switch platform {
    case .kubernetes:
      PodSecurityContext(runAsUser: 65534, runAsNonRoot: true, fsGroup: 65534)
    case .openshift: PodSecurityContext(runAsNonRoot: true)
    }
  }
}

extension PodSpec {
  /// Applies the Pod settings of `controllerConfig` or `speakerConfig`, except for the priority class.
  mutating func apply(_ configuration: MetalLB.ComponentConfig?) {
    guard let configuration else { return }
    runtimeClassName = configuration.runtimeClassName.nonEmpty
    affinity = configuration.affinity
  }

  /// Linux, and what the user adds; a value of the user's for the same key wins.
  static func nodeSelector(adding labels: [String: String]?) -> [String: String] {
    ["kubernetes.io/os": "linux"].merging(labels ?? [:]) { _, users in users }
  }
}

extension Toleration {
  /// Control-plane nodes may have endpoints, and are connected to the network like any other.
  static let controlPlane = ["master", "control-plane"].map {
    Toleration(
      key: "node-role.kubernetes.io/\($0)", operator: "Exists", effect: "NoSchedule")
  }
}

extension String {
  var trimmingSpaces: String {
    let tail = drop(while: \.isWhitespace)
    return String(tail.reversed().drop(while: \.isWhitespace).reversed())
  }
}

extension Optional<String> {
  fileprivate var nonEmpty: String? { flatMap { $0.isEmpty ? nil : $0 } }
}
