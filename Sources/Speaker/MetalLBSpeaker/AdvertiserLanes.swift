import Announcement
import ControllerRuntime
import Layer2
import KubernetesClient
import Logging
import ServiceLifecycle
import Timekeeping

/// Runs all advertisers concurrently and coordinates their shutdown.
///
/// On shutdown, every advertiser first stops making new announcements. The speaker then leaves the gossip cluster, and
/// each advertiser keeps answering until other nodes have taken over. An advertiser that hangs does not block the
/// others.
struct AdvertiserLanes: ServiceLifecycle.Service {
  /// How long the speaker keeps announcing during a graceful shutdown while other nodes take over.
  private static let handover = Duration.seconds(2)

  /// How long a reconciliation in progress may delay shutdown.
  private static let reconcileTimeout = Duration.seconds(1)

  let lanes: [AdvertiserLane]
  let view: ViewFollower
  let gossip: SpeakerGossip
  let ending: SpeakerEnding
  let time: TimeSource
  let logger: Logger
  /// Returns once the view is complete.
  let load: @Sendable () async throws -> Void

  private enum Event {
    case isLoaded
    case laneEnded
    case timeUp
  }

  /// Announces until graceful shutdown or cancellation.
  func run() async throws {
    do {
      try await reconcile()
    } catch {
      await end()
      throw error
    }
    await end()
  }

  private func reconcile() async throws {
    let isLoaded = Gate()
    try await withThrowingTaskGroup(of: Event.self) { group in
      for lane in lanes {
        group.addTask {
          try await lane.run(after: isLoaded)
          return .laneEnded
        }
      }
      group.addTask {
        do {
          try await cancelWhenGracefulShutdown { try await load() }
          isLoaded.open()
        } catch is CancellationError {
          // The lanes stop on their own.
        }
        return .isLoaded
      }
      group.addTask {
        try? await gracefulShutdown()
        try? await time.sleep(for: Self.reconcileTimeout)
        return .timeUp
      }
      var working = lanes.count
      while working > 0, let event = try await group.next() {
        switch event {
        case .isLoaded: break
        case .laneEnded: working -= 1
        case .timeUp: group.cancelAll()
        }
      }
      group.cancelAll()
    }
  }

  private func end() async {
    // The node may be shutting down, and finding the cause takes seconds if the API server is unreachable.
    gossip.tell { $0.serving.isStopping = true }
    let cause = await ending.cause(view.current)
    // Other speakers take over while this node still answers.
    let timeout = view.current?.hasOtherMembers == true ? Self.handover : .zero
    for lane in lanes { lane.advertiser.leave(within: timeout, because: cause) }
    // Clear the MAC addresses so that other speakers do not wait for this speaker to return.
    if cause != .departure(.comesBack) { gossip.tell { $0.links = LinkAddresses() } }
    await gossip.leave()
    await withDiscardingTaskGroup { group in
      for lane in lanes {
        group.addTask { await lane.advertiser.finish(within: timeout, because: cause) }
      }
    }
  }
}
