import KubernetesAPI
import ServiceAssignment
import Testing

@Suite struct StatusContentionTrackerTests {
  private let assignedService = service(addresses: ["203.0.113.1"], pool: "gold")
  private let overwrittenService = service(addresses: ["192.0.2.10"], pool: "gold")

  /// Simulates a client that overwrites each write after `reaction`, and returns the decision for each overwrite.
  private func simulateOverwrites(
    _ contention: inout StatusContentionTracker, rounds: Int, reaction: Duration,
    now: inout ContinuousClock.Instant
  ) -> [StatusContentionTracker.WriteDecision] {
    (0..<rounds).map { _ in
      contention.recordWrite(of: assignedService, now: now)
      now += reaction
      let advice = contention.decideWrite(of: assignedService, over: overwrittenService, now: now)
      // Further changes to the Service do not shorten the delay.
      #expect(
        contention.decideWrite(of: assignedService, over: overwrittenService, now: now).delay
          == advice.delay)
      now += advice.delay
      #expect(
        contention.decideWrite(of: assignedService, over: overwrittenService, now: now).delay
          == .zero)
      return advice
    }
  }

  @Test func `The delay grows up to five minutes while every write is overwritten`() {
    var (contention, now) = (StatusContentionTracker(), ContinuousClock.now)
    let advice = simulateOverwrites(
      &contention, rounds: 10, reaction: .milliseconds(100), now: &now)
    #expect(advice.map(\.delay.components.seconds) == [0, 0, 5, 10, 20, 40, 80, 160, 300, 300])
    #expect(advice.indices.filter { advice[$0].isNewConflict } == [2])
    #expect(contention.isContested(overwrittenService, now: now))
  }

  @Test func `A slow writer is reported, but the status is always restored immediately`() {
    var (contention, now) = (StatusContentionTracker(), ContinuousClock.now)
    let advice = simulateOverwrites(&contention, rounds: 5, reaction: .seconds(180), now: &now)
    #expect(advice.allSatisfy { $0.delay == .zero })
    #expect(contention.isContested(overwrittenService, now: now))
  }

  @Test func `The conflict ends when a write stays in place or the Service is recreated`() {
    var (contention, now) = (StatusContentionTracker(), ContinuousClock.now)
    _ = simulateOverwrites(&contention, rounds: 4, reaction: .zero, now: &now)
    contention.recordWrite(of: assignedService, now: now)
    var recreated = overwrittenService
    recreated.metadata.uid = "other"
    #expect(!contention.isContested(recreated, now: now))
    #expect(contention.decideWrite(of: assignedService, over: recreated, now: now).delay == .zero)
    #expect(contention.isContested(assignedService, now: now))
    now += StatusContentionTracker.contentionWindow
    #expect(!contention.isContested(assignedService, now: now))
    let hasRecords = contention.removeExpired(now: now)
    #expect(!hasRecords)
  }

  @Test func `Writes caused by spec changes are never delayed`() {
    var (contention, now) = (StatusContentionTracker(), ContinuousClock.now)
    let clusterIP = service(pool: "gold") { $0.spec?.type = "ClusterIP" }
    for _ in 0..<10 {
      for changed in [assignedService, clusterIP] {
        contention.recordWrite(of: assignedService, now: now)
        let advice = contention.decideWrite(of: assignedService, over: changed, now: now)
        #expect(advice.delay == .zero && !advice.isNewConflict)
      }
      now += .milliseconds(1)
    }
  }

  @Test func `A client that resets only the annotations delays only their repair`() {
    var (contention, now) = (StatusContentionTracker(), ContinuousClock.now)
    let reset = service(addresses: ["203.0.113.1"])
    var delay = Duration.zero
    for _ in 0..<6 {
      now += delay
      contention.recordWrite(of: assignedService, now: now)
      delay = contention.decideWrite(of: assignedService, over: reset, now: now).delay
    }
    #expect(delay == .seconds(40))
    for update in [service(), service(addresses: ["203.0.113.2"], pool: "gold")] {
      #expect(contention.decideWrite(of: update, over: reset, now: now).delay == .zero)
    }
  }

  @Test func `A revocation is forced only while the Service keeps changing`() {
    var (contention, now) = (StatusContentionTracker(), ContinuousClock.now)
    let results = ["1", "1", "1", "1", "2", "3"].map { version in
      now += .milliseconds(100)
      return contention.recordLostRace(
        for: service { $0.metadata.resourceVersion = version }, now: now)
    }
    #expect(results == [false, false, false, false, false, true])
  }
}
