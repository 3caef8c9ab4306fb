import ClusterConfiguration
import ControllerRuntime
import FRR
import FRRControl
import KubernetesAPI
import ServiceLifecycle
import Timekeeping

/// An FRR instance that runs as a sidecar in the speaker's Pod. It is configured through a directory shared with its
/// reloader.
///
/// If FRR starts later than the speaker, the first configurations fail and are retried.
struct FRRSidecar: FRRInstance {
  let mode = IntegratedConfiguration.Consumer.frr
  let minimumApplyInterval = Duration.zero
  let rejectionWindow = Duration.zero
  /// The reloader's session state file is polled because inotify would require a thread.
  let sessionPollInterval: Duration? = .milliseconds(500)
  let backgroundServices: [any ServiceLifecycle.Service] = []
  let watches: [Watch<FRRReconciler.Key>] = []
  let defaultProblemObject: ConfigurationObject
  private let reloader: FRRReloaderClient
  private let hostname: String
  private let time: TimeSource

  init(_ options: SpeakerOptions, time: TimeSource) {
    defaultProblemObject = ConfigurationObject(
      reference: ObjectReference(apiVersion: "v1", kind: "Node", name: options.nodeName))
    reloader = FRRReloaderClient(
      configurationFile: options.frr.configurationFile, pidFile: options.frr.reloaderPIDFile)
    hostname = options.nodeName
    self.time = time
  }

  func readSessions() -> [FRRSessionState]? {
    FRRSessionStateFile.read(from: reloader.directory, now: time.timeSinceEpoch.components.seconds)
  }

  func currentConfiguration() -> InheritedConfiguration.Content? {
    reloader.submittedText.map { .text($0) } ?? .empty
  }

  func apply(_ configuration: IntegratedConfiguration) async throws -> Outcome {
    try await reloader.apply(configuration.text)
  }

  func removeConfiguration() async throws {
    let empty = IntegratedConfiguration(hostname: hostname, peers: [], announcements: [])
    _ = try await reloader.apply(empty.text)
  }
}
