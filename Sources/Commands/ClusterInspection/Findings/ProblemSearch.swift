import Announcement
import ClusterConfiguration
import IPAllocation
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import ServiceAssignment

/// Finds the problems in an installation and lists failures first.
struct ProblemSearch {
  let cluster: ClusterKnowledge
  let survey: ServiceSurvey?
  let pools: [StatusReport.Pool]
  let sessions: SessionReport
  let answers: [String: SpeakerAnswer]
  let commands: PastedCommands

  private var namespace: String { cluster.location.namespace }

  func run() -> [Problem] {
    guard isInstalled else { return [notInstalled] }
    let all =
      absentParts() + parts() + idleParts() + speakers() + webhooks() + configuration()
      + fullPools()
      + services() + conflicts() + peers() + apart() + platform()
    return all.filter { $0.state == .failed } + all.filter { $0.state != .failed }
  }

  // MARK: The installation

  /// Whether MetalLB may be installed. False only if all relevant objects are readable and none indicates an
  /// installation.
  private var isInstalled: Bool {
    guard let parts = cluster.parts, parts.isComplete, parts.parts.isEmpty else { return true }
    return cluster.metalLB != nil || !cluster.knows(MetalLB.resource, IPAddressPool.resource)
      || !cluster.sources.ipAddressPools.isEmpty
  }

  private var notInstalled: Problem {
    guard let other = cluster.location.others.first else {
      return Problem(
        .failed, .notInstalled, "MetalLB", "MetalLB is not installed", fix: [installation])
    }
    return Problem(
      .failed, .notInstalled, "MetalLB",
      "MetalLB is not installed in namespace \(namespace), but was found in \(cluster.location.others.inWords())",
      fix: [commands.metallb("status", installation: other)])
  }

  static let reinstallation = "reapply the manifest or Helm chart that installed MetalLB"

  private var installation: String {
    "kubectl metallb render install | \(commands.kubectl("apply --server-side -f -"))"
  }

  /// Reports a missing controller or missing speakers when other MetalLB objects exist.
  private func absentParts() -> [Problem] {
    guard let parts = cluster.parts, !parts.missing.isEmpty else { return [] }
    let text =
      "the \(parts.missing.inWords()) \(parts.missing.count == 1 ? "is" : "are") not deployed"
    func problem(_ cause: String, _ fix: String) -> [Problem] {
      [Problem(.failed, .partNotReady, "MetalLB", text + cause, fix: [fix])]
    }
    guard parts["operator"] != nil else {
      return parts.parts.isEmpty
        ? problem("", installation)
        : problem("", Self.reinstallation)
    }
    guard cluster.metalLB != nil || !cluster.knows(MetalLB.resource) else {
      return problem(
        ": the operator is waiting for a MetalLB resource", commands.metalLBExample(in: namespace))
    }
    return problem(
      "; check the conditions of the MetalLB resource",
      commands.kubectl("describe metallb \(MetalLB.singletonName)", in: namespace))
  }

  /// Workloads that are scaled to zero Pods.
  private func idleParts() -> [Problem] {
    (cluster.parts?.parts ?? []).filter { $0.desired == 0 }.compactMap { part in
      switch part.name {
      case "controller":
        Problem(
          .failed, .partNotReady, "\(part.kind) \(part.object)",
          "the controller is scaled to 0 replicas",
          fix: [commands.kubectl("scale deployment \(part.object) --replicas=1", in: namespace)])
      case "speaker":
        Problem(
          .failed, .partNotReady, "\(part.kind) \(part.object)",
          "the speaker DaemonSet is not scheduled on any node",
          fix: ["check the speaker's node selector and tolerations:", editSpeakers(part.object)])
      default: nil
      }
    }
  }

  private func parts() -> [Problem] {
    (cluster.pods ?? []).filter { $0.isPart && !$0.isReady && $0.status?.phase != "Succeeded" }
      .sorted { $0.metadata.name < $1.metadata.name }.map { pod in
        let name = pod.partName
        let place = name == "speaker" ? pod.spec?.nodeName.map { " on \($0)" } ?? "" : ""
        let state = pod.unreadySince.map {
          "has not been ready for \(cluster.now.duration(since: $0).ageText)"
        }
        return Problem(
          .failed, .partNotReady, "Pod \(pod.metadata.name)",
          "\(name)\(place) \(state ?? "is not ready"): \(pod.trouble)",
          fix: [commands.kubectl("describe pod \(pod.metadata.name)", in: namespace)])
      } + missingParts()
  }

  /// Workloads without any Pods.
  private func missingParts() -> [Problem] {
    (cluster.parts?.parts ?? []).filter { part in
      part.ready < part.desired && cluster.pods?.contains { $0.partName == part.name } != true
    }.map { part in
      Problem(
        .failed, .partNotReady, "\(part.kind) \(part.object)",
        "\(part.kind) \(part.object) has \(part.ready) of \(part.desired.counted("Pod")) ready; check its events for the cause",
        fix: [commands.kubectl("describe \(part.kind.lowercased()) \(part.object)", in: namespace)])
    }
  }

  private func speakers() -> [Problem] {
    guard let nodes = cluster.nodes, cluster.speakers != nil, let part = cluster.parts?["speaker"],
      // Missing Pods, and workloads without any Pods, are reported as other problems.
      0 < part.desired, part.desired < nodes.count
    else { return [] }
    let bare = nodes.filter { cluster.speaker(on: $0.metadata.name) == nil }
      .sorted { $0.metadata.name < $1.metadata.name }
    guard let first = bare.first else { return [] }
    let taint = first.spec?.taints?.first { $0.effect != "PreferNoSchedule" }
    return [
      Problem(
        .warning, .nodesWithoutSpeaker, "DaemonSet speaker",
        "no speaker is running on \(bare.count) of \(nodes.count.counted("node")): \(bare.map(\.metadata.name).inWords())"
          + (taint.map { " (taint \($0.key))" } ?? ""),
        fix: [
          "if these nodes should announce addresses, adjust the speaker's tolerations or node selector:",
          editSpeakers(part.object),
        ])
    ]
  }

  /// The operator reverts edits of the DaemonSet, so they have to be made elsewhere.
  private func editSpeakers(_ daemonSet: String) -> String {
    commands.kubectl(
      cluster.metalLB == nil
        ? "edit daemonset \(daemonSet)" : "edit metallb \(MetalLB.singletonName)",
      in: namespace)
  }

  // MARK: The configuration

  private func configuration() -> [Problem] {
    let faults = cluster.assessment.problems.filter { problem in
      // The reference may be to an object that exists but cannot be read.
      !problem.fault.isMissingReference
        || cluster.knows(Community.resource, BFDProfile.resource)
    }
    var problems = faults.map { problem in
      let reference = problem.object.reference
      let name = "\(reference.kind ?? "") \(reference.name ?? "")"
      return Problem(
        .failed, .objectRefused, name,
        "\(name)\(problem.object.entry.map { ", \($0)," } ?? "") is invalid: \(problem.fault)",
        fix: [commands.edit(reference)])
    }
    if cluster.knowsPools, cluster.configuration.pools.isEmpty {
      let isMissed = survey?.rows.isEmpty == false
      problems.append(
        Problem(
          isMissed ? .failed : .warning, .noPool, "IPAddressPool",
          "no address pool is configured\(isMissed ? ", so Services cannot get an address" : "")",
          fix: commands.poolExample(in: namespace)))
    }
    problems += cluster.assessment.warnings.filter { $0.reason == .noNodeSelected }.map { warning in
      let reference = warning.object.reference
      let name = "\(reference.kind ?? "") \(reference.name ?? "")"
      return Problem(
        .warning, .likelyMistake, name, "\(name): \(warning.message)",
        fix: [commands.edit(reference)])
    }
    return problems
      + ConfigurationState.refusalsByFRR(in: cluster.states.items).map {
        Problem(.failed, .refusedByFRR, "MetalLB metallb", $0)
      }
  }

  // MARK: Pools and Services

  private func fullPools() -> [Problem] {
    let waiting = survey?.count(.waiting) ?? 0
    guard waiting == 0 else { return [] }
    return pools.filter { pool in
      pool.total > 0 && Double(pool.used) / Double(pool.total) >= 0.95
    }.map { pool in
      Problem(
        .warning, .poolNearlyFull, "pool \(pool.name)",
        "pool \(pool.name) has \(pool.free) of \(pool.total) addresses available",
        fix: [editPool(pool.name)])
    }
  }

  private func editPool(_ name: String) -> String {
    let source = cluster.configuration.pool(named: name)?.source.reference
    return source.map { commands.edit($0) } ?? commands.metallb("status pools \(name)")
  }

  private func services() -> [Problem] {
    guard let survey, !cluster.configuration.pools.isEmpty else { return [] }
    return waiting(survey)
      + survey.rows.filter {
        // The announcement of a new Service may not have begun yet.
        $0.state == .notAnnounced
          && !isYounger($0.service, than: ServiceExamination.convergenceTime)
      }.map { row in
        let list = row.addresses.map(\.description).inWords()
        return Problem(
          .failed, .noOwner, "service \(row.name)",
          "no node is announcing \(list) for Service \(row.name)\(cause(row))",
          fix: [explain(row.name)])
      }
  }

  private func isYounger(_ service: Service, than age: Duration) -> Bool {
    service.metadata.creationTimestamp.map { cluster.now.duration(since: $0) < age } ?? false
  }

  private func explain(_ service: NamespacedName) -> String {
    commands.metallb("explain \(service.name) -n \(service.namespace)")
  }

  private func cause(_ row: ServiceSurvey.Row) -> String {
    guard let pool = row.configuredPool,
      let lack = AnnouncementObstacle.lackOfAdvertisement(pool),
      cluster.knows(L2Advertisement.resource, BGPAdvertisement.resource)
    else { return "" }
    return ": \(lack)"
  }

  /// Services that are pending for the same reason share a line.
  private func waiting(_ survey: ServiceSurvey) -> [Problem] {
    guard cluster.knowsNamespaces else { return [] }
    let groups = Dictionary(grouping: survey.refusals) { $0.failure.map { "\($0)" } ?? "" }
    return groups.sorted { ($1.value.count, $0.key) < ($0.value.count, $1.key) }.compactMap {
      reason, members in
      guard let first = members.first else { return nil }
      let who =
        members.count == 1
        ? "Service \(first.name) is waiting"
        : "\(members.count) Services, including \(first.name), are waiting"
      guard let failure = first.failure else {
        let isNew = survey.rows.contains {
          $0.name == first.name && isYounger($0.service, than: AddressExamination.assignmentTimeout)
        }
        let controller = cluster.parts?["controller"]
        // A controller that is not running is reported as a separate problem.
        guard !(isNew && members.count == 1), controller.map({ $0.ready > 0 }) ?? true,
          cluster.parts?.missing.contains("controller") != true
        else { return nil }
        return Problem(
          .failed, .controllerSilent, "service \(first.name)",
          "\(who) for an address, but the controller has not assigned one",
          fix: [
            commands.kubectl("logs deployment/\(controller?.object ?? "controller")", in: namespace)
          ])
      }
      if failure.isShortage, let (address, quarantine) = quarantined {
        let pool = cluster.configuration.pool(containing: address)?.name ?? ""
        return Problem(
          .failed, .quarantined, "pool \(pool)",
          "\(who) for an address; \(address) in pool \(pool) is \(cluster.text(of: quarantine))",
          fix: [Self.conflictFix(pool: pool)])
      }
      let full = pools.filter { $0.free == 0 && $0.used > 0 }
      if failure.isShortage, full.count == 1, let pool = full.first {
        return Problem(
          .failed, .poolsFull, "pool \(pool.name)",
          "pool \(pool.name) is full, and \(members.count.counted("Service")) \(members.count == 1 ? "is" : "are") waiting for an address",
          fix: commands.fullPoolFix(pool.name, edit: editPool(pool.name)))
      }
      return Problem(
        .failed, .noPoolFits, "service \(first.name)", "\(who) for an address: \(reason)",
        fix: [explain(first.name)])
    }
  }

  /// A quarantined address whose pool has no free addresses left, if any.
  private var quarantined: (address: IPAddress, details: ConfigurationState.Quarantine)? {
    cluster.quarantines.first { address, _ in
      let pool = cluster.configuration.pool(containing: address)
      return pools.contains { $0.name == pool?.name && $0.free == 0 }
    }
  }

  // MARK: The network

  private func conflicts() -> [Problem] {
    var problems: [Problem] = []
    let statuses = Dictionary(grouping: cluster.layer2Statuses.items) { $0.service }
    for (service, statuses) in statuses.sorted(by: { $0.key ?? .first < $1.key ?? .first }) {
      let lasting = statuses.filter { status in
        status.metadata.creationTimestamp.map {
          cluster.now.duration(since: $0) > ServiceExamination.convergenceTime
        } ?? true
      }
      let nodes = Set(lasting.inForce.compactMap(\.node)).sorted()
      if lasting.inForce.areContested, let service {
        problems.append(
          Problem(
            .failed, .twoOwners, "service \(service)",
            "Service \(service) is announced by more than one node: \(nodes.inWords())",
            fix: [explain(service)]))
      }
      for conflict in statuses.flatMap({ $0.status?.extensions?.conflicts ?? [] }) {
        let pool = IPAddress(conflict.address)
          .flatMap { cluster.configuration.pool(containing: $0)?.name }
        problems.append(
          Problem(
            .failed, .otherHost, conflict.address,
            "\(conflict.address) is also in use by another host with MAC address \(conflict.hardwareAddress)\(conflict.interface.map { " on \($0)" } ?? "")",
            fix: [Self.conflictFix(pool: pool)]))
      }
    }
    return problems
  }

  private func peers() -> [Problem] {
    sessions.sessions.filter(\.isDown).map { session in
      let state = session.age.map { "has been down for \($0.ageText)" } ?? "is down"
      return Problem(
        .failed, .sessionDown, "node \(session.node)",
        "the BGP session from \(session.node) to \(session.address) \(state)\(session.lastError.map { ": \($0)" } ?? "")",
        fix: [commands.metallb("peers")])
    }
  }

  static let gossipFix = "allow TCP and UDP port 7946 (memberlist) between the nodes"

  static let strictARPWarning =
    "kube-proxy runs in IPVS mode without strictARP, so every node replies to ARP requests for Service addresses"

  /// The fix for an address that another host uses.
  static func conflictFix(pool: String?) -> String {
    "change the IP address of the conflicting host"
      + (pool.map { ", or remove the address from pool \($0)" } ?? "")
  }

  /// Reports speakers that responded but do not see each other. The node that is in the most such pairs comes first and
  /// lists all of its pairs.
  private func apart() -> [Problem] {
    let speakers = Set(answers.filter { $0.value.state != nil }.keys)
    var pairs: [String: Set<String>] = [:]
    for (node, answer) in answers {
      for other in speakers.intersection(answer.state?.unseen ?? []) {
        pairs[node, default: []].insert(other)
        pairs[other, default: []].insert(node)
      }
    }
    // A speaker lists at most 50 unseen nodes, including nodes without a speaker.
    var problems = answers.filter { node, answer in
      pairs[node] == nil && (answer.state?.members ?? .max) < speakers.count
    }.sorted { $0.key < $1.key }.map { node, answer in
      Problem(
        .warning, .speakersApart, "node \(node)",
        "the speaker on \(node) sees only \(answer.state?.members ?? 0) of at least \(speakers.count) speakers",
        fix: [Self.gossipFix])
    }
    while let (node, others) = pairs.max(by: { ($0.value.count, $1.key) < ($1.value.count, $0.key) }
    ),
      !others.isEmpty
    {
      pairs[node] = nil
      for other in others { pairs[other]?.remove(node) }
      let list = others.sorted()
      problems.append(
        Problem(
          .warning, .speakersApart, "node \(node)",
          list.count == 1
            ? "the speakers on \(node) and \(list[0]) cannot reach each other"
            : "the speaker on \(node) is partitioned from the speakers on \(list.inWords())",
          fix: [Self.gossipFix]))
    }
    return problems
  }

  private func platform() -> [Problem] {
    var problems: [Problem] = []
    // The operator also checks this periodically, but its advice contains no commands.
    if cluster.isStrictARPMissing {
      problems.append(
        Problem(
          .warning, .strictARPMissing, "ConfigMap kube-proxy",
          Self.strictARPWarning, fix: commands.strictARPFix))
    }
    if let condition = cluster.metalLB?.status?.conditions?
      .first(where: { $0.type == "PlatformSupported" })
    {
      guard condition.status != "True" else { return problems }
      return problems + [Problem(.warning, .platform, "MetalLB metallb", condition.message)]
    }
    let providers = Set((cluster.nodes ?? []).map { NodeProvider($0) })
    for provider in providers.sorted(by: { $0.rawValue < $1.rawValue }) {
      if case .fails(let advice) = provider.support {
        problems.append(
          Problem(.warning, .platform, "nodes", "the nodes run on \(provider.rawValue): \(advice)"))
      }
    }
    return problems
  }
}

extension NamespacedName {
  /// A name that sorts before all other names.
  fileprivate static let first = NamespacedName(name: "")
}

extension ServiceDecision.Failure {
  /// Whether the pools that serve the Service have no free address.
  fileprivate var isShortage: Bool {
    [.poolsFull, .addressHeld].contains(row.word)
  }
}

extension Pod {
  /// The name of the component, such as `speaker` or `controller`.
  fileprivate var partName: String {
    if metadata.isOperator { return "operator" }
    return metadata.labels["component"] ?? metadata.labels["app.kubernetes.io/component"]
      ?? metadata.name
  }

  /// Whether the Pod belongs to MetalLB. The namespace may contain other workloads.
  fileprivate var isPart: Bool {
    let labels = metadata.labels
    return ["metallb", "frr-k8s"].contains(labels["app"] ?? labels["app.kubernetes.io/name"] ?? "")
      || metadata.isOperator
  }

  fileprivate var unreadySince: Timestamp? {
    status?.conditions?.first { $0.type == "Ready" }?.lastTransitionTime
      ?? metadata.creationTimestamp
  }

  /// The tag of the first container's image.
  var imageVersion: String? { spec?.containers?.first?.imageVersion }
}
