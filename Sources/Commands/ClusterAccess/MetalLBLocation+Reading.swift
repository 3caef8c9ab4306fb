package import ClusterModel
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering

extension MetalLBLocation {
  /// Finds the installation through cluster-scoped objects. Workloads and pools never locate one, because a tenant can
  /// create lookalikes in its own namespace.
  ///
  /// - Parameter name: The namespace that the user specified, or empty or nil if none was specified.
  /// - Throws: `InspectionError` if no namespace was specified, and it is unknown or ambiguous.
  package init(named name: String?, reader: ClusterReader) async throws {
    let named = name.flatMap { $0.isEmpty ? nil : $0 }
    self.init(namespace: named ?? Self.defaultNamespace)
    try await readRegistrations(reader)
    var occupied: Set<String> = []
    for candidate in registeredNamespaces where registeredNamespaces != [named ?? candidate] {
      if try await reader.hasWorkloads(in: candidate) != false { occupied.insert(candidate) }
    }
    // A removed installation can leave its bindings behind.
    if named == nil {
      try await choose(from: occupied.isEmpty ? registeredNamespaces : occupied, reader)
    }
    otherNamespaces = occupied.subtracting([namespace]).sorted()
  }

  /// Replaces the default namespace, unless it is one of the candidates.
  private mutating func choose(from candidates: Set<String>, _ reader: ClusterReader) async throws {
    guard !candidates.contains(namespace) else { return }
    guard candidates.count <= 1 else {
      throw Self.detectionError(
        "ClusterRoleBindings or webhooks refer to \(candidates.sorted().formattedList())")
    }
    if let only = candidates.first {
      namespace = only
    } else if let searchFailure {
      // The wrong namespace would look like a cluster without MetalLB.
      let hasWorkloads = try await reader.hasWorkloads(in: namespace)
      if hasWorkloads == false { throw Self.detectionError(searchFailure) }
      if hasWorkloads == nil { doubt = Self.detectionError(searchFailure) }
    }
  }

  /// Returns the error that asks the user for the namespace.
  private static func detectionError(_ reason: String) -> InspectionError {
    InspectionError("cannot detect the MetalLB namespace: \(reason); specify --metallb-namespace")
  }

  private mutating func readRegistrations(_ reader: ClusterReader) async throws {
    let webhookKind = ResourceKind.validatingWebhooks
    async let pendingBindings = reader.list(ClusterRoleBinding.self, reportsFailure: false)
    let configurations = try await reader.list(webhookKind, reportsFailure: false)
    let bindings = try await pendingBindings
    try reader.throwIfServerUnresponsive()
    boundAccounts = Set(bindings.items.flatMap(\.metalLBAccounts))
    let services = configurations.items.flatMap { $0["webhooks"]?.arrayValue ?? [] }
      .filter(\.isMetalLBWebhook).compactMap { $0["clientConfig"]?.webhookService }
    registeredNamespaces = Set((services + Array(boundAccounts)).map(\.namespace))
    searchFailure =
      bindings.failure?.message(ClusterRoleBinding.resource.plural)
      ?? configurations.failure?.message(webhookKind.plural)
    if registeredNamespaces.isEmpty { try await readConversionWebhooks(reader) }
  }

  /// Finds the namespace of an earlier installation. The CRDs and the pools remain after it has been uninstalled.
  private mutating func readConversionWebhooks(_ reader: ClusterReader) async throws {
    let kind = CustomResourceDefinitions.resource
    for name in WebhookServerNames.controller.convertedCRDs {
      let definition = try await reader.read(kind, in: nil, reportsFailure: false) {
        try await reader.client.find(kind, name)
      }
      searchFailure = searchFailure ?? definition.failure?.message(kind.plural)
      let client = (definition.value ?? nil)?[
        path: ["spec", "conversion", "webhook", "clientConfig"]]
      guard let candidate = client?.webhookService?.namespace else { continue }
      let object = try await reader.find(Namespace.self, candidate, reportsFailure: false)
      if case .found(nil) = object { continue }
      registeredNamespaces.insert(candidate)
    }
  }
}

extension ClusterReader {
  /// Returns whether a namespace contains a workload of MetalLB, or nil if that cannot be determined.
  fileprivate func hasWorkloads(in namespace: String) async throws -> Bool? {
    async let pendingDeployments = list(Deployment.self, in: namespace, reportsFailure: false)
    let daemonSets = try await list(DaemonSet.self, in: namespace, reportsFailure: false)
    let deployments = try await pendingDeployments
    let workloads = deployments.items.map(\.metadata) + daemonSets.items.map(\.metadata)
    if workloads.contains(where: { MetalLBComponent($0) != nil }) { return true }
    return deployments.isUnreadable || daemonSets.isUnreadable ? nil : false
  }
}

extension JSONValue {
  /// Whether MetalLB serves this webhook. Policy engines also validate MetalLB's kinds, and frr-k8s uses similar names.
  fileprivate var isMetalLBWebhook: Bool {
    let groups = (self["rules"]?.arrayValue ?? []).flatMap { $0["apiGroups"]?.arrayValue ?? [] }
    return groups.contains(.string(metalLBGroup))
      && self["name"]?.stringValue?.hasSuffix(".\(metalLBGroup)") == true
  }
}
