import Foundation
import SeededRandomness
import Testing

@testable import Membership

/// Measures how the CPU time of one member depends on the size of its cluster. `hack/bench gossip` runs it.
@Suite(.enabled(if: ProcessInfo.processInfo.environment["METALLB_GOSSIP_NODES"] != nil))
struct MemberCostBenchmarks {
  /// One member, with a script in place of its peers.
  private struct Cluster {
    var harness: MembershipHarness
    var peers: [Alive] = []

    init(size: Int) throws {
      harness = try MembershipHarness()
      for index in 1..<size {
        // The last peer precedes the member in the ring.
        let host = "10.1.\(index / 250).\(index % 250 + 1)"
        peers.append(try MembershipHarness.alive("host\(10_000 + index)", host))
      }
      for peer in peers { receive(.alive(peer), from: peer) }
      _ = harness.stateMachine.setKernelProbesEnabled(
        true, now: harness.now, using: &harness.generator)
      // Each kernel is probed once.
      for _ in 0..<size { heartbeat() }
      harness.drainBroadcasts()
    }

    /// Sends and receives one heartbeat, and responds to kernel probes.
    mutating func heartbeat(stoppedPeer: MemberAddress? = nil) {
      harness.now += NodeFailureDetector.heartbeatInterval
      receive(.ack(sequenceNumber: 0, payload: nil), from: peers[peers.count - 1])
      let actions = harness.stateMachine.timerFired(
        .failureDetector, now: harness.now, using: &harness.generator)
      for case .probeKernel(let id, let address) in actions {
        _ = harness.stateMachine.kernelProbeCompleted(
          address == stoppedPeer ? .refused : .accepted, for: id, now: harness.now,
          using: &harness.generator)
      }
    }

    /// Lets a peer leave and return.
    mutating func restart(_ index: Int) {
      let peer = peers[index]
      let leave = Accusation(incarnation: peer.incarnation, node: peer.node, accuser: peer.node)
      receive(.dead(leave), from: peer)
      heartbeat(stoppedPeer: peer.address)
      peers[index].incarnation += 1
      receive(.alive(peers[index]), from: peer)
      heartbeat()
      harness.drainBroadcasts()
    }

    private mutating func receive(_ message: Message, from peer: Alive) {
      _ = harness.stateMachine.receive(
        datagram: message.encoded, from: peer.address, now: harness.now, using: &harness.generator)
    }
  }

  /// Returns the average CPU time of `body` in microseconds.
  private func cpuTime(_ body: (Int) -> Void) -> Double {
    func microseconds() -> Double {
      var time = timespec()
      clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
      return Double(time.tv_sec) * 1e6 + Double(time.tv_nsec) / 1e3
    }
    let (start, count) = (microseconds(), 2000)
    for round in 0..<count { body(round) }
    return (microseconds() - start) / Double(count)
  }

  @Test func `The CPU time at most doubles from 50 to 5,000 members`() throws {
    let costs = try [50, 5000].map { size in
      var cluster = try Cluster(size: size)
      let heartbeat = cpuTime { _ in cluster.heartbeat() }
      let restart = cpuTime { cluster.restart($0 * 7 % (size - 2)) }
      print(
        "result: gossip, \(size) members: \(Int(heartbeat)) µs of CPU time per heartbeat,",
        "\(Int(restart)) µs per restart of another member")
      return (heartbeat: heartbeat, restart: restart)
    }
    #expect(costs[1].heartbeat <= costs[0].heartbeat * 2)
    #expect(costs[1].restart <= costs[0].restart * 2)
  }
}
