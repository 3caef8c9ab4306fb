import TestEnvironment

/// Returns how many of `count` random cases a test runs: all of them if `METALLB_TEST_ALL=1`, as in the release workflow,
/// and otherwise a quarter, but at least two.
package func sampleSize<Count: BinaryInteger>(of count: Count) -> Count {
  TestEnvironment.runsAllCases ? count : max(2, count / 4)
}
