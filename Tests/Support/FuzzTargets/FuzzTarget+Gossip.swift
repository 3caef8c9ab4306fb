import Announcement
import Layer2
import Membership
import NetworkAddresses
import SeededRandomness

extension FuzzTarget {
  /// Memberlist datagrams and streams. They are not encrypted, because every node has the key.
  static let memberlist = FuzzTarget(
    name: "memberlist",
    seeds: {
      [false, true].map { isCompressed in
        // Another member joins, probes this member without getting a reply, and leaves.
        var other = MemberlistHarness(host: 2, isCompressed: isCompressed)
        for step in MemberlistHarness(host: 1).output + MemberlistHarness(host: 3).output {
          other.handle(step)
        }
        for _ in 0..<6 { other.advance(by: .milliseconds(400)) }
        other.leave()
        return Step.encode(other.output)
      }
    },
    run: { input in
      var harness = MemberlistHarness(host: 1)
      for step in Step.decode(input) { harness.handle(step) }
      return harness.hasSeenMember
    })

  /// The metadata that speakers publish through gossip, and the decisions that depend on it.
  static let metadata = FuzzTarget(
    name: "metadata",
    seeds: {
      [
        Step.encode(
          [1, 2, 3].map { Step(kind: $0, payload: SpeakerMetadata.example(host: $0).encoded) })
      ]
    },
    run: { input in
      var speaker = SpeakerHarness.example
      // Each step runs all elections, so a long input would only slow down the fuzzer.
      return Step.decode(input).prefix(8).map { step in
        let statuses: [GossipMember.Status] = [
          .alive, .suspected, .speakerDown, .departed, .lost, .dead, .otherFamily,
        ]
        let member = GossipMember(
          statuses[Int(step.kind >> 2) % statuses.count], metadata: step.payload)
        return speaker.setMember("node\(step.kind & 3)", to: member, after: step.delay)
      }.contains(true)
    })
}

extension SpeakerMetadata {
  /// Returns metadata with every optional field.
  static func example(host: UInt8) -> SpeakerMetadata {
    let macAddress = MACAddress(bytes: [2, 0, 0, 0, 0, host]) ?? .zero
    let addresses = ["192.0.2.\(host)", "2001:db8::\(host)"].compactMap { IPAddress($0) }
    let links = addresses.compactMap { LinkAddress($0, prefixLength: 24) }
    var metadata = SpeakerMetadata(interfaces: [
      Interface(name: "eth0", macAddress: macAddress, families: [.ipv4, .ipv6], links: links)
    ])
    metadata.reports = [hash(ofNode: "node3"): [.all]]
    metadata.latestTakeover = IPAddress("192.0.2.16").map { .init(address: $0, term: 2) }
    metadata.handover = HandoverStatus(
      links: links, addresses: AddressBitmap([IPAddress("192.0.2.16")].compactMap(\.self)))
    return metadata
  }
}

private struct MemberlistHarness {
  /// The messages that this member has sent, encoded as fuzzer input for another member.
  private(set) var output: [Step] = []
  private(set) var hasSeenMember = false
  private var machine: MembershipStateMachine
  private var timers = Timers<MembershipStateMachine.Timer>()
  private var generator = SeededGenerator(seed: 1)
  private var streams: [StreamID] = []
  private var kernelProbes: [KernelProbeID] = []

  // swift-format-ignore: NeverForceUnwrap
  private static func address(_ host: UInt8) -> MemberAddress {
    MemberAddress(bytes: [192, 0, 2, host], port: 7946)!
  }

  init(host: UInt8, isCompressed: Bool = false) {
    var configuration = MembershipStateMachine.Configuration(
      name: "node\(host)", address: Self.address(host))
    configuration.metadata = [host]
    configuration.parameters.isCompressionEnabled = isCompressed
    // swift-format-ignore: NeverUseForceTry
    machine = try! MembershipStateMachine(configuration)
    perform(machine.start(now: timers.now, using: &generator))
    perform(machine.setKernelProbesEnabled(true, now: timers.now, using: &generator))
    perform(machine.setPeers([Self.address(host == 2 ? 1 : 2)], now: timers.now, using: &generator))
  }

  mutating func leave() { perform(machine.leave(now: timers.now, using: &generator)) }

  mutating func advance(by delay: Duration) {
    for timer in timers.advance(by: delay) {
      perform(machine.timerFired(timer, now: timers.now, using: &generator))
    }
  }

  mutating func handle(_ step: Step) {
    advance(by: step.delay)
    let (now, choice) = (timers.now, Int(step.kind >> 2))
    switch step.kind & 3 {
    case 0:
      let sender = Self.address(2 + UInt8(choice % 2))
      perform(machine.receive(datagram: step.payload, from: sender, now: now, using: &generator))
    case 1:
      let (id, actions) = machine.acceptStream(now: now, using: &generator)
      perform(actions)
      guard let id else { return }
      streams.append(id)
      perform(machine.receive(step.payload, on: id, now: now, using: &generator))
    case 2 where !streams.isEmpty:
      perform(
        machine.receive(
          step.payload, on: streams[choice % streams.count], now: now, using: &generator))
    default:
      guard let id = kernelProbes.popLast() else { return }
      let result = [KernelProbeResult.accepted, .refused, .notSent][choice % 3]
      perform(machine.kernelProbeCompleted(result, for: id, now: now, using: &generator))
    }
  }

  private mutating func perform(_ actions: [MembershipStateMachine.Action]) {
    for action in actions {
      switch action {
      case .send(let bytes, _): output.append(Step(kind: 0, delayCode: 15, payload: bytes))
      case .openStream(let id, _, let bytes):
        streams.append(id)
        output.append(Step(kind: 1, payload: bytes))
      case .finishStream(let id, _), .closeStream(let id): streams.removeAll { $0 == id }
      case .probeKernel(let id, _): kernelProbes.append(id)
      case .setTimer(let timer, let delay): timers.set(timer, after: delay)
      case .cancelTimer(let timer): timers.cancel(timer)
      case .report(let event): if case .joined = event { hasSeenMember = true }
      }
    }
  }
}
