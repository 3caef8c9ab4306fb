import FoundationEssentials

// The functions that libFuzzer calls. `hack/fuzz` sets the environment variables.

private let environment = ProcessInfo.processInfo.environment
private let selected = FuzzTarget.all.first { $0.name == environment["METALLB_FUZZ_TARGET"] }

/// Writes the seeds of the selected target to the corpus directory. Without a target, prints the names of all targets.
@_cdecl("LLVMFuzzerInitialize")
public func initializeFuzzer(_ count: UnsafeRawPointer, _ arguments: UnsafeRawPointer) -> Int32 {
  guard let selected, let corpus = environment["METALLB_FUZZ_CORPUS"] else {
    for target in FuzzTarget.all { print(target.name) }
    return 0
  }
  do {
    for (index, seed) in selected.seeds().enumerated() {
      try Data(seed).write(to: URL(filePath: "\(corpus)/seed-\(index)"))
    }
  } catch {
    fatalError("cannot write the seeds: \(error)")
  }
  return 0
}

@_cdecl("LLVMFuzzerTestOneInput")
public func runFuzzer(_ bytes: UnsafePointer<UInt8>?, _ count: Int) -> Int32 {
  _ = selected?.run(Array(UnsafeBufferPointer(start: bytes, count: count)))
  return 0
}
