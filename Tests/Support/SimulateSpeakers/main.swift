import Glibc
import SpeakerSimulation

// Usage: simulate-speakers [COUNT [FIRST-SEED]] [KIND...] [trace]
//
// Runs scenarios for clusters of speakers and reports the seeds that failed. A kind is `comparison`, `faults`,
// `restarts`, `adversary`, `ownership`, `links`, `named`, `sessions`, `mechanisms` or the name of a scenario. The first four are the default.

let arguments = CommandLine.arguments.dropFirst()
let numbers = arguments.compactMap { UInt64($0) }
let count = numbers.first ?? 500
let first = numbers.dropFirst().first ?? UInt64.random(in: 0...(1 << 40))
let isTracing = arguments.contains("trace")
let workers = isTracing ? 1 : 4

typealias Run = @Sendable (_ seed: UInt64) throws -> Void

struct UnneededMechanism: Error {
  var mechanism: Mechanism
  var seed: UInt64
}

func scenarios(ofKind kind: String) -> [Run] {
  switch kind {
  case "comparison": return [{ try ComparisonScenario.run(seed: $0) }]
  case "adversary": return [{ try AdversaryScenario.run(seed: $0) }]
  case "faults": return [{ _ = try FaultScenario.run(seed: $0) }]
  case "restarts": return [{ try RestartScenario.run(seed: $0) }]
  case "ownership": return [{ _ = try OwnershipScenario.run(seed: $0) }]
  case "links": return LinkEventScenario.all.map { scenario in { try scenario.run(seed: $0) } }
  case "named": return NamedScenario.allCases.flatMap { scenarios(ofKind: $0.rawValue) }
  case "sessions": return SessionScenario.allCases.flatMap { scenarios(ofKind: $0.rawValue) }
  case "mechanisms":
    return Mechanism.allCases.map { mechanism in
      { seed in
        guard (try? mechanism.scenario.run(seed: seed, without: mechanism)) != nil else { return }
        throw UnneededMechanism(mechanism: mechanism, seed: seed)
      }
    }
  default:
    let named: (any Scenario)? = NamedScenario(rawValue: kind)
    guard let scenario = named ?? SessionScenario(rawValue: kind) else {
      print("unknown kind of scenario: \(kind)")
      exit(2)
    }
    return [{ try scenario.run(seed: $0, without: nil) }]
  }
}

let kinds = arguments.filter { UInt64($0) == nil && $0 != "trace" }
var hasFailed = false
for kind in kinds.isEmpty ? ["comparison", "faults", "restarts", "adversary"] : kinds {
  let (selected, begin) = (scenarios(ofKind: kind), ContinuousClock.now)
  let violations = await withTaskGroup(of: [String].self) { group in
    for worker in 0..<UInt64(workers) {
      group.addTask {
        SpeakerSimulation.$isTracing.withValue(isTracing) {
          var violations: [String] = []
          for seed in stride(from: first + worker, to: first + count, by: workers) {
            for scenario in selected {
              do { try scenario(seed) } catch { violations.append("\(error)") }
            }
          }
          return violations
        }
      }
    }
    var all: [String] = []
    for await part in group { all += part }
    return all
  }
  for violation in violations { print(violation) }
  print(
    "\(kind): \(count) seeds from \(first) in \(ContinuousClock.now - begin), \(violations.count) violations"
  )
  hasFailed = hasFailed || !violations.isEmpty
}
exit(hasFailed ? 1 : 0)
