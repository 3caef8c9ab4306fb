import Glibc
import SpeakerSimulation

// Usage: simulate-speakers [COUNT [FIRST-SEED]]
//
// Runs randomized scenarios for clusters of speakers and reports the seeds that failed.

let arguments = CommandLine.arguments.dropFirst().compactMap { UInt64($0) }
let count = arguments.first ?? 500
let first = arguments.dropFirst().first ?? UInt64.random(in: 0...(1 << 40))
let workers = 4

struct Outcome: Sendable {
  var convergenceTimes: [Duration] = []
  var moveCount = 0
  var violations: [String] = []
}

let clock = ContinuousClock()
let begin = clock.now
let outcome = await withTaskGroup(of: Outcome.self) { group in
  for worker in 0..<UInt64(workers) {
    group.addTask {
      var outcome = Outcome()
      for seed in stride(from: first + worker, to: first + count, by: workers) {
        do {
          let result = try FaultScenario.run(seed: seed)
          outcome.convergenceTimes.append(result.convergenceTime)
          outcome.moveCount += result.moveCount
          try RestartScenario.run(seed: seed)
        } catch {
          outcome.violations.append("\(error)")
        }
      }
      return outcome
    }
  }
  var sum = Outcome()
  for await part in group {
    sum.convergenceTimes += part.convergenceTimes
    sum.moveCount += part.moveCount
    sum.violations += part.violations
  }
  return sum
}
for violation in outcome.violations { print(violation) }
let times = outcome.convergenceTimes.sorted()
func quantile(_ share: Double) -> String {
  times.isEmpty ? "-" : "\(times[min(times.count - 1, Int(Double(times.count) * share))])"
}
print(
  "\(count) clusters from seed \(first) in \(clock.now - begin): \(outcome.violations.count) violations,",
  "\(outcome.moveCount) moves, owners after p50 \(quantile(0.5)), p99 \(quantile(0.99)), at most \(quantile(1))"
)
exit(outcome.violations.isEmpty ? 0 : 1)
