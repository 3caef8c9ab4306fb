package import KubernetesAPI

/// The results of a soak test.
package struct SoakFigures: Sendable, Hashable {
  /// A disruption that occurs once every three minutes.
  package enum Disturbance: String, Sendable, Hashable, CaseIterable {
    /// No node reaches the API server, and all connections to it break.
    case serverAway = "API server away"
    /// A node that runs neither the operator nor the controller loses power.
    case nodeCrash = "node crash"
    /// The router resets all BGP sessions.
    case sessionReset = "sessions reset"

    /// The name in the text output. The raw value is the key in the JSON report.
    var title: String {
      switch self {
      case .serverAway: "API server outage"
      case .nodeCrash: "node crash"
      case .sessionReset: "BGP session reset"
      }
    }
  }

  struct Fetches: Sendable, Hashable {
    var attempts = 0
    var losses = FailoverFigures.Losses()

    static func += (left: inout Fetches, right: Fetches) {
      left.attempts += right.attempts
      left.losses = left.losses + right.losses
    }

    var text: String { losses.text(of: attempts) }

    var json: JSONValue {
      [
        "attempts": .integer(Int64(attempts)), "lost": .integer(Int64(losses.unanswered)),
        "broken": .integer(Int64(losses.broken)),
      ]
    }
  }

  /// A measurement of one process after a sixth of the run, when caches are full, and at the end.
  struct Trend: Sendable, Hashable {
    var early: Int
    var late: Int
  }

  /// A process that ran from the first sample to the last.
  struct LongLife: Sendable, Hashable {
    var program: String
    var node: String
    /// The private memory, in bytes.
    var memory: Trend
    var descriptors: Trend
    var threads: Trend
  }

  /// The nodes that never crash.
  var steadyNodes: Set<String> = []
  var samples: [[ProcessUsage]] = []
  /// The requests made while only Services and endpoints were changing.
  var quiet = Fetches()
  var disturbed: [Disturbance: Fetches] = [:]
  var services = 0
  /// The number of Services that had no address about 20 seconds after they were created.
  var servicesWithoutAddress = 0

  package init() {}

  var lives: [LongLife] {
    guard let first = samples.first, let last = samples.last else { return [] }
    return first.filter { usage in last.contains { $0.process == usage.process } }.map { usage in
      func trend(_ value: (ProcessUsage) -> Int) -> Trend {
        let values = samples.compactMap { sample in
          sample.first { $0.process == usage.process }.map(value)
        }
        let window = max(1, values.count / 6)
        return Trend(
          early: values.dropFirst(window).prefix(window).middle ?? 0,
          late: values.suffix(window).middle ?? 0)
      }
      return LongLife(
        program: usage.program, node: usage.node, memory: trend(\.memory.own),
        descriptors: trend(\.descriptors), threads: trend(\.threads))
    }
  }

  /// A result that fails the soak test. `process` names the component and its node.
  package enum Fault: Sendable, Hashable, CustomStringConvertible {
    case exited(process: String)
    case memoryGrowth(process: String)
    case descriptorGrowth(process: String)
    case threadGrowth(process: String)
    case failedRequests(count: Int)
    case unassignedServices(count: Int)

    package var description: String {
      switch self {
      case .exited(let process): "\(process) exited during the test"
      case .memoryGrowth(let process): "the memory usage of \(process) increased"
      case .descriptorGrowth(let process): "the number of file descriptors of \(process) increased"
      case .threadGrowth(let process): "the number of threads of \(process) increased"
      case .failedRequests(let count):
        "requests that failed to connect between disruptions: \(count)"
      case .unassignedServices(let count): "Services that had no address after 20 seconds: \(count)"
      }
    }
  }

  /// The results that fail the soak test. The array is empty if the test passed.
  package var faults: [Fault] {
    var faults: [Fault] = []
    for usage in samples.first ?? []
    where steadyNodes.contains(usage.node)
      && samples.last?.contains(where: { $0.process == usage.process }) != true
    {
      faults.append(.exited(process: "\(usage.program) on \(usage.node)"))
    }
    for life in lives {
      let name = "\(life.program) on \(life.node)"
      if life.memory.late > life.memory.early + max(life.memory.early / 10, 2_000_000) {
        faults.append(.memoryGrowth(process: name))
      }
      if life.descriptors.late > life.descriptors.early + 5 {
        faults.append(.descriptorGrowth(process: name))
      }
      if life.threads.late > life.threads.early + 2 {
        faults.append(.threadGrowth(process: name))
      }
    }
    if quiet.losses.unanswered > 0 {
      faults.append(.failedRequests(count: quiet.losses.unanswered))
    }
    if servicesWithoutAddress > 0 {
      faults.append(.unassignedServices(count: servicesWithoutAddress))
    }
    return faults
  }

  package var text: String {
    func text(_ trend: Trend, _ value: (Int) -> String = String.init) -> String {
      "\(value(trend.early)) → \(value(trend.late))"
    }
    var rows = lives.map { life in
      (
        "\(life.program) on \(life.node)",
        "\(text(life.memory, ProgramMemory.text)) private, \(text(life.descriptors)) file descriptors, "
          + "\(text(life.threads)) threads"
      )
    }
    rows.append(("Between disruptions", quiet.text))
    for cause in Disturbance.allCases {
      if let fetches = disturbed[cause] {
        rows.append(("During \(cause.title)", fetches.text))
      }
    }
    rows.append(("Services", "\(services) created, \(servicesWithoutAddress) without an address"))
    rows += faults.map { ("FAILED", "\($0)") }
    return TimelineText.table(rows)
  }

  package var json: JSONValue {
    func json(_ trend: Trend) -> JSONValue {
      ["early": .integer(Int64(trend.early)), "late": .integer(Int64(trend.late))]
    }
    return [
      "processes": .array(
        lives.map { life in
          [
            "program": .string(life.program), "node": .string(life.node),
            "ownBytes": json(life.memory), "descriptors": json(life.descriptors),
            "threads": json(life.threads),
          ]
        }), "quiet": quiet.json,
      "disturbed": .object(
        JSONObject(
          disturbed.sorted { $0.key.rawValue < $1.key.rawValue }.map {
            ($0.key.rawValue, $0.value.json)
          })), "services": .integer(Int64(services)),
      "servicesWithoutAddress": .integer(Int64(servicesWithoutAddress)),
      "faults": .array(faults.map { .string("\($0)") }),
    ]
  }
}

extension Sequence<Int> {
  /// The median, or the larger of the two middle values. Nil if there are no values.
  fileprivate var middle: Int? {
    let sorted = sorted()
    return sorted.isEmpty ? nil : sorted[sorted.count / 2]
  }
}
