package import LabCluster

extension TestCluster {
  /// Whether ``withTestCluster(isExclusive:crds:_:)`` puts a ``FaultProxy`` in front of the API server.
  @TaskLocal static var isBehindProxy = false

  /// Injects a fault into this test's requests. The test must have the ``Testing/Trait/faultInjection`` trait.
  ///
  /// - Parameters:
  ///   - resources: For example `pods`, `services/status` or `leases.coordination.k8s.io`. An empty list matches all
  ///     resources.
  ///   - schedule: Determines which matching requests are affected.
  @discardableResult
  package func inject(
    _ effect: Fault.Effect, _ resources: [String] = [], verbs: [String] = [],
    namespaces: [String] = [], users: [String] = [], _ schedule: Fault.Schedule = Fault.Schedule()
  ) throws -> InjectedFault {
    guard let faultProxyRoute else { throw MissingFaultProxyError() }
    return faultProxyRoute.inject(
      Fault(
        effect,
        Fault.Match(verbs: verbs, resources: resources, namespaces: namespaces, users: users),
        schedule))
  }
}

extension TestCluster {
  /// Closes all open watches, as a restarting server does.
  package func closeWatches() throws {
    guard let faultProxyRoute else { throw MissingFaultProxyError() }
    faultProxyRoute.closeWatches()
  }
}

/// The error thrown when a test injects a fault without the ``Testing/Trait/faultInjection`` trait.
private struct MissingFaultProxyError: Error {}
