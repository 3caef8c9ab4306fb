internal import KubernetesAPI
internal import NetworkLab

/// The memory usage of all processes that run one binary.
struct ProgramMemory: Sendable, Hashable {
  /// The path of the binary inside the container, for example `/speaker`.
  var program: String
  /// The usage of each process, in ascending order.
  var processes: [Amount]

  /// In bytes.
  struct Amount: Sendable, Hashable {
    /// The resident memory. Pages mapped from the binary are shared, but are counted for each process.
    var resident: Int
    /// The memory that is private to the process.
    var own: Int
  }

  /// Measures the processes in all Pods, grouped by binary.
  static func measure(in session: LabSession) -> [ProgramMemory] {
    let usage = ProcessUsage.measure(in: session)
    return ProcessUsage.programs.map { program in
      ProgramMemory(
        program: program,
        processes: usage.filter { $0.program == program }.map(\.memory)
          .sorted { $0.resident < $1.resident })
    }
  }

  /// Megabytes: `42 MB`.
  static func text(_ bytes: Int) -> String { "\((bytes + 500_000) / 1_000_000) MB" }

  /// `/speaker 24 MB (8 MB private), 25 MB (9 MB private)`
  var text: String {
    let amounts = processes.map { "\(Self.text($0.resident)) (\(Self.text($0.own)) private)" }
    return "\(program) \(amounts.joined(separator: ", "))"
  }
}

extension ProgramMemory.Amount {
  /// Reads the lines `VmRSS` and `RssAnon` of proc(5) `status`, in kibibytes.
  init?(inStatus status: String) {
    func bytes(_ name: String) -> Int? {
      let line = status.split(separator: "\n").first { $0.hasPrefix("\(name):") }
      let words = line?.split(whereSeparator: \.isWhitespace) ?? []
      return words.count > 1 ? Int(words[1]).map { $0 * 1024 } : nil
    }
    guard let resident = bytes("VmRSS"), let own = bytes("RssAnon") else { return nil }
    self.init(resident: resident, own: own)
  }
}

extension Journey {
  /// Measures the memory usage of all installed components.
  func weigh(_ summary: inout JourneySummary) async throws {
    summary.operatorMemory = try await timeline.step("measure resident memory") {
      let programs = ProgramMemory.measure(in: session)
      func figures(_ bytes: (ProgramMemory.Amount) -> Int) -> JSONValue {
        .object(
          JSONObject(
            programs.map { memory in
              (memory.program, .array(memory.processes.map { .integer(Int64(bytes($0))) }))
            }))
      }
      return (
        programs.first?.processes.first?.resident,
        .init(
          programs.map(\.text).joined(separator: "\n"),
          ["residentBytes": figures(\.resident), "ownBytes": figures(\.own)])
      )
    }
  }
}
