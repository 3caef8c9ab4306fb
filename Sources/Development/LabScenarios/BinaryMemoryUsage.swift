internal import LabCluster
internal import KubernetesAPI
internal import NetworkLab

/// The memory usage of all processes that run one binary.
struct BinaryMemoryUsage: Sendable, Hashable {
  /// The path of the binary inside the container, for example `/speaker`.
  var binary: String
  /// The usage of each process, in ascending order.
  var processes: [Usage]

  /// The memory usage of one process.
  struct Usage: Sendable, Hashable {
    /// The resident memory. Pages mapped from the binary are shared, but are counted for each process.
    var residentBytes: Int
    /// The memory that is private to the process.
    var privateBytes: Int
  }

  /// Measures the processes in all Pods, grouped by binary.
  static func measure(in session: LabSession) -> [BinaryMemoryUsage] {
    let processes = session.topology.nodes.flatMap { session.cluster.processes(on: $0.name) }
    return ["/manager", "/controller", "/speaker"].map { binary in
      let usage = processes.filter { LabFiles.arguments(ofProcess: $0).first == binary }
        .compactMap { try? Usage(inStatus: LabFiles.read("/proc/\($0)/status")) }
      return BinaryMemoryUsage(
        binary: binary, processes: usage.sorted { $0.residentBytes < $1.residentBytes })
    }
  }

  /// Formats a byte count in megabytes, such as `42 MB`.
  static func format(bytes: Int) -> String { "\((bytes + 500_000) / 1_000_000) MB" }

  /// A one-line summary, such as `/speaker 24 MB (8 MB private), 25 MB (9 MB private)`.
  var text: String {
    let amounts = processes.map {
      "\(Self.format(bytes: $0.residentBytes)) (\(Self.format(bytes: $0.privateBytes)) private)"
    }
    return "\(binary) \(amounts.joined(separator: ", "))"
  }
}

extension BinaryMemoryUsage.Usage {
  /// Parses the `VmRSS` and `RssAnon` lines of a proc(5) `status` file, whose values are in kibibytes.
  init?(inStatus status: String) {
    func bytes(_ name: String) -> Int? {
      let line = status.split(separator: "\n").first { $0.hasPrefix("\(name):") }
      let words = line?.split(whereSeparator: \.isWhitespace) ?? []
      return words.count > 1 ? Int(words[1]).map { $0 * 1024 } : nil
    }
    guard let resident = bytes("VmRSS"), let anonymous = bytes("RssAnon") else { return nil }
    self.init(residentBytes: resident, privateBytes: anonymous)
  }
}

extension LabScenario {
  /// Measures the memory usage of all installed components.
  func measureMemory(_ summary: inout ScenarioSummary) async throws {
    try await timeline.perform("measure resident memory") {
      let binaries = BinaryMemoryUsage.measure(in: session)
      func bytesByBinary(_ bytes: (BinaryMemoryUsage.Usage) -> Int) -> JSONValue {
        .object(
          JSONObject(
            binaries.map { memory in
              (memory.binary, .array(memory.processes.map { .integer(Int64(bytes($0))) }))
            }))
      }
      summary.operatorMemoryBytes = binaries.first?.processes.first?.residentBytes
      return .init(
        binaries.map(\.text).joined(separator: "\n"),
        [
          "residentBytes": bytesByBinary(\.residentBytes),
          "ownBytes": bytesByBinary(\.privateBytes),
        ])
    }
  }
}
