import Announcement
import BFD
import BGP
import ClusterConfiguration
import ConfigurationWatch
import FRR
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import OperatorRendering
import Testing

@testable import MetalLBSpeaker

/// Checks that no backend silently drops a setting. The fields come from the CRDs, so new fields are covered too.
@Suite struct FieldEffectTests {
  typealias Backend = OperatorRendering.BGPBackend

  private struct Outcome {
    /// The workloads, the input of the BGP backend, or the configuration that all backends share.
    var output: [AnyHashable]
    var warnings: [String]
    var errors: [String]
  }

  @Test(arguments: Backend.allCases)
  func `Every field has an effect or causes a warning, but never both`(backend: Backend) throws {
    for field in try SpecField.all.get() {
      // With secretPassthrough, this field may correctly name the namespace of frr-k8s.
      if field.path == "passwordSecret.namespace", [.frrK8s, .frrK8sExternal].contains(backend) {
        continue
      }
      let outcomes = try field.specs().map { spec in
        try field.kind == "MetalLB" ? render(spec, backend) : configure(field, spec, backend)
      }
      let hasEffect = Set(outcomes.map(\.output)).count == outcomes.count
      let hasWarning = outcomes.flatMap(\.warnings).contains {
        $0.hasPrefix("spec.\(field.path) has no effect")
      }
      #expect(hasEffect != hasWarning, "\(field)")
      let errors = outcomes.last?.errors
      #expect(errors == [], "\(field)")
    }
  }

  @Test func `Deprecated versions add only the name of an AddressPool, which is not stored`() throws
  {
    let stored = try SpecField.all.get().map(\.description)
    let deprecated = try SpecField.fields(inStorageVersions: false).map(\.description)
    #expect(Set(deprecated).subtracting(stored) == ["AddressPool name"])
  }

  @Test(arguments: Backend.allCases)
  func `A restart time alone causes a warning unless graceful restart is the default`(
    backend: Backend
  ) throws {
    let field = try #require(
      try SpecField.all.get().first { $0.path == "extensions.gracefulRestartTime" })
    var spec = try #require(try field.specs().last)
    spec["enableGracefulRestart"] = nil
    let warnings = try configure(field, spec, backend).warnings.filter { $0.contains(field.path) }
    #expect(warnings.count == (backend == .native ? 0 : 1))
  }

  private func render(_ json: JSONValue, _ backend: Backend) throws -> Outcome {
    var spec = try json.decode(MetalLB.Spec.self)
    spec.bgpBackend = spec.bgpBackend ?? backend.rawValue
    let metalLB = MetalLB(
      metadata: ObjectMeta(name: "metallb", namespace: "metallb-system", uid: "uid"), spec: spec)
    let environment = try OperatorEnvironment(variables: [
      "OPERATOR_NAMESPACE": "metallb-system", "CONTROLLER_IMAGE": "example.org/metallb:1",
      "SPEAKER_IMAGE": "example.org/metallb:1", "FRRK8S_EXTERNAL_NAMESPACE": "frr-k8s-system",
    ])
    let effective = Backend.effective(for: metalLB, environment: environment, speaker: nil)
    let input = RenderingInput(
      metalLB: metalLB, environment: environment, platform: .kubernetes, backend: effective)
    return Outcome(
      output: [try Workloads.render(input)],
      warnings: MetalLBValidation.warnings(about: metalLB, backend: effective).map(\.message),
      errors: MetalLBValidation.problems(in: spec, environment: environment).map(\.description))
  }

  private func configure(_ field: SpecField, _ spec: JSONValue, _ backend: Backend) throws
    -> Outcome
  {
    var sources = try field.sources(with: spec)
    sources.backend = ConfigurationSources.Backend(nil, bgpType: backend.rawValue)
    var assembler = ConfigurationAssembler()
    let assessment = assembler.assemble(sources)
    let configuration = assessment.configuration
    var outcome = Outcome(
      output: field.isImplementedByBackend ? [] : [configuration],
      warnings: assessment.warnings.map(\.message),
      errors: assessment.problems.map(\.description))
    guard field.isImplementedByBackend else { return outcome }

    let peers = configuration.peers.filter { $0.selectsNode(labels: [:]) }
    for node in Self.nodes {
      let routes = routes(of: node, configuration)
      let frr = IntegratedConfiguration(hostname: node, peers: peers, announcements: routes)
      if backend != .native { outcome.errors += frr.problems.map(\.description) }
      switch backend {
      case .native:
        outcome.output.append(routes)
        outcome.output.append(peers.map { PeerSettings($0, identifier: IPv4Address(rawValue: 1)) })
        outcome.output.append(peers.map { SessionSettings($0, address: nil) })
      case .frr: outcome.output.append(frr.text)
      case .frrK8s:
        outcome.output.append(
          frr.frrK8sSpec(hostname: node, passwords: .secrets(namespace: "metallb-system")))
      case .frrK8sExternal:
        outcome.output.append(frr.frrK8sSpec(hostname: node, passwords: .inline))
      }
    }
    return outcome
  }

  private static let nodes = ["node1", "node2"]

  /// Returns a node's routes for one dual-stack Service with each traffic policy.
  private func routes(of node: String, _ configuration: ValidatedConfiguration)
    -> [RouteAnnouncement]
  {
    let cluster = ClusterView(
      nodes: Dictionary(uniqueKeysWithValues: Self.nodes.map { ($0, NodeState()) }),
      members: Set(Self.nodes))
    return [1, 2].flatMap { host -> [RouteAnnouncement] in
      let info = ServiceInfo(
        key: NamespacedName(namespace: "shop", name: "web\(host)"),
        addresses: ["203.0.113.\(host)", "2001:db8::\(host)"].compactMap { IPAddress($0) },
        hasLocalTrafficPolicy: host == 2)
      let snapshot = ServiceSnapshot(
        info.key, info, endpoints: UsableEndpoints(hasAny: true, nodes: Set(Self.nodes)),
        configuration: configuration)
      let decision = BGPAnnouncementPolicy(node: node).decide(snapshot, cluster: cluster)
      guard case .announce(let announcement) = decision else { return [] }
      return announcement.routes
    }
  }
}
