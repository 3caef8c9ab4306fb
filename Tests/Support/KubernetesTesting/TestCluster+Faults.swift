package import LabCluster

extension TestCluster {
  /// Whether ``withTestCluster(isAlone:_:)`` puts a ``FaultProxy`` in front of the API server.
  @TaskLocal static var isBehindProxy = false

  /// Lets requests of this test go wrong, which is marked with ``Testing/Trait/faultsOnRequest``.
  ///
  /// - Parameters:
  ///   - resources: `pods`, `services/status`, `leases.coordination.k8s.io`. None means all.
  ///   - schedule: Which of the meant requests are hit.
  @discardableResult
  package func inject(
    _ effect: Fault.Effect, _ resources: [String] = [], verbs: [String] = [],
    namespaces: [String] = [], users: [String] = [], _ schedule: Fault.Schedule = Fault.Schedule()
  ) throws -> InjectedFault {
    guard let route else { throw NoProxy() }
    return route.inject(
      Fault(
        effect,
        Fault.Match(verbs: verbs, resources: resources, namespaces: namespaces, users: users),
        schedule))
  }
}

extension TestCluster {
  /// Ends all open watches, as a server does that restarts.
  package func cutWatches() throws {
    guard let route else { throw NoProxy() }
    route.cutWatches()
  }
}

/// The test lacks the trait ``Testing/Trait/faultsOnRequest``.
private struct NoProxy: Error {}
