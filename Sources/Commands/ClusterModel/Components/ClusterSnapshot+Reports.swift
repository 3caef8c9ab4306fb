package import ClusterConfiguration
import KubernetesAPI
package import MetalLBAPI
package import NetworkAddresses

/// What the components report in their ConfigurationStates.
extension ClusterSnapshot {
  /// The states of the controller and of the speakers that are not known to be gone, sorted by name.
  private var currentStates: [ConfigurationState] {
    let health = nodeHealth
    return configurationStates.items.sortedByName().filter { state in
      guard let node = state.speakerNode else { return true }
      return health[node] != .down
    }
  }

  /// The errors and warnings that only the components can find, such as an invalid password in a Secret.
  package var reportedProblems: [ReportedProblem] {
    ReportedProblem.all(in: currentStates, except: configurationProblems, assessment.warnings)
      .compactMap(narrowedToUnusedInterfaces)
  }

  /// Returns nil for a warning about an interface that some selected node can use, because an advertisement may combine
  /// the interfaces of different nodes.
  private func narrowedToUnusedInterfaces(_ report: ReportedProblem) -> ReportedProblem? {
    let source = report.problem.source
    guard report.problem.reason == ConfigurationWarning.Reason.unknownInterface.rawValue,
      let advertisement = configuration.pools.flatMap(\.l2Advertisements).first(where: {
        $0.source.reference.kind == source?.kind && $0.source.reference.name == source?.name
      })
    else { return report }
    let excluded = Set(
      knownNodes.filter { !advertisement.selectsNode(labels: $0.metadata.labels) }
        .map(\.metadata.name))
    let selected = currentStates.filter { $0.speakerNode.map(excluded.contains) == false }
    let isUnused = selected.allSatisfy { state in
      state.problems.contains {
        $0.identity == report.problem.identity || $0.reportsNoInterface(for: advertisement.source)
      }
    }
    let name = advertisement.interfaces.first {
      ValidatedConfiguration.interfaceField($0) == report.problem.field
    }
    guard isUnused, let name else { return nil }
    var report = report
    report.problem.message =
      "\(advertisement.source.reference.kindAndName): no selected node can use \(name): correct spec.interfaces"
    return report
  }

  /// A message for each configuration that FRR has rejected.
  package var frrRejections: [String] { ConfigurationState.frrRejections(in: currentStates) }

  /// A message for each failure to install the host rules.
  package var hostRulesFailures: [String] {
    ConfigurationState.hostRulesFailures(in: currentStates)
  }

  /// The Services whose status another controller keeps overwriting.
  package var contestedServices: [ConfigurationState.ContestedService] {
    currentStates.flatMap(\.contestedServices)
  }

  /// The reasons why metrics endpoints are closed, each with the states of the affected components.
  package var metricsFailures: [(message: String, states: [ConfigurationState])] {
    let groups = currentStates.groups { state in
      state.status?.conditions?.first { $0.type == ConfigurationState.metricsUnavailableCondition }?
        .message
    }
    return groups.compactMap { message, states in message.map { ($0, states) } }
  }

  /// The configuration errors that each speaker reports, keyed by node name. Unlike
  /// ``configurationProblems``, they include errors in Secrets.
  var speakerErrors: [String: [ConfigurationState.Problem]] {
    var errors: [String: [ConfigurationState.Problem]] = [:]
    for state in currentStates {
      guard let node = state.speakerNode else { continue }
      errors[node] = state.problems.filter(\.isError)
    }
    return errors
  }

  /// The state objects of the speakers that support queries, keyed by node name.
  package var queryableSpeakers: [String: ConfigurationState] {
    let speakers = configurationStates.items.filter(\.acceptsQueries).compactMap { state in
      state.speakerNode.map { ($0, state) }
    }
    return Dictionary(speakers) { first, _ in first }
  }

  /// The quarantined addresses. The controller temporarily excludes them from allocation because other hosts are
  /// using them.
  package var quarantines: [(address: IPAddress, details: ConfigurationState.Quarantine)] {
    let entries = configurationStates.items.flatMap { $0.status?.extensions?.quarantined ?? [] }
    return entries.filter { $0.expirationTime > now }.compactMap { entry in
      IPAddress(entry.address).map { ($0, entry) }
    }
  }

  /// Describes why and for how long an address is quarantined, for example
  /// `quarantined for another 9m because host 02:00:5e:10:00:01 uses it`.
  package func quarantineText(for quarantine: ConfigurationState.Quarantine) -> String {
    "quarantined for another \(quarantine.expirationTime.duration(since: now).ageText) because host \(quarantine.macAddress) uses it"
  }
}
