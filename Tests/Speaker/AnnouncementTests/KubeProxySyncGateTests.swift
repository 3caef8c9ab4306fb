import ClusterConfiguration
import KubernetesAPI
import NetworkAddresses
import SeededRandomness
import Testing

@testable import Announcement

/// A model of kube-proxy's syncs and pages. Times are relative to the start of the test.
private struct FakeKubeProxy {
  enum Pacing: CaseIterable {
    /// The iptables and nftables modes since 1.34 pause for a second after each sync.
    case pause
    /// Earlier releases start one sync per second in bursts of two, and have no times on their health page.
    case tokenBucket
    /// The IPVS mode syncs immediately.
    case unlimited
  }

  enum Metrics: CaseIterable { case available, oversized, closed }

  private struct Sync {
    var start: Duration
    var end: Duration
  }

  var pacing: Pacing
  var metrics = Metrics.available
  var period = Duration.seconds(1)
  private var changeTimes: [Duration] = []
  private var syncs = [Sync(start: .seconds(-5), end: .seconds(-4.9))]
  /// The time at which the token bucket is full again.
  private var refillTime = Duration.zero

  init(_ pacing: Pacing = .pause) { self.pacing = pacing }

  mutating func recordChange(at time: Duration, syncDuration length: Duration = .milliseconds(40)) {
    changeTimes.append(time)
    guard let last = syncs.last, last.start < time else { return }
    let start =
      switch pacing {
      case .pause: max(time, last.end + period)
      case .tokenBucket: max(time, last.end, refillTime - period)
      case .unlimited: max(time, last.end)
      }
    refillTime = max(refillTime, start) + period
    syncs.append(Sync(start: start, end: start + length))
  }

  /// Responds as `KubeProxyClient` does.
  func status(for request: KubeProxySyncStatus.Request, now: Duration) -> KubeProxySyncStatus? {
    let needsMetrics = request.allowsMetrics && (request.page == .metrics || pacing == .tokenBucket)
    let end = Self.wallClockStart + (syncs.last { $0.end <= now }?.end ?? .zero)
    let time = Timestamp(microseconds: 0).advanced(by: end).rfc3339Micro
    let times = pacing == .tokenBucket ? "" : #","status":{"IPv4":{"lastUpdated":"\#(time)"}}"#
    var status =
      needsMetrics && metrics == .available
      ? KubeProxySyncStatus(metrics: metricsPage(now: now))
      : KubeProxySyncStatus(health: #"{"nodeEligible":true\#(times)}"#)
    guard metrics != .closed, needsMetrics || request.includesConfiguration else { return status }
    let text = pacing == .unlimited ? "0s" : "\(period.components.seconds)s"
    status?.setMinSyncPeriod(
      fromConfiguration: #"{"kubeproxy.config.k8s.io":{"MinSyncPeriod":"\#(text)"}}"#)
    status?.hasUnusableMetrics = needsMetrics && metrics == .oversized
    return status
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
      kubernetes_build_info{git_tree_state="",major="1",minor="\(pacing == .tokenBucket ? "29" : "34+")"} 1

      """.utf8)
  }

  static let wallClockStart = Duration.seconds(365 * 86_400)
}

@Suite struct KubeProxySyncGateTests {
  private static let start = ContinuousClock.now

  private static func snapshot(
    _ addresses: [String], isLocal: Bool = false, endpointsOn nodes: Set<String> = ["node1"],
    hasUDP: Bool = true, isShared: Bool = false
  ) -> ServiceSnapshot {
    let key = NamespacedName(namespace: "shop", name: "web")
    let pool = ConfiguredPool(
      name: "gold", source: .testObject,
      ranges: ["192.0.2.0/24", "2001:db8::/64"].compactMap { AddressRange($0) })
    var info = ServiceInfo(
      key: key, addresses: addresses.compactMap { IPAddress($0) }, hasLocalTrafficPolicy: isLocal)
    info.hasOnlyTCPPorts = !hasUDP
    info.hasSharingAnnotation = isShared
    return ServiceSnapshot(
      key, info,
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

  /// Returns a gate that has read kube-proxy's metrics for an earlier Service.
  private static func gate(knowing proxy: FakeKubeProxy) -> KubeProxySyncGate {
    var gate = KubeProxySyncGate(node: "node1")
    let request = KubeProxySyncStatus.Request(
      page: .metrics, allowsMetrics: true, includesConfiguration: false)
    _ = handleReport(&gate, proxy.status(for: request, now: .zero), at: .zero)
    return gate
  }

  /// Starts a wait, and answers its requests. Returns the pages read, the requests, and the time of its end.
  private static func wait(
    _ gate: inout KubeProxySyncGate, for snapshot: ServiceSnapshot, _ proxy: FakeKubeProxy,
    creationTime: Duration? = nil, at time: Duration = .seconds(3)
  ) throws -> (
    pages: [KubeProxySyncStatus.Page], requests: [KubeProxySyncStatus.Request], end: Duration
  ) {
    if let creationTime { gate.recordCreation(of: snapshot.key, now: start + creationTime) }
    #expect(delayedAddresses(&gate, snapshot, at: time) == Set(snapshot.info?.addresses ?? []))
    var pages: [KubeProxySyncStatus.Page] = []
    var requests: [KubeProxySyncStatus.Request] = []
    var now = time
    while let next = gate.nextRequestTime, let request = gate.beginRequest(now: next) {
      now = next - start + .milliseconds(1)
      let status = try #require(proxy.status(for: request, now: now))
      requests.append(request)
      pages.append(status.page)
      _ = handleReport(&gate, status, at: now)
    }
    #expect(delayedAddresses(&gate, snapshot, at: now).isEmpty)
    return (pages, requests, now)
  }

  @Test(arguments: 0..<sampleSize(of: 400 as UInt64))
  func `An address is announced when kube-proxy has its rules, or after two seconds`(seed: UInt64)
    throws
  {
    var random = SeededGenerator(seed: seed)
    func milliseconds(_ range: ClosedRange<Int>) -> Duration {
      // Changes within a millisecond of a sync's start cannot be told apart from the one that triggered it.
      .milliseconds(Int.random(in: range, using: &random) / 2 * 2)
    }
    for pacing in FakeKubeProxy.Pacing.allCases {
      var proxy = FakeKubeProxy(pacing)
      // The speaker receives the change at 3 s. kube-proxy receives it at about the same time, among changes to other
      // Services.
      let skew = milliseconds(-45...45)
      let change = Duration.seconds(3) + skew
      let creationTime = Bool.random(using: &random) ? milliseconds(2800...2998) : nil
      var changes = (0..<Int.random(in: 0...6, using: &random)).map { _ in milliseconds(0...5000) }
      changes.append(change)
      if let creationTime { changes.append(creationTime + skew) }
      for time in changes.sorted() {
        proxy.recordChange(at: time, syncDuration: milliseconds(5...300))
      }

      var gate = KubeProxySyncGate(node: "node1")
      if Bool.random(using: &random) { gate = Self.gate(knowing: proxy) }
      let isLocal = Bool.random(using: &random)
      let web = Self.snapshot(["192.0.2.1"], isLocal: isLocal, hasUDP: !isLocal)
      let end = try Self.wait(&gate, for: web, proxy, creationTime: creationTime).end
      #expect(proxy.hasRules(forChangeAt: change, now: end), "\(pacing)")
      #expect(end < .seconds(5.01), "\(pacing)")
    }
  }

  @Test(arguments: [false, true])
  func `A new Service takes three requests for the health page`(hasUDP: Bool) throws {
    var proxy = FakeKubeProxy()
    var gate = KubeProxySyncGate(node: "node1")
    // The first wait learns the length of the pause.
    let expectations: [[KubeProxySyncStatus.Page]] = [
      [.metrics, .health, .health], [.health, .health, .health],
    ]
    for (index, pages) in expectations.enumerated() {
      let creation = Duration.seconds(10 * index)
      let assignment = creation + .milliseconds(10)
      proxy.recordChange(at: creation)
      proxy.recordChange(at: assignment)
      let web = Self.snapshot(["192.0.2.\(index + 1)"], hasUDP: hasUDP)
      let wait = try Self.wait(&gate, for: web, proxy, creationTime: creation, at: assignment)
      #expect(wait.pages == pages)
      #expect(wait.requests.map(\.includesConfiguration) == [hasUDP, false, false])
      #expect(proxy.hasRules(forChangeAt: assignment, now: wait.end))
      #expect(!proxy.hasRules(forChangeAt: assignment, now: wait.end - .milliseconds(100)))
    }
  }

  @Test(arguments: [false, true], [false, true])
  func `The wait for a first endpoint ends with the first request after the sync`(
    isLocal: Bool, isBusy: Bool
  ) throws {
    for pacing in FakeKubeProxy.Pacing.allCases {
      var proxy = FakeKubeProxy(pacing)
      var gate = Self.gate(knowing: proxy)
      if isBusy { proxy.recordChange(at: .seconds(2.5)) }
      proxy.recordChange(at: .seconds(3))
      let web = Self.snapshot(["192.0.2.1"], isLocal: isLocal, hasUDP: false)
      let wait = try Self.wait(&gate, for: web, proxy)
      #expect(wait.pages.count == 2, "\(pacing)")
      #expect(wait.pages.contains(.metrics) == (isLocal || pacing == .tokenBucket), "\(pacing)")
      #expect(proxy.hasRules(forChangeAt: .seconds(3), now: wait.end), "\(pacing)")
      #expect(!proxy.hasRules(forChangeAt: .seconds(3), now: wait.end - .milliseconds(51)))
    }
  }

  @Test(arguments: [10, 40, 100])
  func `A pause that kube-proxy no longer makes delays only one Service`(syncMilliseconds: Int)
    throws
  {
    var proxy = FakeKubeProxy()
    var gate = Self.gate(knowing: proxy)
    proxy.pacing = .unlimited
    for index in 1...2 {
      let creation = Duration.seconds(10 * index)
      let assignment = creation + .milliseconds(12)
      for time in [creation, assignment] {
        proxy.recordChange(at: time, syncDuration: .milliseconds(syncMilliseconds))
      }
      let web = Self.snapshot(["192.0.2.\(index)"])
      let wait = try Self.wait(&gate, for: web, proxy, creationTime: creation, at: assignment)
      #expect(proxy.hasRules(forChangeAt: assignment, now: wait.end))
      #expect(index == 1 || wait.end - creation < .milliseconds(300))
    }
  }

  @Test(arguments: ["none", "UDP", "Local", "shared"])
  func `UDP ports, the Local policy and shared addresses always cause a wait`(property: String) {
    var gate = KubeProxySyncGate(node: "node1")
    func isDelayed(_ address: String, _ property: String, at time: Duration = .zero) -> Bool {
      let web = Self.snapshot(
        [address], isLocal: property == "Local", hasUDP: property == "UDP",
        isShared: property == "shared")
      return !Self.delayedAddresses(&gate, web, at: time).isEmpty
    }
    // The Service gains the property during its wait.
    #expect(isDelayed("192.0.2.1", "none") && isDelayed("192.0.2.1", property))
    gate.skipWait(for: Self.snapshot([]).key)
    #expect(isDelayed("192.0.2.1", property) == (property != "none"))
    _ = Self.handleReport(&gate, nil, at: .zero)
    #expect(isDelayed("192.0.2.2", property) == (property != "none"))
    #expect(isDelayed("192.0.2.3", property, at: KubeProxySyncGate.absenceLifetime))
  }

  @Test(
    arguments: [
      (#"{"MinSyncPeriod":"1s"}"#, .seconds(1)),
      (#"{"mode":"","iptables":{"minSyncPeriod":"2s"}}"#, .seconds(2)),
      (#"{"mode":"ipvs","iptables":{"minSyncPeriod":"1s"},"ipvs":{"minSyncPeriod":"0s"}}"#, .zero),
      (#"{"MinSyncPeriod":1}"#, nil), ("[]", nil),
    ] as [(String, Duration?)])
  func `Reads the pause from both forms of the configuration`(settings: String, pause: Duration?)
    throws
  {
    var status = try #require(KubeProxySyncStatus(metrics: FakeKubeProxy().metricsPage(now: .zero)))
    status.setMinSyncPeriod(fromConfiguration: #"{"kubeproxy.config.k8s.io":\#(settings)}"#)
    #expect(status.minSyncPeriod == pause)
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

  /// Lets the next request fail after `duration`, and returns the time of the failure.
  private static func failRequest(_ gate: inout KubeProxySyncGate, after duration: Duration) throws
    -> Duration
  {
    let next = try #require(gate.nextRequestTime)
    _ = gate.beginRequest(now: next)
    let now = next - start + duration
    _ = handleReport(&gate, nil, at: now)
    return now
  }

  @Test(arguments: [false, true])
  func `A first request is repeated after a timeout, but not after a refusal`(isTimeout: Bool)
    throws
  {
    var gate = KubeProxySyncGate(node: "node1")
    _ = Self.delayedAddresses(&gate, Self.snapshot(["192.0.2.1"], hasUDP: false))
    let now = try Self.failRequest(
      &gate, after: isTimeout ? KubeProxySyncGate.pageTimeout : .milliseconds(1))
    for address in ["192.0.2.1", "192.0.2.2"] {
      let delayed = Self.delayedAddresses(&gate, Self.snapshot([address], hasUDP: false), at: now)
      #expect(delayed.isEmpty != isTimeout)
    }
  }

  @Test func `A firewall that drops all requests delays ever fewer Services`() throws {
    var gate = KubeProxySyncGate(node: "node1")
    var requestsBySecond: [Int: Int] = [:]
    for second in stride(from: 0, to: 800, by: 5) {
      let web = Self.snapshot(["192.0.2.\(second / 5 + 1)"], hasUDP: false)
      _ = Self.delayedAddresses(&gate, web, at: .seconds(second))
      while gate.nextRequestTime != nil {
        _ = try Self.failRequest(&gate, after: KubeProxySyncGate.pageTimeout * 3)
        requestsBySecond[second, default: 0] += 1
      }
    }
    #expect(requestsBySecond == [0: 3, 10: 1, 35: 1, 120: 1, 425: 1, 730: 1])
  }

  @Test(arguments: FakeKubeProxy.Pacing.allCases, FakeKubeProxy.Metrics.allCases)
  fileprivate func `A new UDP address outlasts the pause, whichever pages are available`(
    pacing: FakeKubeProxy.Pacing, metrics: FakeKubeProxy.Metrics
  ) throws {
    // With a closed port, nothing reveals a longer period.
    for seconds in metrics == .closed ? [1] : [1, 10] {
      var proxy = FakeKubeProxy(pacing)
      proxy.metrics = metrics
      proxy.period = .seconds(seconds)
      var gate = KubeProxySyncGate(node: "node1")
      var metricsRequests = 0
      for index in 1...20 {
        // Other changes use up the burst of earlier releases. The change of type then starts a sync that misses the address.
        let assignment = Duration.seconds(60 * index)
        for lead in [500, 300, index] where index.isMultiple(of: 2) || lead == index {
          proxy.recordChange(at: assignment - .milliseconds(lead + 2))
        }
        proxy.recordChange(at: assignment)
        let web = Self.snapshot(["192.0.2.\(index)"])
        let wait = try Self.wait(&gate, for: web, proxy, at: assignment)
        #expect(proxy.hasRules(forChangeAt: assignment, now: wait.end), "\(seconds) \(index)")
        #expect(wait.end - assignment < .seconds(seconds) + .seconds(1.01))
        #expect(metrics == .available || wait.requests.count == 2)
        metricsRequests += wait.requests.count(where: \.allowsMetrics)
      }
      if metrics == .oversized { #expect(metricsRequests == 1) }
    }
  }

  @Test(arguments: [5, 60])
  func `A new UDP address outlasts a slow sync, up to a limit`(seconds: Int) throws {
    var proxy = FakeKubeProxy()
    var gate = Self.gate(knowing: proxy)
    proxy.recordChange(at: .seconds(2.95))
    proxy.recordChange(at: .seconds(3), syncDuration: .seconds(seconds))
    let web = Self.snapshot(["192.0.2.1"])
    let end = try Self.wait(&gate, for: web, proxy, creationTime: .seconds(2.95)).end
    #expect(proxy.hasRules(forChangeAt: .seconds(3), now: end) == (seconds == 5))
    #expect(end < .seconds(seconds == 5 ? 9.2 : 14.01))
  }

  @Test func `A slow sync of a new Service is polled only a few times`() throws {
    var proxy = FakeKubeProxy()
    var gate = Self.gate(knowing: proxy)
    proxy.recordChange(at: .seconds(2.95), syncDuration: .seconds(1.5))
    proxy.recordChange(at: .seconds(3))
    let web = Self.snapshot(["192.0.2.1"], hasUDP: false)
    let wait = try Self.wait(&gate, for: web, proxy, creationTime: .seconds(2.95))
    #expect(wait.requests.count <= 8)
    #expect((.seconds(5) ..< .seconds(5.01)).contains(wait.end))
  }

  @Test(arguments: [0.5, 3.5, 9], [0.04, 5])
  func `A new UDP address causes requests on another node only if it moves there`(
    seconds: Double, syncSeconds: Double
  ) throws {
    var proxy = FakeKubeProxy()
    var gate = Self.gate(knowing: proxy)
    proxy.recordChange(at: .seconds(2.95))
    proxy.recordChange(at: .seconds(3), syncDuration: .seconds(syncSeconds))
    let web = Self.snapshot(["192.0.2.1"])
    gate.recordCreation(of: web.key, now: Self.start + .seconds(2.95))
    #expect(!Self.delayedAddresses(&gate, web, at: .seconds(3)).isEmpty)
    gate.skipWait(for: web.key)
    #expect(gate.nextRequestTime == nil)

    var later = gate
    #expect(Self.delayedAddresses(&later, web, at: .seconds(14)).isEmpty)
    let move = Duration.seconds(3 + seconds)
    let wait = try Self.wait(&gate, for: web, proxy, at: move)
    #expect(proxy.hasRules(forChangeAt: .seconds(3), now: wait.end))
    if proxy.hasRules(forChangeAt: .seconds(3), now: move) {
      #expect(wait.requests.count == 1 && wait.end - move < .milliseconds(10))
    }
  }

  @Test func `A sync of unknown length does not count as a backlog`() throws {
    var proxy = FakeKubeProxy()
    proxy.recordChange(at: .seconds(2.96), syncDuration: .milliseconds(10))
    var gate = KubeProxySyncGate(node: "node1")
    #expect(try Self.wait(&gate, for: Self.snapshot(["192.0.2.1"]), proxy).end < .seconds(5.01))
  }

  @Test func `An address that arrives before its pool is new`() throws {
    var proxy = FakeKubeProxy()
    proxy.metrics = .closed
    var gate = KubeProxySyncGate(node: "node1")
    let web = Self.snapshot(["192.0.2.1"])
    let early = ServiceSnapshot(
      web.key, web.info, endpoints: web.endpoints, configuration: ValidatedConfiguration(pools: []))
    #expect(Self.delayedAddresses(&gate, early).isEmpty)
    for time in [2.99, 3] { proxy.recordChange(at: .seconds(time)) }
    let end = try Self.wait(&gate, for: web, proxy).end
    #expect(proxy.hasRules(forChangeAt: .seconds(3), now: end))
  }

  @Test(arguments: FakeKubeProxy.Metrics.allCases, [false, true])
  fileprivate func `A UDP Service that gets an endpoint back does not wait out the pause`(
    metrics: FakeKubeProxy.Metrics, isLocal: Bool
  ) throws {
    var proxy = FakeKubeProxy()
    proxy.metrics = metrics
    var gate = KubeProxySyncGate(node: "node1")
    let elsewhere = Self.snapshot(
      ["192.0.2.1"], isLocal: isLocal, endpointsOn: isLocal ? ["node2"] : [])
    #expect(Self.delayedAddresses(&gate, elsewhere).isEmpty)
    proxy.recordChange(at: .seconds(3))
    let wait = try Self.wait(&gate, for: Self.snapshot(["192.0.2.1"], isLocal: isLocal), proxy)
    #expect(wait.end < .seconds(3.1))
  }

  @Test func `A health page without times is not requested again until an upgrade`() throws {
    var proxy = FakeKubeProxy()
    var gate = KubeProxySyncGate(node: "node1")
    let steps: [(pacing: FakeKubeProxy.Pacing, pages: [KubeProxySyncStatus.Page])] = [
      (.tokenBucket, [.health, .metrics]), (.tokenBucket, [.metrics, .metrics]),
      (.pause, [.metrics, .health]),
    ]
    for (index, step) in steps.enumerated() {
      let time = Duration.seconds(10 * index)
      proxy.pacing = step.pacing
      proxy.recordChange(at: time)
      let web = Self.snapshot(["192.0.2.\(index + 1)"], hasUDP: false)
      let wait = try Self.wait(&gate, for: web, proxy, at: time)
      #expect(wait.requests.map(\.page) == step.pages)
    }
  }

  @Test(arguments: [false, true], [false, true])
  func `A late pool delays an address only if kube-proxy may have no rules for it`(
    isPreexisting: Bool, hadEndpoint: Bool
  ) {
    var gate = KubeProxySyncGate(node: "node1")
    let first = Self.snapshot(["192.0.2.1"], endpointsOn: hadEndpoint ? ["node1"] : [])
    let withoutPool = ServiceSnapshot(
      first.key, first.info, endpoints: first.endpoints,
      configuration: ValidatedConfiguration(pools: []))
    // A new address loses its pool during its first wait.
    _ = Self.delayedAddresses(
      &gate, isPreexisting ? withoutPool : first, isPreexisting: isPreexisting)
    #expect(Self.delayedAddresses(&gate, withoutPool).isEmpty)
    let delayed = Self.delayedAddresses(&gate, Self.snapshot(["192.0.2.1"]))
    #expect(delayed.isEmpty == (isPreexisting && hadEndpoint))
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
    #expect(gate.nextRequestTime == nil)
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
    let web = Self.snapshot(["192.0.2.1"], isLocal: true, hasUDP: false)
    let event = Duration.microseconds(time.microseconds) - .milliseconds(60)
    _ = gate.pendingAddresses(of: web, isPreexisting: false, now: Self.start)
    let now = Self.start + .milliseconds(60)
    #expect(gate.beginRequest(now: now)?.page == .metrics)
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
