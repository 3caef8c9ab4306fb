package import ClusterConfiguration
import Synchronization
package import Timekeeping

/// Maintains the effective configuration of a process. It reassembles the sources after each change and returns new
/// problems.
///
/// Sources are assembled outside the lock that guards ``current``, so readers never wait for a large configuration.
package final class ConfigurationFollower: Sendable {
  /// The result of one assembly of the sources.
  package struct Step: Sendable {
    package var assessment: ConfigurationAssessment
    /// Whether the effective configuration changed.
    package var isNew: Bool
    /// Problems that have not been reported yet.
    package var problems: [ConfigurationProblem]
    /// Whether a problem may need to be reported later. If so, call ``step(for:)`` again after ``DelayedProblems/delay``.
    package var isWaiting: Bool
  }

  private struct Assembly {
    var assembler = ConfigurationAssembler()
    var told: Set<ConfigurationProblem> = []
    var passing = DelayedProblems()
  }

  private let sources: @Sendable () -> ConfigurationSources
  private let time: TimeSource
  private let assembly = Mutex(Assembly())
  private let assessment = Mutex<ConfigurationAssessment?>(nil)

  /// - Parameters:
  ///   - nodes: the labels of all nodes; nil while unknown.
  ///   - occupied: addresses that pools should not contain, for the component that warns about them.
  ///   - retained: the stored addresses of pools that set `retainFor`, for the component that allocates addresses.
  ///   - bgpType: the value of `METALLB_BGP_TYPE`; empty for native.
  package convenience init(
    _ informers: ConfigurationInformers, nodes: @escaping @Sendable () -> [[String: String]]?,
    occupied: @escaping @Sendable () -> OccupiedAddresses = { OccupiedAddresses() },
    retained: @escaping @Sendable () -> [RetainedAddresses] = { [] },
    bgpType: String, time: TimeSource
  ) {
    let backend = ConfigurationSources.Backend(nil, bgpType: bgpType)
    self.init(time: time) {
      var sources = informers.sources(nodes: nodes(), backend: backend)
      sources.occupied = occupied()
      sources.retained = retained()
      return sources
    }
  }

  /// - Parameter sources: Returns the current sources.
  package init(time: TimeSource, sources: @escaping @Sendable () -> ConfigurationSources) {
    self.time = time
    self.sources = sources
  }

  /// Nil before the first ``step(for:)``.
  package var current: ConfigurationAssessment? { assessment.withLock { $0 } }

  /// Assembles the current sources.
  ///
  /// - Parameter consumer: The component whose problems are returned, or nil to return all problems.
  package func step(for consumer: ConfigurationConsumer? = nil) -> Step {
    // Hold the lock for the whole step, so that a later step never uses older sources.
    assembly.withLock { assembly in
      var new = assembly.assembler.assemble(sources())
      if let consumer { new = new.affecting(consumer) }
      let old = assessment.withLock { current in
        defer { current = new }
        return current
      }
      let lasting = new.problems.filter { !$0.fault.isPassing }
      let news =
        lasting.filter { !assembly.told.contains($0) }
        + assembly.passing.due(new.problems.filter(\.fault.isPassing), now: time.now)
      assembly.told = Set(lasting)
      return Step(
        assessment: new,
        isNew: old?.configuration != new.configuration
          || old?.mayMissAddresses != new.mayMissAddresses,
        problems: news, isWaiting: assembly.passing.isWaiting)
    }
  }
}
