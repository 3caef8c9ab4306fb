import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Logging
import OperatorRendering
import Testing
import Timekeeping

@testable import MetalLBOperator

@Suite(.timeLimit(.minutes(3))) struct PlatformLookalikeTests {
  @Test func `Only speakers in a namespace with MetalLB's binding belong to another installation`()
    async throws
  {
    @Sendable func speakers(in namespace: String) -> String {
      """
      {"metadata": {"name": "speaker", "namespace": "\(namespace)"},
       "spec": {"template": {"metadata": {"labels": {"app": "metallb", "component": "speaker"}}}}}
      """
    }
    let binding = """
      {"metadata": {"name": "speaker"},
       "roleRef": {"apiGroup": "", "kind": "ClusterRole", "name": "metallb:speaker"},
       "subjects": [{"kind": "ServiceAccount", "name": "speaker", "namespace": "other"}]}
      """
    let itemsByPath = [
      "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings": binding,
      "/apis/apps/v1/daemonsets": "\(speakers(in: "a-tenant")), \(speakers(in: "other"))",
    ]
    let script: ScriptedServer.Script = { request, response in
      let path = String(request.target.prefix { $0 != "?" })
      guard path.hasPrefix("/apis/") else {
        return try await response.fail(403, reason: "Forbidden")
      }
      try await response.sendHead(200)
      try await response.write(#"{"metadata": {}, "items": [\#(itemsByPath[path] ?? "")]}"#)
      try await response.end()
    }
    try await ScriptedServer.run(script) { server in
      let scanner = PlatformScanner(
        client: APIClient(configuration: server.configuration, userAgent: "test"),
        namespace: "metallb-system", version: nil, interval: .seconds(60), time: .system,
        logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
      let (changes, continuation) = AsyncStream.makeStream(of: Void.self)
      scanner.changes.subscribe { continuation.yield() }
      await withTaskGroup(of: Void.self) { group in
        group.addTask { try? await scanner.run() }
        for await _ in changes { break }
        #expect(scanner.platformInfo.otherSpeakerDaemonSet?.namespace == "other")
        group.cancelAll()
      }
    }
  }
}
