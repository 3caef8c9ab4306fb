import Announcement
import BFDTransport
import BGPTransport
import CoreMetrics
import Layer2Transport
import Logging

/// The speaker's network backends. Tests replace them with fakes.
struct SpeakerBackends: Sendable {
  var layer2: any Layer2Backend
  /// The backend for native BGP. The FRR backends depend on informers, so they are created later.
  var bgp: (any BGPBackend)?
  var bfd: BFDDaemon?
  var readConnections: @Sendable () -> KernelConnections = { .current }
  /// Replaces the requests to kube-proxy, if it is set.
  var fetchKubeProxySyncStatus: KubeProxyClient.StatusReader?
  var runProbe: TCPProbe.Runner = { await $0.run() }
}

extension SpeakerBackends {
  /// Creates the daemons that are enabled in the options.
  init(options: SpeakerOptions, metrics factory: any MetricsFactory, logger: Logger) throws {
    self.init(layer2: try Layer2Daemon(options: options, metrics: factory, logger: logger))
    guard options.bgpType == .native else { return }
    bgp = BGPDaemon(BGPDaemon.Configuration(), metrics: factory, logger: logger)
    var bfdConfiguration = BFDDaemon.Configuration()
    bfdConfiguration.usesRealTimeScheduling = options.runsBFDInRealTime
    bfd = try BFDDaemon(configuration: bfdConfiguration, logger: logger, metricsFactory: factory)
  }
}
