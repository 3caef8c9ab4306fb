import Foundation
import KubernetesAPI
import OperatorRendering
import Testing

@testable import MetalLBAPI

/// Checks that the network policies allow every connection that MetalLB's features need.
@Suite struct NetworkPolicyTests {
  /// A connection that a Pod opens or accepts.
  struct Connection: Sendable, CustomTestStringConvertible {
    var podLabels: [String: String]
    var transport = PortProtocol.tcp
    var port: Int
    var testDescription: String

    init(
      _ podLabels: [String: String], _ port: Int, over transport: PortProtocol = .tcp,
      _ purpose: String
    ) {
      self.podLabels = podLabels
      self.transport = transport
      self.port = port
      testDescription = purpose
    }
  }

  private static let controllerLabels = [
    "app": "metallb", "component": "controller", "app.kubernetes.io/name": "metallb",
    "app.kubernetes.io/component": "controller",
  ]
  private static let webhookServerLabels = ["app": "metallb", "component": "webhook-server"]
  private static let operatorLabels = [
    "app": "metallb", "component": "operator", "control-plane": "controller-manager",
  ]
  private static let toolsLabels = ["run": "metallb-tools"]

  static let outgoingConnections =
    [controllerLabels, webhookServerLabels, operatorLabels].flatMap { pod in
      [
        Connection(pod, 443, "the API server by its Service"),
        Connection(pod, 6443, "the API server by its endpoints"),
        Connection(pod, 53, over: "UDP", "names"),
        Connection(pod, 53, "names with long answers"),
      ]
    } + [
      Connection(controllerLabels, 443, "a floatingIPHook"),
      Connection(
        controllerLabels, 8443, "a floatingIPHook behind a Service with another target port"),
      Connection(toolsLabels, 6443, "metallb status in a Pod"),
      Connection(toolsLabels, 5000, over: "UDP", "metallb explain of a Service"),
    ]

  static let incomingConnections = [
    Connection(controllerLabels, 9120, "metrics of the controller"),
    Connection(webhookServerLabels, 9120, "metrics of the webhook server"),
    Connection(webhookServerLabels, 9443, "webhooks of pools and peers"),
    Connection(operatorLabels, 9120, "metrics of the operator"),
    Connection(operatorLabels, 9443, "webhooks of MetalLB objects"),
  ]

  /// Returns all policies and Pods in the namespace, by default with a `floatingIPHook` configured.
  private static func policiesAndPods(
    on platform: Platform, hasFloatingIPHooks: Bool = true
  ) throws -> (policies: [NetworkPolicy], pods: [PodTemplateSpec]) {
    let image = try ImageReference(OperatorManifest.defaultImage)
    var input = try WorkloadsTests.input(platform)
    input.apiServerPorts = input.environment.apiServerPorts(discovered: [6443])
    input.hasFloatingIPHooks = hasFloatingIPHooks
    let objects =
      try OperatorManifest(platform: platform, image: image).objects() + Workloads.render(input)
    return (
      try objects.filter { $0.resource == NetworkPolicy.resource }
        .map { try $0.value.decode(NetworkPolicy.self) },
      try objects.compactMap {
        try $0.value[path: ["spec", "template"]]?.decode(PodTemplateSpec.self)
      }
    )
  }

  /// Evaluates policies according to `networking.k8s.io/v1`: a connection is allowed if any policy that selects the Pod
  /// allows it.
  private static func allows(
    _ connection: Connection, _ policies: [NetworkPolicy], _ pods: [PodTemplateSpec],
    _ rules: (NetworkPolicy.Spec) -> [NetworkPolicy.Rule]?
  ) -> Bool {
    let names = pods.filter { $0.metadata.labels == connection.podLabels }
      .flatMap { $0.spec.containers ?? [] }.flatMap { $0.ports ?? [] }
      .filter { $0.containerPort == connection.port }.compactMap(\.name)
    return policies.compactMap(\.spec).filter { spec in
      (spec.podSelector.matchLabels ?? [:]).allSatisfy { connection.podLabels[$0] == $1 }
    }.flatMap { rules($0) ?? [] }.contains { rule in
      guard let ports = rule.ports else { return true }
      return ports.contains { port in
        guard (port.protocol ?? "TCP") == connection.transport else { return false }
        return switch port.port {
        case nil: true
        case .int(let number)?: number == connection.port
        case .string(let name)?: names.contains(name)
        }
      }
    }
  }

  @Test(arguments: outgoingConnections)
  func `The outgoing connections of every feature are allowed`(
    connection: Connection
  ) throws {
    for platform in Platform.allCases {
      let (policies, pods) = try Self.policiesAndPods(on: platform)
      #expect(Self.allows(connection, policies, pods) { $0.egress }, "\(platform)")
    }
  }

  @Test func `The port of OpenShift's DNS servers is allowed`() throws {
    let (policies, pods) = try Self.policiesAndPods(on: .openshift)
    for pod in [Self.controllerLabels, Self.webhookServerLabels, Self.operatorLabels] {
      #expect(Self.allows(Connection(pod, 5353, over: "UDP", ""), policies, pods) { $0.egress })
    }
  }

  @Test(arguments: incomingConnections) func `Ingress to servers is allowed`(connection: Connection)
    throws
  {
    let (policies, pods) = try Self.policiesAndPods(on: .kubernetes)
    #expect(Self.allows(connection, policies, pods) { $0.ingress })
  }

  @Test func `All other traffic is denied`() throws {
    let (policies, pods) = try Self.policiesAndPods(on: .kubernetes, hasFloatingIPHooks: false)
    for connection in [
      Connection(Self.controllerLabels, 25, "mail"),
      Connection(Self.controllerLabels, 123, over: "UDP", "time"),
    ] {
      #expect(!Self.allows(connection, policies, pods) { $0.egress }, "\(connection)")
    }
    #expect(
      !Self.allows(Connection(Self.controllerLabels, 8080, ""), policies, pods) { $0.ingress })
  }

  /// The source files that open connections in processes covered by network policies, each with its purpose. When you
  /// add a client, list its file here and add a case to `EgressDestination`.
  private static let clientSourceFiles = [
    "Controller/MetalLBController/FloatingIPs/HTTPFloatingIPClient.swift": "a floatingIPHook",
    "Kubernetes/KubernetesClient/ConnectionProbe.swift": "the API server by its Service",
    "Kubernetes/KubernetesClient/Transport.swift": "the API server by its Service",
    "Kubernetes/KubernetesClient/VerifyingHTTPClient.swift": "the API server by its Service",
  ]

  @Test func `Every source file that opens connections is in the list of clients`() throws {
    let sources = URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "../../../Sources").standardized
    var found: Set<String> = []
    for moduleGroup in ["Base", "Kubernetes", "Configuration", "Controller", "Operator"] {
      let directory = sources.appending(path: moduleGroup)
      for case let name as String in FileManager.default.enumerator(atPath: directory.path)
        ?? .init()
      where name.hasSuffix(".swift") && !name.hasPrefix("LinuxNetwork") {
        let text = try String(contentsOf: directory.appending(path: name), encoding: .utf8)
        let opens = ["HTTPClient(", "ClientBootstrap(", "DatagramBootstrap("]
        if opens.contains(where: text.contains) { found.insert("\(moduleGroup)/\(name)") }
      }
    }
    #expect(found == Set(Self.clientSourceFiles.keys))
    #expect(
      Self.clientSourceFiles.values.allSatisfy { use in
        Self.outgoingConnections.contains { $0.testDescription == use }
      })
  }
}
