import ClusterModel
package import KubernetesAPI

/// What applying and deleting the objects of a plan's input would do to each of them.
package struct ChangeSet: Sendable {
  /// The outcome of the dry run for one object.
  package enum DryRun: Sendable {
    /// The API server would store this object.
    case accepted(JSONValue)
    /// The API server or another program's webhook rejects the object, for the given reason.
    case rejected(String)
    /// The object matches its schema, but MetalLB's webhook denies it if no other object is applied before.
    case denied(String)
    /// No dry run is possible, for the given reason.
    case unavailable(String)
    /// The request failed for a reason that is unrelated to the object.
    case failed(String)
  }

  /// The changes of modeled objects. Objects that stay the same are omitted.
  package private(set) var changes: [ConfigurationChange] = []
  /// The names of the Secrets whose BGP password would change, or is unknown.
  package private(set) var changedSecrets: Set<String> = []
  private(set) var rejections: [String] = []
  private(set) var denials: [String] = []
  /// A sentence for each change whose effect cannot be predicted.
  private(set) var unverified: [String] = []
  /// The objects whose effect is not checked.
  private(set) var skipped: [String] = []
  /// The objects without a dry run, each with the reason.
  private var unchecked: [(object: String, reason: String)] = []
  private var manifests: [String: (manifest: JSONValue?, isChanged: Bool)] = [:]
  private var knownFields: [String: KnownFields] = [:]
  private let scope: PlanScope

  package init(scope: PlanScope) { self.scope = scope }

  /// The changed Services whose `externalTrafficPolicy` would be `Local`. Their announcement depends on their endpoints.
  package var localPolicyServices: [NamespacedName] {
    changes.compactMap { change in
      guard case .put(let object) = change,
        object["spec"]?["externalTrafficPolicy"]?.stringValue == "Local"
      else { return nil }
      return object.namespacedName
    }
  }

  var warnings: [String] {
    unchecked.groups(by: \.reason).map { reason, members in
      "the API server has not checked \(members.map(\.object).formattedList()) for invalid or unknown fields, or against admission policies: \(reason)"
    }
  }

  /// Records an object that cannot be sent to the API server at all.
  package mutating func reject(_ object: String, reason: String) {
    rejections.append("\(object) would be rejected: \(reason)")
  }

  private mutating func skip(_ target: PlanTarget) { skipped.append("\(target)") }

  /// Records an object whose stored version the user may not read.
  package mutating func addUnreadable(_ target: PlanTarget) {
    switch scope.coverage(of: target) {
    case .password: changedSecrets.insert(target.name.name)
    case .backend: addWorkload(target, scope.services(dependingOnUnreadable: target))
    case .notChecked:
      skip(target)
      guard target.manifest != .none else { return }
      unchecked.append(("\(target)", "a dry run needs permission to read the object"))
    case .modeled, .notModeled:
      unverified.append(ReadFailureReason.forbidden.message("\(target)"))
    }
  }

  package mutating func addDeletion(_ target: PlanTarget, stored: JSONValue?) {
    recordOccurrence(of: target, isChanged: true)
    addChange(of: target, from: stored, to: .none)
  }

  /// - Parameter dryRun: The outcome of the request, or nil if it is empty.
  package mutating func add(
    _ target: PlanTarget, stored: JSONValue?, request: ApplyRequest, dryRun: DryRun?
  ) throws {
    let coverage = scope.coverage(of: target)
    for doubt in request.doubts where scope.isRelevant(target, from: stored, to: doubt.remainder) {
      unverified.append(
        "\(doubt.owner) has set \(doubt.fields.formattedList()) of \(target), which applying the file could either keep or reset: copy the stored value into the file, or remove it from the object"
      )
    }
    guard let dryRun else {
      return coverage == .notChecked ? skip(target) : recordOccurrence(of: target, isChanged: false)
    }
    var result = request.estimatedResult
    switch dryRun {
    case .accepted(let object): result = object
    case .rejected(let reason): return reject("\(target)", reason: reason)
    case .denied(let reason): denials.append("\(target) would be denied: \(reason)")
    case .unavailable(let reason):
      if let problem = try fieldProblem(of: target) { return reject("\(target)", reason: problem) }
      unchecked.append(("\(target)", reason))
    case .failed(let reason): unverified.append("the dry run of \(target) failed: \(reason)")
    }
    guard coverage != .notChecked else { return skip(target) }
    let isChanged = stored.map(ClientSideApply.content) != ClientSideApply.content(of: result)
    recordOccurrence(of: target, isChanged: isChanged)
    if isChanged { addChange(of: target, from: stored, to: result) }
  }

  private mutating func fieldProblem(of target: PlanTarget) throws -> String? {
    let key = "\(target.kind.plural).\(target.kind.group)"
    let fields = try knownFields[key] ?? KnownFields(of: target.kind)
    knownFields[key] = fields
    return target.manifest.flatMap(fields.problem)
  }

  /// Detects an object that the input changes twice. Each dry run starts from the stored object, so none has the result.
  private mutating func recordOccurrence(of target: PlanTarget, isChanged: Bool) {
    let key = "\(target.kind.group)/\(target)"
    guard let earlier = manifests.updateValue((target.manifest, isChanged), forKey: key),
      earlier.manifest != target.manifest, earlier.isChanged || isChanged
    else { return }
    unverified.append("the input has different versions of \(target): keep only one")
  }

  private mutating func addWorkload(_ target: PlanTarget, _ services: [NamespacedName]) {
    guard !services.isEmpty else { return skip(target) }
    let names = services.map(\.description).formattedList()
    unverified.append(
      "Service \(names) may lose the Pods of \(target), or have them on nodes that do not announce it"
    )
  }

  private mutating func addChange(of target: PlanTarget, from old: JSONValue?, to new: JSONValue?) {
    switch scope.coverage(of: target) {
    case .modeled:
      let deletion: ConfigurationChange =
        target.kind == Service.resource
        ? .deleteService(target.name) : .delete(kind: target.kind.kind, name: target.name.name)
      changes.append(new.map { .put($0) } ?? deletion)
      guard let old, let new else { return }
      let settings = scope.podSettings(of: target, changedFrom: old, to: new)
      guard !settings.isEmpty else { return }
      unverified.append(
        "the effect of changing \(settings.formattedList()) of \(target) on its Pods cannot be predicted"
      )
    case .password:
      if scope.isRelevant(target, from: old, to: new) { changedSecrets.insert(target.name.name) }
    case .backend: addWorkload(target, scope.services(losingPodsOf: target, from: old, to: new))
    case .notModeled:
      let verb = new == .none ? "deleting" : old == .none ? "creating" : "changing"
      let advice =
        target.kind == Node.resource && new == .none
        ? ": use --drain to preview the loss of a node"
        : new?.declaresHelmRelease == true ? ": pass the rendered manifests instead" : ""
      unverified.append("the effect of \(verb) \(target) cannot be predicted\(advice)")
    case .notChecked: skip(target)
    }
  }
}
