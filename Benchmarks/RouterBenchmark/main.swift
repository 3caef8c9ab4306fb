import Foundation
import NamespaceTesting

// routers-benchmark [ROUTER[=DIRECTORY]…]
//
// Measures the outage when a node that announces a Service restarts its speaker, dies, loses power for five seconds, or
// is removed. Each router is frr, bird or gobgp, either as installed or from a directory that contains another unpacked
// release.
//
// Prints a table of the seconds during which the router's route was incorrect: either it had no route although the node
// would have responded, or it sent packets to a node that was down. The hold time is the default of 90 s, and BFD uses
// 3 × 300 ms. Takes two to five minutes per router. Requires root to create network namespaces.

if let missing = TestNamespace.missingPrivilege {
  print("not run: \(missing)")
  exit(1)
}

/// Runs one trial and returns the text of its table cell: the outage in seconds, or `failed`.
func measure(_ incident: Incident, _ protection: ResilienceFeatures, _ router: BenchmarkRouter)
  async
  -> String
{
  do {
    let time = try await Trial(incident: incident, resilienceFeatures: protection, router: router)
      .run()
    let tenths = Int(time / .milliseconds(100))
    return "\(tenths / 10).\(tenths % 10) s"
  } catch {
    FileHandle.standardError.write(
      Data("\(router.daemon.rawValue), \(incident.rawValue): \(error)\n".utf8))
    return "failed"
  }
}

let arguments = CommandLine.arguments.dropFirst()
let routers = arguments.isEmpty ? ["frr", "bird", "gobgp"] : Array(arguments)
print("| Router | Node event | \(ResilienceFeatures.all.map(\.title).joined(separator: " | ")) |")
print("|---|---|\(ResilienceFeatures.all.map { _ in "---|" }.joined())")
for name in routers {
  guard let router = BenchmarkRouter(name) else {
    print(
      "unknown router \(name): use frr, bird or gobgp; append =DIRECTORY to run another release")
    exit(2)
  }
  let version = try await router.version()
  // The trials spend most of their time waiting, so run them all concurrently.
  var cells: [Incident: [ResilienceFeatures: String]] = [:]
  await withTaskGroup { group in
    for incident in Incident.allCases {
      for protection in ResilienceFeatures.all {
        group.addTask { (incident, protection, await measure(incident, protection, router)) }
      }
    }
    for await (incident, protection, cell) in group {
      cells[incident, default: [:]][protection] = cell
    }
  }
  for incident in Incident.allCases {
    let row = ResilienceFeatures.all.map { cells[incident]?[$0] ?? "" }.joined(separator: " | ")
    print("| \(version) | \(incident.rawValue) | \(row) |")
  }
  fflush(nil)
}
