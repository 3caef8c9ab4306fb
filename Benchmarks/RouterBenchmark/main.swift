import Foundation
import NamespaceTesting

// routers-benchmark [ROUTER[=FOLDER]…]: what it costs when a node that announces a Service restarts its speaker, dies, loses
// power for five seconds, or leaves, for each router: frr, bird or gobgp as installed, or from a folder that holds another
// release (unpacked as by findings/routers.bash). Prints a table of the seconds in which the router was wrong about the node: it
// had no route although the node would have answered, or sent packets to a node that was away. Hold time 90 s, as without
// settings; BFD 3 × 300 ms. Takes two to five minutes a router. Needs root, as it makes network namespaces.

if let missing = TestNamespace.missingPrivilege {
  print("not run: \(missing)")
  exit(1)
}

/// One cell of the table, or why it is empty.
func measure(_ incident: Incident, _ protection: Protection, _ router: BenchmarkRouter) async
  -> String
{
  do {
    let time = try await Trial(incident: incident, protection: protection, router: router).run()
    let tenths = Int(time / .milliseconds(100))
    return "\(tenths / 10).\(tenths % 10) s"
  } catch {
    FileHandle.standardError.write(
      Data("\(router.program.rawValue), \(incident.rawValue): \(error)\n".utf8))
    return "failed"
  }
}

let arguments = CommandLine.arguments.dropFirst()
let routers = arguments.isEmpty ? ["frr", "bird", "gobgp"] : Array(arguments)
print("| Router | Node event | \(Protection.all.map(\.title).joined(separator: " | ")) |")
print("|---|---|\(Protection.all.map { _ in "---|" }.joined())")
for name in routers {
  guard let router = BenchmarkRouter(name) else {
    print("unknown router \(name): use frr, bird or gobgp; append =DIRECTORY to run another release")
    exit(2)
  }
  let version = try await router.version()
  // They wait most of the time, so all run at once.
  var cells: [Incident: [Protection: String]] = [:]
  await withTaskGroup { group in
    for incident in Incident.allCases {
      for protection in Protection.all {
        group.addTask { (incident, protection, await measure(incident, protection, router)) }
      }
    }
    for await (incident, protection, cell) in group {
      cells[incident, default: [:]][protection] = cell
    }
  }
  for incident in Incident.allCases {
    let row = Protection.all.map { cells[incident]?[$0] ?? "" }.joined(separator: " | ")
    print("| \(version) | \(incident.rawValue) | \(row) |")
  }
  fflush(nil)
}
