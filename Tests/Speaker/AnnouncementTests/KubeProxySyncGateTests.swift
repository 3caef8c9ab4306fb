import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import SeededRandomness
import Testing

@testable import Announcement

/// A model of kube-proxy that, like the real one, writes its rules at most once per second. Times are relative to the
/// start of the test.
private struct FakeKubeProxy {
  private struct Sync {
    var start: Duration
    var end: Duration
  }

  private var changeTimes: [Duration] = []
  private var syncs = [Sync(start: .seconds(-5), end: .seconds(-4.9))]

  mutating func recordChange(at time: Duration, syncDuration length: Duration) {
    changeTimes.append(time)
    guard let last = syncs.last, last.start < time else { return }
    let start = max(time, last.start + .seconds(1), last.end)
    syncs.append(Sync(start: start, end: start + length))
  }

  func hasRules(forChangeAt change: Duration, now: Duration) -> Bool {
    syncs.contains { $0.start >= change && $0.end <= now }
  }

  /// Returns the metrics page in kube-proxy's format. The test starts one year after the Unix epoch.
  func metricsPage(now: Duration) -> [UInt8] {
    let done = syncs.filter { $0.end <= now }
    let seconds = { (time: Duration) in "\((time + FakeKubeProxy.wallClockStart) / .seconds(1))" }
    let busy = done.reduce(Duration.zero) { $0 + $1.end - $1.start } / .seconds(1)
    let queued = changeTimes.last { $0 <= now } ?? .seconds(-5)
    return Array(
      """
      # HELP kubeproxy_sync_proxy_rules_last_queued_timestamp_seconds [ALPHA] The last time a sync of proxy rules was queued
      # TYPE kubeproxy_sync_proxy_rules_last_queued_timestamp_seconds gauge
      kubeproxy_sync_proxy_rules_last_queued_timestamp_seconds{ip_family="IPv4"} \(seconds(queued))
      kubeproxy_sync_proxy_rules_last_queued_timestamp_seconds{ip_family="IPv6"} \(seconds(.seconds(-5)))
      kubeproxy_sync_proxy_rules_last_timestamp_seconds{ip_family="IPv4"} \(seconds(done.last?.end ?? .zero))
      kubeproxy_sync_proxy_rules_last_timestamp_seconds{ip_family="IPv6"} \(seconds(.seconds(-4.9)))
      kubeproxy_sync_proxy_rules_duration_seconds_bucket{ip_family="IPv4",le="+Inf"} \(done.count)
      kubeproxy_sync_proxy_rules_duration_seconds_sum{ip_family="IPv4"} \(busy)
      kubeproxy_sync_proxy_rules_duration_seconds_count{ip_family="IPv4"} \(done.count)
      kubeproxy_sync_proxy_rules_service_changes_pending 0

      """.utf8)
  }

  static let wallClockStart = Duration.seconds(365 * 86_400)
}

@Suite struct KubeProxySyncGateTests {
  private static let start = ContinuousClock.now

  private static func snapshot(
    _ addresses: [String], isLocal: Bool = false, endpointsOn nodes: Set<String> = ["node1"]
  ) -> ServiceSnapshot {
    let key = NamespacedName(namespace: "shop", name: "web")
    let pool = ConfiguredPool(
      name: "gold", source: .testObject,
      ranges: ["192.0.2.0/24", "2001:db8::/64"].compactMap { AddressRange($0) })
    return ServiceSnapshot(
      key,
      ServiceInfo(
        key: key, addresses: addresses.compactMap { IPAddress($0) }, hasLocalTrafficPolicy: isLocal),
      endpoints: UsableEndpoints(hasAny: !nodes.isEmpty, nodes: nodes),
      configuration: ValidatedConfiguration(pools: [pool]))
  }

  /// Returns the delayed addresses of a Service at a time relative to the start.
  private static func delayedAddresses(
    _ gate: inout KubeProxySyncGate, _ snapshot: ServiceSnapshot, isPreexisting: Bool = false,
    at time: Duration = .zero
  ) -> Set<IPAddress> {
    gate.pendingAddresses(
      of: snapshot, isPreexisting: isPreexisting, now: start + time)
  }

  private static func handleReport(
    _ gate: inout KubeProxySyncGate, _ report: KubeProxySyncStatus?, at time: Duration
  ) -> [NamespacedName] {
    gate.handle(report, now: start + time, wallTime: FakeKubeProxy.wallClockStart + time)
  }

  @Test(arguments: 0..<400 as Range<UInt64>)
  func `An address is announced when kube-proxy has its rules, or after two seconds`(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    func milliseconds(_ range: ClosedRange<Int>) -> Duration {
      .milliseconds(Int.random(in: range, using: &random))
    }
    var proxy = FakeKubeProxy()
    // The speaker receives the change at 3 s. kube-proxy receives it at about the same time, among changes to other
    // Services.
    let change = Duration.seconds(3) + milliseconds(-45...45)
    var others = (0..<Int.random(in: 0...6, using: &random)).map { _ in milliseconds(0...5000) }
    others.append(change)
    for time in others.sorted() {
      proxy.recordChange(at: time, syncDuration: milliseconds(5...300))
    }

    var gate = KubeProxySyncGate(node: "node1")
    let web = Self.snapshot(["192.0.2.1"])
    #expect(Self.delayedAddresses(&gate, web, at: .seconds(3)) == Set(web.info?.addresses ?? []))
    var now = Duration.seconds(3) + milliseconds(0...5)
    while !gate.isEmpty {
      let served = Self.handleReport(
        &gate, KubeProxySyncStatus(metrics: proxy.metricsPage(now: now)), at: now)
      if !served.isEmpty {
        #expect(
          proxy.hasRules(forChangeAt: change, now: now)
            || now >= .seconds(3) + KubeProxySyncGate.timeout)
        #expect(Self.delayedAddresses(&gate, web, at: now).isEmpty)
      }
      now += milliseconds(50...60)
    }
    #expect(now < .seconds(5.2))
  }

  @Test func `A sync immediately after the change ends the wait`() {
    var proxy = FakeKubeProxy()
    proxy.recordChange(at: .seconds(3), syncDuration: .milliseconds(40))
    var gate = KubeProxySyncGate(node: "node1")
    let web = Self.snapshot(["192.0.2.1"])
    _ = Self.delayedAddresses(&gate, web, at: .seconds(3))
    #expect(
      Self.handleReport(
        &gate, KubeProxySyncStatus(metrics: proxy.metricsPage(now: .seconds(3))), at: .seconds(3))
        == [])
    let now = Duration.milliseconds(3060)
    #expect(
      Self.handleReport(&gate, KubeProxySyncStatus(metrics: proxy.metricsPage(now: now)), at: now)
        == [
          web.key
        ])
  }

  @Test func `No address is delayed if kube-proxy has never responded`() {
    var gate = KubeProxySyncGate(node: "node1")
    let web = Self.snapshot(["192.0.2.1"])
    _ = Self.delayedAddresses(&gate, web)
    #expect(Self.handleReport(&gate, nil, at: .milliseconds(1)) == [web.key])
    // If kube-proxy has responded before, it is expected to return.
    let page = FakeKubeProxy().metricsPage(now: .zero)
    _ = Self.handleReport(&gate, KubeProxySyncStatus(metrics: page), at: .seconds(1))
    _ = Self.delayedAddresses(&gate, Self.snapshot(["192.0.2.2"]), at: .seconds(2))
    #expect(Self.handleReport(&gate, nil, at: .seconds(3)) == [])
    #expect(Self.handleReport(&gate, nil, at: .seconds(4)) == [web.key])
  }

  @Test func `Only new addresses are delayed`() {
    var gate = KubeProxySyncGate(node: "node1")
    // Addresses that predate this process already have rules, as do addresses that another node announced until now.
    #expect(Self.delayedAddresses(&gate, Self.snapshot(["192.0.2.1"]), isPreexisting: true).isEmpty)
    #expect(Self.delayedAddresses(&gate, Self.snapshot(["192.0.2.1"])).isEmpty)
    #expect(
      Self.delayedAddresses(&gate, Self.snapshot(["192.0.2.1", "2001:db8::1"]))
        == Set(["2001:db8::1"].compactMap { IPAddress($0) }))
    // The wait ends if the address is removed from the Service.
    #expect(Self.delayedAddresses(&gate, Self.snapshot(["192.0.2.1"])).isEmpty)
    #expect(gate.isEmpty)
  }

  @Test func `The first usable endpoint also starts a wait`() {
    var gate = KubeProxySyncGate(node: "node1")
    let address = Set(["192.0.2.1"].compactMap { IPAddress($0) })
    func delayedAddresses(_ isLocal: Bool, _ nodes: Set<String>) -> Set<IPAddress> {
      Self.delayedAddresses(
        &gate, Self.snapshot(["192.0.2.1"], isLocal: isLocal, endpointsOn: nodes),
        at: .seconds(1))
    }
    #expect(
      Self.delayedAddresses(
        &gate, Self.snapshot(["192.0.2.1"], endpointsOn: []), isPreexisting: true
      )
      .isEmpty)
    #expect(delayedAddresses(true, ["node2"]).isEmpty)
    #expect(delayedAddresses(true, ["node2", "node1"]) == address)
    #expect(Self.handleReport(&gate, nil, at: .seconds(1)).count == 1)
    #expect(delayedAddresses(true, ["node1"]).isEmpty)
    #expect(delayedAddresses(false, ["node2"]).isEmpty)
    #expect(delayedAddresses(false, []).isEmpty)
    #expect(delayedAddresses(false, ["node2"]) == address)
  }

  @Test func `Reads the sync time from the kube-proxy health endpoint`() throws {
    let response = """
      {"lastUpdated":"2026-12-24T07:54:20.439639923Z","currentTime":"2026-12-24T07:54:20.439592053Z","nodeEligible":true,\
      "healthy":true,"status":{"IPv4":{"lastUpdated":"2026-12-24T07:54:19.452987622Z","healthy":true},\
      "IPv6":{"lastUpdated":"2026-12-24T07:54:19.501032336Z","healthy":true}}}
      """
    let report = try #require(KubeProxySyncStatus(health: response))
    let time = try #require(Timestamp("2026-12-24T07:54:19.452987Z"))
    #expect(report.statusByFamily[.ipv4]?.lastSyncTime == .microseconds(time.microseconds))
    var gate = KubeProxySyncGate(node: "node1")
    let web = Self.snapshot(["192.0.2.1"])
    let event = Duration.microseconds(time.microseconds) - .milliseconds(60)
    _ = gate.pendingAddresses(of: web, isPreexisting: false, now: Self.start)
    let now = Self.start + .milliseconds(60)
    #expect(gate.handle(report, now: now, wallTime: event + .milliseconds(60)) == [web.key])
  }

  @Test(arguments: [
    "", "nonsense", "{}", #"{"lastUpdated":"2026-12-24T07:54:20Z"}"#, #"{"status":[]}"#,
    "go_goroutines 12", "kubeproxy_sync_proxy_rules_last_timestamp_seconds NaN",
    "kubeproxy_sync_proxy_rules_last_timestamp_seconds{", "kubeproxy_sync_proxy_rules_",
    "kubeproxy_sync_proxy_rules_last_timestamp_seconds 1e300",
  ])
  func `Pages that are not from kube-proxy are rejected`(page: String) {
    #expect(KubeProxySyncStatus(metrics: Array(page.utf8)) == nil)
    #expect(KubeProxySyncStatus(health: page) == nil)
  }
}
