import SeededRandomness
import SpeakerSimulation
import Testing

@Suite struct InvalidConfigurationTests {
  @Test(arguments: InvalidSource.allCases, [false, true])
  func `A speaker that starts with an invalid source takes no address that depends on it`(
    source: InvalidSource, isBalanced: Bool
  ) throws {
    for seed in 0..<sampleSize(of: 3 as UInt64) {
      try InvalidConfigurationScenario.run(source, isBalanced: isBalanced, seed: seed)
    }
  }
}
