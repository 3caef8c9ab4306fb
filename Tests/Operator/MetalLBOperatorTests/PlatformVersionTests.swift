import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Logging
import OperatorRendering
import Synchronization
import Testing
import Timekeeping

@testable import MetalLBOperator

@Suite(.timeLimit(.minutes(3))) struct PlatformVersionTests {
  @Test func `The version is read again, because clusters are upgraded`() async throws {
    let (changes, continuation) = AsyncStream.makeStream(of: Void.self)
    let requests = Atomic(0)
    let script: ScriptedServer.Script = { request, response in
      guard request.target == "/version" else {
        return try await response.fail(403, reason: "Forbidden")
      }
      let count = requests.add(1, ordering: .sequentiallyConsistent).newValue
      try await response.send(200, ["major": "1", "minor": count < 3 ? "25" : "26+"])
    }
    try await ScriptedServer.run(script) { server in
      let scanner = PlatformScanner(
        client: APIClient(configuration: server.configuration, userAgent: "test"),
        namespace: "metallb-system", version: KubernetesVersion(major: 1, minor: 25),
        interval: .milliseconds(1), time: .system,
        logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
      scanner.changes.subscribe { continuation.yield() }
      await withTaskGroup(of: Void.self) { group in
        group.addTask { try? await scanner.run() }
        // The first scan always sends an event.
        for await _ in changes.dropFirst() { break }
        #expect(scanner.platformInfo.version == KubernetesVersion(major: 1, minor: 26))
        group.cancelAll()
      }
    }
  }
}
