import Foundation
import SeededRandomness

/// The number of randomized scenarios to run and the first seed.
enum SimulationSettings {
  /// The number of scenarios, from `METALLB_SIMULATIONS`. The default is a sample of 200. A release build of `simulate-speakers`
  /// can run thousands.
  static let count = setting("METALLB_SIMULATIONS") ?? sampleSize(of: 200)

  /// The first seed, from `METALLB_SIMULATION_SEED`. The default is fixed, so that the results depend only on the code.
  static let firstSeed = setting("METALLB_SIMULATION_SEED") ?? 2_080_800_000

  private static func setting(_ name: String) -> UInt64? {
    ProcessInfo.processInfo.environment[name].flatMap { UInt64($0) }
  }
}
