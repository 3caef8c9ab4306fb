import Benchmark

/// Benchmarks the operator against an API server. The targets on two cores are to reconcile an unchanged MetalLB object
/// in 20 ms without a write, to recreate a deleted DaemonSet within a second, and to render 500 AddressPools in 100 ms.
let benchmarks = { @Sendable () -> Void in
  Benchmark.defaultConfiguration.maxDuration = .seconds(20)

  Benchmark(
    "render 500 AddressPools", configuration: .init(metrics: [.wallClock], maxIterations: 100)
  ) { benchmark, pools in
    for _ in benchmark.scaledIterations { blackHole(try RenderedPools.text(pools)) }
  } setup: {
    RenderedPools.make(500)
  }

  Benchmark(
    "reconcile an unchanged MetalLB",
    configuration: .init(metrics: [.reconcile, .writes], maxIterations: 200)
  ) { benchmark, load in
    for _ in benchmark.scaledIterations {
      let sample = try await load.reconcile()
      benchmark.measurement(.reconcile, Int(sample.duration / .microseconds(1)))
      benchmark.measurement(.writes, sample.writes)
    }
  } setup: {
    try await OperatorLoad.start(pools: 50)
  } teardown: {
    await OperatorLoad.stop()
  }

  // After five repairs, the operator assumes that it conflicts with another writer, and backs off.
  Benchmark(
    "recreate a deleted DaemonSet",
    configuration: .init(metrics: [.repair], warmupIterations: 0, maxIterations: 4)
  ) { benchmark, load in
    for _ in benchmark.scaledIterations {
      benchmark.measurement(.repair, Int(try await load.repair() / .microseconds(1)))
    }
  } setup: {
    try await OperatorLoad.start(pools: 50)
  } teardown: {
    await OperatorLoad.stop()
  }
}

extension BenchmarkMetric {
  /// The time from sending a no-op change to the end of the reconcile that it triggers.
  static var reconcile: Self {
    .custom("Reconcile (μs)", polarity: .prefersSmaller, useScalingFactor: false)
  }
  static var writes: Self {
    .custom("Writes per reconcile", polarity: .prefersSmaller, useScalingFactor: false)
  }
  /// The time from the completion of the DELETE request until the recreated object is observed.
  static var repair: Self {
    .custom("Time to recreate (μs)", polarity: .prefersSmaller, useScalingFactor: false)
  }
}
