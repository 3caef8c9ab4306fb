import Announcement
import ControllerRuntime
import Layer2
import KubernetesClient
import Logging
import ServiceLifecycle
import Timekeeping

/// Runs all advertisers beside each other, and ends them in order.
///
/// At the end, every advertiser stops announcing anything new, then this speaker leaves the gossip, then each
/// advertiser still answers until other nodes have taken over. An advertiser that hangs does not block the others.
struct AdvertiserLanes: ServiceLifecycle.Service {
  /// The time for which a graceful stop still announces while other nodes take over.
  private static let handover = Duration.seconds(2)

  /// The time for which a Service that is being reconciled may delay the end.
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
          // The lanes end by themselves.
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
    let cause = await ending.cause(view.current)
    // Other speakers take over while this node still answers.
    let timeout = view.current?.hasOtherMembers == true ? Self.handover : .zero
    for lane in lanes { lane.advertiser.leave(within: timeout, because: cause) }
    // Other speakers do not wait for one without hardware addresses.
    if cause != .departure(.comesBack) { gossip.tell { $0.links = LinkAddresses() } }
    await gossip.leave()
    await withDiscardingTaskGroup { group in
      for lane in lanes {
        group.addTask { await lane.advertiser.finish(within: timeout, because: cause) }
      }
    }
  }
}
