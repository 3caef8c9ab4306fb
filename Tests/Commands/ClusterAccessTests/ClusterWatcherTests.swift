import KubernetesAPI
import KubernetesClient
import ManualTime
import Synchronization
import Testing
import Timekeeping

@testable import ClusterAccess

@Suite struct ClusterWatcherTests {
  private struct StopWatching: Error {}

  @Test(.timeLimit(.minutes(1)))
  func `A brief API server outage does not stop a watch`() async throws {
    let clock = ManualClock()
    let client = APIClient(configuration: ClientConfiguration(server: "http://127.0.0.1:1"))
    let changes = ClusterWatcher(client: client, kinds: [], time: TimeSource(clock: clock))
    let inspectionCount = Mutex(0)
    let interruptions = Mutex(0)
    async let watch: Void = changes.forEachChange(
      onInterruption: { _ in interruptions.withLock { $0 += 1 } }
    ) {
      switch inspectionCount.withLock({
        $0 += 1
        return $0
      }) {
      case 1: break
      case 2, 3: throw KubernetesError(.serverError)
      default: throw StopWatching()
      }
    }
    // Changes are debounced briefly, and ages are refreshed after ten seconds.
    for delay in [1, 10, 1, 1] {
      await clock.waitForSleepers(delay == 10 ? 1 : 2)
      clock.advance(by: .seconds(delay))
    }
    do {
      try await watch
    } catch is StopWatching {}
    #expect(inspectionCount.withLock { $0 } == 4)
    #expect(interruptions.withLock { $0 } == 1)
  }

  @Test func `An API server that is unreachable from the start stops a watch`() async throws {
    let client = APIClient(configuration: ClientConfiguration(server: "http://127.0.0.1:1"))
    await #expect(throws: KubernetesError.self) {
      try await ClusterWatcher(client: client, kinds: []).forEachChange {
        throw KubernetesError(.connection)
      }
    }
  }
}
