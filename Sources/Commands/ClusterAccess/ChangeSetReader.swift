import ChangePlanning
import ClusterModel
import KubernetesAPI
import KubernetesClient
import MetalLBAPI

/// Finds out what applying and deleting objects would do, by reading the stored objects and sending dry runs.
struct ChangeSetReader {
  private let client: APIClient
  private let scope: PlanScope
  private var changeSet: ChangeSet
  private var discovery: APIDiscovery
  /// The listed objects, keyed by the path and the selector of their list, and then by name.
  private var collections: [String: [String: JSONValue]] = [:]
  /// The Namespaces that the objects so far would create.
  private var newNamespaces: Set<String> = []
  /// The names of the other objects that they would create.
  private var newNames: Set<String> = []
  /// The names of the CRDs that they would change.
  private var changedCRDs: Set<String> = []

  init(client: APIClient, scope: PlanScope) {
    self.client = client
    self.scope = scope
    changeSet = ChangeSet(scope: scope)
    discovery = APIDiscovery(client: client)
  }

  /// - Throws: `ConfigurationChangeError` if an object to delete does not exist, or the error of a read.
  mutating func read(applying objects: [JSONValue], deleting deletions: [DeletionArgument])
    async throws -> ChangeSet
  {
    var targets: [PlanTarget] = []
    for object in objects {
      if let target = try await target(for: object) { targets.append(target) }
    }
    for deletion in deletions {
      guard let kind = try await discovery.kind(of: deletion) else {
        throw ConfigurationChangeError.unknownKind(deletion.resource)
      }
      targets.append(scope.target(kind, deletion.name))
    }
    for target in targets { try await add(target) }
    return changeSet
  }

  /// Returns nil, and records a rejection, if kubectl could not send the object.
  private mutating func target(for object: JSONValue) async throws -> PlanTarget? {
    let name = object.namespacedName
    let kindName = object["kind"]?.stringValue ?? ""
    let apiVersion = object["apiVersion"]?.stringValue ?? ""
    let summary = [kindName.isEmpty ? "object" : kindName, name.name].filter { !$0.isEmpty }
    let fields = [("apiVersion", apiVersion), ("kind", kindName), ("metadata.name", name.name)]
    let missing = fields.first { $0.1.isEmpty }?.0
    if missing == nil, let kind = try await discovery.kind(named: kindName, apiVersion: apiVersion)
    {
      return scope.target(kind, name, manifest: object)
    }
    let reason =
      missing.map { "\($0) is missing or is not a string" }
      ?? "the cluster has no kind \(kindName) in \(apiVersion): correct apiVersion and kind, or install the CRD first"
    changeSet.reject(summary.joined(separator: " "), reason: reason)
    return nil
  }

  private mutating func add(_ target: PlanTarget) async throws {
    let coverage = scope.coverage(of: target)
    // The role `metallb-tools-view` grants ConfigMaps only by name.
    let isListed = coverage == .modeled && target.kind != ConfigMap.resource
    let stored: JSONValue?
    do {
      stored = try await storedObject(of: target, isListed: isListed)
    } catch let error as KubernetesError where error.isRBACDenied && coverage != .modeled {
      return changeSet.addUnreadable(target)
    }
    guard let manifest = target.manifest else {
      guard stored != .none else {
        throw ConfigurationChangeError.notFound(kind: target.kind.kind, name: "\(target.name)")
      }
      return changeSet.addDeletion(target, stored: stored)
    }
    let request = ApplyRequest(manifest, kind: target.kind, stored: stored)
    let outcome = request.isEmpty ? nil : try await dryRun(request, target)
    try changeSet.add(target, stored: stored, request: request, dryRun: outcome)
    let name = target.name.name
    if stored != .none {
      if target.kind.kind == "CustomResourceDefinition", !request.isEmpty {
        changedCRDs.insert(name)
      }
    } else if target.kind == Namespace.resource {
      newNamespaces.insert(name)
    } else {
      newNames.insert(name)
    }
  }

  /// - Parameter isListed: Whether to read the whole collection, so that many objects need only one request.
  private mutating func storedObject(of target: PlanTarget, isListed: Bool) async throws
    -> JSONValue?
  {
    let (kind, name) = (target.kind, target.name)
    if !isListed {
      do {
        return try await client.find(kind, name.name, namespace: name.namespace)
      } catch let error as KubernetesError where error.isRBACDenied {
        // The role `metallb-tools-view` can only list some kinds.
      }
    }
    let escaped = name.name.map { #"\,="#.contains($0) ? "\\\($0)" : "\($0)" }.joined()
    let selector = isListed ? nil : "metadata.name=\(escaped)"
    let path = "\(kind.path(namespace: name.namespace))?\(selector ?? "")"
    if collections[path] == nil {
      let options = ListOptions(fieldSelector: selector)
      let objects = try await client.list(kind, namespace: name.namespace, options: options).items
      collections[path] = Dictionary(objects.map { ($0.namespacedName.name, $0) }) { $1 }
    }
    // The items in a list of a built-in kind do not state their type.
    var object = collections[path]?[name.name]
    object?["apiVersion"] = .string(kind.apiVersion)
    object?["kind"] = .string(kind.kind)
    return object
  }

  private func dryRun(_ request: ApplyRequest, _ target: PlanTarget) async throws
    -> ChangeSet.DryRun
  {
    let options = WriteOptions(
      fieldManager: request.manager, dryRun: true, fieldValidation: "Strict")
    let (kind, name) = (target.kind, target.name)
    var body = request.body
    // A dry run needs an existing namespace. Another one can stand in for it, except for its own policies and objects.
    let hasStandIn = newNamespaces.contains(name.namespace)
    if hasStandIn { body[path: ["metadata", "namespace"]] = "default" }
    let patch: Patch? =
      switch request.method {
      case .create: nil
      case .mergePatch: .merge(body)
      case .strategicMergePatch: .strategicMerge(body)
      case .serverSideApply: .apply(body, force: true)
      }
    do {
      if let patch {
        return .accepted(
          try await client.patch(
            kind, name.name, namespace: name.namespace, patch, options: options))
      }
      var result = try await client.create(body, kind, options: options)
      if hasStandIn { result[path: ["metadata", "namespace"]] = .string(name.namespace) }
      return .accepted(result)
    } catch let error as KubernetesError where !error.affectsAllRequests {
      // A read-only proxy responds without a Status.
      if error.isRBACDenied || error.status == nil && [403, 405].contains(error.code) {
        return .unavailable("a dry run needs permission to create or patch the object")
      }
      if hasStandIn, error.isForbidden || error.isAlreadyExists {
        return .unavailable("namespace \(name.namespace) does not exist yet")
      }
      let message = error.summaryWithoutObject
      if error.serverMessage.isWebhookDenial(from: metalLBGroup) { return .denied(message) }
      if let reason = reasonToIgnore(error, for: target) { return .unavailable(reason) }
      let isRejection =
        error.code.map((400..<500).contains) == true && !error.isTransient
        || error.serverMessage.reportsUnreachableWebhook || error.isInvalidApplyPatch
      return isRejection ? .rejected(message) : .failed(message)
    }
  }

  /// Returns why applying the whole input can succeed although the dry run of one of its objects has failed.
  private func reasonToIgnore(_ error: KubernetesError, for target: PlanTarget) -> String? {
    let message = error.summary
    if message.contains("does not support dry run") { return "a webhook does not support dry runs" }
    if changedCRDs.contains("\(target.kind.plural).\(target.kind.group)") {
      return "the input changes the CRD"
    }
    // For example, a Pod needs its ServiceAccount and its PriorityClass, and a binding needs its role.
    guard error.isForbidden || error.isNotFound, !message.contains("namespaces \"") else {
      return nil
    }
    let isMissing = newNames.contains {
      message.contains("\"\($0)\" not found") || message.contains("name \($0) was found")
    }
    return isMissing ? "an object that it refers to does not exist yet" : nil
  }
}

extension KubernetesError {
  /// Whether a server-side apply has an unknown field or a wrong type. The API server reports both with status 500.
  fileprivate var isInvalidApplyPatch: Bool {
    summary.contains("failed to create typed patch object")
  }

  /// The message of a failed write. For a patch that cannot be decoded, the API server quotes the whole object, which
  /// can contain a password. The quotation is left out.
  fileprivate var summaryWithoutObject: String {
    // The rest of this message is the value, in Go's syntax.
    if isInvalidApplyPatch, let value = summary.firstRange(of: ", got ") {
      return String(summary[..<value.lowerBound])
    }
    guard let cause = status?.details?.causes?.first(where: { $0.field == "patch" })?.message else {
      return summary
    }
    var rest = cause.unicodeScalars.drop { $0 != "\"" }.dropFirst()
    while let scalar = rest.popFirst(), scalar != "\"" {
      if scalar == "\\" { _ = rest.popFirst() }
    }
    return String(String(rest).drop { $0 == ":" || $0 == " " })
  }
}
