import ClusterConfiguration
import FRR
import FRRControl
import KubernetesAPI
import ServiceLifecycle
import Synchronization
import Timekeeping

/// FRR in the speaker's Pod, with a reloader that shares a directory with the speaker.
final class FRRContainer: FRRHost {
  /// The polling interval for the reloader's report. Using inotify would require a thread.
  private static let interval = Duration.milliseconds(500)

  let keeper = IntegratedConfiguration.Keeper.frr
  let pace = Duration.zero
  let judgementTime = Duration.zero
  let subject: ConfigurationObject
  private let handover: FRRHandover
  private let hostname: String
  private let time: TimeSource
  private let report = Mutex<[FRRSessionState]?>(nil)

  init(_ options: SpeakerOptions, time: TimeSource) {
    subject = ConfigurationObject(
      reference: ObjectReference(apiVersion: "v1", kind: "Node", name: options.nodeName))
    handover = FRRHandover(
      configuration: options.frr.configurationFile, pidFile: options.frr.reloaderFile)
    hostname = options.nodeName
    self.time = time
  }

  var sessions: [FRRSessionState]? { report.withLock { $0 } }

  /// Returns immediately. If FRR starts later than the speaker, the first configurations fail and are retried.
  func waitUntilReady() {}

  func run(_ changes: AsyncStream<FRRChange>.Continuation) async throws {
    do {
      try await cancelWhenGracefulShutdown { [self] in
        while true {
          let new = FRRSessionReport.read(
            from: handover.directory, now: time.sinceEpoch.components.seconds)
          let isNew = report.withLock { report in
            defer { report = new }
            return report != new
          }
          if isNew { changes.yield(.sessions) }
          try await time.sleep(for: Self.interval)
        }
      }
    } catch is CancellationError {
      return
    }
  }

  func take(_ configuration: IntegratedConfiguration) async throws -> Outcome {
    try await handover.hand(over: configuration.text)
  }

  func forget() async throws {
    let nothing = IntegratedConfiguration(hostname: hostname, peers: [], announcements: [])
    _ = try await handover.hand(over: nothing.text)
  }
}
