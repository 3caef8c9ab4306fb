package import ClusterConfiguration
import Synchronization
package import Timekeeping

/// Maintains the effective configuration of a process. It reassembles the sources after each change and returns new
/// problems.
///
/// Sources are assembled outside the lock that guards ``current``, so readers never wait for a large configuration.
package final class ConfigurationTracker: Sendable {
  /// The new assessment after a reassembly, and what changed since the previous one.
  package struct Update: Sendable {
    package var assessment: ConfigurationAssessment
    /// The sources that were assessed.
    package var sources: ConfigurationSources
    /// Whether the effective configuration changed.
    package var hasChanged: Bool
    /// Problems that have not been reported yet.
    package var newProblems: [ConfigurationProblem]
    /// Whether a problem may need to be reported later. If so, call ``update(for:)`` again after
    /// ``DelayedReports/delay``.
    package var hasPendingReports: Bool
  }

  private struct State {
    var assembler = ConfigurationAssembler()
    var reportedProblems: Set<ConfigurationProblem> = []
    var transientProblems = DelayedProblems()
  }

  private let sources: @Sendable () -> ConfigurationSources
  private let time: TimeSource
  private let state = Mutex(State())
  private let assessment = Mutex<ConfigurationAssessment?>(nil)

  /// - Parameter sources: Returns the current sources.
  package init(time: TimeSource, sources: @escaping @Sendable () -> ConfigurationSources) {
    self.time = time
    self.sources = sources
  }

  /// The latest assessment, or nil before the first ``update(for:)``.
  package var current: ConfigurationAssessment? { assessment.withLock { $0 } }

  /// Assembles the current sources.
  ///
  /// - Parameter consumer: The component whose problems are returned, or nil to return all problems.
  package func update(for consumer: ConfigurationConsumer? = nil) -> Update {
    // Hold the lock for the whole update, so that a later update never uses older sources.
    state.withLock { state in
      let sources = sources()
      var new = state.assembler.assemble(sources)
      if let consumer { new = new.filteringProblems(for: consumer) }
      let old = assessment.withLock { exchange(&$0, with: new) }
      let persistent = new.problems.filter { !$0.error.isTransient }
      let problems =
        persistent.filter { !state.reportedProblems.contains($0) }
        + state.transientProblems.takeDueReports(
          from: new.problems.filter(\.error.isTransient), now: time.now)
      state.reportedProblems = Set(persistent)
      return Update(
        assessment: new, sources: sources,
        hasChanged: old?.configuration != new.configuration
          || old?.mayBeMissingAddresses != new.mayBeMissingAddresses
          || old?.invalidPoolNames != new.invalidPoolNames
          || old?.hasUnreadablePools != new.hasUnreadablePools,
        newProblems: problems, hasPendingReports: state.transientProblems.hasPendingReports)
    }
  }
}
