import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import MetalLBController
import MetalLBOperator
import OperatorRendering
import Synchronization
import WebhookServer
import WebhookTesting

/// Applies examples to an API server that calls the webhooks of the controller and the operator.
struct ExampleValidator: Sendable {
  /// An error or an admission warning that an example caused.
  struct Finding: Sendable, CustomStringConvertible {
    enum Severity: Sendable { case error, warning }

    var location: String
    var severity: Severity
    var message: String

    var description: String { "\(location): \(severity): \(message)" }
  }

  /// Collects the warnings that the webhooks return, because `APIClient` discards them.
  private final class WarningRecorder: Sendable {
    private let warnings = Mutex<[String]>([])

    func wrap(_ handlers: [String: WebhookHandler]) -> [String: WebhookHandler] {
      handlers.mapValues { handler in
        guard case .admission(let validate) = handler else { return handler }
        return .admission { request in
          let response = await validate(request)
          self.warnings.withLock { $0 += response.warnings }
          return response
        }
      }
    }

    /// Returns the warnings since the previous call.
    func drain() -> [String] { warnings.withLock { exchange(&$0, with: []) } }
  }

  private struct UnknownKindError: Error, CustomStringConvertible {
    var description: String
  }

  private struct AppliedObject: Hashable {
    var kind: ResourceKind
    var name: String
    var namespace: String?
  }

  private static let namespace = "metallb-system"

  /// API groups of other projects. Their CRDs are not installed, so only the syntax is checked.
  private static let thirdPartyGroups = [
    "argoproj.io", "config.k8s.io", "coreos.com", "fluxcd.io", "gateway.networking.k8s.io",
    "openshift.io", "operatorframework.io",
  ]

  private let client: APIClient
  private let warningRecorder: WarningRecorder

  /// Starts an API server and the webhooks, and runs `body`.
  ///
  /// - Parameter namespaces: The namespaces that the examples use. They are created, and the
  ///   webhooks are registered for them.
  static func run(
    namespaces: Set<String>, _ body: (ExampleValidator) async throws -> Void
  ) async throws {
    try await withTestCluster(isExclusive: true, crds: CustomResourceDefinitions.yaml.map(\.text)) {
      cluster in
      let client = cluster.client
      let namespaces = namespaces.union([namespace, "default"]).sorted()
      for name in namespaces {
        _ = try await client.apply(
          ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": .string(name)]],
          Namespace.resource, fieldManager: "setup")
      }
      let image = "example.org/metallb:v1"
      let environment = try OperatorEnvironment(
        variables: [
          "OPERATOR_NAMESPACE": namespace, "CONTROLLER_IMAGE": image, "SPEAKER_IMAGE": image,
        ])
      let recorder = WarningRecorder()
      let operatorHandlers = OperatorWebhooks(client: client, environment: environment).handlers
      let controllerHandlers = ConfigurationWebhooks(
        client: client, options: ControllerOptions(namespace: namespace),
        uncachedReadTimeout: .seconds(60)
      ).handlers
      try await withRegisteredWebhooks(
        .operator, recorder.wrap(operatorHandlers), in: cluster, namespaces: namespaces
      ) {
        try await withRegisteredWebhooks(
          .controller, recorder.wrap(controllerHandlers), in: cluster, namespaces: namespaces,
          converts: true
        ) {
          try await body(ExampleValidator(client: client, warningRecorder: recorder))
        }
      }
    }
  }

  /// Applies the examples of one page in order, with strict field validation, and then deletes
  /// their objects so that the next page starts from an empty configuration.
  func validate(_ examples: [Example]) async throws -> [Finding] {
    var findings: [Finding] = []
    var applied: Set<AppliedObject> = []
    for example in examples {
      do {
        for object in try example.objects() where !Self.isThirdParty(object) {
          applied.insert(try await apply(object))
        }
      } catch {
        findings.append(Finding(location: example.location, severity: .error, message: "\(error)"))
      }
      findings += warningRecorder.drain().map {
        Finding(location: example.location, severity: .warning, message: $0)
      }
    }
    try await delete(applied)
    _ = warningRecorder.drain()
    return findings
  }

  private static func isThirdParty(_ object: JSONValue) -> Bool {
    let apiVersion = object["apiVersion"]?.stringValue ?? ""
    return thirdPartyGroups.contains { apiVersion.contains("\($0)/") }
  }

  private func apply(_ object: JSONValue) async throws -> AppliedObject {
    let kind = try await discoverKind(of: object)
    let name = object[path: ["metadata", "name"]]?.stringValue ?? ""
    let namespace =
      kind.isNamespaced ? object[path: ["metadata", "namespace"]]?.stringValue ?? "default" : nil
    _ = try await client.patch(
      kind, name, namespace: namespace, .apply(object, force: true),
      options: WriteOptions(fieldManager: "examples", fieldValidation: "Strict"))
    return AppliedObject(kind: kind, name: name, namespace: namespace)
  }

  private func discoverKind(of object: JSONValue) async throws -> ResourceKind {
    let apiVersion = object["apiVersion"]?.stringValue ?? ""
    let kind = object["kind"]?.stringValue ?? ""
    let parts = apiVersion.split(separator: "/").map(String.init)
    let group = parts.count == 2 ? parts[0] : ""
    let discovery = try await client.getJSON("/\(group.isEmpty ? "api" : "apis")/\(apiVersion)")
    for resource in discovery["resources"]?.arrayValue ?? []
    where resource["kind"] == object["kind"] {
      // Subresources have names such as `services/status`.
      guard let plural = resource["name"]?.stringValue, !plural.contains("/") else { continue }
      return ResourceKind(
        group: group, version: parts.last ?? "", kind: kind, plural: plural,
        isNamespaced: resource["namespaced"] == .bool(true))
    }
    throw UnknownKindError(description: "\(apiVersion) has no kind \(kind)")
  }

  /// Deletes the objects, except for namespaces, which are slow to delete and shared by all pages.
  private func delete(_ objects: Set<AppliedObject>) async throws {
    // The webhook denies the deletion of a BFDProfile or a Community while it is in use.
    let last = objects.filter { [BFDProfile.resource.kind, "Community"].contains($0.kind.kind) }
    for object in Array(objects.subtracting(last)) + last
    where object.kind.kind != Namespace.resource.kind {
      try await client.delete(
        object.kind, object.name, namespace: object.namespace,
        options: DeleteOptions(gracePeriodSeconds: 0))
    }
  }
}
