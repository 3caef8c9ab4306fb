import Glibc

/// The command-line options that apply to every comparison.
private enum Options {
  /// The value of `--rounds=N`, which replaces each comparison's own number of rounds.
  static let rounds: Int? = CommandLine.arguments.last { $0.hasPrefix("--rounds=") }
    .flatMap { Int($0.dropFirst("--rounds=".count)) }
  /// Whether to also print the result of each round, for `Benchmarks/record.py`.
  static let printsSamples = CommandLine.arguments.contains("--samples")
}

/// Prints a Markdown table that compares our results with those of other implementations. Lower is better in every row.
struct Comparison<Measurements> {
  /// The measurements from each implementation's runs, with this project first.
  private let runs: [[Measurements]]
  private let implementationNames: [String]

  /// Measures the implementations alternately, `rounds` times, and prints the table header.
  ///
  /// - Parameter implementations: The implementations to measure, with ours first.
  init<Executable: CustomStringConvertible>(
    _ title: String, of implementations: [Executable], rounds: Int = 1,
    _ measure: (Executable) async throws -> Measurements
  ) async throws {
    let rounds = max(1, Options.rounds ?? rounds)
    var runs = implementations.map { _ in [Measurements]() }
    var order = Array(implementations.indices)
    for _ in 0..<rounds {
      for index in order { runs[index].append(try await measure(implementations[index])) }
      // The API server's speed changes as it warms up and accumulates history, so a fixed order would bias the results.
      order.reverse()
    }
    self.runs = runs
    implementationNames = implementations.map(\.description)
    print()
    Self.printLine(
      [title + (rounds > 1 ? " (median of \(rounds))" : "")] + implementationNames)
    Self.printLine(Array(repeating: "---", count: implementations.count + 1))
  }

  /// Prints each implementation's median, and the ratio of each other implementation's median to ours.
  ///
  /// - Parameter value: Returns the measurement, or nil for a run that did not get that far.
  func printRow(_ name: String, _ unit: String, _ value: (Measurements) -> Double?) {
    for (implementation, rounds) in zip(implementationNames, runs) where Options.printsSamples {
      for round in rounds {
        print("\(implementation)\t\(name) (\(unit))\t\(value(round) ?? .infinity)")
      }
    }
    let medians = runs.map { $0.map { value($0) ?? .infinity }.sorted()[$0.count / 2] }
    let cells = medians.enumerated().map { index, median in
      guard median.isFinite else { return "timed out" }
      let hasRatio = index > 0 && medians[0] > 0 && unit != "×"
      return "\(Self.format(median)) \(unit)"
        + (hasRatio ? " (\(Self.format(median / medians[0])) ×)" : "")
    }
    Self.printLine([name] + cells)
  }

  /// Prints the rows for private and resident memory.
  func printMemoryRows(_ moment: String, _ measurements: (Measurements) -> ResourceUsage) {
    let mebibyte = Double(1 << 20)
    printRow("Private memory \(moment)", "MiB") {
      Double(measurements($0).anonymousBytes) / mebibyte
    }
    printRow("Resident memory", "MiB") { Double(measurements($0).residentBytes) / mebibyte }
  }

  /// Formats a value with at least two significant digits.
  private static func format(_ value: Double) -> String {
    guard value < 10 else { return "\(Int(value.rounded()))" }
    let scale = value < 0.1 ? 1000.0 : value < 2 ? 100 : 10
    return "\((value * scale).rounded() / scale)"
  }

  private static func printLine(_ cells: [String]) {
    print("| \(cells.joined(separator: " | ")) |")
    fflush(nil)
  }
}
