package import KubernetesAPI

/// The results of a soak test.
package struct SoakResults: Sendable, Hashable {
  /// A kind of disruption. The soak test cycles through them, about one per minute.
  package enum Disruption: String, Sendable, Hashable, CaseIterable {
    /// The API server is unreachable from all nodes, and existing connections to it are reset.
    case apiServerOutage = "API server away"
    /// A node that runs neither the operator nor the controller loses power.
    case nodeCrash = "node crash"
    /// The router resets all BGP sessions.
    case sessionReset = "sessions reset"

    /// The name in the text output. The raw value is the key in the JSON report.
    var title: String {
      switch self {
      case .apiServerOutage: "API server outage"
      case .nodeCrash: "node crash"
      case .sessionReset: "BGP session reset"
      }
    }
  }

  /// The values of one process metric early in the run and at the end. The early value skips the first sixth of the
  /// run, during which caches fill up.
  struct Trend: Sendable, Hashable {
    var early: Int
    var late: Int
  }

  /// The resource trends of a process that ran for the whole test.
  struct ProcessTrends: Sendable, Hashable {
    var binary: String
    var node: String
    /// The private memory, in bytes.
    var memory: Trend
    var descriptors: Trend
    var threads: Trend
  }

  /// The nodes that the soak test never crashes.
  var stableNodes: Set<String> = []
  var samples: [[ProcessUsage]] = []
  /// The requests made between disruptions, when the only changes were Service and endpoint churn.
  var requestsBetweenDisruptions = RequestCounts()
  var requestsDuringDisruptions: [Disruption: RequestCounts] = [:]
  var createdServiceCount = 0
  /// The number of Services that had no address about 20 seconds after they were created.
  var unassignedServiceCount = 0

  var processTrends: [ProcessTrends] {
    guard let first = samples.first, let last = samples.last else { return [] }
    return first.filter { usage in last.contains { $0.processID == usage.processID } }.map {
      usage in
      func trend(_ value: (ProcessUsage) -> Int) -> Trend {
        let values = samples.compactMap { sample in
          sample.first { $0.processID == usage.processID }.map(value)
        }
        let window = max(1, values.count / 6)
        return Trend(
          early: values.dropFirst(window).prefix(window).median ?? 0,
          late: values.suffix(window).median ?? 0)
      }
      return ProcessTrends(
        binary: usage.binary, node: usage.node, memory: trend(\.memory.privateBytes),
        descriptors: trend(\.descriptorCount), threads: trend(\.threadCount))
    }
  }

  /// A reason why the soak test failed. `process` names the component and its node.
  package enum Failure: Sendable, Hashable, CustomStringConvertible {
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

  /// The reasons why the soak test failed, or an empty array if it passed.
  package var failures: [Failure] {
    var failures: [Failure] = []
    for usage in samples.first ?? []
    where stableNodes.contains(usage.node)
      && samples.last?.contains(where: { $0.processID == usage.processID }) != true
    {
      failures.append(.exited(process: "\(usage.binary) on \(usage.node)"))
    }
    for trends in processTrends {
      let name = "\(trends.binary) on \(trends.node)"
      if trends.memory.late > trends.memory.early + max(trends.memory.early / 10, 2_000_000) {
        failures.append(.memoryGrowth(process: name))
      }
      if trends.descriptors.late > trends.descriptors.early + 5 {
        failures.append(.descriptorGrowth(process: name))
      }
      if trends.threads.late > trends.threads.early + 2 {
        failures.append(.threadGrowth(process: name))
      }
    }
    if requestsBetweenDisruptions.failedToConnect > 0 {
      failures.append(.failedRequests(count: Int(requestsBetweenDisruptions.failedToConnect)))
    }
    if unassignedServiceCount > 0 {
      failures.append(.unassignedServices(count: unassignedServiceCount))
    }
    return failures
  }

  package var text: String {
    func text(_ trend: Trend, _ value: (Int) -> String = String.init) -> String {
      "\(value(trend.early)) → \(value(trend.late))"
    }
    var rows = processTrends.map { trends in
      (
        "\(trends.binary) on \(trends.node)",
        "\(text(trends.memory, BinaryMemoryUsage.format)) private, \(text(trends.descriptors)) file descriptors, "
          + "\(text(trends.threads)) threads"
      )
    }
    rows.append(("Between disruptions", requestsBetweenDisruptions.text))
    for cause in Disruption.allCases {
      if let requests = requestsDuringDisruptions[cause] {
        rows.append(("During \(cause.title)", requests.text))
      }
    }
    rows.append(
      ("Services", "\(createdServiceCount) created, \(unassignedServiceCount) without an address"))
    rows += failures.map { ("FAILED", "\($0)") }
    return TimelineText.table(rows)
  }

  package var json: JSONValue {
    func json(_ trend: Trend) -> JSONValue {
      ["early": .integer(Int64(trend.early)), "late": .integer(Int64(trend.late))]
    }
    return [
      "processes": .array(
        processTrends.map { trends in
          [
            "program": .string(trends.binary), "node": .string(trends.node),
            "ownBytes": json(trends.memory), "descriptors": json(trends.descriptors),
            "threads": json(trends.threads),
          ]
        }), "quiet": requestsBetweenDisruptions.json,
      "disturbed": .object(
        JSONObject(
          requestsDuringDisruptions.sorted { $0.key.rawValue < $1.key.rawValue }.map {
            ($0.key.rawValue, $0.value.json)
          })), "services": .integer(Int64(createdServiceCount)),
      "servicesWithoutAddress": .integer(Int64(unassignedServiceCount)),
      "faults": .array(failures.map { .string("\($0)") }),
    ]
  }
}

extension Sequence<Int> {
  /// The median, or nil if there are no values. For an even count, this is the larger of the two middle values.
  fileprivate var median: Int? {
    let sorted = sorted()
    return sorted.isEmpty ? nil : sorted[sorted.count / 2]
  }
}
