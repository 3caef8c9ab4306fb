import ClusterConfiguration
import ConfigurationWatch
import KubernetesAPI
import Testing

/// Tests when warnings about likely mistakes are reported.
struct DelayedWarningsTests {
  private let start = ContinuousClock.now

  private func warning(_ message: String) -> ConfigurationWarning {
    ConfigurationWarning(
      object: ConfigurationObject(reference: ObjectReference()), reason: .unknownPool, message)
  }

  @Test func `A persistent warning is reported once, after a delay`() {
    var warnings = DelayedWarnings()
    #expect(warnings.takeDueReports(from: [warning("a")], now: start) == [])
    #expect(warnings.hasPendingReports)
    let later = start + DelayedWarnings.delay
    #expect(
      warnings.takeDueReports(from: [warning("a"), warning("b")], now: later) == [warning("a")])
    #expect(warnings.hasPendingReports)
    #expect(warnings.takeDueReports(from: [warning("a")], now: later + DelayedWarnings.delay) == [])
    #expect(!warnings.hasPendingReports)
  }

  @Test func `A mistake fixed in time is not reported, and a recurrence restarts the delay`() {
    var warnings = DelayedWarnings()
    _ = warnings.takeDueReports(from: [warning("a")], now: start)
    #expect(warnings.takeDueReports(from: [], now: start + .seconds(5)) == [])
    #expect(warnings.takeDueReports(from: [warning("a")], now: start + .seconds(12)) == [])
    #expect(
      warnings.takeDueReports(from: [warning("a")], now: start + .seconds(22)) == [warning("a")])
  }
}
