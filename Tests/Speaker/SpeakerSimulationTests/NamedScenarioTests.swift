import SeededRandomness
import SpeakerSimulation
import Testing

@Suite struct NamedScenarioTests {
  /// The gossip of handover changes the course of a seed.
  private func withoutNodeRules(_ body: () throws -> Void) rethrows {
    try SpeakerSimulation.$usesNodeRules.withValue(false, operation: body)
  }

  /// The seed also determines the number of nodes, from three to five.
  @Test(arguments: NamedScenario.allCases, 0..<sampleSize(of: 3 as UInt64))
  func `Speakers handle each named scenario`(scenario: NamedScenario, seed: UInt64) throws {
    try scenario.run(seed: seed)
  }

  @Test(arguments: SessionScenario.allCases, 0..<sampleSize(of: 3 as UInt64))
  func `Clients keep their sessions in each scenario`(scenario: SessionScenario, seed: UInt64)
    throws
  {
    try scenario.run(seed: seed)
  }

  /// In the first scenario, a node returns from an outage with outdated probe results. In the second, a node gives up an
  /// address before its owner has learned that it was taken. In the next three, a returning node still counts its peers as
  /// dead. In the last two, `Balanced` puts an address on a node whose failure cannot be detected.
  @Test(arguments: [1469, 694, 2803, 3615, 4154, 9195, 10311] as [UInt64])
  func `Random scenarios that once failed pass`(seed: UInt64) throws {
    try withoutNodeRules { try ComparisonScenario.run(seed: seed) }
  }

  /// A probe fails after a node has given way in a partition.
  @Test(arguments: [2_080_800_020, 2_080_800_106] as [UInt64])
  func `Probe results that once moved an address back do not`(seed: UInt64) throws {
    try withoutNodeRules { try AdversaryScenario.run(seed: seed) }
  }

  /// With this seed, the other speakers change their metadata during the outage, after the node has suspected them.
  @Test func `A node rejoins immediately although its suspicions are outdated`() throws {
    try NamedScenario.balancedSilenceOfNodeWithoutAPIServer.run(seed: 3)
  }

  /// With these seeds, gossip stops repeating the new owner's metadata before the node is back.
  @Test(arguments: [32, 1004] as [UInt64])
  func `A returning node learns of a takeover that it has missed`(seed: UInt64) throws {
    try withoutNodeRules { try NamedScenario.balancedSilenceOfNodeWithoutAPIServer.run(seed: seed) }
  }

  @Suite struct Long {
    @Test(arguments: LinkEventScenario.all, [0, 1] as [UInt64])
    func `Link events lose no more traffic than with upstream`(
      scenario: LinkEventScenario, seed: UInt64
    ) throws {
      try scenario.run(seed: seed)
    }

    @Test func `No probe results cause a move that upstream would not make`() throws {
      for offset in 0..<SimulationSettings.count {
        try AdversaryScenario.run(seed: SimulationSettings.firstSeed + offset)
      }
    }

    /// Some mechanisms matter only for certain phases of the probe timers, which depend on the seed.
    @Test(arguments: Mechanism.allCases)
    func `Turning off a mechanism fails its scenario`(mechanism: Mechanism) throws {
      let seeds: Range<UInt64> = 0..<4
      for seed in seeds { try mechanism.scenario.run(seed: seed, without: nil) }
      #expect(throws: FaultScenario.Violation.self) {
        for seed in seeds { try mechanism.scenario.run(seed: seed, without: mechanism) }
      }
    }
  }
}
