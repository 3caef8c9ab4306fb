import Announcement
import Layer2
import Membership
import NodeRules
import Testing

@testable import MetalLBSpeaker

struct OwnershipTimingTests {
  private typealias Timing = OwnershipTiming

  @Test func `Handover rules outlast a restart that begins just before their renewal`() {
    let age = HandoverTable.renewalInterval + PathVerifier.intervals.upperBound
    let remaining = HandoverTable.elementLifetime - age
    #expect(Timing.restartTimeout < remaining)
  }

  @Test func `A bypass is renewed before it expires`() throws {
    let interval = try #require(try KernelRulesTests.rules(of: .bypass).refreshInterval)
    #expect(BypassTable.renewalInterval + interval * 2 < BypassTable.elementLifetime)
  }

  @Test func `A speaker stops waiting for the others before its own start counts as failed`() {
    #expect(Timing.startupGracePeriod < Timing.startupPeriod)
    #expect(Timing.startupGracePeriod < Timing.restartTimeout)
  }

  @Test func `Probes can fail before the waits for them end`() {
    #expect(ProbeResult.connectTimeout < Timing.probeWindow)
    #expect(Timing.probeWindow < Timing.returnLimit)
    #expect(
      Timing.toleratedOutage + ProbeResult.responseTimeout < Timing.networkUnavailableTolerance)
  }

  @Test func `A second owner is remembered until it counts as a split brain`() {
    #expect(Timing.toleratedOverlap < Timing.observationLifetime)
    #expect(Layer2Responder.watchInterval * 2 < Timing.observationLifetime)
  }

  @Test func `A stopping speaker answers until the others know, but causes no split brain`() {
    #expect(MemberlistParameters.lan.gossipInterval * 3 <= Timing.leavingFlagDelay)
    #expect(Timing.leavingFlagDelay < Timing.shutdownTransferTimeout)
    #expect(Timing.restartOverlap < Timing.shutdownTransferTimeout)
    #expect(Timing.shutdownTransferTimeout <= Timing.toleratedOverlap)
  }
}
