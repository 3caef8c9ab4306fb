import Announcement
import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

/// Tests a speaker that announces the dual-stack Service `web` from pool `a`.
@Suite struct GracePeriodTests {
  private static let ipv4 = "203.0.113.0/29"
  private static let ipv6 = "2001:db8::/125"
  private static let both = [ipv4, ipv6]

  private var speaker = SpeakerStateMachine(.init(policy: Layer2Policy(node: "node")))
  private var now = ContinuousClock.now

  init() {
    send(.nodes([.ready("node")]))
    send(.interfaces(LocalInterfaces(["eth0": .usable([.ipv4, .ipv6])])))
    configure(["a": Self.both])
    setService("web", host: 1)
    send(.start)
  }

  private mutating func send(_ input: SpeakerStateMachine.Input) {
    for input in [input, .proxyStatus(nil, wallTime: .zero)] { _ = speaker.handle(input, now: now) }
  }

  private mutating func wait(seconds: Int) {
    now += .seconds(seconds)
    send(.timer)
  }

  /// Replaces the pools. The advertisement selects the pools `a` and `b`.
  private mutating func configure(
    _ pools: [String: [String]], hasAdvertisement: Bool = true, uid: String = "1"
  ) {
    var sources = ConfigurationSources(
      ipAddressPools: pools.map { name, addresses in
        var metadata = ObjectMeta(name: name, namespace: "ns")
        metadata.uid = uid
        return IPAddressPool(metadata: metadata, spec: .init(addresses: addresses))
      })
    var spec = L2Advertisement.Spec()
    spec.ipAddressPools = ["a", "b"]
    if hasAdvertisement {
      sources.l2Advertisements = [
        L2Advertisement(metadata: ObjectMeta(name: "l2", namespace: "ns"), spec: spec)
      ]
    }
    var assembler = ConfigurationAssembler()
    send(.configuration(assembler.assemble(sources).configuration))
  }

  private mutating func setService(_ name: String, host: Int?) {
    let key = NamespacedName(namespace: "ns", name: name)
    let info = host.map { host in
      ServiceInfo(
        key: key,
        addresses: ["203.0.113.\(host)", "2001:db8::\(host)"].compactMap { IPAddress($0) })
    }
    send(.service(key, info, UsableEndpoints(hasAny: true, nodes: [])))
  }

  private var announcedCount: Int { speaker.layer2.announcedAddresses.count }

  @Test(
    arguments: [
      ([:], 0), (["a": [ipv4]], 1), (["a": [ipv4], "b": [ipv6]], 0), (["unadvertised": both], 0),
      (["b": both], 2), (["a": ["203.0.113.0/30", ipv6]], 2),
    ] as [([String: [String]], Int)])
  mutating func `An address stays announced for 15 seconds after a change of the pools`(
    pools: [String: [String]], finalCount: Int
  ) {
    configure(pools)
    wait(seconds: 14)
    #expect(announcedCount == 2)
    wait(seconds: 1)
    #expect(announcedCount == finalCount)
  }

  @Test(arguments: ["web", "new"], [1, 2])
  mutating func `A new Service in the range of a deleted pool needs an advertisement`(
    name: String, host: Int
  ) {
    configure([:], hasAdvertisement: false)
    configure(["b": Self.both], hasAdvertisement: false)
    setService("web", host: nil)
    setService(name, host: host)
    #expect(announcedCount == 0)
  }

  @Test mutating func `A new address of a running Service needs an advertisement`() {
    configure(["unadvertised": Self.both])
    setService("web", host: 2)
    #expect(announcedCount == 0)
  }

  @Test(arguments: [true, false])
  mutating func `A Service stays announced if its pool returns before its advertisement`(
    seesDeletion: Bool
  ) {
    if seesDeletion { configure([:], hasAdvertisement: false) }
    configure(["a": Self.both], hasAdvertisement: false, uid: seesDeletion ? "1" : "2")
    wait(seconds: 5)
    #expect(announcedCount == 2)
    configure(["a": Self.both])
    wait(seconds: 20)
    #expect(announcedCount == 2)
  }

  @Test mutating func `Further changes do not extend the grace period`() {
    configure([:])
    wait(seconds: 10)
    configure(["unadvertised": Self.both])
    wait(seconds: 5)
    #expect(announcedCount == 0)
  }

  @Test mutating func `Deleting only the advertisement takes effect immediately`() {
    configure(["a": Self.both], hasAdvertisement: false)
    #expect(announcedCount == 0)
    configure([:], hasAdvertisement: false)
    #expect(announcedCount == 0)
  }
}
