internal import KubernetesAPI
internal import KubernetesClient
internal import LabCluster
internal import MetalLBAPI
internal import NetworkAddresses
internal import NetworkLab
internal import OperatorRendering
private import Glibc

extension LabScenario {
  /// Crashes the node that owns the address, and sends requests until they all succeed again.
  func failOver(
    _ address: String, from owner: String, _ summary: inout ScenarioSummary
  ) async throws {
    try await timeline.perform("crash \(owner)") {
      let oldMAC = try await self.owner(of: address).macAddress
      return try await clientHost.withARPCapture { capture in
        let wall = Self.wallTime
        let begin = ContinuousClock.now
        try await session.cluster.crash(owner)
        let (response, observedAt, failures) = try await clientHost.fetchUntilSuccess(address)
        let elapsed = observedAt - begin
        let next = try await self.owner(of: address)
        guard next.node != owner else {
          throw ScenarioError.failed("\(address) still resolves to \(owner), which has crashed")
        }
        // Connections can also fail because they are sent to the crashed node's Pod.
        let stable = try await clientHost.fetchUntilStable(address)
        let recovery = stable.since - begin
        let announcement = capture.frames.first {
          $0.time >= wall && $0.announces(address) { $0 != oldMAC }
        }
        var text =
          "response after \(elapsed.secondsText) and \(failures) failed requests: \(response)"
        var measurements: JSONObject = [
          "ownerBefore": .string(owner), "ownerAfter": .string(next.node),
          "failoverSeconds": .double(elapsed.roundedSeconds),
          "failedAttempts": .integer(Int64(failures)),
          "lastFailureSeconds": .double(recovery.roundedSeconds),
        ]
        text += "\nARP: \(address) is at \(next.macAddress) (\(next.node))"
        if let announcement {
          let delay = announcement.time - wall
          text += ", announced after \(delay.secondsText)"
          measurements["firstGratuitousSeconds"] = .double(delay.roundedSeconds)
        }
        text +=
          "\nlast failure after \(recovery.secondsText): \(stable.failures) of the next \(stable.requests) requests failed"
        summary.timeToLastFailure = recovery
        summary.ownerAfterFailover = next.node
        summary.failoverTime = elapsed
        return .init(text, measurements)
      }
    }
  }

  /// Powers the crashed node back on and waits until everything on it is running again.
  func restartCrashedNode(_ node: String, serviceAddress address: String) async throws {
    try await timeline.perform("restart \(node)") {
      try await powerOnAndWait(for: node)
      _ = try await clientHost.fetchUntilSuccess(address)
      let owner = try await self.owner(of: address)
      return .init("ready; \(address) is at \(owner.macAddress) (\(owner.node))")
    }
  }

  /// Powers a crashed node back on and waits until its speaker is running again.
  ///
  /// Until the kubelet reports the restart, the API server shows the node's Pods as they were before the crash.
  private func powerOnAndWait(for node: String) async throws {
    let last = try await speakerInstance(on: node)
    try await session.cluster.restart(node)
    try await poll(for: "the speaker on \(node) to restart", every: .milliseconds(200)) {
      let current = try await speakerInstance(on: node)
      return current.isReady && current.id != last.id ? nil : ""
    }
    try await session.waitForNode(node, until: "become ready again")
    try await waitForSpeakers()
  }

  /// Returns the instance ID and readiness of a node's speaker. The ID changes whenever the speaker restarts.
  private func speakerInstance(on node: String) async throws -> (id: String, isReady: Bool) {
    let speaker = try await speakerPods(on: node).first
    let runs = (speaker?.status?.containerStatuses ?? []).map { "\($0.name) \($0.restartCount)" }
    return ("\(speaker?.metadata.uid ?? "") \(runs.sorted())", speaker?.isReady ?? false)
  }

  /// Deletes the MetalLB object and checks that nothing remains.
  func uninstall(
    _ metalLB: MetalLB, baseline before: ObjectSnapshot, address: String,
    _ summary: inout ScenarioSummary
  ) async throws {
    try await timeline.perform("delete MetalLB resource") {
      let begin = ContinuousClock.now
      try await client.delete(metalLB)
      let left = try await waitForCleanup(of: metalLB, baseline: before)
      let elapsed = ContinuousClock.now - begin
      let binaries = runningBinaries()
      guard left.isEmpty, binaries.isEmpty else {
        let names = left.map(\.description) + binaries.map { "process \($0)" }
        throw ScenarioError.failed(
          "the following were not removed: \(names.sorted().joined(separator: ", "))")
      }
      let responders = try await clientHost.arpResponders(for: address)
      guard responders.isEmpty else {
        throw ScenarioError.failed(
          "ARP requests for \(address) still get replies from "
            + responders.map(\.description).sorted().joined(separator: ", "))
      }
      // If the client kept a node's MAC address in its neighbor table, that node would still forward its traffic.
      try await clientHost.flushNeighbor(address)
      guard try await clientHost.fetch(address) == nil else {
        throw ScenarioError.failed("\(address) is still reachable")
      }
      summary.remainingObjectCount = left.count
      return .init(
        "removed after \(elapsed.secondsText); no objects or processes remain, and no host replies to ARP for \(address)",
        [
          "goneSeconds": .double(elapsed.roundedSeconds), "objectsLeft": 0, "processesLeft": 0,
          "arpReplies": 0,
        ])
    }
  }

  /// Waits for the deletion of all objects created since the MetalLB object was created. Returns any objects that
  /// remain after the timeout.
  private func waitForCleanup(
    of metalLB: MetalLB, baseline before: ObjectSnapshot
  ) async throws -> [ObjectSnapshot.Entry] {
    let deadline = ContinuousClock.now + .stepTimeout
    while true {
      let now = try await ObjectSnapshot.take(
        client, label: Inventory.label, owner: metalLB.metadata.uid)
      let left = now.entries.subtracting(before.entries).filter {
        !belongsToUser($0) && !belongsToOperator($0)
      }
      .union(now.labeledEntries.filter { !belongsToOperator($0) }).union(now.ownedEntries)
      if left.isEmpty || ContinuousClock.now >= deadline { return left.sorted() }
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  /// Returns whether the object belongs to the operator itself, and therefore exists even without a MetalLB object.
  private func belongsToOperator(_ entry: ObjectSnapshot.Entry) -> Bool {
    entry.kind == ConfigMap.resource.kind && entry.name.name == ObjectName.tlsConfigMap
      || entry.kind == CustomResourceDefinitions.resource.kind
  }

  /// Returns whether the object belongs to the user's echo application or pool, or records their addresses. Uninstalling
  /// leaves these in place.
  private func belongsToUser(_ entry: ObjectSnapshot.Entry) -> Bool {
    entry.name.namespace == ScenarioObjects.namespace
      || entry.name == NamespacedName(name: ScenarioObjects.namespace)
      || entry.kind == AddressPool.resource.kind || entry.name.name == RoutedObjects.name
      || entry.name.name == IPAddressPool.retentionConfigMapName
  }

  /// Returns the names of the running controller and speaker processes. The webhook server also uses the controller
  /// binary, but it belongs to the operator and keeps running.
  private func runningBinaries() -> [String] {
    session.topology.nodes.flatMap { session.cluster.processes(on: $0.name) }
      .map(LabFiles.arguments(ofProcess:))
      .filter { !$0.contains("--webhook-mode=onlywebhook") }
      .compactMap(\.first).filter { ["/controller", "/speaker"].contains($0) }
  }

  /// The time since the Unix epoch, from the clock that timestamps captured frames.
  static var wallTime: Duration {
    var now = timespec()
    clock_gettime(CLOCK_REALTIME, &now)
    return .seconds(now.tv_sec) + .nanoseconds(now.tv_nsec)
  }

  private func speakerPods(on node: String) async throws -> [Pod] {
    try await client.list(Pod.self, namespace: objects.operatorNamespace).items
      .filter { $0.spec?.nodeName == node && $0.component == .speaker }
  }

  private func waitForSpeakers() async throws {
    let wanted = session.topology.nodes.count
    try await client.wait(
      for: DaemonSet.self, "speaker", namespace: objects.operatorNamespace,
      until: "become ready on all nodes"
    ) { $0?.status?.numberReady == wanted }
  }
}

extension CapturedFrame {
  /// Returns whether the frame is a gratuitous ARP packet for `address` whose sender MAC satisfies `isSender`.
  func announces(_ address: String, from isSender: (MACAddress) -> Bool) -> Bool {
    guard let packet = ObservedARP(frame: bytes), packet.isGratuitous else { return false }
    return packet.senderAddress.description == address && isSender(packet.senderMAC)
  }
}

/// An ARP request and its reply in a capture.
struct ARPExchange: Sendable, Hashable {
  var duration: Duration

  /// Finds the first request that the client's kernel sent for the address, and the first reply after it. Returns nil
  /// unless both are present.
  init?(_ frames: [CapturedFrame], address: String) {
    var requestTime: Duration?
    for frame in frames {
      guard let packet = ObservedARP(frame: frame.bytes), !packet.isGratuitous else { continue }
      switch packet.operation {
      case .request where packet.targetAddress.description == address:
        if requestTime == nil { requestTime = frame.time }
      case .reply where packet.senderAddress.description == address:
        if let requestTime {
          duration = frame.time - requestTime
          return
        }
      case .request, .reply, .other: continue
      }
    }
    return nil
  }
}
