import KubernetesAPI
import KubernetesClient
import Testing

@testable import ClusterAccess
@testable import ClusterModel

@Suite struct ClusterReaderTests {
  private let reader = ClusterReader(
    client: APIClient(configuration: ClientConfiguration(server: "http://127.0.0.1:1")))
  private static let timeoutError = KubernetesError(.timeout, detail: "no answer within 5 s")

  private func readSucceeds(_ kind: ResourceKind, injecting failure: KubernetesError?) async throws
    -> Bool
  {
    let source = try await reader.read(kind, in: nil) { if let failure { throw failure } }
    return source.value != nil
  }

  @Test func `A kind whose request timed out is not requested again`() async throws {
    #expect(try await !readSucceeds(Pod.resource, injecting: Self.timeoutError))
    #expect(try await !readSucceeds(Pod.resource, injecting: nil))
    #expect(reader.readIssues.failedRequests == ["pods: no answer within 5 s"])
    #expect(reader.unreadableKinds == [Pod.resource])
  }

  @Test func `An unresponsive server stops the command, but a server that denies access does not`()
    async throws
  {
    _ = try await readSucceeds(Pod.resource, injecting: Self.timeoutError)
    #expect(throws: Self.timeoutError) { try reader.throwIfServerUnresponsive() }
    _ = try await readSucceeds(Node.resource, injecting: KubernetesError(.forbidden))
    try reader.throwIfServerUnresponsive()
  }

  /// The distinction matters because granting a role helps only with forbidden kinds.
  @Test func `Forbidden kinds, failed requests and absent objects are distinguished`() async throws
  {
    func status(_ message: String) throws -> APIStatus {
      try JSONValue.object(["kind": "Status", "message": .string(message)]).decode(APIStatus.self)
    }
    let denied = try status(#"admission webhook "policy" denied the request: no"#)
    let missing = try JSONValue.object(["details": ["name": "config"]]).decode(APIStatus.self)
    let failures: [(ResourceKind, KubernetesError)] = [
      (Node.resource, KubernetesError(.forbidden)), (Pod.resource, Self.timeoutError),
      (Service.resource, KubernetesError(.serverError, code: 502)),
      (Event.resource, KubernetesError(.tooManyRequests, detail: "slow down")),
      (Namespace.resource, KubernetesError(.forbidden, status: denied)),
      (ConfigMap.resource, KubernetesError(.notFound, status: missing)),
      // Discovery is unreachable, so it cannot confirm that the kind is missing.
      (Lease.resource, KubernetesError(.notFound, code: 404)),
    ]
    for (kind, error) in failures {
      #expect(try await !readSucceeds(kind, injecting: error))
    }
    #expect(reader.readIssues.forbiddenResources == ["nodes"])
    #expect(
      reader.readIssues.failedRequests == [
        "pods: no answer within 5 s", "services: HTTP status 502", "events: slow down",
        #"namespaces: admission webhook "policy" denied the request: no"#,
        "leases: HTTP status 404",
      ])
    #expect(
      Set(reader.failedKinds.keys) == [
        Pod.resource, Service.resource, Event.resource, Namespace.resource, Lease.resource,
      ])
    #expect(!reader.unreadableKinds.contains(ConfigMap.resource))
  }

  @Test(arguments: [KubernetesError.Failure.connection, .credentials, .unauthorized])
  func `An error that affects all kinds stops the command`(failure: KubernetesError.Failure) async {
    let error = KubernetesError(failure)
    await #expect(throws: error) { try await readSucceeds(Pod.resource, injecting: error) }
  }
}
