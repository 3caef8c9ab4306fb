import Announcement
import NetworkAddresses
import NodeRules
import Testing

@Suite struct PathVerifierTests {
  private let link: LinkAddress
  private var verifier = PathVerifier()
  private var probes = HandoverProbes()
  private var now = ContinuousClock.now
  /// The value of the kernel's counter, which the previous speaker has left behind.
  private var count: UInt64 = 7

  init() throws {
    let address = try #require(IPAddress("10.0.0.1"))
    link = try #require(LinkAddress(address, prefixLength: 24))
    probes.destinations[link] = IPAddress("10.0.0.200")
    probes.senders[link] = "a"
  }

  private var state: String {
    verifier.verifiedLinks == [link]
      ? "verified" : verifier.failedLinks == [link] ? "failed" : "pending"
  }

  /// Lets time pass, and returns the number of checks.
  @discardableResult
  private mutating func run(for duration: Duration, arriving: Bool, isDisrupted: Bool = false)
    -> Int
  {
    let end = now + duration
    var checks = 0
    while now < end {
      verifier.update(probes, isDisrupted: isDisrupted, now: now)
      if verifier.timeUntilCheck(now: now) == .zero {
        checks += 1
        verifier.record([link: count], now: now)
        if arriving { count += 1 }
      }
      now += .milliseconds(250)
    }
    return checks
  }

  @Test mutating func `A link is verified within a second, and then checked twice a minute`() {
    run(for: .seconds(1), arriving: true)
    #expect(state == "verified")
    #expect(run(for: .seconds(120), arriving: true) == 13)
    #expect(run(for: .seconds(600), arriving: true) == 20)
    #expect(state == "verified")
  }

  @Test mutating func `A link without probes fails, is checked rarely, and recovers`() {
    run(for: PathVerifier.timeout - .seconds(1), arriving: false)
    #expect(state == "pending")
    run(for: .seconds(2), arriving: false)
    #expect(state == "failed")
    run(for: .seconds(120), arriving: false)
    #expect(run(for: .seconds(600), arriving: false) == 20)
    run(for: .seconds(60), arriving: true)
    #expect(state == "verified")
  }

  @Test mutating func `A verified link outlasts one lost probe, but not a filter`() {
    run(for: .seconds(300), arriving: true)
    run(for: .seconds(60), arriving: false)
    #expect(state == "verified")
    run(for: .seconds(40), arriving: false)
    #expect(state == "failed")
  }

  @Test mutating func `A new sender has to verify the link again`() {
    run(for: .seconds(300), arriving: true)
    run(for: .seconds(30), arriving: false)
    probes.senders[link] = "b"
    run(for: PathVerifier.timeout - .seconds(1), arriving: false)
    #expect(state == "verified")
    run(for: .seconds(2), arriving: false)
    #expect(state == "failed")
  }

  @Test(arguments: [false, true])
  mutating func `A link does not fail during an outage, or without a sender`(isAlone: Bool) {
    run(for: .seconds(1), arriving: true)
    if isAlone { probes.senders = [:] }
    run(for: .seconds(300), arriving: false, isDisrupted: !isAlone)
    probes.senders[link] = "a"
    run(for: PathVerifier.timeout - .seconds(1), arriving: false)
    #expect(state == "verified")
  }
}
