import KubernetesAPI
import NetworkAddresses
import Testing

@testable import HostRules

@Suite struct BypassTests {
  private var service = Service(metadata: ObjectMeta(name: "web"), spec: .init(type: .loadBalancer))

  init() { service.spec?.ports = [.init(name: "http", port: 80)] }

  /// Returns an endpoint of Pod 10.1.0.N on node-N.
  private func pod(_ number: Int, _ conditions: EndpointSlice.Conditions? = nil)
    -> EndpointSlice.Endpoint
  {
    .init(addresses: ["10.1.0.\(number)"], conditions: conditions, nodeName: "node-\(number)")
  }

  private func slice(
    _ endpoints: [EndpointSlice.Endpoint], type: String = "IPv4",
    ports: [EndpointSlice.Port] = [.init(name: "http", port: 8080)]
  ) -> EndpointSlice {
    EndpointSlice(metadata: ObjectMeta(), addressType: type, endpoints: endpoints, ports: ports)
  }

  private func backends(_ slices: [EndpointSlice]) -> [BackendSlice] {
    slices.map { BackendSlice($0, ports: $0.namedPorts) }
  }

  private func bypass(
    _ slices: EndpointSlice..., removed: [BackendSlice] = [], failed: Set<String> = ["node-1"]
  ) -> Bypass {
    var bypass = Bypass()
    bypass.addService(
      addresses: ["192.0.2.1", "2001:db8::1"].compactMap { IPAddress($0) },
      ports: service.bypassablePorts, sourceRanges: service.spec?.loadBalancerSourceRanges ?? [],
      slices: backends(slices), removed: removed, failedNodes: failed)
    return bypass
  }

  private func summary(_ bypass: Bypass) -> Set<String> {
    Set(
      bypass.translations.map { frontend, translation in
        let backends = translation.backends.map { "\($0.address) \($0.port)" }.sorted()
        return "\(frontend.address) \(frontend.port.transport) \(frontend.port.number): "
          + backends.joined(separator: ", ")
      })
  }

  @Test func `A port is translated to its endpoints outside the failed nodes`() {
    let external = EndpointSlice.Endpoint(addresses: ["203.0.113.1"])
    let result = bypass(slice([pod(1), pod(2)]), slice([pod(2), external]))
    #expect(summary(result) == ["192.0.2.1 tcp 80: 10.1.0.2 8080, 203.0.113.1 8080"])
    #expect(result.avoidedPods.mapValues { $0.map(\.description) } == ["node-1": ["10.1.0.1"]])
  }

  @Test func `A Service is left alone unless it has Pods on both sides`() {
    #expect(bypass(slice([pod(1)])).isEmpty)
    #expect(bypass(slice([pod(2), pod(3)])).isEmpty)
    #expect(bypass(slice([pod(1), pod(2)]), failed: ["node-1", "node-2"]).isEmpty)
    #expect(bypass(slice([pod(1), pod(2)]), failed: []).isEmpty)
  }

  @Test func `Only the endpoints that kube-proxy uses become backends`() {
    let unready = EndpointSlice.Conditions(ready: false, serving: true)
    let terminating = EndpointSlice.Conditions(ready: false, serving: true, terminating: true)
    let stopped = EndpointSlice.Conditions(ready: false, serving: false, terminating: true)
    #expect(bypass(slice([pod(1), pod(2, unready), pod(3, terminating)])).isEmpty)
    #expect(bypass(slice([pod(1, unready), pod(2)])).isEmpty)
    let draining = slice([
      pod(1, terminating), pod(2, terminating), pod(3, stopped), pod(4, unready),
    ])
    #expect(summary(bypass(draining)) == ["192.0.2.1 tcp 80: 10.1.0.2 8080"])
    #expect(bypass(slice([pod(1), pod(2)], type: "FQDN")).isEmpty)
  }

  @Test mutating func `Ports are matched by name, protocol and family`() {
    service.spec?.ports?.append(.init(name: "dns", protocol: .udp, port: 53))
    let ipv6 = [1, 2].map {
      EndpointSlice.Endpoint(addresses: ["fd00::\($0)"], nodeName: "node-\($0)")
    }
    let result = bypass(
      slice([pod(1), pod(2)]), slice([pod(3)], ports: [.init(name: "http", port: 9090)]),
      slice([pod(4)], ports: [.init(name: "admin", port: 80), .init(name: "dns", port: 53)]),
      slice(ipv6, type: "IPv6", ports: [.init(name: "dns", port: 1053, protocol: .udp)]))
    #expect(
      summary(result) == [
        "192.0.2.1 tcp 80: 10.1.0.2 8080, 10.1.0.3 9090", "2001:db8::1 udp 53: fd00::2 1053",
      ])
  }

  @Test(
    arguments: [
      ([], nil), ([" 10.0.0.1/8 ", "fd00::/8"], ["10.0.0.0/8"]), (["fd00::/8"], []),
      (["office"], []),
    ] as [([String], [String]?)])
  mutating func `A source range never allows more clients than it names`(
    ranges: [String], allowed: [String]?
  ) throws {
    service.spec?.loadBalancerSourceRanges = ranges
    let translation = try #require(bypass(slice([pod(1), pod(2)])).translations.values.first)
    #expect(translation.allowedSources?.map(\.description) == allowed)
  }

  @Test func `A Service that kube-proxy does not balance at random is left alone`() {
    var proxied = Service.LoadBalancerIngress(ip: "192.0.2.1")
    proxied.ipMode = "Proxy"
    let changes: [(inout Service) -> Void] = [
      { $0.spec?.externalTrafficPolicy = .local }, { $0.spec?.sessionAffinity = "ClientIP" },
      { $0.metadata.labels["service.kubernetes.io/service-proxy-name"] = "other" },
      { $0.metadata.labels["service.kubernetes.io/headless"] = "" },
      { $0.status = .init(loadBalancer: .init(ingress: [proxied])) },
    ]
    #expect(service.bypassablePorts.count == 1)
    for (index, change) in changes.enumerated() {
      var changed = service
      change(&changed)
      #expect(changed.bypassablePorts.isEmpty, "change \(index)")
    }
  }

  @Test func `A removed endpoint is avoided, and never becomes a backend`() {
    let removed = backends([slice([pod(1), pod(3)])])
    let result = bypass(slice([pod(2)]), removed: removed)
    #expect(summary(result) == ["192.0.2.1 tcp 80: 10.1.0.2 8080"])
    #expect(Array(result.avoidedPods.keys) == ["node-1"])
    #expect(bypass(slice([pod(2)]), removed: removed, failed: ["node-4"]).isEmpty)
  }

  @Test func `The removed endpoints of each slice are remembered until kube-proxy has caught up`() {
    var nodes = FailedNodes()
    let start = ContinuousClock.now
    func removed(_ slices: EndpointSlice..., at second: Int) -> [String] {
      let now = start + .seconds(second)
      nodes.update(missing: ["node-1"], now: now)
      let web = NamespacedName(namespace: "default", name: "web")
      return nodes.removedEndpoints(of: web, slices: backends(slices), now: now)
        .flatMap(\.endpoints).map(\.address.description).sorted()
    }
    let ipv6 = slice([.init(addresses: ["fd00::1"], nodeName: "node-1")], type: "IPv6")
    #expect(removed(slice([pod(1), pod(2), pod(3)]), ipv6, at: 0).isEmpty)
    #expect(removed(slice([pod(2)]), ipv6, at: 10) == ["10.1.0.1"])
    #expect(removed(slice([pod(2)]), at: 29) == ["10.1.0.1", "fd00::1"])
    #expect(removed(slice([pod(2)]), at: 30) == ["fd00::1"])
    #expect(removed(slice([pod(2)]), at: 40).isEmpty)
  }

  @Test func `A node counts as failed until one of its Pods responds, for a limited time`() {
    var nodes = FailedNodes()
    let start = ContinuousClock.now
    func update(missing: [String] = [], at second: Int) -> Set<String> {
      nodes.update(missing: missing, now: start + .seconds(second))
      return nodes.names
    }
    #expect(update(missing: ["a", "b"], at: 0) == ["a", "b"])
    nodes.recordResponse(from: "a")
    #expect(update(missing: ["a", "b"], at: 1000) == ["a", "b"])
    nodes.recordResponse(from: "a")
    #expect(update(at: 1119) == ["b"])
    #expect(update(at: 1120).isEmpty)
  }
}
