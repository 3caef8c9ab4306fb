import KubernetesAPI
import NetworkAddresses
import Testing

@testable import NodeRules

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
    Bypass(
      addresses: ["192.0.2.1", "2001:db8::1"].compactMap { IPAddress($0) },
      ports: service.bypassablePorts, sourceRanges: service.spec?.loadBalancerSourceRanges ?? [],
      slices: backends(slices), removed: removed, failedNodes: failed,
      at: .init(node: "node-2", labels: ["topology.kubernetes.io/zone": "a"]))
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
    #expect(
      result.translations.values.flatMap(\.avoidedPods).map { "\($0) \($1)" } == ["10.1.0.1 node-1"]
    )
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
    #expect(result.translations.values.flatMap(\.avoidedPods.values) == ["node-1"])
    #expect(bypass(slice([pod(2)]), removed: removed, failed: ["node-4"]).isEmpty)
  }

  @Test func `Topology hints select the endpoints as kube-proxy does`() {
    func hinted(_ number: Int, _ zone: String, node: Bool = false) -> EndpointSlice.Endpoint {
      var endpoint = pod(number)
      endpoint.hints = .init(
        forZones: [.init(name: zone)], forNodes: node ? [.init(name: "node-\(number)")] : nil)
      return endpoint
    }
    func backends(_ endpoints: EndpointSlice.Endpoint...) -> [String] {
      bypass(slice(endpoints)).translations.values.flatMap(\.backends).map(\.address.description)
    }
    #expect(backends(hinted(1, "b"), hinted(2, "a"), hinted(3, "b")).isEmpty)
    #expect(backends(hinted(1, "a"), hinted(2, "a"), hinted(3, "b")) == ["10.1.0.2"])
    // Without its last Pod in the zone, or with a Pod without hints, kube-proxy uses all zones.
    #expect(backends(hinted(1, "a"), hinted(3, "b"), hinted(4, "c")) == ["10.1.0.3", "10.1.0.4"])
    #expect(backends(hinted(1, "b"), hinted(2, "a"), pod(3)) == ["10.1.0.2", "10.1.0.3"])
    #expect(backends(hinted(1, "a", node: true), hinted(2, "a", node: true)).isEmpty)
    #expect(
      backends(hinted(1, "a", node: true), hinted(3, "a", node: true), hinted(4, "b", node: true))
        == ["10.1.0.3"])
  }

  @Test func `A node is avoided until one of its Pods responds, for a limited time`() {
    var nodes = FailedNodes()
    let start = ContinuousClock.now
    func update(missing: Set<String> = [], at second: Int) -> [Set<String>] {
      nodes.update(missing: missing, now: start + .seconds(second))
      return [nodes.all, nodes.avoided, nodes.lost]
    }
    #expect(update(missing: ["a", "b"], at: 0) == [["a", "b"], [], []])
    nodes.record("a", responds: true, at: start)
    nodes.record("b", responds: false, at: start)
    #expect(update(missing: ["a", "b"], at: 7) == [["a", "b"], ["b"], []])
    #expect(update(missing: ["a", "b"], at: 8) == [["a", "b"], ["b"], ["b"]])
    _ = update(at: 1000)
    nodes.record("a", responds: true, at: start)
    #expect(update(at: 1119) == [["b"], ["b"], ["b"]])
    #expect(update(at: 1120) == [[], [], []])
  }
}
